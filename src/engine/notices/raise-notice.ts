import { randomUUID } from "node:crypto";
import type { RoutingKey, NoticeResolution, Notice, NoticeInput, Route } from "#core/monitoring/notice.ts";
import { formatUtcTime } from "#core/util/format.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { dropCalls, storeCalls } from "./calls.ts";
import {
  dropUnseenCards,
  isUnresolved,
  listChannels,
  showNotice,
  storeReply,
  updateCards,
  storeTimeline,
} from "./notice-cards.ts";
import { noticeFromRow } from "./notice-row.ts";
import type { Row, Sql } from "#store/sql/store.ts";
import { toTextColumns } from "#store/sql/text-columns.ts";

/** Milliseconds for which repetitions count on one card; later ones get a new card, because the old one is out of sight. */
const groupingMs = { info: 60 * minuteMs, others: 24 * 60 * minuteMs };
/** Milliseconds between two replies below a card that report repetitions. */
const repeatIntervalMs = 15 * minuteMs;

/** The channels that the current configuration names for a notice. `at` is in milliseconds since 1970. */
export type RoutesFor = (about: RoutingKey, at: number) => readonly Route[];

export interface NoticeContext {
  /** Milliseconds since 1970. */
  readonly at: number;
  readonly routesFor: RoutesFor;
}

/**
 * Stores a notice and the messages it causes. Call it in a transaction, before the last writes: it locks the notices of
 * this key.
 */
export async function raiseNotice(sql: Sql, input: NoticeInput, { at, routesFor }: NoticeContext): Promise<void> {
  await closeOldNotice(sql, input.key, at);
  const row = await storeNotice(sql, input, at);
  const notice = noticeFromRow(row);
  const immediate = await routeNotice(sql, notice, input, { at, routesFor });
  await reportRepetitions(sql, row, immediate, at);
  if (notice.severity === "critical") await storeCalls(sql, notice, immediate, at);
  await storeTimeline(sql, notice, input.timeline, at);
}

/** Shows a notice in the channels that are named for it, or holds it for them. Returns those that get it now. */
export async function routeNotice(
  sql: Sql,
  notice: Notice,
  input: NoticeInput,
  { at, routesFor }: NoticeContext,
): Promise<Route[]> {
  const shown = await listChannels(sql, notice.id);
  const configured = routesFor({ ...notice, topic: input.audience ?? notice.topic }, at);
  const routes = await withoutRunChannels(sql, notice, configured);
  for (const { channelRef, quiet } of routes) {
    if (shown.has(channelRef)) continue;
    if (quiet === null || (input.ignoresQuietHours === true && channelRef !== "pagerduty"))
      await showNotice(sql, notice, channelRef, at);
    else {
      const hold = "insert into held_notices values (?, ?, ?) on conflict (notice_id, place) do nothing";
      await sql.run(hold, [notice.id, channelRef, JSON.stringify(quiet)]);
    }
  }
  if (shown.size > 0) await updateCards(sql, notice, at);
  return routes.filter(({ quiet }) => quiet === null);
}

/** Closes a notice that is too old for further repetitions to count on its card. */
async function closeOldNotice(sql: Sql, key: string, at: number): Promise<void> {
  const old = await sql.get(
    `update notices set open = 0, seq = seq + 1 where key = ? and open = 1
       and first_at < case when severity = 'info' then cast(? as bigint) else cast(? as bigint) end returning *`,
    [key, at - groupingMs.info, at - groupingMs.others],
  );
  if (old === undefined) return;
  await dropCalls(sql, String(old["id"]));
  await updateCards(sql, noticeFromRow(old), at);
}

/** Inserts a notice or counts a repetition of the open one, which takes the newest text and the highest severity. */
async function storeNotice(sql: Sql, notice: NoticeInput, at: number): Promise<Row> {
  const { topic, key, severity, cluster, title, text, facts = [], actions = [], next = [] } = notice;
  const { actor = null, runId = null } = notice;
  const row = await sql.get(
    `insert into notices (id, key, topic, severity, cluster, title, text, rich_text, facts, actions, offers, actor, run_id,
       first_at, last_at, said_at) values (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
     on conflict (key) where open = 1 do update set count = notices.count + 1, seq = notices.seq + 1,
       severity = case when 'critical' in (notices.severity, excluded.severity) then 'critical'
         when 'warning' in (notices.severity, excluded.severity) then 'warning' else 'info' end,
       title = excluded.title, text = excluded.text, rich_text = excluded.rich_text, facts = excluded.facts,
       actions = excluded.actions, offers = excluded.offers, actor = excluded.actor, run_id = excluded.run_id, last_at = excluded.last_at
     returning *`,
    [
      randomUUID(),
      key,
      topic,
      severity,
      cluster,
      title,
      ...toTextColumns(text),
      JSON.stringify(facts),
      JSON.stringify(actions),
      JSON.stringify(next),
      actor,
      runId,
      at,
      at,
      at,
    ],
  );
  if (row === undefined) throw new TypeError(`the notice ${key} was not stored`);
  return row;
}

/** Leaves out channels that show the card of the notice's run, unless the notice is critical. */
async function withoutRunChannels(sql: Sql, notice: Notice, routes: readonly Route[]): Promise<readonly Route[]> {
  if (notice.severity === "critical" || notice.runId === null) return routes;
  const rows = await sql.all("select place from run_places where run_id = ?", [notice.runId]);
  const showing = new Set(rows.map((row) => row["place"]));
  return routes.filter(({ channelRef }) => !showing.has(channelRef));
}

/** Reports below the cards how often it has happened since the last such reply, at most every `repeatIntervalMs`. */
async function reportRepetitions(sql: Sql, row: Row, routes: readonly Route[], at: number): Promise<void> {
  const count = Number(row["count"]);
  const reportedAt = Number(row["said_at"]);
  const reported = Number(row["said_count"]);
  if (count === reported || at - reportedAt < repeatIntervalMs) return;
  const notice = noticeFromRow(row);
  await sql.run("update notices set said_at = ?, said_count = ? where id = ?", [at, count, notice.id]);
  const text = `${count - reported} more since ${formatUtcTime(reportedAt)}: ${notice.title}`;
  for (const { channelRef } of routes)
    await storeReply(sql, notice, channelRef, { name: String(notice.seq), text }, at);
}

/** Resolves the notices of this key: their cards show it, with further `facts`, and `line` is sent below them. */
export async function resolveNotice(
  sql: Sql,
  key: string,
  at: number,
  { facts, line, summary, timeline }: NoticeResolution = { facts: [], line: null },
): Promise<void> {
  const rows = await sql.all(
    `update notices set resolved_at = ?, open = 0, seq = seq + 1
     where key = ? and ${isUnresolved} returning *`,
    [at, key],
  );
  for (const notice of rows.map(noticeFromRow)) {
    await dropCalls(sql, notice.id);
    await dropUnseenCards(sql, notice.id);
    const final = summary ?? notice;
    const allFacts = JSON.stringify(summary === undefined ? [...notice.facts, ...facts] : facts);
    const values = [final.key, final.title, ...toTextColumns(final.text), allFacts, notice.id];
    await sql.run("update notices set key = ?, title = ?, text = ?, rich_text = ?, facts = ? where id = ?", values);
    await updateCards(sql, notice, at, true);
    await storeTimeline(sql, notice, timeline, at);
    if (line === null) continue;
    for (const channelRef of await listChannels(sql, notice.id)) {
      // The card may have scrolled away.
      const tone = notice.severity === "info" ? "news" : "result";
      await storeReply(sql, notice, channelRef, { name: "resolved", text: line, tone }, at);
    }
  }
}

/** Acknowledges the open notice of this id or key. Returns it; `undefined` when there is none. */
export async function markAcknowledged(
  sql: Sql,
  which: { readonly id: string } | { readonly key: string },
  actor: string,
  at: number,
): Promise<Notice | undefined> {
  const [column, value] = "id" in which ? ["id", which.id] : ["key", which.key];
  const row = await sql.get(
    `update notices set acknowledged_by = ?, acknowledged_at = ?, open = 0, seq = seq + 1
     where ${column} = ? and open = 1 and severity <> 'info' returning *`,
    [actor, at, value],
  );
  if (row === undefined) return undefined;
  const notice = noticeFromRow(row);
  await dropCalls(sql, notice.id);
  await updateCards(sql, notice, at, true);
  return notice;
}
