import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { OpsError } from "#core/util/errors.ts";
import { settleCopy } from "#engine/settle-copy.ts";
import { keyFile } from "#store/key.ts";
import type { RecoveryCopy } from "#store/recovery-copy.ts";
import { openState } from "#store/state.ts";
import { envPath, parseVariables, readTextFile } from "#config/env-file.ts";
import { setVariables } from "#config/write-env-file.ts";
import { isServiceMeant } from "../service/service-bot.ts";
import { findConfigFile } from "#config/config-file.ts";
import { stateDirOf } from "#config/state-dir.ts";

type Variables = Readonly<Record<string, string | undefined>>;

/** Where the restored bot will be. @throws OpsError `bot_exists` if there is one: nothing of it is ever replaced */
export function checkPlace(env: Variables): { readonly stateDir: string; readonly configFile: string } {
  const stateDir = stateDirOf(env);
  const configFile = findConfigFile(env);
  const found = [join(stateDir, "nonet.db"), keyFile(stateDir)].find(existsSync);
  if (found === undefined && !isServiceMeant(env)) return { stateDir, configFile };
  throw new OpsError({
    code: "bot_exists",
    message: `There is already a bot on this machine: ${found ?? "the service"}.`,
    state: "Nothing was changed.",
    hint: "Restore on another machine, or set NONET_STATE_DIR to a new folder.",
  });
}

/** An empty folder beside that of the store, in which a copy is opened. */
export function openRestoreFolder(stateDir: string): { readonly path: string; readonly remove: () => void } {
  const path = `${stateDir}.restoring`;
  const remove = () => rmSync(path, { recursive: true, force: true });
  remove();
  mkdirSync(path, { recursive: true, mode: 0o700 });
  return { path, remove };
}

interface Placed {
  /** Runs that had not ended when the copy was made. */
  readonly ended: number;
  readonly clusters: readonly string[];
}

/**
 * Puts a copy where `nonet start` and `nonet service install` look for it. The store comes last and whole, so that after an
 * interruption the same command begins anew.
 * @param secrets variables for `.env`, beside those of the copy
 * @throws OpsError `file_exists` if a file is there that differs
 */
export async function placeCopy(
  copy: RecoveryCopy,
  { stateDir, configFile }: ReturnType<typeof checkPlace>,
  secrets: Readonly<Record<string, string>>,
  actor: string,
): Promise<Placed> {
  const folder = dirname(configFile);
  const files = [...copy.files]
    .filter(([name]) => name !== envPath)
    .map(([name, content]) => ({ path: name === "nonet.yaml" ? configFile : resolve(folder, name), content }));
  const other = files.find(({ path, content }) => existsSync(path) && !readFileSync(path).equals(content));
  if (other !== undefined) {
    throw new OpsError({
      code: "file_exists",
      message: `${other.path} exists, and differs from the old bot's file.`,
      state: "Nothing was changed.",
      hint: "Go to an empty folder, and try again there.",
    });
  }
  const unfinished = dirname(copy.storeFile);
  writeFileSync(keyFile(unfinished), `${copy.key.reveal()}\n`, { mode: 0o600 });
  const placed = await settle(unfinished, copy.at, actor);
  for (const { path, content } of files) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, content, { mode: 0o600 });
  }
  const packed = parseVariables(copy.files.get(envPath)?.toString("utf8") ?? "");
  const env = setVariables(readTextFile(envPath) ?? "", { ...packed, ...secrets } as Record<string, string>);
  writeFileSync(envPath, env, { mode: 0o600 });
  mkdirSync(stateDir, { recursive: true, mode: 0o700 });
  for (const name of ["nonet.key", "nonet.db"]) renameSync(join(unfinished, name), join(stateDir, name));
  return placed;
}

/** Opens the store, which shows that its key fits, and makes it safe to start with. */
async function settle(stateDir: string, madeAt: string, actor: string): Promise<Placed> {
  const state = await openState({ stateDir, databaseUrl: null }, {});
  try {
    const ended = await settleCopy(state, { actor, madeAt, now: Date.now() });
    return { ended, clusters: await state.clusters.list() };
  } finally {
    await state.close();
  }
}
