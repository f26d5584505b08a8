import type { Cluster } from "#core/cluster/cluster.ts";
import { unresponsiveMs } from "#core/cluster/target.ts";
import type { QueryTimeouts } from "#cluster/observation/query-node.ts";
import type { MonitorState } from "./monitor-state.ts";

/**
 * Timeouts for a round trip to a node. A dead node misses the ping that goes with each query, so the deadlines can be long enough for a
 * busy one, which also needs seconds to start the script and to send its output.
 */
export const roundTimeouts = {
  status: { factSeconds: 9, deadlineMs: 18_000, silenceMs: unresponsiveMs },
  /** With a periodic check. */
  periodic: { factSeconds: 20, deadlineMs: 28_000, silenceMs: unresponsiveMs },
  /** For a node that did not answer last time. If it hangs, every round waits this long. */
  suspected: { factSeconds: 5, deadlineMs: 10_000, silenceMs: unresponsiveMs },
} as const satisfies Record<string, QueryTimeouts>;

/**
 * Maximum share of time that checks may use on a slow node. A healthy node answers in half a second and is checked every ten;
 * on a small one under load, more checks would make its services time out.
 */
const maxShare = 0.25;
/** Nodes that answer within so many milliseconds are never skipped. */
const quickMs = 2000;
/** Maximum milliseconds between two checks of a node. */
const longestMs = 30_000;

/**
 * Names of the nodes to skip in this round. Skips a pair as a whole, because one node does not show which is active, and never
 * a node that did not answer. While the cause of that is not confirmed, queries only such nodes and their peers. `now` is in
 * milliseconds since 1970.
 */
export function nodesToSkip(
  { nodes }: Cluster,
  { pace, asked, silent, isUnsure }: Pick<MonitorState, "pace" | "asked" | "silent" | "isUnsure">,
  now: number,
): ReadonlySet<string> {
  const troubled = nodes.filter(({ name }) => silent.includes(name)).map(({ role }) => role);
  const candidates = nodes
    .filter(({ role }) => !troubled.includes(role))
    .map(({ name, role }) => {
      const tookMs = pace[name] ?? 0;
      const restMs = tookMs <= quickMs ? 0 : Math.min(longestMs, tookMs / maxShare);
      return { name, role, restMs, restedMs: Math.max(0, now - (asked[name] ?? 0)) };
    });
  // Most periodic checks need all nodes in one round, which would never come if two slow roles took turns.
  const longestRestMs = Math.max(...candidates.map(({ restMs }) => restMs));
  const areAllDue = candidates.some(({ restedMs }) => restedMs >= longestRestMs);
  const resting = candidates.filter(({ restMs, restedMs }) => isUnsure || (!areAllDue && restedMs < restMs));
  return new Set(candidates.filter(({ role }) => resting.some((one) => one.role === role)).map(({ name }) => name));
}
