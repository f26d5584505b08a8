import { randomBytes } from "node:crypto";
import { chownSync, existsSync, readFileSync, renameSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "#core/util/attempt.ts";
import { OpsError } from "#core/util/errors.ts";
import { decrypt, encrypt } from "./encryption.ts";
import { keyFile, parseKey, readMasterKey, type MasterKey } from "./key.ts";
import type { Sql, Store } from "./sql/store.ts";

/** The next key file, while the store is being encrypted with it. */
const nextKeyFile = (stateDir: string): string => join(stateDir, "nonet.key.next");

/**
 * Encrypts all secrets of the store with another key: `given`, or a new one that replaces the key file. It happens in one
 * transaction, so a store never has two keys. Returns the number of secrets.
 * @throws OpsError `store_in_use` while another bot works on the store, `bad_usage` if only a person can replace the key.
 */
export async function rekeyStore(
  store: Store,
  stateDir: string,
  env: NodeJS.ProcessEnv,
  given: string | undefined,
): Promise<number> {
  await requireNoBots(store);
  // A next key that the store has already would be lost with its file.
  await finishRekey(store, stateDir);
  const old = readMasterKey(stateDir, env, store.name);
  const isFile = old.source.endsWith(keyFile(stateDir));
  if (given === undefined && !isFile) {
    throw new OpsError({
      code: "bad_usage",
      message: `The key comes from ${old.source}, so you must replace it there yourself.`,
      state: "Nothing was changed.",
      hint: "Generate a key with openssl rand -hex 32, set NONET_NEW_KEY to it and try again.",
    });
  }
  const next = given === undefined ? createNextKey(stateDir) : parseKey(given, "the environment (NONET_NEW_KEY)");
  const count = await store.transaction((sql) => encryptAgain(sql, store, old, next));
  if (given === undefined) renameSync(nextKeyFile(stateDir), keyFile(stateDir));
  return count;
}

/** Puts the next key file in place if the store has its key already, because `rekeyStore` was killed in between. */
export async function finishRekey(store: Store, stateDir: string): Promise<void> {
  const path = nextKeyFile(stateDir);
  if (!existsSync(path)) return;
  const key = parseKey(readFileSync(path, "utf8"), `the key file ${path}`);
  const row = await store.get("select sealed from secrets where cluster = '' and name = 'seal'");
  const sealed = row?.["sealed"];
  const opens = sealed instanceof Uint8Array && attempt(() => decrypt(store, key, "/seal", sealed)) !== undefined;
  if (opens) renameSync(path, keyFile(stateDir));
}

function createNextKey(stateDir: string): MasterKey {
  const path = nextKeyFile(stateDir);
  writeFileSync(path, `${randomBytes(32).toString("hex")}\n`, { mode: 0o600, flush: true });
  // Root may do this for the user of the service.
  const { uid, gid } = statSync(keyFile(stateDir));
  if (process.getuid?.() === 0) chownSync(path, uid, gid);
  return parseKey(readFileSync(path, "utf8"), `the key file ${path}`);
}

async function encryptAgain(sql: Sql, store: Store, old: MasterKey, next: MasterKey): Promise<number> {
  const rows = await sql.all("select cluster, name, sealed from secrets");
  for (const { cluster, name, sealed } of rows) {
    const label = `${String(cluster)}/${String(name)}`;
    const value = decrypt(store, old, label, sealed as Uint8Array);
    const values = [encrypt(next, label, value), String(cluster), String(name)];
    await sql.run("update secrets set sealed = ? where cluster = ? and name = ?", values);
  }
  return rows.length;
}

/** Milliseconds after which a bot without a heartbeat is gone. */
const silentMs = 30_000;

/** A bot that runs would go on with the old key. The folder's lock keeps those on this machine away. */
async function requireNoBots(store: Store): Promise<void> {
  const alive = await store.get(`select id from instances where seen_at > ${store.now} - ${silentMs} limit 1`);
  if (alive === undefined) return;
  throw new OpsError({
    code: "store_in_use",
    message: `Another bot is using the store ${store.name}, or was within the last 30 seconds.`,
    state: "Nothing was changed.",
    hint: "Stop all bots on this store, then try again.",
  });
}
