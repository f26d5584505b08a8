import type { Notice } from "../monitoring/notice.ts";
import type { Json } from "../util/json.ts";
import type { AuditRecord } from "./audit.ts";
import type { RunView } from "./run-events.ts";

/**
 * How much of a run somebody sees, the least first. The authorizer decides it.
 * - `outcome`: which command ran on what, who asked, when, and how it ended.
 * - `plan`: also its options and what people were asked, and its steps until they have answered.
 * - `details`: also its steps, result, output and links.
 * - `own`: also what is confidential.
 */
const visibilities = ["outcome", "plan", "details", "own"] as const;
export type Visibility = (typeof visibilities)[number];

export const includesVisibility = (visibility: Visibility, least: Visibility): boolean =>
  visibilities.indexOf(visibility) >= visibilities.indexOf(least);

export const withheldNote = "Only people who may run this command can see the details.";

/** A run without what this visibility does not include. */
export function restrictRun(view: RunView, visibility: Visibility): RunView {
  if (visibility === "own" && view.result?.programOutput === undefined) return view;
  return restricted
    .getOrInsertComputed(view, () => new Map())
    .getOrInsertComputed(visibility, () => restrict(view, visibility));
}

/** The same view gives the same object, so that what is computed from it can be kept. */
const restricted = new WeakMap<RunView, Map<Visibility, RunView>>();

function restrict(view: RunView, visibility: Visibility): RunView {
  if (visibility === "own") return replaceProgramOutput(view, (output) => output);
  if (visibility === "details")
    return replaceProgramOutput(removeConfidential(view), () => `Only ${view.actor} sees the program's output.`);
  const outcome = toOutcome(view);
  if (visibility === "outcome") return outcome;
  const { input, commandLine, agent, approval, losses, steps } = view;
  return {
    ...outcome,
    input,
    approval,
    ...(commandLine !== undefined && { commandLine }),
    ...(agent !== undefined && { agent }),
    ...(losses !== undefined && { losses }),
    ...(view.state === "waiting" && { steps }),
  };
}

/** The stored result keeps a program's output apart from its text, so that no card of a channel can have it. */
function replaceProgramOutput(view: RunView, replace: (output: string) => string): RunView {
  if (view.result?.programOutput === undefined) return view;
  const { programOutput, text, ...result } = view.result;
  const output = replace(programOutput.trimEnd() || "The program printed nothing.");
  return { ...view, result: { ...result, text: text ? `${output}\n\n${text}` : output } };
}

function removeConfidential(view: RunView): RunView {
  if (view.result?.confidential === undefined) return view;
  const { confidential: _text, data: _data, ...result } = view.result;
  return { ...view, result };
}

/** Names each field that stays, so that a new one is withheld. */
function toOutcome(view: RunView): RunView {
  const { id, playbook, version, cluster, risk, actor, state, changed, resumed, resumes, stoppedBy, glass } = view;
  const { queuedAt, finishedAt, head, seq, startTime, agent, result, failure, waits } = view;
  const origin = { id, playbook, version, cluster, risk, actor, resumes, queuedAt };
  const progress = { state, changed, resumed, stoppedBy, glass, finishedAt, head, seq };
  const cancellation = stoppedBy === null ? "It was cancelled." : `${stoppedBy} cancelled it.`;
  const ending = state === "cancelled" ? cancellation : "It failed.";
  const isQueuedBehindRun = waits?.behind.kind === "run";
  return {
    ...origin,
    ...progress,
    ...(startTime !== undefined && { startTime }),
    ...(agent !== undefined && { agent: { name: agent.name } }),
    isRestricted: true,
    input: pickSubject(view.input),
    waits: isQueuedBehindRun
      ? { ...waits, behind: { ...waits.behind, input: pickSubject(waits.behind.input) } }
      : waits,
    steps: [],
    approval: null,
    usual: { run: null, steps: {} },
    result: result && { ok: result.ok, verdict: result.ok ? "It succeeded." : "It ended with problems." },
    failure: failure && { code: failure.code, message: ending },
  };
}

/** The options that the title of a run names. */
const pickSubject = (input: Json | undefined): Json => pickFields(input, ["cluster", "node", "site", "mode"]);

const pickFields = (value: Json | undefined, names: readonly string[]): Json =>
  Object.fromEntries(Object.entries<Json>(Object(value)).filter(([name]) => names.includes(name)));

/** Whether a notice repeats the result or the failure of its run. */
export const quotesRun = ({ topic }: Notice): boolean => topic === "ended" || topic === "failed";

/** Such a notice for somebody who does not see the details of the run. Its title says how the run ended. */
export const restrictNotice = (notice: Notice): Notice => ({
  ...notice,
  text: withheldNote,
  facts: notice.facts.filter(([name]) => name !== "state"),
  actions: [],
  next: [],
});

/** The fields of an audit record that quote neither options nor output. */
const neutralAuditFields =
  "approval by changed channel code command digest hash outcome playbook resumed review risk run verdict version via".split(
    " ",
  );

/** A record about a run or command for somebody who does not see its details. Its hash cannot be computed from what is left. */
export function restrictAuditRecord(record: AuditRecord): AuditRecord {
  const kept = Object(pickFields(record.data, neutralAuditFields));
  const isWhole = Object.keys(kept).length === Object.keys(Object(record.data)).length;
  return isWhole ? record : { ...record, data: { ...kept, withheld: true } };
}
