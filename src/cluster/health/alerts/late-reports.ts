import { type Cluster, peerOf } from "#core/cluster/cluster.ts";
import { hasTrait, findScope } from "#core/monitoring/alert-kinds.ts";
import type { AlertStates } from "./alert-state.ts";
import type { Alert } from "#cluster/observation/alert.ts";
import { aftermathMs, causeOfLoss, isAboutPages, isConsequence, type Cause } from "./consequences.ts";
import type { NodeLosses } from "./lost-nodes.ts";

interface RecentCause {
  readonly cause: Cause;
  readonly isOver: boolean;
  /** When the cause may last have made pages fail, in milliseconds since 1970; 0 if it does not affect pages. */
  readonly interruptedAt: number;
}

/**
 * The causes that a late alert may stem from: nodes that are down or have just returned, including those that a run
 * reboots, and alerts that have just ended.
 */
export function listRecentCauses(
  cluster: Cluster,
  states: AlertStates,
  losses: NodeLosses,
  now: number,
): RecentCause[] {
  const lost = cluster.nodes.flatMap((node) => {
    const loss = losses[node.name];
    if (loss === undefined || now - (loss.backAt ?? now) >= aftermathMs) return [];
    return {
      cause: causeOfLoss(node),
      isOver: false,
      interruptedAt: peerOf(cluster, node) !== undefined ? loss.offSince : 0,
    };
  });
  const ended = Object.values(states)
    .filter(({ open, onsets, changedAt }) => !open && onsets.length > 0 && now - changedAt < aftermathMs)
    .map(({ alert, changedAt }) => {
      const hasInterrupted = alert.kind === "site down" || (findScope(alert) === "role" && alert.role !== "admin");
      return { cause: alert, isOver: true, interruptedAt: hasInterrupted ? changedAt : 0 };
    });
  return [...lost, ...ended];
}

/** The keys of alerts that only repeat a known cause. Nagios and the sites' error counts lag by up to two minutes. */
export function findLateReports(alerts: readonly Alert[], causes: readonly RecentCause[], now: number): string[] {
  const isExplained = (alert: Alert) =>
    causes.some(
      ({ cause, isOver, interruptedAt }) =>
        isConsequence(alert, cause, isOver ? "results" : "follows") ||
        (isAboutPages(alert) && now - interruptedAt < aftermathMs),
    );
  return alerts.filter((alert) => hasTrait(alert, "reportedLate") && isExplained(alert)).map(({ key }) => key);
}
