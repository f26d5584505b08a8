import type { NoticeUpdate } from "#core/monitoring/notice.ts";
import type { Sql } from "#store/sql/store.ts";
import { toTextColumns } from "#store/sql/text-columns.ts";
import { dropCalls, dropLaterCalls, storeCalls } from "./calls.ts";
import { dropUnseenCards, isUnresolved, storeTimeline, updateCards } from "./notice-cards.ts";
import { noticeFromRow } from "./notice-row.ts";
import { raiseNotice, routeNotice, type NoticeContext } from "./raise-notice.ts";

/**
 * Gives the unresolved notices of a key the words that are true now. The card may have scrolled away, so what has become worse
 * also gets a message in the channel. A new fault is continued in a new notice. So is an acknowledged one that escalates: the
 * acknowledgement does not cover that, and PagerDuty does not ring twice for one incident.
 */
export async function updateNotice(
  sql: Sql,
  { key, notice: input, escalates, isNews = false }: NoticeUpdate,
  context: NoticeContext,
): Promise<void> {
  const { at } = context;
  const { title, text, severity, facts = [], next = [], timeline } = input;
  if (escalates) await supersede(sql, key, at, isNews ? "all" : "acknowledged");
  const rows = await sql.all(
    `update notices set key = ?, title = ?, text = ?, rich_text = ?, facts = ?, offers = ?, seq = seq + 1, last_at = ?,
       severity = case when severity = 'critical' then severity else ? end
     where key = ? and ${isUnresolved} returning *`,
    [input.key, title, ...toTextColumns(text), JSON.stringify(facts), JSON.stringify(next), at, severity, key],
  );
  if (escalates && rows.length === 0) await raiseNotice(sql, input, context);
  for (const notice of rows.map(noticeFromRow)) {
    const routes = escalates ? await routeNotice(sql, notice, input, context) : [];
    await updateCards(sql, notice, at, escalates || isNews);
    const calls = severity === "critical" && routes.some((route) => route.calls.some(({ afterMs }) => afterMs === 0));
    if (severity === "critical")
      await storeCalls(sql, notice, routes, at, { name: `call-${notice.seq}`, tone: "result" });
    else await dropLaterCalls(sql, notice.id);
    const needsLine = (escalates || isNews) && !calls;
    await storeTimeline(
      sql,
      notice,
      timeline ?? (needsLine ? `Now ${severity}: ${title}.` : undefined),
      at,
      needsLine ? "result" : "news",
    );
  }
}

async function supersede(sql: Sql, key: string, at: number, which: "all" | "acknowledged"): Promise<void> {
  const rows = await sql.all(
    `update notices set open = 0, acknowledged_by = null, acknowledged_at = null, seq = seq + 1
     where key = ? and ${isUnresolved} ${which === "all" ? "" : "and open = 0"} returning *`,
    [key],
  );
  for (const notice of rows.map(noticeFromRow)) {
    await dropCalls(sql, notice.id);
    await dropUnseenCards(sql, notice.id);
    await sql.run("delete from held_notices where notice_id = ?", [notice.id]);
    await updateCards(sql, notice, at, true);
  }
}
