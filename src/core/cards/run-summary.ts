import { asStartTime } from "../command/start-time.ts";
import { findManualCommand } from "../run/unattended-runs.ts";
import { isScheduled, type RunView } from "../run/run-events.ts";
import { composeFailure } from "../util/errors.ts";
import { joinWithAnd, pluralize } from "../util/format.ts";
import { compose, joinText, type Text } from "../util/text.ts";
import { asCommand } from "../util/spans.ts";
import { describeQueuePosition } from "./run-queue-position.ts";

/** The beginning of a run's id, long enough for commands. */
export const shortId = (id: string): string => id.slice(0, 8);

/** The state of a run in a word, which agrees with the sign on its card. */
export const nameRunState = ({ state, result }: Pick<RunView, "state" | "result">): string =>
  state === "done" && result?.ok === false ? "problems" : state;

/** How a run stands or ended, with all that is known about a failure; empty while it runs. */
export function describeRunState(view: RunView): Text {
  const { failure, state, waits, stoppedBy, finishedAt, result } = view;
  if (failure !== null) {
    const { output } = failure;
    return joinText([composeFailure(failure), output !== undefined && `Output: ${output.trim().slice(-400)}`]);
  }
  if (state === "rejected") return "Rejected; nothing was changed.";
  if (state === "expired") return "The approval expired; nothing was changed.";
  if (state === "cancelled") return "Cancelled.";
  if (view.startTime !== undefined && isScheduled(view))
    return compose`Approved. It starts on ${asStartTime(view.startTime)}.`;
  if (state === "waiting" && view.approval === null) return "It is waiting for approval.";
  if (waits !== null) return describeQueuePosition(waits);
  if (stoppedBy !== null && finishedAt === null) return `Cancelled by ${stoppedBy}; stops after the current change.`;
  return result?.verdict ?? "";
}

/** The state in which a cancelled run leaves its cluster, one sentence. */
export function describeCompletedChanges({ steps, changed }: Pick<RunView, "steps" | "changed">): string {
  return changed === 0 ? "No changes were made." : `${summarizeChanges(steps, changed)}; later steps were not started.`;
}

/** Steps listed by title in one sentence. */
const maxTitles = 5;

/** The engine's own steps, which change nothing. */
const engineSteps = /^(plan|approval) \d+$/;

/** Whether a run has got beyond its plan and its approval. */
export const hasBegun = ({ steps }: Pick<RunView, "steps">): boolean =>
  steps.some(({ name }) => !engineSteps.test(name));

/** The state in which an interrupted run that cannot continue leaves its cluster, one sentence. */
export function describeInterruption({ steps, changed, risk }: Pick<RunView, "steps" | "changed" | "risk">): string {
  const open = steps.filter(({ name, state }) => state === "running" && !engineSteps.test(name) && risk !== "read");
  const summary = changed === 0 ? "No changes were completed" : summarizeChanges(steps, changed);
  if (open.length === 0) return changed === 0 ? "Nothing was changed." : `${summary}.`;
  return `${summary}; ${joinTitles(open)} ${open.length === 1 ? "was" : "were"} interrupted and may be incomplete.`;
}

/** `2 changes were made (“Create db1”)`. */
const summarizeChanges = (steps: RunView["steps"], changed: number): string =>
  `${pluralize(changed, "change")} ${changed === 1 ? "was" : "were"} made (${joinTitles(steps.filter((step) => step.changed > 0))})`;

/** `“Create db1”, “Create db2”, and 7 more steps`. */
function joinTitles(steps: RunView["steps"]): string {
  const more = steps.length > maxTitles + 1 ? steps.length - maxTitles : 0;
  const quoted = steps.slice(0, steps.length - more).map(({ title }) => `“${title}”`);
  return joinWithAnd(more === 0 ? quoted : [...quoted, pluralize(more, "more step")]);
}

/** How to continue or undo a stopped run, one sentence. */
export function describeNextSteps(
  view: Pick<RunView, "id" | "cluster" | "risk" | "changed" | "playbook" | "input">,
): Text {
  const manual = findManualCommand(view);
  if (manual !== undefined) return compose`To continue, run ${asCommand(manual)}.`;
  const { id, cluster, risk, changed } = view;
  const undo =
    cluster !== null && risk === "reversible" && changed > 0
      ? compose`; to undo the changes, restore the previous settings in nonet.yaml and run ${asCommand(`/cluster build ${cluster}`)}`
      : "";
  return compose`To continue, run ${asCommand(`/runs resume ${shortId(id)}`)}${undo}.`;
}
