import { updateAlerts, type AlertStates, type AlertTransition } from "#cluster/health/alerts/alert-state.ts";
import { findLastEnd, isMuted } from "#core/monitoring/monitoring.ts";
import { closeAlerts } from "./close-alerts.ts";
import type { IncidentState } from "./incident-state.ts";
import type { CheckRoundContext } from "./monitor-state.ts";
import { isPartOfOutage, type RegionRound } from "./region-outage.ts";

export interface ConfirmedRound extends RegionRound {
  readonly memory: AlertStates;
  /** The alerts that begin or end in this round. */
  readonly transitions: readonly AlertTransition[];
  readonly incidents: readonly IncidentState[];
  /** Milliseconds since 1970. */
  readonly lastRunEnd: number;
  readonly muted: (key: string) => boolean;
}

/** Compares the alerts with those of earlier rounds, and finds which ones begin and end. */
export async function confirmAlerts(context: CheckRoundContext, round: RegionRound): Promise<ConfirmedRound> {
  const { before, region, now, run, isOver } = round;
  const mutes = await context.mutes();
  const muted = (key: string) => isMuted(mutes, key);
  const lastRunEnd = findLastEnd(round.changes);
  const circumstances = { now, explained: run !== undefined, lastRunEnd, muted, isOver };
  const { memory, transitions } = updateAlerts(before.alerts, region.result, circumstances);
  const { alerts, incidents } = closeReplaced({ alerts: memory, incidents: before.incidents }, transitions, round);
  return { ...round, memory: alerts, transitions, incidents, lastRunEnd, muted };
}

/** The alert of a region replaces those about its nodes and sites, and they replace it if the region returns without the cluster. */
function closeReplaced(
  memory: Parameters<typeof closeAlerts>[0],
  transitions: readonly AlertTransition[],
  { region, now }: RegionRound,
): ReturnType<typeof closeAlerts> {
  if (region.isHandedOver === true)
    return closeAlerts(memory, ({ kind }) => kind === "region", "other cards say what is still wrong", now);
  const raised = transitions.find(({ kind, alert }) => kind === "raise" && alert.kind === "region");
  return raised === undefined ? memory : closeAlerts(memory, isPartOfOutage, raised.alert.title, now);
}
