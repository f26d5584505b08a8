import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { Environment } from "#config/config-schema.ts";
import { loadEnvFile } from "#config/env-file.ts";
import { machineOwner } from "#config/state-dir.ts";
import { serviceError, servicePathsIn, serviceUser, type ServicePaths } from "./host.ts";
import { findConfigFile } from "#config/config-file.ts";
import { decodeText } from "#config/text.ts";

type Variables = Readonly<Record<string, string | undefined>>;

const thisHost = servicePathsIn("/");
const hasService = ({ unit, state }: ServicePaths): boolean => existsSync(unit) && existsSync(state);

/** Lists the files whose content the service has taken over; they stay where people wrote them. */
const listOf = ({ config }: ServicePaths): string => join(config, "taken-over");
const readBytes = (file: string): Buffer => {
  try {
    return readFileSync(file);
  } catch {
    return Buffer.of();
  }
};
const readText = (file: string): string => decodeText(readBytes(file), file);

/** Remembers that the service is the bot of this `nonet.yaml`. */
export function rememberTakenOver(paths: ServicePaths, file: string): void {
  if (!isListed(paths, file)) appendFileSync(listOf(paths), `${file}\n`);
}

const isListed = (paths: ServicePaths, file: string): boolean => readText(listOf(paths)).split("\n").includes(file);

/** A copy of the service's file means the service, too: a bot with it would work on the same clusters. */
function isTakenOver(paths: ServicePaths, file: string): boolean {
  const bytes = readBytes(join(paths.config, "nonet.yaml"));
  return isListed(paths, file) || (bytes.length > 0 && readBytes(file).equals(bytes));
}

/** Whether the service is the bot meant here, and not one that the environment or the current folder names. */
export function isServiceMeant(env: Variables, paths = thisHost): boolean {
  if (!hasService(paths)) return false;
  const ofFolder: Record<string, string | undefined> = {};
  loadEnvFile(ofFolder);
  const state = env["NONET_STATE_DIR"];
  // Only a shell can choose another state for the same configuration: the folder's own file was taken over with it.
  if (state && state !== ofFolder["NONET_STATE_DIR"]) return resolve(state) === paths.state && process.getuid?.() === 0;
  const file = findConfigFile(env);
  return existsSync(file) ? isTakenOver(paths, file) : !state && !env["NONET_CONFIG"];
}

/**
 * The files of the service's bot, which root uses like its own. If another bot is meant here, `null`, and it says which one.
 * @throws OpsError `service_failed` if the service is meant, and this user is not root
 */
export function findServiceBot(env: Variables, paths = thisHost): ServicePaths | null {
  if (!isServiceMeant(env, paths)) {
    const isBeside = hasService(paths) && env["NONET_STATE_DIR"] !== paths.state;
    if (isBeside)
      console.error(
        `! You are using the bot configured in ${findConfigFile(env)}, not the Nonet service on this machine.`,
      );
    return null;
  }
  if (process.getuid?.() === 0) return paths;
  const hint = "Put sudo before the command. For another bot, go to the folder with its nonet.yaml.";
  throw serviceError("Only root can use the Nonet service on this machine.", hint);
}

/**
 * Before a bot starts by hand.
 * @throws OpsError `service_failed` if the service is the bot of this folder, and would have a second one beside it
 */
export function refuseSecondBot(env: Variables, paths = thisHost): void {
  // systemd starts the service itself, also with a unit that people wrote.
  if (env["INVOCATION_ID"] !== undefined || !isServiceMeant(env, paths)) return;
  throw serviceError(
    `This bot is installed as a service, which reads ${paths.config}/nonet.yaml. A second instance would conflict with it.`,
    "Start the service with systemctl start nonet, and run commands with sudo nonet run. Another bot needs another nonet.yaml, or NONET_STATE_DIR.",
  );
}

/** Whose console a bot with this state folder has, for the user who types. */
export const ownerOf = (stateDir: string): string =>
  stateDir === thisHost.state && process.getuid?.() === 0 ? serviceUser : machineOwner;

/** The variables of the service's bot, if it is the one meant here, else `env`. */
export function readServiceVariables(env: NodeJS.ProcessEnv, service = findServiceBot(env)): NodeJS.ProcessEnv {
  if (service === null) return env;
  const { config, state } = service;
  // Those of this shell and folder are not the service's, but for the next key.
  const isOther = ([name]: [string, unknown]) => !(name in Environment.shape) || name === "NONET_NEW_KEY";
  const others = parseEnvironmentFile(readText(join(config, "environment")));
  // The files of the secrets have the names of their credentials.
  const places = { NONET_CONFIG: join(config, "nonet.yaml"), NONET_STATE_DIR: state, CREDENTIALS_DIRECTORY: config };
  return { ...Object.fromEntries(Object.entries(env).filter(isOther)), ...others, ...places };
}

/** As systemd reads it (systemd.exec(5), `EnvironmentFile=`): only whole lines are comments, and a backslash escapes. */
function parseEnvironmentFile(text: string): Record<string, string> {
  const lines = text.matchAll(/^[ \t]*(\w+)[ \t]*=[ \t]*(?:'([^']*)'|"((?:\\[^]|[^"\\])*)")?((?:\\[^]|.)*)/gm);
  return Object.fromEntries(
    [...lines].map(([, name = "", literal = "", quoted = "", bare = ""]) => [
      name,
      literal + quoted.replaceAll(/\\(?:\n|(["\\`$]))/g, "$1") + bare.trim().replaceAll(/\\(?:\n|(.))/g, "$1"),
    ]),
  );
}
