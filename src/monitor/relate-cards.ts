import type { Alert } from "#cluster/observation/alert.ts";
import { findTroubledRole, type Incident } from "#cluster/health/alerts/incidents.ts";
import type { ClusterObservation } from "#cluster/observation/observation.ts";
import { isRoleServed } from "#cluster/observation/serving.ts";
import type { Role } from "#core/cluster/cluster.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import { isAboutRoles } from "#core/monitoring/alert-kinds.ts";
import { summarizeAlerts } from "#core/monitoring/standing.ts";
import type { IncidentCard } from "./incident-card.ts";

interface CardOfIncident {
  readonly incident: Incident;
  /** Those that are open. */
  readonly alerts: readonly Alert[];
  readonly card: IncidentCard;
}

/** Pairs need the vote of the admin node, and a web server is only admitted once it serves pages. */
const repairOrder: readonly Role[] = ["admin", "nfs", "db", "lb", "web"];

function isUnserved(observation: ClusterObservation, { incident, alerts }: CardOfIncident): boolean {
  if (alerts.some(({ kind }) => kind === "region")) return true;
  const role = findTroubledRole(incident);
  return role !== undefined && isRoleServed(observation, role) === false;
}

/** The open incidents of roles: those that keep visitors out come first, and then those that others depend on. */
function sortByPressure<T extends CardOfIncident>(observation: ClusterObservation, all: readonly T[]): T[] {
  const rank = (one: T) =>
    (isUnserved(observation, one) ? 0 : repairOrder.length) +
    repairOrder.findIndex((role) => role === findTroubledRole(one.incident));
  return all
    .filter(({ alerts }) => alerts.some((alert) => isAboutRoles(alert) && alert.severity !== "info"))
    .toSorted((a, b) => rank(a) - rank(b));
}

/** A command that only looks repairs nothing. */
const findRepair = ({ card: { next } }: CardOfIncident): SuggestedCommand[] =>
  next == null || /^\/inspect |^\/\w+ status /.test(next.command) ? [] : [next];

export function listRepairs(observation: ClusterObservation, all: readonly CardOfIncident[]): SuggestedCommand[] {
  const repairs = sortByPressure(observation, all).flatMap(findRepair);
  return [...new Map(repairs.map((repair) => [repair.command, repair])).values()];
}

/**
 * People read the newest card, and press its first button. So each card names the trouble of other roles, and during an outage it
 * first offers what ends that.
 */
export function relateCard(
  observation: ClusterObservation,
  card: IncidentCard,
  own: CardOfIncident,
  all: readonly CardOfIncident[],
): IncidentCard {
  const pressing = sortByPressure(observation, all);
  const others = pressing.filter((one) => one !== own).flatMap((one) => one.alerts.filter(isAboutRoles));
  if (others.length === 0 || own.alerts.length === 0) return card;
  const outage = pressing.find((one) => isUnserved(observation, one));
  const [first] = outage === undefined || outage === own ? [] : findRepair(outage);
  // A takeover that is still in time wakes nobody.
  const isDuringOutage = pressing.some(
    (one) => one !== own && isUnserved(observation, one) && one.alerts.some(({ severity }) => severity === "critical"),
  );
  const [next = null, ...more] = [first, card.next, ...(card.more ?? [])].filter((one) => one != null);
  return {
    ...card,
    facts: [["also wrong", summarizeAlerts(others)], ...(card.facts ?? [])],
    next,
    more: more.filter(({ command }) => command !== next?.command),
    elsewhere: others.map(({ key }) => key),
    isDuringOutage,
  };
}
