import { findWorstState, statusPageName } from "#core/monitoring/site-health.ts";
import { sortByCause } from "../alerts/incidents.ts";
import { checkConsistency, checkObservedDisks } from "../alerts/consistency.ts";
import { isRoleServed } from "#cluster/observation/serving.ts";
import { describeFailingSites } from "./visitors.ts";
import {
  observationsOfRole,
  providerMachine,
  type ClusterObservation,
  type NodeObservation,
} from "#cluster/observation/observation.ts";
import type { Text } from "#core/util/text.ts";

/** What visitors get, as a sentence without its full stop. */
export function describeSite(observation: ClusterObservation): string {
  const { sites = [] } = observation;
  const state = findWorstState(sites);
  if (state === "unknown") return describeWithoutEvidence(observation);
  if (!["down", "overloaded", "errors"].includes(state))
    return `${sites.length === 1 ? "The site is" : "The sites are"} ${state}`;
  if (sites[0]?.site === statusPageName)
    return state === "down" ? "The site is down" : "The site fails for some visitors";
  return describeFailingSites(sites.filter((site) => site.state === state));
}

/**
 * Describes the site when no health check has a result. The state of the nodes can prove an outage, but never that a
 * site is up.
 */
function describeWithoutEvidence(observation: ClusterObservation): string {
  const unserved = (["lb", "web", "db", "nfs"] as const).filter((role) => isRoleServed(observation, role) !== true);
  if (unserved.length === 0) return "Whether the site is up is unknown";
  // Nodes that only Nonet cannot reach may still serve.
  const isKnown = ({ node, failure }: NodeObservation) =>
    failure === null || !["running", "unknown"].includes(providerMachine(observation, node));
  const isCertain = unserved.some(
    (role) => isRoleServed(observation, role) === false && observationsOfRole(observation, role).every(isKnown),
  );
  return isCertain ? "The site is down" : "The site may be down";
}

/**
 * The title and impact of the most severe problem that is no consequence of another; `undefined` if there are only
 * unknown values.
 */
export function findCause(
  observation: ClusterObservation,
): { readonly title: string; readonly text: Text } | undefined {
  const alerts = [...checkConsistency(observation).alerts, ...checkObservedDisks(observation).alerts];
  return sortByCause(alerts.filter(({ severity }) => severity !== "info"))[0];
}
