import { closeSync, openSync, readdirSync, renameSync, rmSync, statfsSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { DatabaseSync } from "node:sqlite";
import { pendingMigrations } from "./migrations.ts";
import { storeFullError } from "./store.ts";

/**
 * Brings a store of an older format up to date, and says so. Its old state is kept beside it until the next upgrade. Killed
 * at any moment, it goes on at the next start.
 * @throws OpsError `store_too_new`, or `store_full`.
 */
export function upgradeSqlite(connection: DatabaseSync, path: string, report: (line: string) => void): void {
  const format = Number(connection.prepare("pragma user_version").get()?.["user_version"] ?? 0);
  const migrations = pendingMigrations(path, format);
  if (migrations.length === 0) return;
  try {
    if (format > 0) {
      report(`Upgrading the store ${path} from format ${format} to ${format + migrations.length} …`);
      report(keepCopy(connection, path, format));
    }
    for (const [migration, version] of migrations)
      connection.exec(`begin immediate; ${migration} pragma user_version = ${version}; commit`);
  } catch (error) {
    throw isDiskFull(error) ? storeFullError(path, error) : error;
  }
}

/** `SQLITE_FULL`. */
export function isDiskFull(error: unknown): boolean {
  return error instanceof Error && "errcode" in error && error.errcode === 13;
}

/** Copies the store, if there is room, and deletes the copy of an earlier upgrade. Returns what people should know. */
function keepCopy(connection: DatabaseSync, path: string, format: number): string {
  const folder = dirname(path);
  const copy = join(folder, `nonet-format-${format}.db`);
  const unfinished = `${copy}.part`;
  for (const name of readdirSync(folder))
    if (/^nonet-format-\d+\.db/.test(name) && name !== basename(copy)) rmSync(join(folder, name));
  rmSync(unfinished, { force: true });
  const { bavail, bsize } = statfsSync(folder);
  // The upgrade itself needs room, too.
  if (bavail * bsize < 2 * statSync(path).size)
    return "There is not enough disk space to keep a copy of the old store.";
  // SQLite writes into an empty file, too, and this one is private.
  closeSync(openSync(unfinished, "wx", 0o600));
  connection.prepare("vacuum into ?").run(unfinished);
  renameSync(unfinished, copy);
  return `The old store is kept in ${copy}; use it to roll back to the previous version.`;
}
