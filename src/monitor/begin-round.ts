import type { Cluster } from "#core/cluster/cluster.ts";
import { activeRun, type ChangingRun } from "#core/monitoring/monitoring.ts";
import { markAllDue } from "./evaluate-checks.ts";
import { followGeneration } from "./follow-generation.ts";
import type { CheckRoundContext, MonitorState } from "./monitor-state.ts";

export interface BegunRound {
  readonly cluster: Cluster;
  /** What the last round has left. */
  readonly before: MonitorState;
  /** Milliseconds since 1970. */
  readonly began: number;
  /** The runs that are changing the cluster, or have just done so. */
  readonly changes: readonly ChangingRun[];
}

/** Brings the stored state up to date with the runs since the last round. After a run, all periodic checks are due. */
export async function beginRound(
  context: CheckRoundContext,
  cluster: Cluster,
  stored: MonitorState,
): Promise<BegunRound> {
  const began = context.services.clock.now();
  const state = followGeneration(stored, cluster, began);
  const changes = await context.changes();
  const hasRunEnded = state.explained && activeRun(changes) === undefined;
  const before = hasRunEnded ? { ...state, schedules: markAllDue(state.schedules) } : state;
  return { cluster, before, began, changes };
}
