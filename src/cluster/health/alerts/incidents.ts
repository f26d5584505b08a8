import type { Role } from "#core/cluster/cluster.ts";
import { findDefinition, findScope, type AlertSubject } from "#core/monitoring/alert-kinds.ts";
import { severities } from "#core/monitoring/notice.ts";
import type { Alert } from "#cluster/observation/alert.ts";
import { aftermathMs, causeOfLoss, isAboutPages, isConsequence, listCauses } from "./consequences.ts";

/** An alert as it was last reported. */
export type ReportedAlert = AlertSubject & Pick<Alert, "severity" | "title" | "text">;

/** A group of related alerts that share one card in the chat. Times are milliseconds since 1970. */
export interface Incident {
  /** The keys of the alerts that have not ended. */
  readonly members: readonly string[];
  /** All alerts that the incident has had, oldest first. */
  readonly history: readonly ReportedAlert[];
  /** When one of its alerts last began or ended. */
  readonly changedAt: number;
}

/**
 * The role that an incident is about. Alerts in several roles point to admin1, the only node that all pairs depend on.
 */
export function findTroubledRole({ history }: Pick<Incident, "history">): Role | undefined {
  const [role, ...others] = new Set(history.filter((one) => findScope(one) === "role").map((one) => one.role));
  return others.length > 0 ? "admin" : role;
}

const adminLoss = causeOfLoss({ name: "admin1", role: "admin" });
const needsAdmin = (alert: AlertSubject): boolean =>
  findScope(alert) !== "finding" && (alert.role === "admin" || isConsequence(alert, adminLoss));

export const isSameFinding = (one: AlertSubject, other: AlertSubject): boolean =>
  one.kind === other.kind && one.detail === other.detail;

/**
 * The incident that an alert belongs to; `undefined` if it starts a new incident.
 * @param unserved the roles that no node is known to serve
 */
export function findIncident<T extends Incident>(
  alert: Alert,
  incidents: readonly T[],
  now: number,
  unserved: readonly Role[],
): T | undefined {
  const scope = isAboutPages(alert) ? "visitors" : findScope(alert);
  const isRecent = ({ changedAt }: T) => now - changedAt < aftermathMs;

  const hadIt = ({ history }: T) => history.some(({ key }) => key === alert.key);
  const hasItsCause = ({ history }: T) => listCauses(alert, history).length > 0;
  const hasItsResult = ({ history }: T) => history.some((one) => isConsequence(one, alert));
  const hasItsRole = (incident: T) => alert.role !== undefined && findTroubledRole(incident) === alert.role;
  const sharesAdmin = (incident: T) =>
    findTroubledRole(incident) !== undefined && needsAdmin(alert) && incident.history.every(needsAdmin);
  const hasSameFinding = (incident: T) =>
    findTroubledRole(incident) === undefined && incident.history.some((one) => isSameFinding(one, alert));
  const interrupts = (incident: T) => {
    const role = findTroubledRole(incident);
    if (role === undefined) return isRecent(incident) && incident.history.some(isAboutPages);
    return role !== "admin" && (unserved.includes(role) || (unserved.length === 0 && isRecent(incident)));
  };
  const hasOutage = (incident: T) =>
    incident.members.length > 0 && unserved.some((role) => role === findTroubledRole(incident));
  const hasItsFirstSigns = (incident: T) =>
    incident.history.every((sign) => {
      if (isAboutPages(sign)) return scope === "role" && alert.role !== "admin" && isRecent(incident);
      if (isConsequence(sign, alert)) return true;
      const isNear = findScope(sign) === "symptom" && sign.role === alert.role;
      return scope === "role" && isNear && (isRecent(incident) || sign.severity === "critical");
    });
  const hasItsCauseAlone = (incident: T) =>
    hasItsCause(incident) &&
    (findTroubledRole(incident) !== undefined || incident.history.every(({ role }) => role === alert.role));

  const rules = {
    role: [hasItsRole, hasItsCauseAlone, sharesAdmin, hasItsFirstSigns],
    symptom: [hasItsCause, hasItsRole, sharesAdmin, hasSameFinding, hasItsFirstSigns],
    visitors: [hasItsCause, interrupts, hasSameFinding],
    finding: [hasSameFinding, hasItsResult],
  }[scope];
  return [...(scope === "visitors" ? [hasOutage] : []), hadIt, ...rules].flatMap((rule) => incidents.filter(rule))[0];
}

const defaultPrecedence = 50;

/** Sorts causes before their consequences. The first alert is the cause of the most severe one. */
export function sortByCause<T extends ReportedAlert>(alerts: readonly T[]): T[] {
  const causes = alerts.filter((one) => findScope(one) !== "finding" && !isAboutPages(one));
  const ranked = alerts.map((alert) => {
    const isCause = causes.includes(alert) && listCauses(alert, causes).length === 0;
    const effects = isCause ? alerts.filter((other) => isConsequence(other, alert)) : [];
    const weight = Math.max(...[alert, ...effects].map(({ severity }) => severities.indexOf(severity)));
    const place = findDefinition(alert).precedence ?? defaultPrecedence;
    return { alert, isCause, weight, place };
  });
  return ranked
    .toSorted(
      (a, b) =>
        Number(b.isCause) - Number(a.isCause) ||
        (a.isCause ? b.weight - a.weight || a.place - b.place : a.place - b.place || b.weight - a.weight),
    )
    .map(({ alert }) => alert);
}

/** The cause of the most severe alert in an incident's history, even if that cause has ended. */
export function findRootCause({ history }: Incident): ReportedAlert {
  const [cause] = sortByCause(history);
  if (cause === undefined) throw new TypeError("an incident begins with an alert");
  return cause;
}
