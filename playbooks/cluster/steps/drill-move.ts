import type { DrillMove } from "#cluster/health/drills/drill-results.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import { countRequests, probeLabels, type Outage } from "#core/cluster/outage.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import type { Run } from "#core/run/playbook.ts";
import { OpsError, toFailure, type Failure } from "#core/util/errors.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { switchRole } from "#playbooks/steps/maintenance/switch-over.ts";
import { readOutageProbes, startOutageProbes } from "#playbooks/steps/measure-outage.ts";
import { joinSentences } from "#playbooks/steps/join-text.ts";
import type { PlannedDrillMove } from "./drill-plan.ts";
import { failOverByPowerCut } from "./drill-power-cut.ts";

/** A failover of a drill, and what came of it. */
export interface MeasuredMove {
  readonly figures: DrillMove;
  readonly outage: Outage;
  /** Why the drill must stop here. */
  readonly stopReason: StopReason | null;
}

/** `first` is what to do before the cluster is restored. */
type StopReason = Failure & { readonly first?: SuggestedCommand };

/** Failures that say nothing about the cluster. The engine deals with them. */
const engineCodes = ["cancelled", "internal", "store_away", "store_full", "superseded"];

/** Fails a pair over under measurement. A failure of the cluster is returned as `stopReason`, not thrown. */
export async function measureMove(run: Run, cluster: Cluster, move: PlannedDrillMove): Promise<MeasuredMove> {
  const { from } = move;
  const unstarted = await startOutageProbes(run, cluster, from);
  const failure =
    unstarted.length === 0
      ? await tryMove(run, cluster, move)
      : {
          code: "not_measured",
          message: joinSentences("The failover was not started, because it cannot be measured.", ...unstarted),
        };
  const outage = await readOutageProbes(run, cluster, from);
  const stopReason = failure ?? findStopReason(cluster, outage);
  return { figures: toFigures(move, outage, stopReason === null, run.services.clock.now()), outage, stopReason };
}

async function tryMove(run: Run, cluster: Cluster, move: PlannedDrillMove): Promise<Failure | null> {
  try {
    await (move.hard ? failOverByPowerCut(run, cluster, move) : switchRole(run, cluster, move.role, move.to));
    return null;
  } catch (error) {
    if (!(error instanceof OpsError) || engineCodes.includes(error.code)) throw error;
    return toFailure(error);
  }
}

const isComplete = ({ probes }: Outage): boolean => probes.length === Object.keys(probeLabels).length;

/** What a measurement must not show, although all checks of the failover have passed. */
function findStopReason({ blueprint }: Cluster, outage: Outage): StopReason | null {
  const { probes, rows, doubts } = outage;
  const lost = rows?.lost ?? null;
  const duplicated = rows?.duplicated ?? null;
  if ((lost ?? 0) > 0 || (duplicated ?? 0) > 0) {
    return {
      code: "lost_writes",
      message: `Of ${rows?.acknowledged} acknowledged test writes, ${lost} were lost and ${duplicated} duplicated.`,
      hint: "The sites' own writes may be affected, too.",
      first: { command: `/inspect replication ${blueprint.name}`, label: "Compare the databases" },
    };
  }
  const failing = probes.filter(({ isOpen }) => isOpen).map(({ name }) => probeLabels[name]);
  if (failing.length > 0) {
    return { code: "not_recovered", message: `Requests still failed after the failover: ${joinWithAnd(failing)}.` };
  }
  if (!isComplete(outage) || lost === null) {
    const message = joinSentences("The measurement is incomplete, so the failover proves nothing.", ...doubts);
    return { code: "not_measured", message };
  }
  return null;
}

/** @param now stands in for the times of a measurement that is missing */
function toFigures(move: PlannedDrillMove, outage: Outage, ok: boolean, now: number): DrillMove {
  const { probes, rows } = outage;
  const { asked, failed } = countRequests(probes);
  const times = probes.length === 0 ? [now] : probes.flatMap(({ from, to }) => [from, to]);
  return {
    role: move.role,
    direction: move.direction,
    from: move.from.name,
    to: move.to.name,
    hard: move.hard,
    at: new Date(Math.min(...times)).toISOString(),
    until: new Date(Math.max(...times)).toISOString(),
    ok,
    gapMs:
      isComplete(outage) && !outage.isSimulated ? Math.max(...probes.map(({ longestGapMs }) => longestGapMs)) : null,
    requests: asked,
    failedRequests: isComplete(outage) ? failed : null,
    acknowledgedWrites: rows?.acknowledged ?? null,
    lostWrites: rows?.lost ?? null,
  };
}
