import { existsSync } from "node:fs";
import { join } from "node:path";
import { findConfigFile } from "#config/config-file.ts";
import { credentials } from "#config/config-schema.ts";
import { envPath, loadEnvFile, readTextFile } from "#config/env-file.ts";
import { setVariables } from "#config/write-env-file.ts";
import { formatCommandLine } from "#core/command/command-line.ts";
import { serviceError, servicePathsIn, type ServicePaths } from "../service/host.ts";
import { isServiceMeant, readServiceVariables, rememberTakenOver } from "../service/service-bot.ts";
import type { NewFile } from "./save.ts";
import type { Setup } from "./setup.ts";

/** The bot whose files `nonet init` writes. */
export interface Destination {
  /** Its variables, secrets included. */
  readonly env: Setup["env"];
  readonly warning?: string;
  /** The files that hold these variables. */
  listSecretFiles(secrets: Setup["secrets"]): NewFile[];
  /** What to do once the files are written. */
  describeNext(cluster: string): string;
}

/**
 * This folder, or the service if it has taken over this folder's files.
 * @throws OpsError `service_failed` if it is the service, and this user is not root
 */
export function findDestination(env: NodeJS.ProcessEnv, paths = servicePathsIn("/")): Destination {
  if (!isServiceMeant(env, paths)) return toFolder(env);
  const own = findConfigFile(env);
  const ofService = join(paths.config, "nonet.yaml");
  const command = `cd ${paths.config} && sudo nonet init`;
  if (!existsSync(own)) {
    const warning = `This sets up another bot. The Nonet service on this machine reads ${ofService}. To change the service instead, run: ${command}`;
    return { ...toFolder(env), warning };
  }
  if (process.getuid?.() !== 0)
    throw serviceError(
      `The service reads ${ofService}, which only root can change. Nothing was changed.`,
      `Run: ${command}`,
    );
  // Both files are about to differ.
  rememberTakenOver(paths, own);
  return toService(env, paths);
}

const toFolder = (env: Setup["env"]): Destination => ({
  env,
  listSecretFiles: (secrets) => [
    { path: envPath, text: setVariables(readTextFile(envPath) ?? "", secrets), mode: 0o600 },
  ],
  describeNext: (cluster) =>
    `Only you can read ${envPath}.\nNext: ${formatCommandLine("doctor")} checks the set-up. Then run ${formatCommandLine("start")}, and type /cluster plan ${cluster}, which changes nothing.`,
});

function toService(env: NodeJS.ProcessEnv, paths: ServicePaths): Destination {
  const ofFolder: Record<string, string | undefined> = {};
  loadEnvFile(ofFolder);
  const files = Object.entries(credentials).map(([name, variable]) => {
    const path = join(paths.config, name);
    return { variable, path, stored: readTextFile(path)?.trim() };
  });
  // A token of the shell is an answer. One in this folder's file may be older than that of the service.
  const tokens = files.map(({ variable, stored }) => [
    variable,
    env[variable] === ofFolder[variable] ? stored : (env[variable] ?? stored),
  ]);
  return {
    env: { ...readServiceVariables(env, paths), ...Object.fromEntries(tokens) },
    listSecretFiles: (secrets) =>
      files
        .filter(({ variable, stored }) => variable in secrets && secrets[variable] !== stored)
        .map(({ variable, path }) => ({ path, text: `${secrets[variable]}\n`, mode: 0o600 })),
    describeNext: (cluster) =>
      `The service reads its files when it starts.\nNext: ${formatCommandLine("doctor")} checks the set-up. Then run systemctl restart nonet, and type /cluster plan ${cluster}, which changes nothing.`,
  };
}
