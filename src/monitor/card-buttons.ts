import { findUsualCommand } from "#cluster/health/alerts/next-command.ts";
import type { RoleWait } from "#cluster/health/alerts/waits.ts";
import type { Alert } from "#cluster/observation/alert.ts";
import type { ClusterObservation } from "#cluster/observation/observation.ts";
import { isRoleServed } from "#cluster/observation/serving.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import { findScope, hasTrait } from "#core/monitoring/alert-kinds.ts";

/** With Mute and Acknowledge, they fill three lines of a phone. */
const maxRepairs = 4;

/**
 * The alert whose command comes first: nothing can be repaired on a node that does not answer.
 * @param alerts the open alerts of an incident, causes first
 */
export function findMostPressing(
  observation: ClusterObservation,
  alerts: readonly [Alert, ...Alert[]],
  wait: RoleWait | undefined,
): Alert {
  const [cause] = alerts;
  if (hasTrait(cause, "splitBrain")) return cause;
  const isOutage = cause.role !== undefined && isRoleServed(observation, cause.role) === false;
  const needsAll =
    wait?.code === "drain" || (findScope(cause) === "symptom" && (isOutage || !hasTrait(cause, "repairedAlone")));
  const gone = alerts.find(({ kind, node }) => kind === "node gone" && (node === cause.node || needsAll));
  const awaited = alerts.find(({ kind, node }) => kind === "sync waits" && node === gone?.node);
  return awaited ?? gone ?? alerts.find(({ next }) => next != null) ?? cause;
}

/**
 * The buttons of a card: that of the most pressing alert, and then one for each other fault. Of several with the same label only the
 * first is shown, because nobody could tell them apart.
 * @param choices further commands of the most pressing alert
 */
export function listButtons(
  cluster: string,
  faults: readonly Alert[],
  choices: readonly SuggestedCommand[],
): SuggestedCommand[] {
  const all = [...faults.flatMap((alert) => alert.next ?? findUsualCommand(cluster, alert) ?? []), ...choices];
  const isFirst = (one: SuggestedCommand) =>
    one === all.find(({ command, label }) => command === one.command || label === one.label);
  return all.filter(isFirst).slice(0, Math.max(maxRepairs, choices.length + 1));
}
