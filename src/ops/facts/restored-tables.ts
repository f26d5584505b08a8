import type { Fact } from "../../core/fact.ts";
import { sh } from "../../core/shell.ts";
import { restoredData } from "../restored-databases.ts";
import { nonEmptyLines } from "./unreadable-fact.ts";

/** Tables and views of a database that came from the backups; none where there was no such database. */
export const restoredTables = (database: string): Fact<readonly string[]> => ({
  name: "restored tables",
  script: sh`mariadb --no-defaults --user=root --socket=${`${restoredData}/own.sock`} --batch --raw --skip-column-names \
  -e "SELECT table_name FROM information_schema.tables WHERE table_schema = '"${database}"' ORDER BY table_name"`,
  parse: nonEmptyLines,
  query: database,
});
