import { isRoleServed } from "../checks/serving.ts";
import { trackLosses, weighAlerts } from "../checks/alerts/lost-nodes.ts";
import { activeAlerts } from "../checks/alerts/alert-state.ts";
import { isWithin } from "../core/hours.ts";
import { readPermit, nightHoursOf } from "../core/night-records.ts";
import type { CheckResult, Alert } from "../checks/alerts/alert.ts";
import type { Services } from "../core/services.ts";
import type { MonitorState } from "./monitor-state.ts";
import { type ClusterObservation, providerMachine } from "../checks/consistency/observation.ts";

const weekMs = 7 * 86_400_000;
const hint = "With “nights” in nonet.yaml, Nonet could have booted it without waking you.";

interface Round {
  readonly observation: ClusterObservation;
  readonly before: MonitorState;
  /** Names of the nodes that were queried. */
  readonly asked: readonly string[];
  /** The run that changes the cluster. */
  readonly explainedBy: string | null;
  readonly now: number;
  readonly muted: (key: string) => boolean;
}

/** Decides which of the alerts of a check round wake somebody. Returns them with what the next round needs to know. */
export async function weighRound(
  { snapshots }: Services,
  found: CheckResult,
  { observation, before, asked, explainedBy, now, muted }: Round,
) {
  const { blueprint, nodes } = observation.cluster;
  const permit = await readPermit(snapshots, blueprint, now);
  // A boot that has begun in the night is waited for; if it fails, that calls people.
  const isBooting = explainedBy?.startsWith("/nights rejoin ") === true;
  const isNight = isBooting || (permit.isValid && isWithin(permit.settings.hours, now));
  const open = activeAlerts(before.alerts).map(({ alert }) => alert);
  const circumstances = { now, isNight, muted, open: open.map(({ key }) => key) };
  const losses = trackLosses(observation, before.losses, circumstances, asked);
  const weighed = weighAlerts(found.alerts, observation, losses, circumstances);
  // Nobody watches a run that Nonet has started by itself, so it explains no outage.
  const isAlone = explainedBy?.startsWith("/nights ") === true;
  const couldBoot = ({ key, severity }: Alert): boolean =>
    blueprint.nights === undefined &&
    severity === "critical" &&
    now - before.hintedAt >= weekMs &&
    isWithin(nightHoursOf(blueprint), now) &&
    nodes.some(
      (node) =>
        key === `node ${node.name} gone` &&
        providerMachine(observation, node) === "offline" &&
        isRoleServed(observation, node.role),
    );
  const alerts = weighed.map((alert): Alert => {
    if (isAlone && alert.severity === "critical" && !alert.key.startsWith("nagios ")) return { ...alert, always: true };
    return couldBoot(alert) ? { ...alert, text: `${alert.text} ${hint}` } : alert;
  });
  const unknown = [...found.unknown, ...(isRoleServed(observation, "web") === undefined ? ["outage web"] : [])];
  return { result: { alerts, unknown }, losses, hintedAt: weighed.some(couldBoot) ? now : before.hintedAt };
}
