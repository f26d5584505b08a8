/** Finds pages of the audit log for the web console. */
import type { AuditPage, AuditQuery, AuditRecord } from "#core/run/audit.ts";
import type { Sql } from "#store/sql/store.ts";
import { recordOf } from "./audit-chain.ts";

const pageSize = 50;

/**
 * The range of records that one statement searches. A statement uses only one index, so two conditions that rarely hold together
 * make it read every record in its range, and SQLite blocks the bot meanwhile.
 */
const rangeSize = 20_000;

/** Each of them has an index. */
const columns = ["actor", "cluster", "kind"] as const;

/** See `Audit.search`. */
export async function searchRecords(sql: Sql, query: AuditQuery): Promise<AuditPage> {
  const lastTime = query.until === undefined ? undefined : `${query.until}T23:59:59.999Z`;
  const leftOut = query.kind === undefined && query.withSteps !== true ? "step.finished" : undefined;
  const conditions = [
    ...columns.map((column) => [`${column} = ?`, query[column]] as const),
    ["kind <> ?", leftOut] as const,
    ["at <= ?", lastTime] as const,
  ].flatMap(([text, value]) => (value === undefined ? [] : [{ text, value }]));
  const where = ["seq >= ? and seq < ?", ...conditions.map(({ text }) => text)].join(" and ");
  const statement = `select * from audit where ${where} order by seq desc limit ?`;
  const values = conditions.map(({ value }) => value);
  const firstEnd = Math.min(await findEnd(sql, lastTime), query.before ?? Infinity);

  // One record more than a page tells whether another page follows.
  const found: AuditRecord[] = [];
  for (let end = firstEnd; end > 1 && found.length <= pageSize; end -= rangeSize) {
    const rows = await sql.all(statement, [end - rangeSize, end, ...values, pageSize + 1 - found.length]);
    found.push(...rows.map(recordOf));
  }
  const records = found.slice(0, pageSize);
  return {
    records,
    older: found.length > pageSize ? (records.at(-1)?.seq ?? null) : null,
    choices: {
      actor: await listValues(sql, "actor"),
      cluster: await listValues(sql, "cluster"),
      kind: await listValues(sql, "kind"),
    },
  };
}

/** The `seq` after the newest record up to a time. After a jump of the clock, times do not rise with `seq`. */
async function findEnd(sql: Sql, lastTime: string | undefined): Promise<number> {
  // “+ 0” makes the store read the small index of times, instead of the table from its end.
  const row = await (lastTime === undefined
    ? sql.get("select seq from audit_head")
    : sql.get("select max(seq + 0) as seq from audit where at <= ?", [lastTime]));
  return Number(row?.["seq"] ?? 0) + 1;
}

/** The distinct values of a column. It jumps from each value to the next in the index, where `select distinct` would read all of it. */
async function listValues(sql: Sql, column: (typeof columns)[number]): Promise<string[]> {
  const rows = await sql.all(
    `with recursive found (item) as (
       select min(${column}) from audit
       union all select (select min(${column}) from audit where ${column} > item) from found where item is not null)
     select item from found where item is not null`,
  );
  return rows.map((row) => String(row["item"]));
}
