import { parseOperation, type Operation } from "./history.ts";

/** What one copy of the database holds at one moment. */
export interface CopyContents {
  /** Each in the order in which they ran. */
  readonly transactions: readonly Operation[];
  readonly migrations: readonly Operation[];
  /** As `computeRows` writes them. */
  readonly rows: readonly string[];
}

/** A statement on each line. Transactions may go on while they run, but no migration. */
export function formatSnapshotQuery(prefix: string): string {
  const added = `information_schema.columns WHERE table_schema = DATABASE() AND table_name = '${prefix}accounts' AND column_comment != ''`;
  return `SET TRANSACTION ISOLATION LEVEL REPEATABLE READ;
START TRANSACTION WITH CONSISTENT SNAPSHOT;
SELECT CONCAT('transaction ', operation) FROM ${prefix}journal ORDER BY id;
SELECT CONCAT('migration ', column_comment) FROM ${added} ORDER BY ordinal_position;
SELECT IFNULL(GROUP_CONCAT(column_name SEPARATOR '+'), '0') INTO @added FROM ${added};
EXECUTE IMMEDIATE CONCAT('SELECT CONCAT_WS('' '', ''account'', shop, id, balance, ', @added, ', name) FROM ${prefix}accounts');
SELECT CONCAT('list ', id, list) FROM ${prefix}shops;
SELECT CONCAT_WS(' ', 'order', shop, id, total) FROM ${prefix}orders;
SELECT CONCAT_WS(' ', 'item', shop, parent, number) FROM ${prefix}items;
SELECT CONCAT_WS(' ', 'visits', shop, page, COUNT(*)) FROM ${prefix}visits GROUP BY shop, page;
SELECT CONCAT_WS(' ', 'prices', cents, COUNT(*), SUM(id)) FROM ${prefix}prices GROUP BY cents;
COMMIT;`;
}

export function parseSnapshot(output: string): CopyContents {
  const lines = output.split("\n").filter(Boolean);
  const {
    transaction = [],
    migration = [],
    rows = [],
  } = Object.groupBy(lines, (line) => /^(?:transaction|migration)/.exec(line)?.[0] ?? "rows");
  const parse = (line: string) => parseOperation(line.split(" ").slice(1));
  return { transactions: transaction.map(parse), migrations: migration.map(parse), rows };
}
