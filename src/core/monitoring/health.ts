/** The one place that says how a cluster, a node and a site are. Every screen shows its answer, and none works out its own. */
import { hourMs, minuteMs } from "../util/time-units.ts";
import { parseAlertKey } from "./alert-kinds.ts";
import { matchesKeyPrefix, type ActiveAlert, type CheckRound } from "./monitoring.ts";
import { listSiteProblems, type Observation, type ObservedProblem } from "./observation.ts";

/** The worst first. What is unknown never counts as healthy. */
const healthLevels = ["critical", "warning", "unknown", "healthy"] as const;
export type HealthLevel = (typeof healthLevels)[number];

/** Why something is not healthy: an open alert, or a problem that a check has seen. */
type HealthReason = {
  readonly level: ObservedProblem["level"];
  /** A few words without a full stop: `db2's database is open to the internet`. */
  readonly text: string;
  /** The key of the open alert; `null` if no alert is open for this reason. */
  readonly alertKey: string | null;
  /** When that alert began, in milliseconds since 1970. */
  readonly since: number | null;
  readonly condition?: NonNullable<ObservedProblem["condition"]>;
};

/** A reason for which an alert is open. */
export interface OpenAlert extends Pick<ActiveAlert, "key" | "title"> {
  readonly level: HealthReason["level"];
}

/** How a cluster, a node or a site is. */
export type Health = {
  readonly level: HealthLevel;
  /** The worst first; none when it is healthy. */
  readonly reasons: readonly HealthReason[];
  /** When it was last checked, in milliseconds since 1970; `null` if it never was. */
  readonly observedAt: number | null;
  /** The last check is so old that the answer may no longer be true. */
  readonly isStale: boolean;
};

/** The health of a cluster and of its parts. */
export interface HealthAssessment {
  /** It includes the problems of all nodes and sites. */
  readonly cluster: Health;
  readonly ofNode: (name: string) => Health;
  /** A site's customer may read it, so it names no other site. */
  readonly ofSite: (name: string) => Health;
}

/** The health of a cluster with that of each node, as plain JSON. */
export type ClusterHealth = Health & { readonly nodes: Readonly<Record<string, Health>> };

export const toClusterHealth = (
  { cluster, ofNode }: Omit<HealthAssessment, "ofSite">,
  nodes: readonly { readonly name: string }[],
): ClusterHealth => ({ ...cluster, nodes: Object.fromEntries(nodes.map(({ name }) => [name, ofNode(name)])) });

export interface HealthEvidence {
  /** The last round of monitoring; `undefined` if there was none. */
  readonly round: Pick<CheckRound, "at" | "open" | "snapshot" | "siteHealth" | "intervalMs"> | undefined;
  /** What a command has just seen. It takes the place of what monitoring saw. */
  readonly observation?: Observation;
  /** Milliseconds since 1970. */
  readonly now: number;
}

/** A reason with the nodes and the site that it is about. */
interface Concern {
  readonly reason: HealthReason;
  readonly nodes: readonly string[];
  readonly site: string | undefined;
}

/** Rounds are three intervals apart during a run, and one that waits for a hanging node takes half a minute. */
const findStaleMs = (intervalMs = 0): number => 2 * minuteMs + 3 * intervalMs;

/** Whether a round is so old that its alerts say nothing about the present: monitoring has been turned off. */
export const hasExpired = ({ at, intervalMs }: Pick<CheckRound, "at" | "intervalMs">, now: number): boolean =>
  now - at >= Math.max(2 * hourMs, findStaleMs(intervalMs));

/**
 * Says how a cluster and its parts are. Each is as bad as the worst of its open alerts and of the problems that were last seen
 * there. Alerts count also when they are muted or acknowledged, because that does not make them less true.
 */
export function assessHealth({ round, observation, now }: HealthEvidence): HealthAssessment {
  const { problems, clusterAt, sites, sitesAt } =
    observation === undefined
      ? readRound(round)
      : { ...observation, clusterAt: observation.at, sitesAt: observation.at };
  const alerts = (round === undefined || hasExpired(round, now) ? [] : round.open).filter(
    (alert) => alert.severity !== "info" && !isOverruled(alert, observation),
  );
  const concerns = mergeConcerns(alerts, problems);
  const bySite = Map.groupBy(concerns, ({ site }) => site);
  const checkedSites = new Set(sites);

  const conclude = (own: readonly Concern[], observedAt: number | null): Health => {
    const reasons = own.map(({ reason }) => reason);
    return considerAge({ reasons, observedAt }, round, now);
  };
  return {
    cluster: conclude(concerns, clusterAt),
    ofNode: (name) =>
      conclude(
        concerns.filter(({ nodes }) => nodes.includes(name)),
        clusterAt,
      ),
    ofSite: (name) => conclude(bySite.get(name) ?? [], checkedSites.has(name) ? sitesAt : null),
  };
}

/** Monitoring judges the sites in every round, but has a snapshot only of the rounds that asked all nodes. */
function readRound(round: HealthEvidence["round"]) {
  const { at = null, snapshot, siteHealth = [] } = round ?? {};
  return {
    problems: [...(snapshot?.problems ?? []), ...listSiteProblems(siteHealth)],
    clusterAt: snapshot?.problems === undefined ? null : snapshot.at,
    sites: siteHealth.map(({ site }) => site),
    sitesAt: at,
  };
}

/** Monitoring needs a round or two to end an alert. A command that has just seen the problem gone need not wait for that. */
const isOverruled = ({ key }: ActiveAlert, observation: Observation | undefined): boolean =>
  observation !== undefined &&
  observation.checked.some((prefix) => matchesKeyPrefix(prefix, key)) &&
  observation.problems.every(({ alertKey }) => alertKey !== key);

/** Lists each fault once, also if it is both an alert and an observed problem. Its alert then gives the level and the words. */
function mergeConcerns(alerts: readonly ActiveAlert[], problems: readonly ObservedProblem[]): Concern[] {
  const concerns = new Map(alerts.map((alert) => [alert.key, toConcern(alert)]));
  for (const { level, text, alertKey, nodes, site, condition } of problems) {
    const id = alertKey !== undefined && concerns.has(alertKey) ? alertKey : text;
    const known = concerns.get(id) ?? { reason: { level, text, alertKey: null, since: null }, nodes: [], site };
    concerns.set(id, {
      reason: { ...known.reason, ...(condition !== undefined && { condition }) },
      nodes: [...known.nodes, ...nodes],
      site: known.site,
    });
  }
  return [...concerns.values()];
}

function toConcern({ key, severity, title, since, nodes = [] }: ActiveAlert): Concern {
  const { kind, node, site, detail } = parseAlertKey(key);
  return {
    reason: { level: severity === "critical" ? "critical" : "warning", text: title, alertKey: key, since },
    nodes: node === undefined ? nodes : [node, ...nodes],
    site: kind === "site certificate" ? detail : site,
  };
}

/**
 * The health that follows from these reasons at the time `now`. Without a recent check nothing is healthy, and what was last known to be
 * wrong still counts.
 */
export function considerAge(
  { reasons: known, observedAt }: Pick<Health, "reasons" | "observedAt">,
  round: Pick<CheckRound, "intervalMs"> | undefined,
  now: number,
): Health {
  const isStale = observedAt !== null && now - observedAt > findStaleMs(round?.intervalMs);
  const doubt = observedAt === null ? "not checked yet" : isStale ? "not checked recently" : null;
  const reasons = [
    ...(doubt === null ? [] : [{ level: "unknown", text: doubt, alertKey: null, since: null } as const]),
    ...known,
  ].toSorted((a, b) => compareLevels(a.level, b.level));
  return { level: reasons[0]?.level ?? "healthy", reasons, observedAt, isStale };
}

/** The reasons for which an alert is open, the worst first. */
export const listOpenAlerts = ({ reasons }: Health): OpenAlert[] =>
  reasons.flatMap(({ alertKey, level, text }) => (alertKey === null ? [] : [{ key: alertKey, level, title: text }]));

/** Sorts the worse level first. */
export const compareLevels = (a: HealthLevel, b: HealthLevel): number =>
  healthLevels.indexOf(a) - healthLevels.indexOf(b);

/** The reasons that a summary names; the others are counted. */
const maxNamed = 3;

/** `healthy`, or the level with its first reasons: `critical: db2's database is open to the internet; web1 is 91 % full`. */
export function summarizeHealth({ level, reasons }: Health): string {
  if (reasons.length === 0) return level;
  const rest = reasons.length > maxNamed ? [`and ${reasons.length - maxNamed} more`] : [];
  return `${level}: ${[...reasons.slice(0, maxNamed).map(({ text }) => text), ...rest].join("; ")}`;
}
