import type { Fact } from "../../../core/cluster/fact.ts";
import { sh } from "../../../core/cluster/shell.ts";
import { unreadableFactError, completeLines } from "./unreadable-fact.ts";

/** Checksum by name of the table; `NULL` where MariaDB gives none. */
export type Checksums = Readonly<Record<string, string>>;

const quote = (column: string): string => `'\`', REPLACE(${column}, '\`', '\`\`'), '\`'`;

/** A format for `printf`. */
const listTables = `SELECT CONCAT(${quote("table_schema")}, '.', ${quote("table_name")}) FROM information_schema.tables
WHERE table_type = 'BASE TABLE' AND (table_schema = '%s'
  OR engine IN ('MyISAM', 'Aria', 'CSV', 'ARCHIVE') AND table_schema NOT IN ('mysql', 'sys')) ORDER BY 1`;

/**
 * Checksums of all tables of a database, and of those of other databases that a crash can damage unnoticed. Every row is read,
 * so each table has 20 seconds at most, and the server has a rest between two of them.
 */
export function tableChecksums(database: string): Fact<Checksums> {
  return {
    name: "table checksums",
    script: sh`ask() { mariadb --batch --raw --skip-column-names; }
printf ${listTables} ${database} | ask |
while IFS= read -r table; do
  printf 'SET SESSION max_statement_time=20; CHECKSUM TABLE %s;' "$table" | ask || exit 1
  sleep 0.2
done || exit 1
echo complete`,
    parse(output) {
      const sums = completeLines(output, "CHECKSUM TABLE").map((line) => {
        const [, table, sum] = /^(.+)\t(\d+|NULL)$/.exec(line) ?? [];
        if (table === undefined || sum === undefined) throw unreadableFactError(`“${line}” is not a checksum.`);
        return [table, sum] as const;
      });
      return Object.fromEntries(sums);
    },
    query: database,
  };
}
