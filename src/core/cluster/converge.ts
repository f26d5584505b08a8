import { OpsError, toFailure } from "../util/errors.ts";
import type { Disruption } from "./disruption.ts";
import { procedureItem, type DesiredItem } from "./operation.ts";
import type { Difference, ChangeOptions, CheckOptions, Target } from "./target.ts";
import { pluralize } from "../util/format.ts";

/** Items that may be changed together. A stage is checked again after the stages before it have been applied. */
export interface Stage {
  readonly name: string;
  readonly items: readonly DesiredItem[];
  /** Commands that fail if the files of this stage are not valid. On a node that serves, they run before the files are in place. */
  readonly validate?: readonly (readonly string[])[];
}

/** Makes each item a `procedureItem`. */
export const asProcedure = (stages: readonly Stage[]): Stage[] =>
  stages.map((stage) => ({ ...stage, items: stage.items.map(procedureItem) }));

/** The result of `converge`. */
export interface ConvergeResult {
  /** Number of items. */
  readonly checked: number;
  readonly changed: readonly Difference[];
  /** Differences that stay, because the plan of the run does not cover them. */
  readonly left: readonly Difference[];
}

/** Compares a node with its desired state in one round trip. */
export async function findDifferences(
  target: Target,
  items: readonly DesiredItem[],
  options: CheckOptions,
): Promise<readonly Difference[]> {
  return compareStates(items, await target.check(items, options));
}

/** The differences between items and their current states. */
export function compareStates(items: readonly DesiredItem[], haves: readonly (object | undefined)[]): Difference[] {
  return items.flatMap((item, index) => {
    const have = haves[index];
    const changes = item.operation.diff(have, item.want);
    return changes.length === 0 ? [] : [{ item, have, changes }];
  });
}

/**
 * All that converging would change: the differences of now, and what follows from them, such as the restart of a unit whose file is
 * rewritten.
 * @param isApplied whether a difference is to be applied; the others have no consequences, and are left out
 */
export function predictChanges(
  items: readonly DesiredItem[],
  haves: readonly (object | undefined)[],
  isApplied: (difference: Difference) => boolean = () => true,
): Difference[] {
  const direct = compareStates(items, haves).filter(isApplied);
  const altered = direct.flatMap(({ item: { operation, want, key }, have }) =>
    key.startsWith("/") && operation.altersContent?.(want, have) !== false ? [key] : [],
  );
  return items.flatMap((item, index) => {
    const have = haves[index];
    const predicted = have && item.operation.predict?.(have, item.want, altered);
    const isAffected = predicted !== undefined && predicted !== have;
    return isAffected ? compareStates([item], [predicted]) : direct.filter((difference) => difference.item === item);
  });
}

/** What a difference costs on a node that serves. */
export const disruptionOf = ({ item: { operation, want }, changes, have }: Difference): Disruption | undefined =>
  operation.disruption?.(want, changes, have);

/**
 * Brings a node to its desired state, stage by stage. One round trip checks all stages; each stage with changes takes two
 * more: one to apply them, one to verify them and to check the remaining stages. On cancellation, the stage in progress is
 * completed. What the plan of the run does not cover is left alone.
 * @throws OpsError `not_converged` when a difference remains after it was applied; `cancelled` with the completed stages.
 */
export async function converge(
  target: Target,
  stages: readonly Stage[],
  context: ChangeOptions,
): Promise<ConvergeResult> {
  const { signal, shutdownSignal, ...rest } = context;
  const options = { ...rest, signal: shutdownSignal };
  const items = stages.flatMap((stage) => stage.items);
  const changed: Difference[] = [];
  const left: Difference[] = [];
  let differences = await findDifferences(target, items, { ...rest, signal });
  for (const [index, stage] of stages.entries()) {
    const found = differences.filter(({ item }) => stage.items.includes(item));
    const pending = found.filter((difference) => target.covers?.(difference) ?? true);
    left.push(...found.filter((difference) => !pending.includes(difference)));
    if (pending.length === 0) continue;
    if (signal.aborted) throw cancelled(target.node, index, stages.length, signal.reason);
    await target.apply(pending, options);
    const applied = pending.map(({ item }) => item);
    // Later stages are checked again, because these changes may affect them.
    const later = stages.slice(index + 1).flatMap((next) => next.items);
    differences = await findDifferences(target, [...applied, ...later], options);
    const remaining = differences.find(({ item }) => applied.includes(item));
    if (remaining !== undefined) throw notConverged(target.node, remaining);
    changed.push(...pending);
  }
  return { checked: items.length, changed, left };
}

function cancelled(node: string, done: number, total: number, reason: unknown): OpsError {
  const { message, hint } = toFailure(reason);
  return new OpsError({
    code: "cancelled",
    node,
    message,
    state:
      done === 0
        ? `Nothing was changed on ${node}.`
        : `${done} of ${pluralize(total, "stage")} completed on ${node}; the others were not started.`,
    ...(hint === undefined ? {} : { hint }),
  });
}

function notConverged(node: string, { item, have, changes: [change] }: Difference): OpsError {
  const explained = have && item.operation.explainDifference?.(item.want, have);
  if (explained !== undefined) return explained;
  return new OpsError({
    code: "not_converged",
    node,
    message: `${item.operation.name} ${item.key} was changed but still differs (${change?.field ?? "state"}: is ${brief(change?.have ?? "missing")}, should be ${brief(change?.want ?? "")}).`,
    hint: "Another program may be changing it, or the change was rejected. Check the node, then run the command again.",
  });
}

/** Shortens a value, which may be a whole file, for use in a sentence. */
function brief(value: string): string {
  const [first = "", ...more] = value.split("\n");
  return first.length > 80 || more.length > 0 ? `${first.slice(0, 80)}…` : first;
}
