import type { NoticeUpdate } from "../../core/monitoring/notice.ts";
import type { Sql } from "../../store/sql/store.ts";
import { dropLaterCalls, storeCalls } from "./calls.ts";
import { isUnresolved, storeTimeline, updateCards } from "./notice-cards.ts";
import { noticeFromRow } from "./notice-row.ts";
import { raiseNotice, routeNotice, type NoticeContext } from "./raise-notice.ts";

/**
 * Gives the unresolved notices of a key the words that are true now. An acknowledgement does not cover what has become worse, and
 * PagerDuty does not ring twice for one incident, so an acknowledged notice that escalates is continued in a new one.
 */
export async function updateNotice(
  sql: Sql,
  { key, notice: input, escalates }: NoticeUpdate,
  context: NoticeContext,
): Promise<void> {
  const { at } = context;
  const { title, text, severity, facts = [], next = [], timeline } = input;
  if (escalates) await supersedeAcknowledged(sql, key, at);
  const rows = await sql.all(
    `update notices set key = ?, title = ?, text = ?, facts = ?, offers = ?, seq = seq + 1, last_at = ?,
       severity = case when severity = 'critical' then severity else ? end
     where key = ? and ${isUnresolved} returning *`,
    [input.key, title, text, JSON.stringify(facts), JSON.stringify(next), at, severity, key],
  );
  if (escalates && rows.length === 0) await raiseNotice(sql, input, context);
  for (const notice of rows.map(noticeFromRow)) {
    const routes = escalates ? await routeNotice(sql, notice, input, context) : [];
    await updateCards(sql, notice, at, escalates);
    if (severity === "critical") await storeCalls(sql, notice, routes, at, `call-${notice.seq}`);
    else await dropLaterCalls(sql, notice.id);
    // The card may have scrolled away, and a warning calls nobody to it.
    await storeTimeline(sql, notice, timeline, at, escalates && severity !== "critical" ? "result" : "news");
  }
}

async function supersedeAcknowledged(sql: Sql, key: string, at: number): Promise<void> {
  const rows = await sql.all(
    `update notices set acknowledged_by = null, acknowledged_at = null, seq = seq + 1
     where key = ? and open = 0 and ${isUnresolved} returning *`,
    [key],
  );
  for (const row of rows) await updateCards(sql, noticeFromRow(row), at);
}
