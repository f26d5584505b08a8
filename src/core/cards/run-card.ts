import { asStartTime } from "../command/start-time.ts";
import { shortHash } from "../run/audit.ts";
import type { Card, CardState, CardStep } from "./card.ts";
import { composeFailureSummary } from "../util/errors.ts";
import { describeAlone, type ApprovalView } from "../run/approval.ts";
import { describeRequester, type RunView, type StepView } from "../run/run-events.ts";
import type { Drawing, TimelineDrawing, TimelineStep } from "./drawing.ts";
import { nextStepOfRun } from "./next-step.ts";
import { formatPrice } from "./plan-lines.ts";
import { describeRunState, shortId } from "./run-summary.ts";
import { commandLineOf, formatFullCommand } from "./run-queue-position.ts";
import { createQuestion, listAgentReason, splitSentence } from "./run-question.ts";
import { runActions, visibleDiff } from "./run-actions.ts";
import { joinWithAnd, pluralize } from "../util/format.ts";
import { compose, plainText, type Text } from "../util/text.ts";
import { asCommand } from "../util/spans.ts";
import { toCardTable } from "./table.ts";
import { findResultState } from "./result-state.ts";

/** Creates the card of a run. @param wrong what is wrong with its cluster now */
export function runCard(view: RunView, wrong: string | null = null): Card {
  const ended = view.finishedAt === null ? null : Date.parse(view.finishedAt);
  const evidence = view.state === "waiting" ? view.approval?.question?.evidence : undefined;
  const text = (view.result?.text ?? evidence?.text ?? view.failure?.output) || null;
  return {
    title: chooseTitle(view),
    state: stateOf(view),
    ...(view.result?.brief?.impact !== undefined && { impact: view.result.brief.impact }),
    verdict: verdictOf(view),
    nextStep: nextStepOfRun(view, wrong),
    facts: [...(view.result?.brief?.facts ?? []), ...factsOf(view)],
    checklist: view.steps.map((step) => stepOf(view, step)),
    question: view.state === "waiting" && view.approval !== null ? createQuestion(view.approval, view) : null,
    table: toCardTable(view.result?.brief?.table ?? view.result?.table ?? evidence?.table),
    text: view.result?.brief?.facts === undefined ? text : view.result.brief.text || null,
    diff: diffOf(view),
    picture: view.result?.drawing ?? null,
    actions: runActions(view),
    startedAt: Date.parse(view.queuedAt),
    endedAt: ended,
    expectedEndAt: findExpectedEnd(view),
  };
}

/** Two lines on a phone. */
const maxTitleLength = 52;

/** The options of a long command are among the facts. */
function chooseTitle(view: RunView): string {
  const command = formatFullCommand(view);
  return command.length > maxTitleLength ? commandLineOf(view) : command;
}

function stateOf(view: RunView): CardState {
  switch (view.state) {
    case "queued":
      return "waiting";
    case "running":
      return "running";
    case "waiting":
      return "asking";
    case "done":
      return view.result === null ? "done" : findResultState(view.result);
    case "rejected":
    case "expired":
      return "dropped";
    case "failed":
    case "cancelled":
      return "failed";
  }
}

/** The result in one line; the hint of a failure is its next step, its state a fact, and its output the text. */
function verdictOf(view: RunView): Text {
  const { failure, result, state } = view;
  if (failure === null) return result?.brief?.verdict ?? describeRunState(view);
  // Where it was cancelled, the checklist says.
  return state === "cancelled" ? failure.message : composeFailureSummary(failure);
}

function factsOf(view: RunView): Card["facts"] {
  const { approval } = view;
  const facts: [string, Text][] = [["run", `${view.id}, started by ${describeRequester(view)}`]];
  // An open question has the reason, too.
  if (view.state !== "waiting") facts.push(...listAgentReason(view));
  if (chooseTitle(view) !== formatFullCommand(view)) facts.push(["command", formatFullCommand(view)]);
  if (view.failure?.state !== undefined) facts.push(["state", view.failure.state]);
  if (view.startTime !== undefined && view.finishedAt !== null)
    facts.push(["scheduled", compose`for ${asStartTime(view.startTime)}`]);
  if (view.resumes !== null) facts.push(["resumes", `run ${shortId(view.resumes)}`]);
  if (view.resumed > 0) facts.push(["resumed", `${pluralize(view.resumed, "time")} after an interruption`]);
  if (approval !== null) facts.push(...approvalFacts(approval, view));
  if (view.glass !== null) {
    const { reason, review, acknowledgedBy } = view.glass;
    const status =
      acknowledgedBy === null
        ? compose`needs review: ${asCommand(`/reviews ack ${review}`)}`
        : `reviewed by ${acknowledgedBy}`;
    facts.push(["BREAK-GLASS", compose`approved by ${describeAlone(view.glass)} alone: ${reason} (${status})`]);
  }
  if (view.head !== null) facts.push(["audit", shortHash(view.head)]);
  return facts;
}

function approvalFacts(approval: ApprovalView, { state, glass }: RunView): [string, Text][] {
  const isOpen = state === "waiting";
  const { plan, question, votes, verdict: outcome, by, refused } = approval;
  const facts: [string, Text][] = [];
  // An open question says both, too.
  if (plan !== null && !isOpen) facts.push(["plan", splitSentence(plan.summary)[0]]);
  if (plan !== null && !isOpen && plan.monthlyUsd !== null) facts.push(["price", formatPrice(plan.monthlyUsd)]);
  if (question !== null && isOpen)
    facts.push(...question.evidence.facts.map(([name, value]): [string, Text] => [name, value]));
  // A break-glass approval has a fact of its own.
  if (outcome === "approved" && (votes.length > 0 || by !== glass?.actor)) {
    const names = votes.length > 0 ? votes.map(({ actor }) => actor) : [by ?? "unknown"];
    facts.push(["approved", `by ${joinWithAnd(names)}`]);
  }
  if (refused !== null) facts.push(["approval invalid", refused]);
  return facts;
}

function stepOf(view: RunView, step: StepView): CardStep {
  // The run notices an answer only when its turn comes.
  if (step.asks && step.state === "running" && view.approval !== null && view.approval.verdict !== null)
    return { title: step.title, state: "done", sentence: "", startedAt: null, endedAt: null, usualMs: null };
  const startedAt = Date.parse(step.startedAt);
  const usual = view.usual.steps[step.name];
  return {
    title: step.title,
    ...(step.node !== null && { node: step.node }),
    state: step.state,
    sentence: sentenceOf(view, step),
    startedAt,
    endedAt: step.seconds === null ? null : startedAt + step.seconds * 1000,
    // How long people take says nothing.
    usualMs: usual === undefined || step.asks ? null : usual * 1000,
  };
}

/** Empty for the plan and for the failure that ended the run, which the card says elsewhere. */
function sentenceOf({ failure: ended, approval }: RunView, { failure, sentence }: StepView): Text {
  if (failure === null) return plainText(sentence) === plainText(approval?.plan?.summary ?? "") ? "" : sentence;
  const text = composeFailureSummary(failure);
  return ended !== null && plainText(text) === plainText(composeFailureSummary(ended)) ? "" : text;
}

/** For pages, which have no thread: the picture of the result, or else the timeline of a finished change. */
export function pictureOf(view: RunView): Drawing | null {
  if (view.result?.drawing !== undefined) return view.result.drawing;
  return view.risk === "read" || view.finishedAt === null || view.steps.length < 2 ? null : timelineOf(view);
}

/** The plan that waits for approval, as far as a card shows it; after the run, the differences in its result. */
function diffOf({ approval, state, result }: RunView): readonly string[] {
  if (result !== null) return result.diff ?? [];
  if (state !== "waiting" || approval === null || approval.plan === null) return [];
  const { lines, left } = visibleDiff(approval.plan);
  return left === 0 ? lines : [...lines, `  … ${pluralize(left, "more line")}`];
}

/** Counts from the first step after the last approval, because the usual duration leaves out the wait for people. */
function findExpectedEnd({ state, steps, approval, usual }: RunView): number | null {
  const seconds = approval?.plan?.usualSeconds ?? usual.run;
  const first = steps[steps.findLastIndex(({ asks }) => asks) + 1];
  // After a question in the middle of a run, nothing says how much of it is done.
  if (state !== "running" || seconds === null || first === undefined || approval?.question) return null;
  return Date.parse(first.startedAt) + seconds * 1000;
}

/** The timeline of a finished run. It begins with the first step: time in the queue is not part of it. */
export function timelineOf(view: RunView): TimelineDrawing {
  const to = Date.parse(view.finishedAt ?? view.queuedAt);
  const steps = view.steps.map((step) => timelineStep(step, to));
  const from = Math.min(to, ...steps.map((step) => step.from));
  const outage = view.result?.outage;
  const drawing = { kind: "timeline", title: commandLineOf(view), from, to, steps } as const;
  return outage === undefined || outage.isSimulated ? drawing : { ...drawing, probes: outage.probes };
}

function timelineStep({ title, node, state, asks, startedAt, seconds }: StepView, runEnd: number): TimelineStep {
  const from = Date.parse(startedAt);
  const to = seconds === null ? runEnd : Math.min(runEnd, from + Math.round(seconds * 1000));
  return { title, node, state: state === "running" ? "open" : asks ? "asked" : state, from, to: Math.max(from, to) };
}
