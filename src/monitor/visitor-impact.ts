import type { VisitorEffect } from "#core/monitoring/alerts/definition.ts";
import { describeSite } from "#cluster/health/consistency/incident.ts";
import type { ClusterObservation } from "#cluster/observation/observation.ts";
import { isRoleServed } from "#cluster/observation/serving.ts";
import { roles } from "#core/cluster/cluster.ts";
import { findWorstState, type SiteState } from "#core/monitoring/site-health.ts";

const consequences: Readonly<Record<SiteState, string>> = {
  down: ": visitors are not served",
  overloaded: ": some visitors are turned away",
  up: ": visitors are served",
  errors: "",
  unknown: "",
  paused: "",
  closed: "",
  empty: "",
};

/** Whether visitors suffer, in one sentence: what was measured, and what these alerts prove besides. */
export function describeVisitorImpact(observation: ClusterObservation, effects: readonly VisitorEffect[]): string {
  const state = findWorstState(observation.sites);
  // The newest card must not hide an outage that has another cause.
  if (state !== "down" && effects.every((effect) => effect === "none")) return "Visitors do not notice this.";
  const caveat = state === "up" ? effects.find((effect) => typeof effect === "object") : undefined;
  return `${describeSite(observation)}${caveat === undefined ? consequences[state] : `, but ${caveat.but}`}.`;
}

/** The sentence that says so, if a site is down, or a role does not work and nothing shows that the sites do without it. */
export function describeOutage(observation: ClusterObservation): string | null {
  const state = findWorstState(observation.sites);
  const isDown =
    state === "down" || (state === "unknown" && roles.some((role) => isRoleServed(observation, role) === false));
  return isDown ? describeVisitorImpact(observation, ["measured"]) : null;
}
