import type { SuggestedCommand } from "../command/action.ts";
import { joinWithAnd, pluralize } from "../util/format.ts";
import { findScope, isAboutRoles, parseAlertKey } from "./alert-kinds.ts";
import { assessHealth, listOpenAlerts, type OpenAlert } from "./health.ts";
import type { ActiveAlert, CheckRound } from "./monitoring.ts";

/** The open alerts of `assessHealth`, worded for the end of a message. Each new message about the cluster says it. */
export interface Standing {
  /** Whole sentences. */
  readonly text: string;
  /** Visitors are not served. */
  readonly isOutage: boolean;
  /** A role does not work as it should, or an alert is critical: more than a warning that may stay open for days. */
  readonly isUrgent: boolean;
  /** The first button of each incident of a role, the most pressing first. */
  readonly repairs: readonly SuggestedCommand[];
}

/** More would fill a phone's screen. */
const maxNamed = 2;

/** Names all nodes that are lost, and the first of the other problems: `db1 and lb2 do not answer; web1 is 91 % full`. */
export function summarizeAlerts(alerts: readonly Pick<ActiveAlert, "key" | "title">[]): string {
  const subjects = alerts.map(({ key, title }) => ({ ...parseAlertKey(key), title }));
  const lost = subjects.filter(({ kind }) => kind === "node gone");
  const isResult = (one: (typeof subjects)[number]) =>
    findScope(one) === "role" && lost.some(({ role }) => role === one.role);
  const others = subjects.filter((one) => !isResult(one)).map(({ title }) => title);
  const losses =
    lost.length > 1
      ? [`${joinWithAnd(lost.map(({ node = "" }) => node))} do not answer`]
      : lost.map(({ title }) => title);
  const left = others.length - maxNamed;
  const rest = left > 0 ? [`${pluralize(left, "more alert")} in /watch status`] : [];
  return [...losses, ...others.slice(0, maxNamed), ...rest].join("; ");
}

/** `null` if no alert is open and visitors are served. */
export function findStanding(round: CheckRound | undefined): Standing | null {
  if (round === undefined) return null;
  const alerts = listOpenAlerts(assessHealth({ round, now: round.at }).cluster);
  return toStanding(alerts, round.outage ?? null, round);
}

function toStanding(
  alerts: readonly OpenAlert[],
  outage: string | null,
  { repairs = [] }: CheckRound,
): Standing | null {
  if (alerts.length === 0 && outage === null) return null;
  const causes = summarizeAlerts(
    alerts.filter(({ key }) => outage === null || parseAlertKey(key).kind !== "site down"),
  );
  return {
    text: `${outage ?? ""} ${causes && `Still wrong: ${causes}.`}`.trim(),
    isOutage: outage !== null,
    isUrgent: alerts.some(({ key, level }) => level === "critical" || findScope(parseAlertKey(key)) === "role"),
    repairs,
  };
}

/**
 * The standing for a run of one site, whose customer may read it: the alerts of that site, and those of the roles that serve it. Other
 * alerts and the sentence about an outage may name other sites.
 */
export function findSiteStanding(round: CheckRound, site: string): Standing | null {
  const { cluster, ofSite } = assessHealth({ round, now: round.at });
  const own = new Set(listOpenAlerts(ofSite(site)).map(({ key }) => key));
  const all = listOpenAlerts(cluster).map((alert) => ({ ...alert, ...parseAlertKey(alert.key) }));
  const relevant = all.filter((alert) => own.has(alert.key) || isAboutRoles(alert));
  const standing = toStanding(relevant, null, round);
  const down = all.filter(({ kind }) => kind === "site down");
  const isOthersOutage = down.length > 0 && down.every(({ key }) => !own.has(key));
  return standing && { ...standing, isOutage: typeof round.outage === "string" && !isOthersOutage };
}
