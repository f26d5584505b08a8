import type { Alert } from "#cluster/observation/alert.ts";
import { aftermathMs, isAboutPages, isConsequence, listCauses } from "#cluster/health/alerts/consequences.ts";
import type { Incident } from "#cluster/health/alerts/incidents.ts";
import { hasTrait } from "#core/monitoring/alert-kinds.ts";
import { healingMs } from "#core/monitoring/monitoring.ts";

/** As in `IncidentState`. */
interface ShownIncident extends Incident {
  readonly servedAt?: number;
  readonly shown: { readonly at: number; readonly postedAt?: number } | null;
}

/** Times are milliseconds since 1970. */
interface Arrival {
  /** When the alert was first seen, confirmed or not. */
  readonly since: number;
  readonly now: number;
  readonly lastRunEnd: number;
}

/**
 * Whether an alert that joins an incident needs a new message: a site goes down, a problem returns after its repair, or something else
 * fails. What has come with the first fault, follows from it, or explains it, only changes the card.
 */
export function isWorseNews(incident: ShownIncident, alert: Alert, { since, now, lastRunEnd }: Arrival): boolean {
  const { members, history, changedAt, shown, servedAt = 0 } = incident;
  if (shown === null || alert.severity === "info" || members.includes(alert.key)) return false;
  const postedAt = shown.postedAt ?? shown.at;
  if (alert.kind === "site down" || hasTrait(alert, "roleUnserved")) return servedAt >= postedAt;
  // The result of that run stands below the card, and people take what it has ended for repaired.
  const isAfterRun = lastRunEnd > postedAt && !hasTrait(alert, "fromNagios");
  if (!isAfterRun && since <= postedAt) return false;
  const isLate = now - changedAt >= (alert.severity === "critical" ? aftermathMs : healingMs);
  const open = history.filter(({ key }) => members.includes(key));
  const causes = isAfterRun ? open : history;
  if (listCauses(alert, causes, isLate ? "follows" : "results").length > 0) return false;
  // Nagios takes minutes to confirm a failing page, of which the card may long have told.
  if (isAboutPages(alert)) return isLate && !(hasTrait(alert, "fromNagios") && listCauses(alert, open).length > 0);
  if (isLate || isAfterRun || history.some(({ key }) => key === alert.key)) return true;
  if (hasTrait(alert, "nodeFault") && history.some((one) => hasTrait(one, "nodeFault"))) return true;
  const explained = history.filter((one) => isAboutPages(one) || isConsequence(one, alert));
  return !explained.some((one) => alert.kind !== "node gone" || hasTrait(one, "signOfLoss"));
}
