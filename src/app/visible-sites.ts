/** Names and states of sites leave the bot's API only through these functions. */
import { z } from "zod";
import { listClosedSites } from "#core/cluster/closed-sites.ts";
import { ifSiteExisted, loadSiteDates } from "#core/cluster/site-dates.ts";
import { findBuiltIn, unqualifyName } from "#core/command/built-in-names.ts";
import type { Caller } from "#core/command/caller.ts";
import { clusterOptions, type Command } from "#core/command/command.ts";
import { optionsOf } from "#core/command/option.ts";
import { siteActions, type ListedSite, type SiteAction } from "#core/command/site-actions.ts";
import type { SiteRef } from "#core/command/site-view.ts";
import { assessHealth } from "#core/monitoring/health.ts";
import type { CheckRound, SiteSummary } from "#core/monitoring/monitoring.ts";
import type { SiteState } from "#core/monitoring/site-health.ts";
import type { RunView } from "#core/run/run-events.ts";
import { findSiteOf } from "#core/run/run-site.ts";
import { listServedSites, listSiteNames } from "#core/settings/served-site.ts";
import { minuteMs } from "#core/util/time-units.ts";
import type { BotApiContext } from "./context.ts";

/** The admin node requests each site once a minute, and monitoring reads that in its next round. */
const monitoringLagMs = 3 * minuteMs;

/** Whether the caller may see the status of a cluster, with its nodes and all its sites. */
export function maySeeCluster({ commands, may }: BotApiContext, name: string, caller: Caller): boolean {
  const command = commands.find((candidate) => candidate.name === "cluster status");
  if (command === undefined) return false;
  const input = Object.fromEntries(clusterOptions(command).map((option) => [option, name]));
  return may(caller, { kind: "use", command, input });
}

/** Whether the caller may give one of Nonet's own commands for this site. */
export function mayUseOnSite(
  context: BotApiContext,
  name: string,
  { cluster, site }: SiteRef,
  caller: Caller,
): boolean {
  const command = findBuiltIn(context.commands, name);
  return command !== undefined && context.may(caller, { kind: "use", command, input: { cluster, site } });
}

/** The names of a cluster's sites on which the caller can use one of these commands. */
export async function listUsableSites(
  { services, may }: BotApiContext,
  commands: readonly Command[],
  cluster: string,
  caller: Caller,
): Promise<readonly string[]> {
  const checks = commands.map((command) => {
    const options = optionsOf(command);
    const name = (about: "cluster" | "site", value: string) =>
      options.filter((option) => option.about === about).map((option) => [option.name, value]);
    return (site: string) => {
      const input = Object.fromEntries([...name("cluster", cluster), ...name("site", site)]);
      return may(caller, { kind: "use", command, input, partial: true });
    };
  });
  return listSiteNames(await services.clusters.blueprint(cluster)).filter((site) => checks.some((may) => may(site)));
}

/**
 * The sites of a cluster whose status the caller may see.
 * @param runs the latest ones, newest first, from which a pause is known at once
 */
export async function listVisibleSites(
  context: BotApiContext,
  cluster: string,
  caller: Caller,
  runs: readonly RunView[],
): Promise<ListedSite[]> {
  const { clusters, monitor, clock } = context.services;
  const blueprint = await clusters.blueprint(cluster);
  const seesAll = maySeeCluster(context, cluster, caller);
  const sites = (blueprint === undefined ? [] : listServedSites(blueprint)).filter(
    ({ name: site }) => seesAll || mayUseOnSite(context, "site status", { cluster, site }, caller),
  );
  if (sites.length === 0) return [];

  const [round, dates] = await Promise.all([monitor.round(cluster), loadSiteDates(context.services, cluster)]);
  const { ofSite } = assessHealth({ round, now: clock.now() });
  const summaries = new Map(round?.sites?.map((summary) => [summary.name, summary]));
  const seen = new Map(round?.siteHealth?.map(({ site, state }) => [site, state]));
  const { databases = null, files = null } = round?.backups?.recoveryPoints ?? {};
  const recoveryPoint = databases === null || files === null ? null : Math.min(databases, files);
  const hosted = new Map(blueprint?.sites.map((site) => [site.name, site]));
  const closed = new Set(blueprint && listClosedSites(blueprint));
  const switches = runs.filter((run) => run.cluster === cluster && isPauseOrResume(run));
  return sites.map(({ key, name: site }) => {
    const health = ofSite(site);
    const summary = summaries.get(site) ?? null;
    const monitored = health.isStale ? "unknown" : nameState(seen.get(site), summary);
    const lastSwitch = switches.find((run) => findSiteOf(run) === site);
    const isNews = lastSwitch !== undefined && (!seen.has(site) || isAfterRound(lastSwitch, round));
    const state = isNews ? findStateAfter(lastSwitch, monitored, clock.now()) : monitored;
    return {
      cluster,
      site,
      isHosted: hosted.has(site),
      hasRepository: hosted.get(site)?.source !== undefined,
      state: closed.has(site) ? "closed" : state,
      health,
      summary,
      // Monitoring sees only the sites that a build has put on the nodes, and only those are backed up.
      backedUpAt: seen.has(site) ? ifSiteExisted(dates, key, recoveryPoint) : null,
    };
  });
}

const listedStates: Readonly<Record<SiteState, ListedSite["state"]>> = {
  up: "serving",
  down: "failing",
  overloaded: "failing",
  errors: "failing",
  paused: "paused",
  closed: "paused",
  empty: "idle",
  unknown: "unknown",
};

const nameState = (state: SiteState | undefined, summary: SiteSummary | null): ListedSite["state"] =>
  state === "up" && summary?.requests === 0 ? "idle" : listedStates[state ?? "unknown"];

const isPauseOrResume = ({ playbook, result }: RunView): boolean =>
  result?.ok === true && ["site pause", "site resume"].includes(unqualifyName(playbook));

const isAfterRound = ({ finishedAt }: RunView, round: CheckRound | undefined): boolean =>
  Date.parse(finishedAt ?? "") + monitoringLagMs > (round?.at ?? 0);

const PauseWithEnd = z.object({ until: z.iso.datetime() });

function findStateAfter(run: RunView, monitored: ListedSite["state"], now: number): ListedSite["state"] {
  const until = PauseWithEnd.safeParse(run.result?.data).data?.until;
  const hasEnded = until !== undefined && Date.parse(until) <= now;
  if (unqualifyName(run.playbook) === "site pause" && !hasEnded) return "paused";
  return monitored === "paused" ? "unknown" : monitored;
}

/** See `BotApi.listSiteActions`. */
export function listSiteActions(context: BotApiContext, site: ListedSite, caller: Caller): SiteAction[] {
  return siteActions.flatMap(({ label, command: name, asks = {}, appliesTo }) => {
    const command = findBuiltIn(context.commands, name);
    if (command === undefined || !appliesTo(site)) return [];
    const input = { cluster: site.cluster, site: site.site };
    const fields = optionsOf(command)
      .filter((option) => option.name in asks)
      .map((option) => ({ ...option, description: asks[option.name] ?? option.description }));
    // A role may limit the options that the form has yet to ask for.
    if (!context.may(caller, { kind: "use", command, input, partial: fields.length > 0 })) return [];
    return [{ label, command: command.name, fields }];
  });
}
