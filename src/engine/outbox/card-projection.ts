import type { Card } from "#core/cards/card.ts";
import { applyRunEvent, type RunEvent, type RunView } from "#core/run/run-events.ts";
import { UndeliverableError, type Delivery, type TextMessage } from "#core/run/notifier.ts";
import { leadOut } from "#core/cards/lead-out.ts";
import { listDetailsAction } from "#core/cards/run-actions.ts";
import { noticeCard } from "#core/cards/notice-card.ts";
import { runCard, timelineOf } from "#core/cards/run-card.ts";
import { pluralize } from "#core/util/format.ts";
import { compose, type Text } from "#core/util/text.ts";
import { asTime } from "#core/util/spans.ts";
import { readEvents, readView } from "../journal/events.ts";
import { findNotice } from "../notices/notice-row.ts";
import { readStanding } from "./standing.ts";
import { type Row, type Sql, textOrNull } from "#store/sql/store.ts";
import { readTextColumns } from "#store/sql/text-columns.ts";
import { hidePrivateLinks, toChannelCard } from "#core/cards/channel-card.ts";

/** Milliseconds without delivery that a card mentions. */
const minOutageMs = 60_000;

/** The card of an outbox row: that of a notice as it is now, or of a run as it was after `seq`. */
export async function cardForOutboxRow(
  sql: Sql,
  row: Row,
  seq: number,
  now: number,
): Promise<{ readonly card: Card } & Pick<Delivery, "notice">> {
  const id = textOrNull(row["notice_id"]);
  if (id === null) return { card: await cardOfRun(sql, row, seq, now) };
  const notice = await findNotice(sql, id);
  if (notice === undefined) throw new UndeliverableError("the notice was deleted before it could be delivered");
  const standing = await readStanding(sql, row);
  const card = hidePrivateLinks(noticeCard(notice, standing?.text));
  const run =
    notice.topic === "failed" && notice.open && notice.runId !== null ? await readView(sql, notice.runId) : undefined;
  return { card: run === undefined ? card : leadOut(card, run, standing), notice };
}

/** Adds its picture to the message with the timeline of a run. */
export async function addTimeline(sql: Sql, row: Row, message: TextMessage): Promise<TextMessage> {
  if (message.tone !== "timeline") return message;
  const view = await readView(sql, String(row["run_id"]));
  return view === undefined ? message : { ...message, drawing: timelineOf(view) };
}

/** That of a finished run is worded by the state of its cluster. */
async function createRunCard(sql: Sql, row: Row, view: RunView): Promise<Card> {
  const allClear = readTextColumns(row);
  if (allClear !== null) return { ...runCard(view), nextStep: allClear, actions: listDetailsAction(view) };
  const standing = view.finishedAt === null ? null : await readStanding(sql, row);
  return leadOut(runCard(view, standing?.text), view, standing);
}

/** After an outage the card says how long it lasted and what happened meanwhile. */
async function cardOfRun(sql: Sql, row: Row, seq: number, now: number): Promise<Card> {
  const events = (await readEvents(sql, String(row["run_id"]))).filter((event) => event.seq <= seq);
  const view = events.reduce<RunView | undefined>(applyRunEvent, undefined);
  if (view === undefined) throw new TypeError(`the journal of run ${String(row["run_id"])} is empty`);
  const card = toChannelCard(await createRunCard(sql, row, view), view);
  const deliveredAt = row["told_at"] ?? null;
  if (deliveredAt === null) return card;
  const missed = events.filter((event) => event.seq > Number(row["told_seq"]));
  // While the bot was down nothing was stored, so the outage began with the last delivery.
  const wasDown = missed.some((event) => event.kind === "run.started" && event.resumed);
  const since = Number(wasDown ? deliveredAt : row["at"]);
  return now - since < minOutageMs ? card : { ...card, facts: [...card.facts, outageFact(missed, since, now)] };
}

function outageFact(missed: readonly RunEvent[], since: number, now: number): readonly [string, Text] {
  const finished = missed.filter(({ kind }) => kind === "step.finished" || kind === "step.failed").length;
  return ["no updates", compose`${asTime(since)} to ${asTime(now)}; ${pluralize(finished, "step")} finished meanwhile`];
}
