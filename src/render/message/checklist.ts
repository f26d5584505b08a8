import type { Card, CardStep } from "#core/cards/card.ts";
import { pluralize, formatElapsed } from "#core/util/format.ts";
import { compose, joinText, plainText, type Text } from "#core/util/text.ts";
import { stateSymbols } from "../terminal.ts";
import { countSteps, describeTimeLeft, groupStages, type Stage } from "./stages.ts";
import { sanitizeLine, truncateLine } from "./text.ts";

/** A line of text; its `strong` beginning is emphasized. */
export interface TextLine {
  readonly strong: Text;
  readonly plain: Text;
  /** Address that `strong` links to, in chats that show links. */
  readonly url?: string;
  /** Whether it is truncated. */
  readonly isCut?: boolean;
}

/** Longer checklists are shown by stages. */
const maxSteps = 15;
/** Completed stages before these are only counted. */
const maxStagesDone = 3;

/** Formats an entry of the checklist. Called only for entries that are shown, because there may be thousands. */
export type StepItem = (now: number) => TextLine;

/** The worse the news, the more it stands out. What asks nothing but needs attention is a warning. */
function chooseSymbol({ state, sign, question }: Card): string {
  if (sign !== undefined) return { alarm: "🚨", information: "ℹ️" }[sign];
  if (state === "asking") return question === null ? "⚠️" : "✋";
  return state === "failed" ? "❌" : stateSymbols[state][0];
}

/** `▸ /cluster build prod`, truncated. */
export function cardHeadline(card: Card, most: number): string {
  const symbol = chooseSymbol(card);
  const { title } = card;
  return `${symbol} ${sanitizeLine(title, most - symbol.length - 1)}`.trimEnd();
}

/**
 * The lines of a checklist. Failed and running steps are always included; while a question is open, and after a run whose steps
 * all succeeded, only failed ones are. After a failure, the others are only counted.
 */
export function checklistItems(card: Card): readonly StepItem[] {
  const { checklist, state: cardState, question, expectedEndAt } = card;
  if (cardState !== "running" || question !== null) return listSteps(card);
  const timeLeft: StepItem = (now) => ({ strong: "", plain: describeTimeLeft(card, now) });
  const progress = checklist.length <= maxSteps ? listSteps(card) : listStages(checklist);
  return expectedEndAt === null ? progress : [timeLeft, ...progress];
}

/** The stages that are under way, after the last ones that are done. */
function listStages(checklist: readonly CardStep[]): StepItem[] {
  const stages = groupStages(checklist);
  const done = stages.filter(({ state }) => state === "done");
  const earlier = done.slice(0, -maxStagesDone).flatMap(({ steps }) => steps);
  const current = stages.filter(({ state }) => state !== "done" && state !== "waiting");
  const later = stages.filter(({ state }) => state === "waiting").flatMap(({ steps }) => steps);
  return [
    ...countItem("done", earlier.length),
    ...[...done.slice(-maxStagesDone), ...current].map(toStageItem),
    ...countItem("waiting", later.length),
  ];
}

/** `✓ 13 steps done`; nothing for none. */
function countItem(state: "done" | "waiting", count: number): StepItem[] {
  const strong = `${stateSymbols[state][0]} ${pluralize(count, "step")} ${state === "done" ? "done" : "remaining"}`;
  return count === 0 ? [] : [() => ({ strong, plain: "" })];
}

/** A stage under way speaks through the step that it waits for longest. */
function toStageItem(stage: Stage): StepItem {
  const { title, state, steps } = stage;
  const oldest = steps.find((step) => step.state === state && state !== "done");
  const isNamed = oldest?.node !== undefined && steps.length > 1 && oldest.sentence !== "";
  const sentence = [countSteps(stage), isNamed ? compose`${oldest.node}: ${oldest.sentence}` : oldest?.sentence];
  const times = oldest ?? { startedAt: null, endedAt: null, usualMs: null };
  return itemOf({ ...times, title, state, sentence: joinText(sentence, " · ") }, "");
}

function listSteps({ checklist, state: cardState, question }: Card): readonly StepItem[] {
  const isBrief =
    cardState === "done" ||
    cardState === "dropped" ||
    cardState === "asking" ||
    question !== null ||
    (cardState === "failed" && checklist.every(isDone));
  const items = checklist.flatMap((step, index) =>
    isBrief && step.state !== "failed" ? [] : [{ step, item: itemOf(step, numbered(checklist, index)) }],
  );
  if (items.length <= maxSteps && cardState !== "failed") return items.map(({ item }) => item);
  const summary = (state: "done" | "waiting") =>
    countItem(state, items.filter(({ step }) => step.state === state).length);
  const open = items.filter(({ step: { state } }) => state !== "done" && state !== "waiting");
  // Failed steps come first, because the end is truncated.
  const failedFirst = open.toSorted((a, b) => Number(b.step.state === "failed") - Number(a.step.state === "failed"));
  return [...summary("done"), ...failedFirst.map(({ item }) => item), ...summary("waiting")];
}

const isDone = ({ state }: CardStep): boolean => state === "done";

/** `step 14 of 31 · Boot db2 · it answers pings · 43 s, usually 48 s`; empty while nothing runs. */
export function progressLine({ checklist }: Card, now: number): string {
  const index = checklist.findIndex(({ state }) => state === "running");
  const step = checklist[index];
  if (step === undefined) return "";
  const { strong, plain } = itemOf(step, numbered(checklist, index))(now);
  return plainText(compose`${strong}${plain}`).slice(2);
}

/** `1.4 s`, `43 s`, `3:07`. */
export const formatStepTime = (milliseconds: number): string =>
  formatElapsed(milliseconds).replace(/^(\d\d)\.\d s$/, "$1 s");

/** `step 14`, or `step 14 of 31` if the checklist includes future steps. */
function numbered(checklist: readonly CardStep[], index: number): string {
  const { length } = checklist;
  return checklist.at(-1)?.state === "waiting" ? `step ${index + 1} of ${length}` : `step ${index + 1}`;
}

const itemOf =
  (step: CardStep, number: string): StepItem =>
  (now) => {
    const { state, startedAt, endedAt, usualMs } = step;
    const time = startedAt === null ? "" : formatStepTime((endedAt ?? now) - startedAt);
    const usual = state === "running" && usualMs !== null ? `, usually ${formatStepTime(usualMs)}` : "";
    const strong = [state === "running" ? number : "", sanitizeLine(step.title, 80)];
    const plain = joinText([truncateLine(step.sentence, state === "failed" ? 400 : 200).line, time + usual], " · ");
    return {
      strong: `${stateSymbols[state][0]} ${joinText(strong, " · ")}`.trimEnd(),
      plain: plain && compose` · ${plain}`,
    };
  };
