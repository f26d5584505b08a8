import type { CardAction } from "#core/command/action.ts";
import { severities, topics, type Notice } from "#core/monitoring/notice.ts";
import type { Table } from "#core/cards/table.ts";
import { textOrNull, type Row, type Sql } from "#store/sql/store.ts";
import { readTextColumns } from "#store/sql/text-columns.ts";

export function noticeFromRow(row: Row): Notice {
  const numberOrNull = (name: string) => (row[name] == null ? null : Number(row[name]));
  return {
    id: String(row["id"]),
    key: String(row["key"]),
    topic: topics.find((topic) => topic === row["topic"]) ?? "digest",
    severity: severities.find((severity) => severity === row["severity"]) ?? "info",
    cluster: textOrNull(row["cluster"]),
    title: String(row["title"]),
    text: readTextColumns(row) ?? "",
    facts: JSON.parse(String(row["facts"])) as Notice["facts"],
    actions: JSON.parse(String(row["actions"])) as readonly CardAction[],
    next: JSON.parse(String(row["offers"])) as Notice["next"],
    table: JSON.parse(textOrNull(row["listing"]) ?? "null") as Table | null,
    actor: textOrNull(row["actor"]),
    runId: textOrNull(row["run_id"]),
    count: Number(row["count"]),
    firstAt: Number(row["first_at"]),
    lastAt: Number(row["last_at"]),
    open: Number(row["open"]) === 1,
    acknowledgedBy: textOrNull(row["acknowledged_by"]),
    acknowledgedAt: numberOrNull("acknowledged_at"),
    resolvedAt: numberOrNull("resolved_at"),
    seq: Number(row["seq"]),
  };
}

/** The notices that meet an SQL condition. */
export async function selectNotices(sql: Sql, where: string, values: readonly string[] = []): Promise<Notice[]> {
  return (await sql.all(`select * from notices where ${where}`, values)).map(noticeFromRow);
}

export const findNotice = async (sql: Sql, id: string): Promise<Notice | undefined> =>
  (await selectNotices(sql, "id = ?", [id]))[0];
