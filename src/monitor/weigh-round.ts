import type { CheckedRound } from "./find-alerts.ts";
import { hasTrait } from "#core/monitoring/alert-kinds.ts";
import { findLateReports, listRecentCauses } from "#cluster/health/alerts/late-reports.ts";
import { listUnexplained } from "#cluster/health/alerts/moving-runs.ts";
import { roles } from "#core/cluster/cluster.ts";
import { weekMs } from "#core/util/time-units.ts";
import { joinText } from "#core/util/text.ts";
import { isExcusedBy, listExcused } from "#cluster/health/drained-nodes.ts";
import { isRoleServed } from "#cluster/observation/serving.ts";
import { trackLosses, weighAlerts, type NodeLosses } from "#cluster/health/alerts/lost-nodes.ts";
import { activeAlerts } from "#cluster/health/alerts/alert-state.ts";
import type { CheckResult, Alert } from "#cluster/observation/alert.ts";
import type { UnattendedRecovery } from "./monitored-feature.ts";
import type { CheckRoundContext } from "./monitor-state.ts";
import { type ClusterObservation, providerMachine } from "#cluster/observation/observation.ts";

const noRecovery: UnattendedRecovery = { isActive: false, hasUnwatchedRun: false, hint: null };

export interface WeighedRound extends CheckedRound {
  readonly weighed: CheckResult;
  /** Whether an alert ends although its own check is incomplete. */
  readonly isOver: (alert: Alert) => boolean;
  readonly losses: NodeLosses;
  /** As in `MonitorState`. */
  readonly hintedAt: number;
}

/** Decides which of the alerts wake somebody, and drops those that a drain or an earlier fault explains. */
export async function weighRound(
  { services, features }: CheckRoundContext,
  round: CheckedRound,
): Promise<WeighedRound> {
  const { cluster, observation, before, found, run, now } = round;
  const asked = round.replies.flatMap((reply) => (reply.tookMs === null ? [] : reply.observation.node.name));
  const recovering = features.find((feature) => feature.readRecovery !== undefined);
  const recovery = (await recovering?.readRecovery?.(services, cluster, now, run?.command ?? null)) ?? noRecovery;
  const open = activeAlerts(before.alerts).map(({ alert, since }) => ({ ...alert, since }));
  const circumstances = { now, isNight: recovery.isActive, open };
  const losses = trackLosses(observation, before.losses, circumstances, asked);
  const drained = listExcused(observation);
  const echoes = findLateReports(found.alerts, listRecentCauses(cluster, before.alerts, losses, now), now);
  const unexcused = found.alerts.filter((alert) => !isExcusedBy(drained, alert) && !echoes.includes(alert.key));
  const weighed = weighAlerts(unexcused, observation, losses, circumstances);
  const couldBoot = ({ kind, node: name, severity }: Alert): boolean =>
    recovery.hint !== null &&
    severity === "critical" &&
    now - before.hintedAt >= weekMs &&
    cluster.nodes.some(
      (node) =>
        kind === "node gone" &&
        name === node.name &&
        providerMachine(observation, node) === "offline" &&
        isRoleServed(observation, node.role),
    );
  const isServed = roles.every((role) => isRoleServed(observation, role) === true);
  const unexplained = run === undefined ? [] : listUnexplained(run, cluster, weighed);
  const alerts = weighed.map((alert): Alert => {
    // A run that nobody watches explains no outage.
    const isOutage = alert.severity === "critical" && !hasTrait(alert, "fromNagios");
    if (unexplained.includes(alert) || (recovery.hasUnwatchedRun && isOutage && (!recovery.takesNodesOut || !isServed)))
      return { ...alert, always: true };
    return couldBoot(alert) ? { ...alert, text: joinText([alert.text, recovery.hint]) } : alert;
  });
  const unknown = [
    ...found.unknown,
    ...echoes,
    ...(isRoleServed(observation, "web") === undefined ? ["outage web"] : []),
  ];
  return {
    ...round,
    weighed: { alerts, unknown },
    isOver: (alert: Alert) => isExcusedBy(drained, alert) || isServedAgain(observation, alert),
    losses,
    hintedAt: weighed.some(couldBoot) ? now : before.hintedAt,
  };
}

const isServedAgain = (observation: ClusterObservation, { kind, role }: Alert): boolean =>
  role !== undefined && hasTrait({ kind }, "roleUnserved") && isRoleServed(observation, role) === true;
