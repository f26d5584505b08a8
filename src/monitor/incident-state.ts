import type { Alert } from "../cluster/checks/alerts/alert.ts";
import { formatUtcTime } from "../core/util/format.ts";
import type { AlertTransition } from "../cluster/checks/alerts/alert-state.ts";
import { aftermathMs, causeOfDrain, isConsequence, listCauses } from "../cluster/checks/alerts/consequences.ts";
import { findIncident, sortByCause, type Incident, type ReportedAlert } from "../cluster/checks/alerts/incidents.ts";
import type { RoleWait } from "../cluster/checks/alerts/waits.ts";
import { listDrained } from "../cluster/checks/drained-nodes.ts";
import type { Cluster, Role } from "../core/cluster/cluster.ts";
import { healingMs } from "../core/monitoring/monitoring.ts";
import type { Severity } from "../core/monitoring/notice.ts";

/** A severity, or what is worse than critical: visitors are not served, or data goes apart. */
export type Urgency = Severity | "emergency";

/** An incident between two check rounds; plain JSON, stored. Times are milliseconds since 1970. */
export interface IncidentState extends Incident {
  /** That of the alert that leads its card, and so of its notice. */
  readonly key: string;
  readonly since: number;
  /** Lines that its thread does not have yet. */
  readonly timeline: readonly string[];
  /** The severity of a problem that has joined in this round, long after the others, and follows from none. */
  readonly news: Severity | null;
  /** Why an alert ended although nothing was repaired: `alice drained db2`. */
  readonly closedBecause?: string;
  /** What its card says; `null` before it has one. */
  readonly shown: {
    readonly urgency: Urgency;
    readonly wait: RoleWait["code"] | null;
    readonly hash: string;
    readonly at: number;
  } | null;
}

export interface IncidentContext {
  readonly cluster: Cluster;
  readonly now: number;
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
  { now, unserved, muted }: IncidentContext,
): IncidentState[] {
  // A muted card must not hide what people have not muted.
  const candidates = incidents.filter(
    ({ key, history }) => !muted(key) || (alert.severity !== "critical" && listCauses(alert, history).length > 0),
  );
  const own = candidates.find(({ key, members }) => key === alert.key || members.includes(alert.key));
  const home = own ?? findIncident(alert, candidates, now, unserved);
  const placed = incidents.map((one) => (one === home ? addAlert(one, alert, now) : removeMember(one, alert)));
  return home === undefined ? [...placed, beginIncident(alert, since, now)] : placed;
}

function addAlert(incident: IncidentState, alert: Alert, now: number): IncidentState {
  const { members, history, timeline, changedAt, news } = incident;
  const isMember = members.includes(alert.key);
  const isLate = now - changedAt >= (alert.severity === "critical" ? aftermathMs : healingMs);
  const isKnown = history.some(({ key, severity }) => isMember && key === alert.key && severity === alert.severity);
  return {
    ...incident,
    members: isMember ? members : [...members, alert.key],
    history: [...new Map([...history, toReported(alert)].map((one) => [one.key, one])).values()],
    changedAt: now,
    timeline: isKnown
      ? timeline
      : [...timeline, formatLine(now, isMember ? `now ${alert.severity}: ${alert.title}` : alert.title)],
    news: isLate && !isKnown && listCauses(alert, history, "follows").length === 0 ? alert.severity : news,
  };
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
  return {
    ...removeMember(incident, alert),
    changedAt: Math.max(incident.changedAt, until),
    timeline: [
      ...incident.timeline,
      formatLine(until, `${closedBecause === undefined ? "over" : "closed"}: ${alert.title}`),
    ],
    ...(closedBecause !== undefined && { closedBecause }),
  };
}
