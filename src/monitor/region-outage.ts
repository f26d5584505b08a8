import { activeAlerts } from "#cluster/health/alerts/alert-state.ts";
import { aftermathMs } from "#cluster/health/alerts/consequences.ts";
import { isRegionFailover } from "#cluster/health/alerts/moving-runs.ts";
import { reportMove, reportReturn } from "#cluster/health/region/region-alerts.ts";
import type { Alert, CheckResult } from "#cluster/observation/alert.ts";
import type { ClusterObservation } from "#cluster/observation/observation.ts";
import { isRoleServed } from "#cluster/observation/serving.ts";
import { roles } from "#core/cluster/cluster.ts";
import { hasTrait, findScope, type AlertSubject } from "#core/monitoring/alert-kinds.ts";
import { healingMs } from "#core/monitoring/monitoring.ts";
import { findWorstState } from "#core/monitoring/site-health.ts";
import { minuteMs } from "#core/util/time-units.ts";
import type { RegionOutage } from "./monitor-state.ts";
import type { WeighedRound } from "./weigh-round.ts";

/** The time that the admin node gets to notice a silence: until then, its last results may be from before. */
const noticingMs = 45_000;
/** The time that the nodes get to boot and to form their pairs. */
const startingMs = 5 * minuteMs;

/** Whether the loss of a region or a move to another one explains an alert. */
const dependsOnRegion = (alert: AlertSubject): boolean =>
  !hasTrait(alert, "independentOfRegion") && (alert.role !== "admin" || hasTrait(alert, "fromNagios"));

/** Whether an alert says that nodes or sites do not work, which the alert of their region says for all of them. */
export const isPartOfOutage = (alert: AlertSubject): boolean =>
  dependsOnRegion(alert) &&
  (["role", "visitors"].includes(findScope(alert)) || hasTrait(alert, "fromNagios") || alert.kind === "reach");

interface Outcome {
  readonly result: CheckResult;
  readonly outage: RegionOutage | null;
  /** The region answers, but visitors are still not served, and other alerts now say why. */
  readonly isHandedOver?: boolean;
}

export interface RegionRound extends WeighedRound {
  readonly region: Outcome;
}

/** Replaces the alerts of a round by one about the region, from its loss until visitors are served again. */
export const mergeRegionAlerts = (round: WeighedRound): RegionRound => ({ ...round, region: followRegion(round) });

function followRegion(round: WeighedRound): Outcome {
  const { observation, weighed: found, regionTrouble: trouble, run, now } = round;
  const before = round.before.regionOutage;
  const open = activeAlerts(round.before.alerts).map(({ alert }) => alert);
  const isOpen = open.some(({ kind }) => kind === "region");
  const ongoing = before?.endedAt === null ? before : null;
  const since = ongoing?.since ?? now;
  const holdBack = (isHeld: (alert: AlertSubject) => boolean, ...own: Alert[]): CheckResult => ({
    alerts: [...own, ...found.alerts.filter((alert) => !isHeld(alert))],
    unknown: [...found.unknown, ...open.filter(isHeld).map(({ key }) => key)],
  });
  const lasting = { since, backAt: null, endedAt: null };

  // When no node at all answers from the start, the alert about Nonet's own reach says so.
  if (trouble?.code === "admin_silent" && !isOpen)
    return { result: holdBack((alert) => alert.kind !== "reach" && dependsOnRegion(alert)), outage: null };
  if (trouble !== undefined) {
    const { code, alert } = trouble;
    const isDue = isOpen || code === "dark" || code === "moving" || now - since >= noticingMs;
    // No run but the move itself explains the silence of a whole region.
    const own: Alert = code === "moving" ? alert : { ...alert, always: true };
    return { result: holdBack(dependsOnRegion, ...(isDue ? [own] : [])), outage: lasting };
  }
  // Visitors get to the new machines only with the last steps of the run.
  if (isOpen && run !== undefined && isRegionFailover(run.command))
    return { result: holdBack(dependsOnRegion, reportMove(observation, true)), outage: lasting };

  if (ongoing !== null && isOpen) {
    const outage = { ...ongoing, backAt: ongoing.backAt ?? now };
    const isLate = now - outage.backAt >= startingMs;
    const isWhole = found.alerts.every((alert) => findScope(alert) !== "role" || alert.kind === "moved");
    if (!isServed(observation) || !(isWhole || isLate)) {
      if (!isLate) return { result: holdBack(dependsOnRegion, reportReturn(observation)), outage };
      const isHandedOver = open.some((alert) => isPartOfOutage(alert) && alert.severity === "critical");
      return { result: holdBack(() => false, reportReturn(observation)), outage, isHandedOver };
    }
  }

  if (before === null) return { result: found, outage: null };
  const endedAt = before.endedAt ?? now;
  const isEcho = (alert: AlertSubject) => now - endedAt < findEchoMs(alert);
  return { result: holdBack(isEcho), outage: now - endedAt < healingMs ? { ...before, endedAt } : null };
}

/** How long a check may go on reporting an outage that is over: Nagios and the counts of errors lag, and backups catch up. */
function findEchoMs(alert: AlertSubject): number {
  if (hasTrait(alert, "catchesUp")) return healingMs;
  return hasTrait(alert, "reportedLate") ? aftermathMs : 0;
}

const isServed = (observation: ClusterObservation): boolean =>
  roles.every((role) => isRoleServed(observation, role) === true) &&
  !["down", "unknown"].includes(findWorstState(observation.sites));
