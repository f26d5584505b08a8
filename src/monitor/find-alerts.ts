import { checkConsistency } from "#cluster/health/alerts/consistency.ts";
import { checkRoleMoves } from "#cluster/health/alerts/role-locations.ts";
import { checkRegion, type RegionTrouble } from "#cluster/health/region/check-region.ts";
import { mergeResults, type CheckResult } from "#cluster/observation/alert.ts";
import { checkHandOvers } from "#cluster/pair/checks/hand-overs.ts";
import { activeRun, type ChangingRun } from "#core/monitoring/monitoring.ts";
import { yieldToEventLoop } from "#core/util/event-loop.ts";
import { evaluateChecks } from "./evaluate-checks.ts";
import { checkFailedReadings } from "./failed-readings.ts";
import type { CheckRoundContext } from "./monitor-state.ts";
import type { ObservedRound } from "./observe-round.ts";

export interface CheckedRound extends ObservedRound {
  /** The time of all results, in milliseconds since 1970. */
  readonly now: number;
  /** The run that changes the cluster. */
  readonly run: ChangingRun | undefined;
  /** What all checks have found, confirmed or not. */
  readonly found: CheckResult;
  readonly regionTrouble: RegionTrouble | undefined;
  readonly moves: ReturnType<typeof checkRoleMoves>;
  readonly periodic: ReturnType<typeof evaluateChecks>;
}

/** Runs all checks on what was observed. */
export async function findAlerts(context: CheckRoundContext, round: ObservedRound): Promise<CheckedRound> {
  const { cluster, before, observation, external } = round;
  // A run may have begun while the nodes were asked.
  const changes = activeRun(round.changes) === undefined ? await context.changes() : round.changes;
  const run = activeRun(changes);
  const regionTrouble = await checkRegion(context, observation, run?.command ?? null);
  const ofFeatures = await Promise.all(
    context.features.flatMap((feature) => feature.checkEveryRound?.(context.services, cluster) ?? []),
  );
  await yieldToEventLoop();
  const now = context.services.clock.now();

  // Pairs that start anew choose their active nodes anew, which is no failover.
  const startsAnew = before.alerts["region"]?.open === true || regionTrouble?.code === "moving";
  const moves = checkRoleMoves(observation, startsAnew ? {} : before.homes, { now, changes });
  const status = checkConsistency(observation);
  const periodic = evaluateChecks(context.schedules, round.due, round.replies, {
    cluster,
    now,
    last: before.schedules,
    external,
    unreachable: [...round.silent, ...before.silent],
    isExplained: run !== undefined || status.alerts.some(({ key }) => before.alerts[key]?.open === true),
  });
  const found = mergeResults(
    status,
    round.visitors.result,
    moves.result,
    checkHandOvers(observation),
    periodic.result,
    ...ofFeatures,
    checkFailedReadings(cluster.blueprint.name, periodic.schedules),
  );
  return { ...round, changes, now, run, found, regionTrouble, moves, periodic };
}
