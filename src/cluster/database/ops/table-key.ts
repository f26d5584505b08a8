import { z } from "zod";
import { runScript, sh } from "../../../core/cluster/shell.ts";
import { formatTableName, isCountingKey, TableName } from "./facts/table-risks.ts";
import { lineOperation } from "../../../core/cluster/operation-helpers.ts";
import { sqlText } from "./sql.ts";
import { watchProgress } from "../../machine/ops/watch-progress.ts";

const isOfTable = ({ database, table }: TableName): string =>
  `table_schema = ${sqlText(database)} AND table_name = ${sqlText(table)}`;
const fromColumns = (name: TableName): string => `FROM information_schema.columns WHERE ${isOfTable(name)}`;

const quoteName = (name: string): string => `\`${name.replaceAll("`", "``")}\``;

/**
 * A table can have one AUTO_INCREMENT, which is left to the application. A new row gets the second of its statement, a bit for the server,
 * and the server's counter. UUID_SHORT() alone begins with the server, so rows would lose their order at a failover. `add_keys.php` has
 * the same column.
 */
const keyColumn = `nonet_row BIGINT UNSIGNED NOT NULL INVISIBLE
  DEFAULT (UNIX_TIMESTAMP() << 32 | (UUID_SHORT() >> 56 & 1) << 31 | UUID_SHORT() & 2147483647)`;

/**
 * Each server runs an ALTER TABLE itself, and numbers the rows in the order in which it has stored them. That differs after concurrent
 * inserts, and later writes would then change the wrong rows of the standby. So the rows are numbered in the order of a hash of their
 * content. MariaDB ignores ORDER BY beside a unique key, which therefore comes last. Each statement is atomic and leaves both copies
 * equal, and a repetition continues after the last one that succeeded.
 */
function addKey(name: TableName): string {
  const hasColumn = (condition: string) => `EXISTS (SELECT 1 ${fromColumns(name)} AND ${condition})`;
  const isKey = (index: string) => `(SELECT GROUP_CONCAT(column_name) FROM information_schema.statistics
    WHERE ${isOfTable(name)} AND index_name = '${index}') = 'nonet_row'`;
  const statement = sqlText(`ALTER TABLE ${quoteName(name.database)}.${quoteName(name.table)} `);
  // read_only does not stop Nonet's account.
  const alter = (change: string) => `IF @@read_only THEN
      SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'This is no longer the active database';
    END IF;
    EXECUTE IMMEDIATE CONCAT(${statement}, ${change});`;
  const dropOrder = `IF ${hasColumn("column_name = 'nonet_order' AND is_generated = 'ALWAYS' AND extra LIKE '%INVISIBLE%'")} THEN
    ${alter("'DROP COLUMN nonet_order'")}
  END IF;`;
  // The standby gets step and offset with the statement. Queries of the site queue behind an ALTER TABLE that waits for its lock.
  // As text, a FLOAT is rounded, and a TIMESTAMP depends on the time zone.
  return `SET auto_increment_increment = 1, auto_increment_offset = 1, lock_wait_timeout = 5, foreign_key_checks = 0;
SELECT GROUP_CONCAT(REPLACE(CONCAT('ISNULL(?), SHA2(',
    CASE data_type WHEN 'float' THEN 'CAST(? AS DOUBLE)' WHEN 'timestamp' THEN 'UNIX_TIMESTAMP(?)' ELSE '?' END, ', 256)'),
  '?', CONCAT('\`', REPLACE(column_name, '\`', '\`\`'), '\`'))) INTO @hashes ${fromColumns(name)} AND is_generated = 'NEVER';
DELIMITER //
BEGIN NOT ATOMIC
  DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN ${dropOrder} RESIGNAL; END;
  ${dropOrder}
  IF NOT ${hasColumn(isCountingKey)} THEN
    ${alter("'ADD COLUMN nonet_order BINARY(32) AS (UNHEX(SHA2(CONCAT_WS('','', ', @hashes, '), 256))) VIRTUAL INVISIBLE'")}
    ${alter(`'DROP COLUMN nonet_order, ADD COLUMN nonet_row BIGINT UNSIGNED NOT NULL AUTO_INCREMENT INVISIBLE, ADD KEY nonet_row (nonet_row), ',
      'AUTO_INCREMENT = 1, ALGORITHM = COPY, LOCK = SHARED, ORDER BY nonet_order'`)}
  END IF;
  SET @drops = CONCAT(IF(${isKey("PRIMARY")}, 'DROP PRIMARY KEY, ', ''), IF(${isKey("nonet_row")}, 'DROP KEY nonet_row, ', ''));
  ${alter(`@drops, 'MODIFY ${keyColumn}, ADD UNIQUE KEY nonet_row (nonet_row)'`)}
END//
`;
}

const client = ["mariadb", "--default-character-set=utf8mb4", "--binary-mode", "--batch", "--skip-column-names"];

/**
 * A table of the active database with a key. It gets the same invisible one as in an import, and the standby follows. That is a unique
 * key, which InnoDB uses as the primary one until the application adds its own. An outdated one keeps its values.
 */
export const tableKey = lineOperation({
  name: "primary key",
  state: TableName.extend({ hasKey: z.boolean() }),
  key: (want) => formatTableName(want),
  read: (want) =>
    sh`${client} -e ${`SELECT IFNULL(MAX(column_key = 'PRI') AND NOT MAX(${isCountingKey}), 0) ${fromColumns(want)}`}`,
  parse: (want, line) => ({ ...want, hasKey: line === "1" }),
  apply: (want) => [runScript(watchProgress(sh`${client}`), addKey(want))],
});
