import { existsSync, renameSync, rmSync } from "node:fs";
import { basename, join } from "node:path";
import { moveSqlite, readFormat } from "#store/sql/backup.ts";
import { copyStore } from "./backup.ts";
import { type Host, serviceUser } from "./host.ts";

/** Copies the store before the version `next` uses it. Returns the file; `null` without a SQLite store. */
export async function keepStore({ paths, say }: Host, next: string): Promise<string | null> {
  if (existsSync(join(paths.config, "database-url"))) {
    say("The store is in PostgreSQL, so you must copy it yourself, with pg_dump.");
    return null;
  }
  if (!existsSync(join(paths.state, "nonet.db"))) return null;
  const copy = join(paths.state, `before-${basename(next)}.db`);
  await copyStore(paths.state, copy);
  return copy;
}

const nameNewer = (copy: string): string => `${copy.replace(/\.db$/, "")}-newer.db`;

/**
 * Makes the store one that the version before can open: the present one if its format is the same, else the copy. Returns what
 * people should know.
 */
export async function restoreStore({ paths, run }: Host, copy: string | null): Promise<string[]> {
  if (copy === null || !existsSync(copy)) return [];
  const store = join(paths.state, "nonet.db");
  if (readFormat(store) === readFormat(copy)) {
    rmSync(copy);
    return [];
  }
  const newer = nameNewer(copy);
  moveSqlite(store, newer);
  renameSync(copy, store);
  await run("chown", [`${serviceUser}:`, store]);
  return [
    `The store from before the update was restored, because the old version cannot read the newer store, which is now in ${newer}.`,
    "The restored store has no record of what was scheduled, cancelled or created since the update: check /runs list, and your machines at Linode.",
    "If Nonet changed nodes in the meantime, restart those nodes, or delete /run/nonet/fence on them.",
  ];
}

/** Puts the newer store back, if `restoreStore` has set it aside. */
export function undoRestore({ paths }: Host, copy: string | null): void {
  if (copy === null || !existsSync(nameNewer(copy))) return;
  const store = join(paths.state, "nonet.db");
  moveSqlite(store, copy);
  moveSqlite(nameNewer(copy), store);
}
