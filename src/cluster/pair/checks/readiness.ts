import { formatFailure, type PairStatus } from "../ops/facts/pacemaker-status.ts";
import { dbWriter, vip } from "../desired/floating.ts";

/** Why something is not ready yet, without a full stop; `undefined` when it is. */
type NotReadyReason = string | undefined;

/**
 * Returns the name of the pair's active node, which has the floating address and, in the database pair, accepts writes.
 * `undefined` unless there is exactly one.
 */
export function currentHolder({ running, broken }: PairStatus): string | undefined {
  const [location, ...others] = running[vip] ?? [];
  if (location === undefined || others.length > 0) return undefined;
  const writers = running[dbWriter];
  if (writers === undefined) return location.node;
  // Pacemaker also lists db_writer on a node while its start is under way or has failed, and the sync guard may still
  // refuse that start.
  const isWriter = writers.some(({ node, role }) => node === location.node && role !== "Starting");
  return isWriter && !broken.includes(dbWriter) ? location.node : undefined;
}

/**
 * Whether any Pacemaker resource is starting or stopping. Callers can safely wait for that, because the resource agent
 * or Pacemaker aborts an action that is stuck.
 */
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
