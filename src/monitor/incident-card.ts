import type { Alert } from "#cluster/observation/alert.ts";
import { isAboutPages, listCauses } from "#cluster/health/alerts/consequences.ts";
import { findTroubledRole, isSameFinding, findRootCause } from "#cluster/health/alerts/incidents.ts";
import { findWait, type RoleWait } from "#cluster/health/alerts/waits.ts";
import { findWording } from "#cluster/observation/alert-wording.ts";
import { fitsPhone } from "#core/cards/title-width.ts";
import type { ClusterObservation } from "#cluster/observation/observation.ts";
import { findScope, hasTrait } from "#core/monitoring/alert-kinds.ts";
import { nameSome, pluralize } from "#core/util/format.ts";
import { findMostPressing, listButtons } from "./card-buttons.ts";
import { chooseLead } from "./card-lead.ts";
import type { IncidentState } from "./incident-state.ts";
import { describeVisitorImpact } from "./visitor-impact.ts";

/** The alert that leads a card, with what the others add to it. */
export interface IncidentCard extends Alert {
  readonly headline: string;
  /** Whether visitors suffer. */
  readonly impact: string;
  readonly wait: RoleWait["code"] | null;
  /** Keys of the alerts of other incidents that it names. */
  readonly elsewhere?: readonly string[];
  /** Another incident keeps visitors from being served. */
  readonly isDuringOutage?: boolean;
}

/** More would push the buttons off a phone's screen. */
const maxListed = 3;

/**
 * Says what visitors get, the cause, what is waited for, and what to do.
 * @param alerts the open alerts of the incident, causes first
 */
export function describeIncident(
  observation: ClusterObservation,
  incident: IncidentState,
  alerts: readonly [Alert, ...Alert[]],
): IncidentCard {
  const { news, lead } = chooseLead(incident, alerts);
  const others = alerts.filter((alert) => alert !== lead);
  const role = findTroubledRole(incident);
  const wait = role && findWait(observation, role, alerts);
  const cause = findRootCause(incident);
  const isCauseOver = role !== undefined && alerts.every(({ key }) => key !== cause.key);
  const alike = role === undefined ? others.filter((other) => isSameFinding(other, lead)) : [];
  const isSaid = (other: Alert) =>
    listCauses(other, alerts, "repeats").length > 0 ||
    (wait?.code === "backlog" && other.kind === "database none") ||
    // That the wrong node writes is no takeover.
    (lead.kind === "database stray" && other.kind === "moved" && other.role === lead.role);
  // An overloaded site says what visitors get, and the check of the load what helps.
  const load = lead.kind === "site overloaded" ? others.find(({ kind }) => kind === "load") : undefined;
  const rest = others.filter((other) => other !== load && !alike.includes(other) && !isSaid(other));
  const results = rest.filter((other) => isAboutPages(other) || listCauses(other, incident.history).length > 0);
  const unrelated = rest.filter((other) => !results.includes(other));
  const facts = {
    earlier: isCauseOver ? cause.title : "",
    cause: load?.title ?? "",
    "waiting for": wait?.text ?? "",
    "as a result": listTitles(results),
    also: listTitles([...unrelated, ...alike]),
  };
  // Its facts name the last change before it.
  const site = findScope(lead) === "visitors" ? undefined : others.find((other) => findScope(other) === "visitors");
  const { name } = observation.cluster.blueprint;
  const withDiff = unrelated.filter(({ diff }) => diff !== undefined);
  const pressing = load ?? findMostPressing(observation, alerts, wait);
  // While the role is still recovering, it is too early to say what stays broken.
  const lasting = wait === undefined ? results.filter((alert) => hasTrait(alert, "outlastsCause")) : [];
  const faults = [...new Set([pressing, lead, ...unrelated, ...lasting, ...alike])].filter(
    (alert) => alert === pressing || (load === undefined && listCauses(alert, alerts, "passes").length === 0),
  );
  // Beside a drained standby, people choose which of the two nodes they bring back.
  const hasChoices = role === undefined || others.length === 0 || wait?.code === "drain";
  const choices = hasChoices ? (pressing.more ?? []) : [];
  const [next = null, ...more] = listButtons(name, faults, choices);
  return {
    ...lead,
    headline: writeHeadline(
      name,
      news,
      alerts.filter((alert) => alert !== news),
    ),
    impact: describeVisitorImpact(
      observation,
      alerts.map((alert) => findWording(alert).visitors),
    ),
    diff: joinDiffs([lead, ...alike, ...withDiff]),
    title: alike.length === 0 ? lead.title : `${lead.title} (also ${nameSubjects(alike)})`,
    text: (load ?? lead).text,
    facts: [
      ...Object.entries(facts).filter(([, value]) => value !== ""),
      ...(lead.facts ?? []),
      ...(site?.facts ?? []),
    ],
    next,
    more,
    wait: wait?.code ?? null,
  };
}

/** Says that other nodes or sites have the same, where there is room for it. */
function writeHeadline(cluster: string, lead: Alert, others: readonly Alert[]): string {
  const outage = others.find(({ kind }) => kind === "outage");
  if (outage !== undefined) return findWording(outage).headline;
  const { headline } = findWording(lead);
  const alike = others.filter((other) => isSameFinding(other, lead) && findWording(other).headline !== headline);
  if (alike.length === 0) return headline;
  const longer = [`${headline} (also ${nameSubjects(alike)})`, `${headline} (and ${alike.length} more)`];
  return longer.find((one) => fitsPhone(`${cluster}: ${one}`)) ?? headline;
}

const nameSubjects = (alerts: readonly Alert[]): string =>
  nameSome(alerts.map(({ site, node, role }) => site ?? node ?? role ?? ""));

/** Alerts about the same pair have the same diff. */
const joinDiffs = (alerts: readonly Alert[]): string[] =>
  [...new Map(alerts.map(({ diff = [] }) => [diff.join("\n"), diff])).values()].flat();

function listTitles(alerts: readonly Alert[]): string {
  const left = alerts.length - maxListed;
  const titles = alerts.slice(0, maxListed).map(({ title }) => title);
  return [...titles, ...(left > 0 ? [`${pluralize(left, "more finding")} in /watch status`] : [])].join("; ");
}
