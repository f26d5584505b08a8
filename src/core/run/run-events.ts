import { applyApprovalEvent, type ApprovalEvent, type ApprovalView } from "./approval.ts";
import type { Failure } from "../util/errors.ts";
import { canonicalJson, type Json } from "../util/json.ts";
import type { Text } from "../util/text.ts";
import type { QueuePosition } from "../cards/run-queue-position.ts";
import type { Loss } from "./loss.ts";
import type { Risk } from "./risk.ts";
import type { Result, StepName } from "./playbook.ts";

/**
 * How a run ended. `done` means completed; whether it was successful is in its `Result`. `rejected` and `expired` refer to
 * the approval of its plan, before any change.
 */
export type Outcome = "done" | "failed" | "rejected" | "expired" | "cancelled";

/** Typical durations of a playbook and its steps, in seconds. */
export interface TypicalDurations {
  readonly run: number | null;
  /** By step name. */
  readonly steps: Readonly<Record<string, number>>;
}

/** What a run was started with. */
export interface RunOrigin {
  readonly playbook: string;
  readonly version: number;
  readonly cluster: string | null;
  readonly input: Json;
  readonly risk: Risk;
  readonly actor: string;
  /** The command with all its options: `/cluster scale prod web 4`. Runs of earlier versions have none. */
  readonly commandLine?: string;
  /** When it is to start, if not at once. */
  readonly startTime?: StartTime;
  /** The agent that asked for it in the name of `actor`. */
  readonly agent?: RunAgent;
}

/** An agent, with its reason for a change. */
export interface RunAgent {
  readonly name: string;
  readonly reason?: string;
}

/** The events of a run. */
export type RunEventBody =
  /** `resumes` is the earlier run that it resumes. */
  | ({ readonly kind: "run.queued"; usual: TypicalDurations; resumes?: string | null } & RunOrigin)
  /** The run is queued; repeated when its position changes. */
  | ({ readonly kind: "run.waiting" } & QueuePosition)
  /** The run started, or continues after an interruption (`resumed`). */
  | { readonly kind: "run.started"; readonly resumed: boolean }
  | {
      readonly kind: "run.finished";
      readonly outcome: Outcome;
      /** The playbook's result, if it completed. */
      readonly result: Result | null;
      readonly failure: Failure | null;
      readonly changed: number;
      readonly seconds: number;
      /** Hash of this event's record in the audit log; added by the journal. */
      readonly head?: string;
    }
  /** A person cancelled the running run: it stops after the current change. */
  | { readonly kind: "run.stopping"; readonly actor: string }
  | ({ readonly kind: "step.started"; readonly asks?: boolean } & StepName)
  | { readonly kind: "step.said"; readonly name: string; readonly sentence: Text; readonly isFinding?: true }
  | {
      readonly kind: "step.finished";
      readonly name: string;
      readonly sentence: Text;
      readonly changed: number;
      readonly seconds: number;
    }
  | { readonly kind: "step.failed"; readonly name: string; readonly failure: Failure; readonly seconds: number }
  /** The date of the bot's machine was set forward, or back if `byMs` is negative. Earlier events have the times of the old clock. */
  | { readonly kind: "clock.jumped"; readonly byMs: number }
  | ApprovalEvent;

/** An entry of the run journal. */
export type RunEvent = RunEventBody & {
  readonly runId: string;
  /** 1, 2, … within the run. */
  readonly seq: number;
  /** ISO 8601, UTC. */
  readonly at: string;
};

/** The state of a step. */
export interface StepView {
  readonly name: string;
  readonly title: string;
  readonly node: string | null;
  readonly state: "running" | "done" | "failed";
  /** Whether it waits for an approval. */
  readonly asks: boolean;
  /** Its outcome or latest progress report; empty at first. */
  readonly sentence: Text;
  readonly failure: Failure | null;
  readonly changed: number;
  readonly startedAt: string;
  /** `null` while it runs. */
  readonly seconds: number | null;
}

/** The state of a run, computed from its events. */
export interface RunView extends RunOrigin {
  readonly id: string;
  /** `waiting` means waiting for an approval. */
  readonly state: "queued" | "running" | "waiting" | Outcome;
  /** In the order of their first start. */
  readonly steps: readonly StepView[];
  /** The open approval, or else the last one. */
  readonly approval: ApprovalView | null;
  /** Those of its latest plan, and of the questions that got a yes. Absent while none of them has a list of losses. */
  readonly losses?: readonly Loss[];
  /** The break-glass approval, if there was one. */
  readonly glass: {
    readonly actor: string;
    readonly login?: string | undefined;
    readonly reason: string;
    readonly review: string;
    readonly acknowledgedBy: string | null;
  } | null;
  readonly result: Result | null;
  readonly failure: Failure | null;
  readonly changed: number;
  /** Number of times it continued after an interruption. */
  readonly resumed: number;
  readonly usual: TypicalDurations;
  /** The earlier run that it resumes. */
  readonly resumes: string | null;
  /** Its position while it is queued. */
  readonly waits: QueuePosition | null;
  /** The person who cancelled it while it was running. */
  readonly stoppedBy: string | null;
  readonly queuedAt: string;
  /** `null` until it ends. */
  readonly finishedAt: string | null;
  /** Hash of the audit log when it ended; `null` until then. */
  readonly head: string | null;
  /** Whether its details were left out for this reader. */
  readonly isRestricted?: true;
  /** `seq` of its latest event. */
  readonly seq: number;
}

/** Runs for an overview. */
export interface LatestRuns {
  /** Unfinished runs, oldest first: changing, reading, queued. Then the last finished ones, newest first. */
  readonly runs: readonly RunView[];
  /** Number of unfinished runs that are not listed. */
  readonly more: number;
}

/** The changes of a period. */
export interface RunHistory {
  /** Newest first. */
  readonly runs: readonly RunView[];
  /** Number of older ones that are not listed. */
  readonly more: number;
}

/** Applies an event to the state of a run; repeated events are ignored. @throws TypeError when the first is not `run.queued`. */
export function applyRunEvent(view: RunView | undefined, event: RunEvent): RunView {
  if (event.kind === "run.queued") return view ?? queued(event);
  if (view === undefined) throw new TypeError(`the journal of run ${event.runId} begins with ${event.kind}`);
  return event.seq <= view.seq ? view : { ...view, ...change(view, event), seq: event.seq };
}

/** Whether a run has ended. */
export function isFinished(view: RunView): boolean {
  return view.finishedAt !== null;
}

/** Whether only an agent stands behind a run: it reads, or nobody has approved its plan. Monitoring and notices disregard such a run. */
export const isAgentsAlone = ({ agent, approval }: RunView): boolean =>
  agent !== undefined && (approval === null || (approval.plan !== null && approval.verdict !== "approved"));

/** `alice`, or `the agent helper for alice`. */
export const describeRequester = ({ actor, agent }: Pick<RunOrigin, "actor" | "agent">): string =>
  agent === undefined ? actor : `the agent ${agent.name} for ${actor}`;

/** Whether a run was approved, and waits for its time. */
export const isScheduled = ({ startTime, state, approval, waits }: RunView): boolean =>
  startTime !== undefined && state === "queued" && approval?.verdict === "approved" && waits === null;

function queued(event: Extract<RunEvent, { kind: "run.queued" }>): RunView {
  const { runId, seq, at, kind: _kind, ...rest } = event;
  return {
    ...rest,
    id: runId,
    state: "queued",
    steps: [],
    approval: null,
    glass: null,
    result: null,
    failure: null,
    changed: 0,
    resumed: 0,
    resumes: event.resumes ?? null,
    waits: null,
    stoppedBy: null,
    queuedAt: at,
    finishedAt: null,
    head: null,
    seq,
  };
}

function change(view: RunView, event: Exclude<RunEvent, { kind: "run.queued" }>): Partial<RunView> {
  switch (event.kind) {
    case "run.started": {
      // An approval that was open before an interruption is still open.
      const state = view.approval?.verdict === null ? "waiting" : isScheduled(view) ? "queued" : "running";
      return { state, waits: null, resumed: view.resumed + (event.resumed ? 1 : 0) };
    }
    case "run.waiting":
      return { state: "queued", waits: { position: event.position, behind: event.behind } };
    case "clock.jumped":
      return moveTimes(view, event.byMs);
    case "run.stopping":
      return { stoppedBy: event.actor };
    case "run.finished": {
      const { outcome, result, failure, changed, at, head = null } = event;
      return { state: outcome, waits: null, result, failure, changed, finishedAt: at, head };
    }
    case "step.started":
      return { steps: started(view.steps, event) };
    case "step.said":
      return { steps: update(view.steps, event.name, { sentence: event.sentence }) };
    case "step.finished": {
      const { name, sentence, changed, seconds } = event;
      return {
        // An approved plan has waited for its turn until now.
        ...((view.waits !== null || isScheduled(view)) && { state: "running" as const, waits: null }),
        steps: update(view.steps, name, { state: "done", sentence, changed, seconds }),
        changed: view.changed + changed,
      };
    }
    case "step.failed": {
      const { name, failure, seconds } = event;
      return { steps: update(view.steps, name, { state: "failed", sentence: failure.message, failure, seconds }) };
    }
    case "approval.requested": {
      const losses = event.approval.plan?.losses;
      const approval = { ...event.approval, verdict: null, by: null, votes: [], refused: null };
      return { state: "waiting", approval, ...(losses !== undefined && { losses }) };
    }
    case "glass.broken": {
      const { actor, login, reason, review } = event;
      return { glass: { actor, login, reason, review, acknowledgedBy: null } };
    }
    case "glass.acknowledged":
      return view.glass?.review === event.review ? { glass: { ...view.glass, acknowledgedBy: event.actor } } : {};
    case "approval.voted":
    case "approval.decided":
    case "approval.refused":
      if (view.approval?.id !== event.id) return {};
      return {
        state: view.state === "waiting" && event.kind === "approval.decided" ? findStateAfter(view, event) : view.state,
        approval: applyApprovalEvent(view.approval, event),
        ...(event.kind === "approval.decided" && event.verdict === "approved" && addAcceptedLosses(view)),
      };
  }
}

/** The times of a run by the clock as it is after a jump, so that the durations between them stay. */
function moveTimes({ queuedAt, steps, approval }: RunView, byMs: number): Partial<RunView> {
  const move = (time: string) => new Date(Date.parse(time) + byMs).toISOString();
  return {
    queuedAt: move(queuedAt),
    steps: steps.map((step) => ({ ...step, startedAt: move(step.startedAt) })),
    ...(approval?.verdict === null && { approval: { ...approval, expiresAt: move(approval.expiresAt) } }),
  };
}

/** A question is asked again if its votes no longer count, so its losses may be there already. */
function addAcceptedLosses({ approval, losses = [] }: RunView): Pick<RunView, "losses"> {
  const accepted = approval?.question?.losses;
  if (accepted === undefined) return {};
  return { losses: [...new Map([...losses, ...accepted].map((loss) => [canonicalJson(loss), loss])).values()] };
}

function findStateAfter({ startTime }: RunView, { verdict, at }: Extract<RunEvent, { kind: "approval.decided" }>) {
  return verdict === "approved" && Date.parse(at) < (startTime?.at ?? 0) ? "queued" : "running";
}

/** Adds a step. One that starts again after a crash keeps its position. */
function started(steps: readonly StepView[], event: Extract<RunEvent, { kind: "step.started" }>): readonly StepView[] {
  const step: StepView = {
    name: event.name,
    title: event.title,
    node: event.node ?? null,
    state: "running",
    asks: event.asks ?? false,
    sentence: "",
    failure: null,
    changed: 0,
    startedAt: event.at,
    seconds: null,
  };
  return steps.some(({ name }) => name === step.name)
    ? steps.map((old) => (old.name === step.name ? step : old))
    : [...steps, step];
}

function update(steps: readonly StepView[], name: string, change: Partial<StepView>): readonly StepView[] {
  return steps.map((step) => (step.name === name ? { ...step, ...change } : step));
}

/** When an approved run starts, in milliseconds since 1970, and the time zone of the person who asked for it. */
export interface StartTime {
  readonly at: number;
  readonly zone: string;
}
