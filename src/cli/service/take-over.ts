import { randomBytes } from "node:crypto";
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { acquireProcessLock } from "#store/process-lock.ts";
import { moveSqlite } from "#store/sql/backup.ts";
import { Environment } from "#config/config-schema.ts";
import { loadConfig } from "#config/config.ts";
import { copyStore } from "./backup.ts";
import { type Host, secretFiles, serviceError, serviceUser } from "./host.ts";
import { isOutside, type NamedPaths, readNamedPaths } from "#config/named-paths.ts";
import { mendRights } from "./rights.ts";
import { rememberTakenOver } from "./service-bot.ts";
import { findConfigFile } from "#config/config-file.ts";

type Variables = Readonly<Record<string, string | undefined>>;

/** Variables that say where and how a single process runs. */
const ofProcess = ["NONET_CONFIG", "NONET_STATE_DIR", "USER", "NO_COLOR", "XDG_CACHE_HOME", "CREDENTIALS_DIRECTORY"];
const ofSystemd = ["INVOCATION_ID", "NOTIFY_SOCKET", "WATCHDOG_USEC", "JOURNAL_STREAM"];

/** The configuration that the service gets: that of this folder, unless the service has one. */
interface Settings extends NamedPaths {
  readonly file: string;
}

/**
 * Reads the configuration of this folder and changes nothing; `null` if the service has one already.
 * @throws OpsError `bad_config` with its problems, or `service_failed` if there is none
 */
export async function findSettings({ paths }: Host, env: Variables): Promise<Settings | null> {
  if (existsSync(join(paths.config, "nonet.yaml"))) return null;
  const file = resolve(env["NONET_CONFIG"] || "nonet.yaml");
  if (!existsSync(file)) throw serviceError(`There is no ${file}.`, "Go to the folder where nonet init wrote it.");
  await loadConfig(env);
  const named = await readNamedPaths(file);
  const outside = [named.extensions ?? "", ...named.secrets].find(isOutside);
  if (outside === undefined) return { file, ...named };
  throw serviceError(`${resolve(dirname(file), outside)} is outside ${dirname(file)}.`, "Move it beside nonet.yaml.");
}

/** Copies settings, extensions, secrets and store to the places of the service. Files that are there stay as they are. */
export async function takeOver(host: Host, settings: Settings | null, env: Variables): Promise<string[]> {
  const { config, state } = host.paths;
  const notes: string[] = [];
  mkdirSync(config, { recursive: true, mode: 0o755 });
  for (const [name, variable] of Object.entries(secretFiles)) writeNew(join(config, name), env[variable], notes);
  const others = Object.keys(Environment.shape).filter(
    (name) => env[name] && ![...ofProcess, ...ofSystemd, ...Object.values(secretFiles)].includes(name),
  );
  const lines = others.map((name) => `${name}=${JSON.stringify(env[name])}`);
  writeNew(join(config, "environment"), lines.join("\n"), notes);
  if (settings !== null) notes.push(...(await takeSettings(host, settings, env)));
  const file = findConfigFile(env);
  if (existsSync(file) && file !== join(config, "nonet.yaml")) {
    rememberTakenOver(host.paths, file);
    notes.push(`The service reads ${join(config, "nonet.yaml")}; ${file} is no longer used.`);
  }
  const hasStore = existsSync(join(state, "nonet.db")) || existsSync(join(config, "database-url"));
  if (!hasStore) writeNew(join(config, "nonet-key"), randomBytes(32).toString("hex"), []);
  await mendRights(host);
  return notes;
}

/** `nonet.yaml` comes last: as long as it is missing, the next try takes over everything again. */
async function takeSettings(host: Host, { file, extensions, secrets }: Settings, env: Variables): Promise<string[]> {
  const { config, state } = host.paths;
  const notes: string[] = [];
  if (!existsSync(join(state, "nonet.db"))) {
    const from = env["NONET_STATE_DIR"] || (await findUserState(host, file));
    notes.push(...(await moveStore(host, from)));
    const key = join(from, "nonet.key");
    if (existsSync(key)) writeNew(join(config, "nonet-key"), readFileSync(key, "utf8").trim(), notes);
  }
  if (extensions !== null) {
    const filter = (path: string) => !/^(node_modules|\.git|\.env.*)$/.test(basename(path));
    cpSync(join(dirname(file), extensions), join(config, extensions), { recursive: true, filter });
  }
  for (const path of secrets) {
    mkdirSync(dirname(join(config, path)), { recursive: true, mode: 0o755 });
    writeFileSync(join(config, path), readFileSync(join(dirname(file), path)), { mode: 0o600 });
  }
  writeFileSync(join(config, "nonet.yaml"), readFileSync(file), { mode: 0o644, flag: "wx" });
  return notes;
}

/** Writes a file that only root can read. One that is there stays. */
function writeNew(file: string, text: string | undefined, notes: string[]): void {
  if (!text) return;
  if (!existsSync(file)) writeFileSync(file, `${text}\n`, { mode: 0o600, flag: "wx" });
  else if (readFileSync(file, "utf8").trim() !== text)
    notes.push(`${file} was not changed, although your ${basename(file)} differs from it.`);
}

/** The state folder of the person whom the configuration belongs to, who may have typed sudo. */
async function findUserState({ run }: Host, file: string): Promise<string> {
  const [, , , , , home = homedir()] = (await run("getent", ["passwd", String(statSync(file).uid)])).split(":");
  return join(home, ".local/state/nonet");
}

/** Moves the store of a bot that people started by hand. A bot with a copy would work against the service. */
async function moveStore({ paths, run }: Host, from: string): Promise<string[]> {
  const source = join(from, "nonet.db");
  const target = join(paths.state, "nonet.db");
  if (!existsSync(source)) return [];
  const unlock = acquireProcessLock(from);
  try {
    await copyStore(from, target);
    const home = join(from, "nonet.home");
    if (existsSync(home)) cpSync(home, join(paths.state, "nonet.home"));
    await run("chown", ["-R", `${serviceUser}:`, paths.state]);
    moveSqlite(source, `${source}.moved`);
  } finally {
    unlock();
    // They belong to root now, and would keep the owner of the folder from starting another bot there.
    for (const name of ["nonet.lock", "nonet.pid"]) rmSync(join(from, name), { force: true });
  }
  return [`The service continues with the store of ${from}, which is kept there as nonet.db.moved.`];
}
