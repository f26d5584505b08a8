import { isAboutPages, isConsequence } from "#cluster/health/alerts/consequences.ts";
import type { Alert } from "#cluster/observation/alert.ts";
import { findScope, hasTrait } from "#core/monitoring/alert-kinds.ts";
import type { IncidentState } from "./incident-state.ts";

interface CardLead {
  /** The alert that the headline announces. */
  readonly news: Alert;
  /** The alert that the text explains: the same one, or the cause of an outage. */
  readonly lead: Alert;
}

/**
 * A card that was posted for a new fault leads with that fault for as long as it lasts, or with its cause once that is confirmed.
 * Any other card leads with the cause of its most severe alert.
 * @param alerts the open alerts of the incident, causes first
 */
export function chooseLead({ postedFor }: IncidentState, alerts: readonly [Alert, ...Alert[]]): CardLead {
  const [cause] = alerts;
  const posted = alerts.find(({ key }) => key === postedFor?.key);
  if (posted === undefined || postedFor === undefined) return { news: cause, lead: cause };

  const isOutage = isAboutPages(posted) || hasTrait(posted, "roleUnserved");
  const causes = alerts.filter(
    (alert) =>
      alert.kind !== posted.kind &&
      (isConsequence(posted, alert) || (isAboutPages(posted) && findScope(alert) === "role")),
  );
  // What only shows the outage or the takeover is no news beside it.
  const newCause = causes.find((alert) => !postedFor.known.includes(alert.key) && isFault(alert));
  if (newCause !== undefined) return { news: newCause, lead: newCause };
  return { news: posted, lead: isOutage ? (causes[0] ?? posted) : posted };
}

const isFault = (alert: Alert): boolean =>
  hasTrait(alert, "nodeFault") || hasTrait(alert, "diskTrouble") || hasTrait(alert, "splitBrain");
