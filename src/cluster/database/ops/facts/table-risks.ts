import { z } from "zod";
import type { Fact } from "../../../../core/cluster/fact.ts";
import { sh } from "../../../../core/cluster/shell.ts";
import { toSingleLine } from "../../../../core/util/format.ts";
import { completeLines, parseJsonOutput } from "../../../../core/cluster/unreadable-fact.ts";

export const TableName = z.object({ database: z.string(), table: z.string() });
export type TableName = z.infer<typeof TableName>;

/** `site_shop.orders`, fit for a card. */
export const formatTableName = ({ database, table }: TableName): string => toSingleLine(`${database}.${table}`);

const TableRisk = TableName.extend({
  /** Both are MariaDB's estimates. */
  rows: z.number(),
  bytes: z.number(),
  hasKey: z.coerce.boolean(),
  /** Its `nonet_row` has AUTO_INCREMENT, so the application cannot add an id. */
  hasCountingKey: z.coerce.boolean().optional(),
  /** Why it cannot get an invisible key. */
  obstacle: z.enum(["not InnoDB", "partitioned", "system-versioned"]).nullable(),
  /** How many more rows its AUTO_INCREMENT can number, once four fifths of the range are used; otherwise `null`. */
  idsLeft: z.number().nullable(),
});
/** A table that has no key or an outdated one, or whose ids run out. */
export type TableRisk = Readonly<z.infer<typeof TableRisk>>;

/** Of a column: `nonet_row` as earlier versions of Nonet made it, and as it is in the middle of a repair. */
export const isCountingKey = "column_name = 'nonet_row' AND extra LIKE '%auto_increment%INVISIBLE%'";

const isOfSites =
  "NOT @@read_only AND table_schema NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')";

// Grouped and not joined, so that each list is read once. A unique key without NULL shows as PRI, too. AUTO_INCREMENT has an index
// that serves as well, but a nonet_row that is not yet unique is an unfinished repair.
const question = `
SELECT IF(@@read_only, 'standby', 'active');
SELECT JSON_OBJECT('database', MAX(db), 'table', MAX(name), 'rows', MAX(row_count), 'bytes', MAX(bytes), 'hasKey', MAX(keyed),
  'hasCountingKey', MAX(counts), 'obstacle', MAX(obstacle), 'idsLeft', IF(MAX(next_id) > 0.8 * MAX(last_id),
    GREATEST(FLOOR((1.0 + MAX(last_id) - MAX(next_id)) / @@global.auto_increment_increment), 0), NULL))
FROM (
  SELECT table_schema AS db, table_name AS name, IFNULL(table_rows, 0) AS row_count, IFNULL(data_length + index_length, 0) AS bytes,
    CASE WHEN engine <> 'InnoDB' THEN 'not InnoDB' WHEN create_options LIKE '%partitioned%' THEN 'partitioned'
      WHEN table_type = 'SYSTEM VERSIONED' THEN 'system-versioned' END AS obstacle,
    auto_increment AS next_id, NULL AS last_id, 0 AS keyed, 0 AS counts
    FROM information_schema.tables WHERE ${isOfSites} AND table_type IN ('BASE TABLE', 'SYSTEM VERSIONED') AND engine IS NOT NULL
  UNION ALL SELECT table_schema, table_name, NULL, NULL, NULL, NULL,
    IF(extra LIKE '%auto_increment%', ~0 >> ((column_type NOT LIKE '%unsigned%') +
      CASE data_type WHEN 'tinyint' THEN 56 WHEN 'smallint' THEN 48 WHEN 'mediumint' THEN 40 WHEN 'int' THEN 32 WHEN 'bigint' THEN 0 END), NULL),
    column_key = 'PRI' OR column_name <> 'nonet_row', ${isCountingKey}
    FROM information_schema.columns WHERE ${isOfSites} AND (column_key = 'PRI' OR extra LIKE '%auto_increment%')
) AS parts GROUP BY BINARY db, BINARY name
HAVING MAX(row_count) IS NOT NULL AND (NOT MAX(keyed) OR MAX(counts) OR MAX(next_id) > 0.8 * MAX(last_id));
SELECT 'complete'`;

/** `null` on a standby, which does not learn of the ids that failed inserts use up. It opens every table, so it is no part of a status. */
export const tableRisks: Fact<readonly TableRisk[] | null> = {
  name: "keys and ids of tables",
  script: sh`mariadb --skip-ssl --default-character-set=utf8mb4 --batch --raw --skip-column-names --connect-timeout=3 -e ${question}`,
  parse(output) {
    const [role, ...lines] = completeLines(output, "the list of tables");
    return role === "active" ? lines.map((line) => parseJsonOutput(TableRisk, line, "a table")) : null;
  },
};
