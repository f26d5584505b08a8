/** The notices, runs and locks on the wall display, as one list. */
import { html, nothing, type TemplateResult } from "lit-html";
import type { Card, CardState } from "../core/cards/card.ts";
import type { PageState, RunSummary } from "../core/command/web-protocol.ts";
import type { Text } from "../core/util/text.ts";
import { stateMark } from "./card-view.ts";
import { now } from "./model.ts";
import { renderText } from "./text.ts";
import { formatElapsed } from "./time.ts";

interface WallEvent {
  readonly state: CardState;
  readonly isQuestion?: boolean;
  readonly title: Text;
  /** Follows the title on its line. */
  readonly note?: string;
  /** Paragraphs, which are shown only while the list is short. */
  readonly details: readonly TemplateResult[];
}

/** Alarms and failures first, then questions and warnings. */
const order: readonly CardState[] = ["failed", "asking", "running", "waiting", "dropped", "done"];

export function listEventViews({ notices, runs, locks }: PageState): TemplateResult[] {
  const events: WallEvent[] = [
    // Newest first, and an alarm before a failed run.
    ...notices
      .toReversed()
      .toSorted((a, b) => Number(b.card.sign === "alarm") - Number(a.card.sign === "alarm"))
      .map(({ card }) => toNoticeEvent(card)),
    ...runs.map(toRunEvent),
    ...locks.map((title): WallEvent => ({ state: "waiting", title, details: [] })),
  ];
  const detailed = countDetailed(events.length);
  return events
    .toSorted((a, b) => order.indexOf(a.state) - order.indexOf(b.state))
    .map((event, at) => eventView(event, at < detailed));
}

/** Details take the room of up to five titles, and must not push another title off the screen. */
const countDetailed = (count: number): number => (count <= 2 ? count : count <= 7 ? 1 : 0);

function toNoticeEvent({ state, title, impact = "", verdict, facts }: Card): WallEvent {
  const fields = facts.map(([name, value], at) => html`${at === 0 ? "" : " · "}${name}: ${renderText(value)}`);
  return { state, title, details: [...toParagraphs(impact, verdict), html`<p class="who">${fields}</p>`] };
}

function toRunEvent({ card, actor, done }: RunSummary): WallEvent {
  const { state, title, question, startedAt } = card;
  if (question !== null)
    return {
      state,
      isQuestion: true,
      title,
      note: `Waiting for approval, requested by ${actor}`,
      details: toParagraphs(question.text),
    };
  const elapsed = startedAt === null ? "" : `, ${formatElapsed(now() - startedAt)}`;
  const note = `by ${actor}${elapsed}${done === 0 ? "" : `, ${done} steps done`}`;
  return {
    state,
    title,
    note,
    details: toParagraphs(card.verdict, card.checklist.map((step) => step.title).join(", ")),
  };
}

const toParagraphs = (...texts: readonly Text[]): TemplateResult[] =>
  texts.filter((text) => text !== "").map((text) => html`<p>${renderText(text)}</p>`);

function eventView(
  { state, isQuestion = false, title, note, details }: WallEvent,
  hasDetails: boolean,
): TemplateResult {
  return html`<article class="card ${state}">
    <h3>
      ${stateMark(state, isQuestion)} ${renderText(title)}
      ${note === undefined ? nothing : html`<span class="who">${note}</span>`}
    </h3>
    ${hasDetails ? details : nothing}
  </article>`;
}
