import type { Alert } from "../cluster/checks/alerts/alert.ts";
import { isAboutPages, listCauses, splitKinds } from "../cluster/checks/alerts/consequences.ts";
import { findTroubledRole, isSameFinding, findRootCause, type Incident } from "../cluster/checks/alerts/incidents.ts";
import { findWait, type RoleWait } from "../cluster/checks/alerts/waits.ts";
import { describeSite } from "../cluster/checks/consistency/incident.ts";
import type { ClusterObservation } from "../cluster/checks/consistency/observation.ts";
import { findScope } from "../core/monitoring/alert-kinds.ts";
import { nameSome, pluralize } from "../core/util/format.ts";

/** The alert that leads a card, with what the others add to it. */
export interface IncidentCard extends Alert {
  readonly wait: RoleWait["code"] | null;
}

/** More would push the buttons off a phone's screen. The thread has them all. */
const maxListed = 3;

/** Says what visitors get, the cause, what is waited for, and one next step. */
export function describeIncident(
  observation: ClusterObservation,
  incident: Incident,
  lead: Alert,
  others: readonly Alert[],
): IncidentCard {
  const alerts = [lead, ...others];
  const role = findTroubledRole(incident);
  const wait = role && findWait(observation, role, alerts);
  const cause = findRootCause(incident);
  const isCauseOver = role !== undefined && alerts.every(({ key }) => key !== cause.key);
  const alike = role === undefined ? others.filter((other) => isSameFinding(other, lead)) : [];
  const isSaid = (other: Alert) =>
    listCauses(other, alerts, "repeats").length > 0 || (wait?.code === "backlog" && other.kind === "database none");
  // An overloaded site says what visitors get, and the check of the load what helps.
  const load = lead.kind === "site overloaded" ? others.find(({ kind }) => kind === "load") : undefined;
  const rest = others.filter((other) => other !== load && !alike.includes(other) && !isSaid(other));
  const results = rest.filter((other) => isAboutPages(other) || listCauses(other, incident.history).length > 0);
  const facts = {
    earlier: isCauseOver ? cause.title : "",
    cause: load?.title ?? "",
    "waiting for": wait?.text ?? "",
    "as a result": listTitles(results),
    also: listTitles([...rest.filter((other) => !results.includes(other)), ...alike]),
  };
  // Its facts name the last change before it.
  const site = findScope(lead) === "visitors" ? undefined : others.find((other) => findScope(other) === "visitors");
  const affectsVisitors = lead.severity !== "info" && ["role", "symptom"].includes(findScope(lead));
  const { next = null, more = [] } = load ?? findMostPressing(lead, alerts, wait);
  return {
    ...lead,
    title:
      alike.length === 0
        ? lead.title
        : `${lead.title} (also ${nameSome(alike.map(({ site, node, role: pair }) => site ?? node ?? pair ?? ""))})`,
    text: affectsVisitors ? `${describeSite(observation)}. ${lead.text}` : (load ?? lead).text,
    facts: [
      ...Object.entries(facts).filter(([, value]) => value !== ""),
      ...(lead.facts ?? []),
      ...(site?.facts ?? []),
    ],
    next,
    more: role !== undefined && others.length > 0 ? [] : more,
    wait: wait?.code ?? null,
  };
}

function listTitles(alerts: readonly Alert[]): string {
  const left = alerts.length - maxListed;
  const titles = alerts.slice(0, maxListed).map(({ title }) => title);
  return [...titles, ...(left > 0 ? [`${pluralize(left, "more finding")} in the thread`] : [])].join("; ");
}

/** The alert whose command comes first: nothing can be repaired on a node that does not answer. */
function findMostPressing(lead: Alert, alerts: readonly Alert[], wait: RoleWait | undefined): Alert {
  if (splitKinds.includes(lead.kind)) return lead;
  const gone = alerts.find(({ kind, node }) => kind === "node gone" && (node === lead.node || wait?.code === "drain"));
  const awaited = alerts.find(({ kind, node }) => kind === "sync waits" && node === gone?.node);
  return awaited ?? gone ?? alerts.find(({ next }) => next != null) ?? lead;
}
