import { hasTrait } from "#core/monitoring/alert-kinds.ts";
import type { Alert } from "#cluster/observation/alert.ts";
import { formatUtcTime } from "#core/util/format.ts";
import type { AlertTransition } from "#cluster/health/alerts/alert-state.ts";
import { causeOfDrain, isAboutPages, isConsequence, listCauses } from "#cluster/health/alerts/consequences.ts";
import { findIncident, sortByCause, type Incident, type ReportedAlert } from "#cluster/health/alerts/incidents.ts";
import type { RoleWait } from "#cluster/health/alerts/waits.ts";
import { findWording } from "#cluster/observation/alert-wording.ts";
import { listDrained } from "#cluster/health/drained-nodes.ts";
import type { Cluster, Role } from "#core/cluster/cluster.ts";
import { healingMs } from "#core/monitoring/monitoring.ts";
import type { Severity } from "#core/monitoring/notice.ts";
import { isWorseNews } from "./worse-news.ts";

/** A severity, or what is worse than critical: visitors are not served, or data goes apart. */
export type Urgency = Severity | "emergency";

interface NewFault {
  /** The key of its first alert. */
  readonly key: string;
  /** The keys of the alerts that were open before it. */
  readonly known: readonly string[];
}

/** An incident between two check rounds; plain JSON, stored. Times are milliseconds since 1970. */
export interface IncidentState extends Incident {
  /** That of the alert that leads its card, and so of its notice. */
  readonly key: string;
  readonly since: number;
  /** Lines that its thread does not have yet. */
  readonly timeline: readonly string[];
  /** Keys of the alerts that its timeline leaves out. */
  readonly omitted?: readonly string[];
  /** The worse news that this round has brought, with the highest severity among its alerts. */
  readonly news: (NewFault & { readonly severity: Severity }) | null;
  /** The news for which its present card was posted; absent on its first card. */
  readonly postedFor?: NewFault;
  /** When visitors were last known to be served. */
  readonly servedAt?: number;
  /** Why an alert ended although nothing was repaired: `alice drained db2`. */
  readonly closedBecause?: string;
  /** Its alerts no longer apply, so nothing is left to wait for. */
  readonly isObsolete?: boolean;
  /** What its card says; `null` before it has one. */
  readonly shown: {
    readonly urgency: Urgency;
    readonly wait: RoleWait["code"] | null;
    readonly hash: string;
    /** Of what must not wait for the next rewrite. */
    readonly gist?: string;
    readonly at: number;
    /** When it was last posted as a new message. */
    readonly postedAt?: number;
  } | null;
}

export interface IncidentContext {
  readonly cluster: Cluster;
  readonly now: number;
  readonly lastRunEnd: number;
  /** The roles whose work no node is known to do. */
  readonly unserved: readonly Role[];
  readonly muted: (key: string) => boolean;
}

const formatLine = (at: number, text: string): string => `${formatUtcTime(at)}: ${text}`;

const toReported = ({ facts: _facts, diff: _diff, ...alert }: Alert): ReportedAlert => alert;

export const beginIncident = (alert: Alert, since: number, now: number): IncidentState => ({
  key: alert.key,
  members: [alert.key],
  history: [toReported(alert)],
  since,
  changedAt: now,
  timeline: [formatLine(since, alert.title)],
  news: null,
  shown: null,
});

/** Puts each alert that has begun into an incident, and takes those out that have ended. */
export function applyTransitions(
  before: readonly IncidentState[],
  transitions: readonly AlertTransition[],
  context: IncidentContext,
): readonly IncidentState[] {
  const raised = new Map(transitions.filter(({ kind }) => kind === "raise").map(({ alert, since }) => [alert, since]));
  let incidents = before;
  for (const alert of sortByCause([...raised.keys()]))
    incidents = placeAlert(incidents, alert, raised.get(alert) ?? context.now, context);
  for (const ended of transitions.filter((one) => one.kind === "resolve"))
    incidents = incidents.map((one) => (one.members.includes(ended.alert.key) ? endAlert(one, ended, context) : one));
  return incidents;
}

function placeAlert(
  incidents: readonly IncidentState[],
  alert: Alert,
  since: number,
  { now, lastRunEnd, unserved, muted }: IncidentContext,
): IncidentState[] {
  // A muted card must not hide what people have not muted.
  const candidates = incidents.filter(
    ({ key, history, isObsolete }) =>
      isObsolete !== true && (!muted(key) || (alert.severity !== "critical" && listCauses(alert, history).length > 0)),
  );
  const own = candidates.find(({ key, members }) => key === alert.key || members.includes(alert.key));
  const home = own ?? findIncident(alert, candidates, now, unserved);
  const isNews = home !== undefined && isWorseNews(home, alert, { since, now, lastRunEnd });
  const placed = incidents.map((one) => (one === home ? addAlert(one, alert, now, isNews) : removeMember(one, alert)));
  return home === undefined ? [...placed, beginIncident(alert, since, now)] : placed;
}

/** Whether it only shows a lost node on its way back. The takeover, and a site that is down, are worth a line. */
function isPartOfHealing({ history, since }: IncidentState, alert: Alert, now: number): boolean {
  if (alert.severity === "critical" || now - since >= healingMs) return false;
  if (hasTrait(alert, "milestone")) return false;
  // A node may be back before its loss is confirmed.
  const losses = history.filter(({ kind }) => kind === "node gone" || kind === "moved");
  return losses.some((loss) => isAboutPages(alert) || isConsequence(alert, { ...loss, kind: "node gone" }));
}

function addAlert(incident: IncidentState, alert: Alert, now: number, isNews: boolean): IncidentState {
  const { members, history, timeline, omitted = [] } = incident;
  const isMember = members.includes(alert.key);
  const isKnown = history.some(({ key, severity }) => isMember && key === alert.key && severity === alert.severity);
  const isOmitted = !isNews && isPartOfHealing(incident, alert, now);
  return {
    ...incident,
    members: isMember ? members : [...members, alert.key],
    history: [...new Map([...history, toReported(alert)].map((one) => [one.key, one])).values()],
    changedAt: now,
    omitted: [...omitted.filter((key) => key !== alert.key), ...(isOmitted ? [alert.key] : [])],
    timeline:
      isKnown || isOmitted
        ? timeline
        : [...timeline, formatLine(now, isMember ? `now ${alert.severity}: ${alert.title}` : alert.title)],
    news: isNews ? addNews(incident, alert) : incident.news,
  };
}

function addNews({ news, members }: IncidentState, { key, severity }: Alert): IncidentState["news"] {
  if (news === null) return { key, known: members, severity };
  return severity === "critical" ? { ...news, severity } : news;
}

const removeMember = (incident: IncidentState, { key }: Alert): IncidentState => ({
  ...incident,
  members: incident.members.filter((member) => member !== key),
});

function endAlert(
  incident: IncidentState,
  { alert, since, until }: Extract<AlertTransition, { kind: "resolve" }>,
  { cluster }: IncidentContext,
): IncidentState {
  const drained = listDrained(cluster).find(
    (node) =>
      (node.drain?.since ?? 0) >= since &&
      (alert.nodes?.includes(node.name) ?? isConsequence(alert, causeOfDrain(node))),
  );
  const closedBecause = drained && `${drained.drain?.by} drained ${drained.name}`;
  const line = closedBecause === undefined ? findWording(alert).allClear : `closed: ${alert.title}`;
  // The second copy ends a recovery, while the end of a failover's alert changes nothing.
  const isListed =
    alert.kind === "sync copy" || (alert.kind !== "moved" && incident.omitted?.includes(alert.key) !== true);
  return {
    ...removeMember(incident, alert),
    changedAt: Math.max(incident.changedAt, until),
    timeline: isListed ? [...incident.timeline, formatLine(until, line)] : incident.timeline,
    ...(closedBecause !== undefined && { closedBecause }),
  };
}
