import { describeFlapping, describeState, stableMs, type AlertState } from "#cluster/health/alerts/alert-state.ts";
import { findIncident, findRootCause, sortByCause } from "#cluster/health/alerts/incidents.ts";
import type { ClusterObservation } from "#cluster/observation/observation.ts";
import { isRoleServed } from "#cluster/observation/serving.ts";
import { roles } from "#core/cluster/cluster.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import { findScope } from "#core/monitoring/alert-kinds.ts";
import { alertNoticeKey, type CheckRoundRecord } from "#core/monitoring/monitoring.ts";
import type { NoticeInput, NoticeUpdate } from "#core/monitoring/notice.ts";
import { findWorstState } from "#core/monitoring/site-health.ts";
import { formatDuration } from "#core/util/format.ts";
import { alertNotice, describeRecovery, formatTimeline, incidentResolution } from "./alert-notices.ts";
import type { ConfirmedRound } from "./confirm-alerts.ts";
import {
  decideMessage,
  findUrgency,
  fingerprintCard,
  listNewLines,
  rewriteMs,
  type Decision,
  type Situation,
} from "./decide-message.ts";
import { describeIncident, type IncidentCard } from "./incident-card.ts";
import { applyTransitions, type IncidentState } from "./incident-state.ts";
import { listRepairs, relateCard } from "./relate-cards.ts";
import { describeVisitorImpact } from "./visitor-impact.ts";

/** For the log. `key` is that of the alert which leads the card. */
export type IncidentDecision = Decision & { readonly key: string };

export interface ReportedRound extends ConfirmedRound {
  readonly repairs: readonly SuggestedCommand[];
  readonly decisions: readonly IncidentDecision[];
  readonly notices: Required<Pick<CheckRoundRecord, "raised" | "updated" | "resolved" | "past">>;
}

interface Report {
  readonly decision: IncidentDecision;
  /** Absent once it is over. */
  readonly incident?: IncidentState;
  readonly raised?: NoticeInput;
  readonly updated?: NoticeUpdate;
  readonly resolved?: CheckRoundRecord["resolved"][number];
}

/** Groups the alerts into incidents. Gives each incident one notice, keeps it true, and resolves it once. */
export function reportIncidents(round: ConfirmedRound): ReportedRound {
  const { cluster, observation, memory, transitions, now, lastRunEnd, muted } = round;
  const unserved = roles.filter((role) => isRoleServed(observation, role) !== true);
  const isServed = unserved.length === 0 && findWorstState(observation.sites) !== "down";
  const incidents = applyTransitions(round.incidents, transitions, { cluster, now, lastRunEnd, unserved, muted }).map(
    (incident) => (isServed ? { ...incident, servedAt: now } : incident),
  );
  const unconfirmed = round.region.result.alerts.filter(
    (alert) => findScope(alert) === "role" && memory[alert.key]?.open !== true,
  );
  const unsettled = new Set(unconfirmed.map((alert) => findIncident(alert, incidents, now, unserved)));
  const all = incidents.map((incident) => {
    const states = incident.members.flatMap((key) => memory[key] ?? []);
    const alerts = states.filter(({ open }) => open).map(({ alert }) => alert);
    return { incident, states, alerts, card: describeCard(observation, incident, states) };
  });
  const reports = all.map((own) => {
    const { incident, states } = own;
    const card = relateCard(observation, own.card, own, all);
    const isMuted = muted(chooseKey(incident, card, muted));
    const situation = { observation, incident, states, card, isMuted, hasUnconfirmed: unsettled.has(incident), now };
    const decision = decideMessage(situation);
    if (decision.reason !== "serious new fault" || incident.news === null)
      return writeReport(situation, decision, muted);
    // The new card leads with the news.
    const renewed = { ...incident, postedFor: incident.news };
    const newCard = relateCard(observation, describeCard(observation, renewed, states), own, all);
    return writeReport({ ...situation, incident: renewed, card: newCard }, decision, muted);
  });
  const joined = new Set(incidents.flatMap(({ history }) => (history.length > 1 ? history.map(({ key }) => key) : [])));
  return {
    ...round,
    incidents: reports.flatMap(({ incident }) => incident ?? []),
    repairs: listRepairs(observation, all),
    decisions: reports.map(({ decision }) => decision),
    notices: {
      raised: reports.flatMap(({ raised }) => raised ?? []),
      updated: reports.flatMap(({ updated }) => updated ?? []),
      resolved: reports.flatMap(({ resolved }) => resolved ?? []),
      past: transitions
        .filter((one) => one.kind === "resolve")
        .filter(({ alert }) => joined.has(alert.key))
        .map(({ alert: { key, title }, since, until }) => ({ key, title, raisedAt: since, resolvedAt: until })),
    },
  };
}

/** The key of an incident's notice from now on. A mute holds back the calls of a notice by its key, so that stays until its alert ends. */
function chooseKey({ key, members }: IncidentState, card: IncidentCard, muted: ConfirmedRound["muted"]): string {
  return members.length === 0 || (members.includes(key) && (muted(key) || muted(card.key))) ? key : card.key;
}

/** Carries out a decision: the notice to store, and the incident with what its card then says. */
function writeReport(situation: Situation, decided: Decision, muted: ConfirmedRound["muted"]): Report {
  const { observation, incident, states, card, now } = situation;
  const { message, reason } = decided;
  const key = chooseKey(incident, card, muted);
  const decision = { ...decided, key };
  if (message === "none") return { decision, incident };
  if (reason === "over") return { decision, resolved: incidentResolution(observation, incident) };

  const { name } = observation.cluster.blueprint;
  const { shown, since } = incident;
  const urgency = findUrgency(situation);
  const severity = urgency === "emergency" ? "critical" : urgency;
  const level = states.some(({ open }) => open) ? severity : states.length === 0 ? "info" : "warning";
  const lines = listNewLines(incident);
  const notice = { ...alertNotice(name, { ...card, key, severity }, since, level), ...formatTimeline(lines) };
  const postedAt = shown === null || reason === "serious new fault" ? now : (shown.postedAt ?? shown.at);
  const next = {
    ...incident,
    key,
    news: null,
    timeline: incident.timeline.slice(lines.length),
    shown: { urgency, wait: card.wait, ...fingerprintCard(card), at: shown === null ? now - rewriteMs : now, postedAt },
  };
  if (reason === "first report") return { decision, incident: next, raised: notice };
  const escalates = reason === "serious new fault" || reason === "more urgent";
  const isNews = reason === "serious new fault" || reason === "minor new fault";
  return { decision, incident: next, updated: { key: alertNoticeKey(name, incident.key), notice, escalates, isNews } };
}

function describeCard(
  observation: ClusterObservation,
  incident: IncidentState,
  states: readonly AlertState[],
): IncidentCard {
  // One that flaps stays a member while it is absent.
  const [first, ...others] = sortByCause(states.filter(({ open }) => open).map(describeState));
  if (first !== undefined) return describeIncident(observation, incident, [first, ...others]);
  const cause = findRootCause(incident);
  const [flapping] = states;
  const text =
    flapping === undefined
      ? "The alerts of this incident have ended. This card will be closed if the next checks also find no problem."
      : `The problem keeps coming back (${describeFlapping(flapping)}): ${flapping.alert.title}. This card will be closed after ${formatDuration(stableMs)} without a change.`;
  const headline = `${describeRecovery(observation, incident)}${flapping === undefined ? "" : ", for now"}`;
  const impact = describeVisitorImpact(observation, ["measured"]);
  return { ...cause, title: headline, headline, impact, text, next: null, more: [], wait: null };
}
