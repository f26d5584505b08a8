import { createAlert, type Alert, type CheckResult } from "#cluster/observation/alert.ts";
import { describeFailingSites, describeOverloadShare, describeSymptoms } from "#cluster/health/consistency/visitors.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import { identifyAlert } from "#core/monitoring/alert-kinds.ts";
import type { PastRun } from "#core/monitoring/availability.ts";
import { nameSites, statusPageName, type SiteHealth } from "#core/monitoring/site-health.ts";
import type { Services } from "#core/run/services.ts";
import { dayMs } from "#core/util/time-units.ts";
import { compose, joinText, type Text } from "#core/util/text.ts";
import { asTime } from "#core/util/spans.ts";
import { findLastChange } from "../explanations.ts";

/** Runs that take all sites away for as long as they last. */
const takesSitesAway = /^\/(cluster (destroy|restore)|failover region) /;

/**
 * Alerts about sites that are down or fail for many visitors, and about web servers that fail what others serve.
 * @param sites `null` in a round that has not judged them all
 */
export async function checkSiteHealth(
  services: Services,
  cluster: string,
  sites: readonly SiteHealth[] | null,
): Promise<CheckResult> {
  if (sites === null) return { alerts: [], unknown: ["site", "pages"] };
  // An overload that has just begun, or that the other balancer has just taken over, leaves its alert as it is.
  const undecided = sites
    .filter(({ state, overload }) => state === "overloaded" && overload?.isLasting !== true)
    .map(({ site }) => identifyAlert("site overloaded", { site }).key);
  const unknown = [...undecided, ...sites.filter(({ state }) => state === "unknown").map(({ site }) => `site ${site}`)];
  const found = listProblems(cluster, sites).filter(({ key }) => !undecided.includes(key));
  if (found.length === 0) return { alerts: [], unknown };

  const now = services.clock.now();
  const open = (await services.monitor.round(cluster))?.open ?? [];
  const findOnset = ({ key }: Alert) => open.find((one) => one.key === key)?.since ?? now;
  const runs = await services.availability.listRuns(cluster, {
    from: Math.min(...found.map(findOnset)) - dayMs,
    to: now + 1,
  });
  const active = runs.find(({ to }) => to === Infinity);
  return {
    alerts: found.map((alert) => weighDuringRun(addLastChange(alert, runs, findOnset(alert)), active)),
    unknown,
  };
}

/** What helps with the worst problem of some sites. */
export const findSiteHelp = (cluster: string, sites: readonly SiteHealth[]): SuggestedCommand[] =>
  listProblems(cluster, sites)
    .slice(0, 1)
    .flatMap(({ next }) => next ?? []);

/** The worst first. Errors for which a web server is to blame are reported as its own. */
function listProblems(cluster: string, sites: readonly SiteHealth[]): Alert[] {
  const failures = sites.flatMap(({ site, servers }) => servers.map((server) => ({ site, ...server })));
  return [
    ...sites.filter(({ state }) => state === "down").map((site) => reportDown(cluster, site)),
    ...[...Map.groupBy(failures, ({ node }) => node)].map(([node, own]) => reportServer(cluster, node, own)),
    ...sites.filter(({ state }) => state === "overloaded").map((site) => reportOverload(cluster, site)),
    ...sites.filter(hasOwnErrors).map((site) => reportErrors(cluster, site)),
  ];
}

/** Errors that neither a lasting overload explains, nor a web server that still gets visitors. */
const hasOwnErrors = ({ state, errors, overload, servers }: SiteHealth): boolean =>
  state !== "down" &&
  errors !== null &&
  overload?.isLasting !== true &&
  servers.every(({ ejectedAt }) => ejectedAt !== undefined);

/** From this share of visitors that are turned away, an overload pages people as an outage does. */
const criticalShare = 0.5;

const reportOverload = (cluster: string, health: SiteHealth): Alert =>
  createAlert(
    "site overloaded",
    { site: health.site },
    {
      severity: (health.overload?.share ?? 0) >= criticalShare ? "critical" : "warning",
      title: `${describeFailingSites([health])}: ${describeOverloadShare(health)}`,
      text: `The site serves as many visitors as it can. The others give up, or get status 503 after a minute.${describeFurtherErrors(health)}`,
      next: { command: `/site logs ${cluster} ${health.site} slow`, label: "What is slow?" },
    },
  );

const describeFurtherErrors = ({ errors }: SiteHealth): string =>
  errors === null ? "" : ` ${errors.path} also keeps failing, with status ${errors.status}.`;

/** Needs no second round: the survey has asked again. */
const reportDown = (cluster: string, health: SiteHealth): Alert =>
  createAlert(
    "site down",
    { site: health.site },
    {
      title: describeFailingSites([health]),
      text: `The site's health check fails at the public address (${describeSymptoms(health)}).`,
      next:
        health.site === statusPageName
          ? { command: `/inspect all ${cluster}`, label: "Inspect all" }
          : { command: `/site status ${cluster} ${health.site}`, label: `Check ${health.site}` },
    },
  );

const reportErrors = (cluster: string, health: SiteHealth): Alert =>
  createAlert(
    "site errors",
    { site: health.site },
    {
      title: describeFailingSites([{ ...health, state: "errors" }]),
      text: `Visitors keep getting errors (${describeSymptoms(health)}).`,
      next: { command: `/site logs ${cluster} ${health.site} errors`, label: "Show the errors" },
    },
  );

type ServerFailure = SiteHealth["servers"][number] & Pick<SiteHealth, "site">;

const reportServer = (cluster: string, node: string, failures: readonly ServerFailure[]): Alert =>
  createAlert(
    "pages",
    { node, ...(failures.length === 1 && failures[0] && { site: failures[0].site }) },
    {
      title: `${node} fails to serve ${nameSites(failures)}`,
      text: explainServer(failures),
      next: { command: `/node drain ${cluster} ${node} failing pages`, label: `Drain ${node}` },
    },
  );

function explainServer(failures: readonly ServerFailure[]): Text {
  const ejected = failures.filter(({ ejectedAt }) => ejectedAt !== undefined);
  const [first] = ejected;
  if (first?.ejectedAt === undefined)
    return `The health check fails on this web server (${failures[0]?.failure}), but passes on another.`;
  return joinText([
    compose`The load balancer ejected this web server for ${first.site} at ${asTime(first.ejectedAt)}: ${first.failure}.`,
    `Visitors of ${nameSites(ejected)} are sent to the other web servers, if those can handle them, until this server recovers.`,
  ]);
}

function addLastChange(alert: Alert, runs: readonly PastRun[], onset: number): Alert {
  const run = findLastChange(
    runs.filter(({ from, to }) => from <= onset && to >= onset - dayMs),
    alert.site,
  );
  const change =
    run === undefined ? "none by Nonet in the preceding 24 hours" : compose`${run.command} at ${asTime(run.from)}`;
  return { ...alert, facts: [["last change", change]] };
}

/** A run explains the gap of a failover, but no outage that two rounds find: they are further apart during a run. */
function weighDuringRun(alert: Alert, run: PastRun | undefined): Alert {
  if (run === undefined || alert.kind !== "site down" || run.site === alert.site || takesSitesAway.test(run.command))
    return alert;
  return { ...alert, always: true, confirmations: 2 };
}
