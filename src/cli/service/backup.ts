import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { OpsError } from "#core/util/errors.ts";
import { checkAudit } from "#engine/journal/audit-chain.ts";
import { copySqlite } from "#store/sql/backup.ts";
import { stateDirOf } from "#config/state-dir.ts";
import { findServiceBot } from "./service-bot.ts";

/** `nonet backup FILE`: copies the store to a new file while the bot works. */
export async function main(args: readonly string[]): Promise<number> {
  const { positionals } = parseArgs({ args: [...args], allowPositionals: true });
  const [file, ...others] = positionals;
  if (file === undefined || others.length > 0) {
    throw new OpsError({
      code: "bad_usage",
      message: "Name the new file for the copy, and nothing else.",
      hint: `For example nonet-${new Date().toISOString().slice(0, 10)}.db.`,
    });
  }
  const service = findServiceBot(process.env);
  if (service === null ? process.env["DATABASE_URL"] : existsSync(join(service.config, "database-url"))) {
    throw new OpsError({
      code: "backup_failed",
      message: "The store is in PostgreSQL, which has its own program for backups.",
      hint: `Run: pg_dump --format=custom --file='${file}' "$DATABASE_URL"`,
    });
  }
  await copyStore(service?.state ?? stateDirOf(process.env), file);
  console.log(`${resolve(file)} is a copy of the store. The copy opens, and its audit log is intact.`);
  console.log("Keep a copy of the key as well, in another place: without it, the secrets in the store are lost.");
  return 0;
}

/** Copies the SQLite store in `stateDir` and checks the copy. @throws OpsError `backup_failed` */
export const copyStore = (stateDir: string, file: string): Promise<void> =>
  copySqlite(join(stateDir, "nonet.db"), file, checkAudit);
