import { formatFailure, type PairStatus } from "../ops/facts/pacemaker-status.ts";
import { dbWriter, vip } from "../desired/floating.ts";

/** Why something is not ready yet, without a full stop; `undefined` when it is. */
type NotReadyReason = string | undefined;

/**
 * The active node of a pair: it has the floating address and, for databases, accepts writes. `undefined` unless there is
 * exactly one.
 */
export function currentHolder({ running, broken }: PairStatus): string | undefined {
  const [location, ...others] = running[vip] ?? [];
  if (location === undefined || others.length > 0) return undefined;
  const writers = running[dbWriter];
  if (writers === undefined) return location.node;
  // Pacemaker also lists a promotion that is under way or has failed, and the sync guard may refuse it.
  const isWriter = writers.some(({ node, role }) => node === location.node && role !== "Starting");
  return isWriter && !broken.includes(dbWriter) ? location.node : undefined;
}

/** Whether a resource starts or stops. Its agent and Pacemaker end that when it is stuck, so others can wait for it. */
export const isAgentWorking = ({ running }: PairStatus): boolean =>
  Object.values(running).some((places) => places.some(({ role }) => role === "Starting" || role === "Stopping"));

/** Why no node of the pair is active yet. Ignores failures that Pacemaker has recovered from. */
export function addressNotReady(status: PairStatus): NotReadyReason {
  if (currentHolder(status) !== undefined) return undefined;
  const [failure] = status.failures;
  if (failure !== undefined) return formatFailure(failure);
  const isUp = (status.running[vip] ?? []).length > 0;
  return isUp ? "no database accepts writes yet" : "the floating address is not up yet";
}
