import type { Failure } from "#core/util/errors.ts";
import { plainText } from "#core/util/text.ts";
import { applyRunEvent, type Outcome, type RunEvent, type RunView } from "#core/run/run-events.ts";
import { describeCompletedChanges, describeNextSteps } from "#core/cards/run-summary.ts";
import type { Result } from "#core/run/playbook.ts";
import { readEvents } from "../journal/events.ts";
import type { RunLease, JournalTransaction } from "../journal/journal.ts";

/** How a run ended; what can be counted is read from its journal. */
export interface RunEnding {
  readonly outcome: Outcome;
  readonly result: Result | null;
  readonly failure: Failure | null;
}

/** Records the end of a run; `now` is in milliseconds since 1970. Without a lease, nobody may execute it. @throws LeaseLostError */
export async function finishRun(
  transaction: JournalTransaction,
  id: string,
  ending: RunEnding,
  lease: RunLease | undefined,
  now: number,
): Promise<void> {
  const events = await readEvents(transaction, id);
  const view = events.reduce<RunView | undefined>(applyRunEvent, undefined);
  if (view === undefined) throw new TypeError(`there is no run ${id}`);
  const { outcome, result } = ending;
  const { changed } = view;
  const seconds = activeSeconds(events, now, view.startTime?.at);
  const failure = outcome === "cancelled" ? describeCancellation(ending.failure, view) : ending.failure;
  await transaction.append(id, { kind: "run.finished", outcome, result, failure, changed, seconds }, lease);
  const values = [outcome, seconds, changed, id];
  await transaction.run("update runs set outcome = ?, seconds = ?, changed = ? where id = ?", values);
}

/** Adds what a cancelled run has changed, and what can be done next. */
function describeCancellation(failure: Failure | null, view: RunView): Failure {
  const known = failure ?? { code: "cancelled", message: "The run was cancelled." };
  // The playbook knows more than that no step with changes has ended.
  const isKnown = known.state !== undefined && view.changed === 0;
  const state = [known.state, isKnown ? undefined : describeCompletedChanges(view)].filter(Boolean).join(" ");
  return { ...known, state, hint: plainText(describeNextSteps(view)) };
}

/** From the first start until `now`, without the time spent waiting for approvals, or for the time that it was approved for. */
function activeSeconds(events: readonly RunEvent[], now: number, startsAt = 0): number {
  const times = listTimes(events);
  let waitedMs = 0;
  let requestedAt: number | undefined;
  for (const { kind, at } of times) {
    if (kind === "approval.requested") requestedAt = at;
    if (kind === "approval.decided" && requestedAt !== undefined) {
      waitedMs += Math.min(now, Math.max(at, startsAt)) - requestedAt;
      requestedAt = undefined;
    }
  }
  const started = times.find(({ kind }) => kind === "run.started");
  return started === undefined ? 0 : Math.max(0, now - started.at - waitedMs) / 1000;
}

/** When each event happened, in milliseconds since 1970 by the clock as it is after all its jumps. */
function listTimes(events: readonly RunEvent[]): { readonly kind: RunEvent["kind"]; readonly at: number }[] {
  let laterJumpsMs = 0;
  const newestFirst = events.toReversed().map((event) => {
    const at = Date.parse(event.at) + laterJumpsMs;
    if (event.kind === "clock.jumped") laterJumpsMs += event.byMs;
    return { kind: event.kind, at };
  });
  return newestFirst.toReversed();
}
