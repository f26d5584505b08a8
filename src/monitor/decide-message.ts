import type { AlertState } from "#cluster/health/alerts/alert-state.ts";
import { findTroubledRole } from "#cluster/health/alerts/incidents.ts";
import type { ClusterObservation } from "#cluster/observation/observation.ts";
import { isRoleServed } from "#cluster/observation/serving.ts";
import { findScope, hasTrait, parseAlertKey } from "#core/monitoring/alert-kinds.ts";
import { severities } from "#core/monitoring/notice.ts";
import { sha256 } from "#core/util/hash.ts";
import { minuteMs } from "#core/util/time-units.ts";
import type { IncidentCard } from "./incident-card.ts";
import type { IncidentState, Urgency } from "./incident-state.ts";

/** A role that recovers passes through moments in which nothing is wrong. */
const settlingMs = 30_000;
/** Between two rewrites of a card whose alerts are the same: a figure in its title may change in every round. */
export const rewriteMs = minuteMs;
const urgencies: readonly Urgency[] = [...severities, "emergency"];

/** What the channels get about an incident in this round, and why. */
export type Decision =
  /** Its first card. */
  | { readonly message: "new"; readonly reason: "first report" }
  /** Something else has failed, and it is serious: a new card replaces the old one, and calls people if it is critical. */
  | { readonly message: "new"; readonly reason: "serious new fault" }
  /** Something else has failed that is less urgent than the card: a line in the channel. */
  | { readonly message: "new"; readonly reason: "minor new fault" }
  /** The same fault has become worse: the card is routed anew, with a call or a line in the channel. */
  | { readonly message: "new"; readonly reason: "more urgent" }
  /** The all-clear. */
  | { readonly message: "new"; readonly reason: "over" }
  | { readonly message: "edit"; readonly reason: "alerts changed" | "next step changed" | "wording changed" }
  | { readonly message: "none"; readonly reason: "unchanged" };

/** An incident as this round sees it. */
export interface Situation {
  readonly observation: ClusterObservation;
  readonly incident: IncidentState;
  /** The states of its members. */
  readonly states: readonly AlertState[];
  /** What its card should say now. */
  readonly card: IncidentCard;
  readonly isMuted: boolean;
  /** An alert that belongs to it awaits its confirmation. */
  readonly hasUnconfirmed: boolean;
  /** Milliseconds since 1970. */
  readonly now: number;
}

/** Decides whether an incident gets a new message, an edit of its card, or nothing. The first rule that applies counts. */
export function decideMessage(situation: Situation): Decision {
  const { incident, card, isMuted, now } = situation;
  const { shown, news } = incident;
  if (isOver(situation)) return { message: "new", reason: "over" };
  if (shown === null) return { message: "new", reason: "first report" };

  const urgency = findUrgency(situation);
  const isMoreUrgent = urgency !== "info" && urgencies.indexOf(urgency) > urgencies.indexOf(shown.urgency);
  if (!isMuted && news !== null)
    return {
      message: "new",
      reason: isMoreUrgent || isSerious(situation, urgency) ? "serious new fault" : "minor new fault",
    };
  if (!isMuted && isMoreUrgent) return { message: "new", reason: "more urgent" };

  if (incident.changedAt >= now || listNewLines(incident).length > 0)
    return { message: "edit", reason: "alerts changed" };
  const { gist, hash } = fingerprintCard(card);
  if ((shown.gist ?? gist) !== gist) return { message: "edit", reason: "next step changed" };
  if (shown.hash !== hash && now - shown.at >= rewriteMs) return { message: "edit", reason: "wording changed" };
  return { message: "none", reason: "unchanged" };
}

function isOver({ incident, hasUnconfirmed, now }: Situation): boolean {
  const { members, history, changedAt, isObsolete = false } = incident;
  const isSettling = findTroubledRole(incident) !== undefined && history.length > 1 && now - changedAt < settlingMs;
  return isObsolete || (members.length === 0 && !isSettling && !hasUnconfirmed);
}

/** Whether a new fault is as severe as the card, is the loss of another node, or comes during an outage. */
function isSerious({ incident, states, card, now }: Situation, urgency: Urgency): boolean {
  if (urgency === "info") return false;
  if (urgency === "emergency" || card.isDuringOutage === true || incident.news?.severity === urgency) return true;
  const lead = parseAlertKey(incident.key);
  const known = findScope(lead) === "role" ? lead.node : undefined;
  return states.some(({ alert, changedAt }) => alert.kind === "node gone" && alert.node !== known && changedAt === now);
}

/** The card of a single alert is its whole story, so only an incident with several has a timeline. */
export const listNewLines = ({ history, timeline }: IncidentState): IncidentState["timeline"] =>
  history.length > 1 ? timeline : [];

/** A card that is posted during an outage is critical, because the newest card must not look harmless. */
export function findUrgency({ observation, incident, states, card }: Situation): Urgency {
  const { shown, news } = incident;
  const own = findOwnUrgency(observation, incident, states);
  const isPosted = shown === null || news !== null || shown.urgency === "critical";
  return own === "warning" && card.isDuringOutage === true && isPosted ? "critical" : own;
}

function findOwnUrgency(
  observation: ClusterObservation,
  incident: IncidentState,
  states: readonly AlertState[],
): Urgency {
  const critical = states.filter(({ told }) => told?.severity === "critical").map(({ alert }) => alert);
  if (critical.length === 0) return incident.history.every(({ severity }) => severity === "info") ? "info" : "warning";
  const role = findTroubledRole(incident);
  const isEmergency =
    incident.shown?.urgency === "emergency" ||
    critical.some((alert) => alert.kind === "site down" || hasTrait(alert, "splitBrain")) ||
    // Only with a new alert: a planned failover interrupts the role, too.
    (role !== undefined && isRoleServed(observation, role) === false && incident.changedAt > (incident.shown?.at ?? 0));
  return isEmergency ? "emergency" : "critical";
}

/** `gist` covers what must be shown at once when it changes, and `hash` all that the card says. */
export function fingerprintCard(card: IncidentCard): { readonly gist: string; readonly hash: string } {
  const { kind, title, impact, text, paging, diff, next, more = [], facts = [], wait, elsewhere } = card;
  // The values of facts are kept up to date only where people decide by them whether to go on waiting.
  const shown = wait === null && kind !== "region" ? facts.map(([name]) => name) : facts;
  return {
    gist: JSON.stringify([wait, next?.command, impact, elsewhere, ...more.map(({ command }) => command)]),
    hash: sha256(JSON.stringify([title, impact, text, paging, diff, next?.command, shown])).slice(0, 12),
  };
}
