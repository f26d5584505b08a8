import type { Caller } from "#core/command/caller.ts";
import type { Overview, LastStatus, SiteOverview } from "#core/command/bot-api.ts";
import type { SiteRef } from "#core/command/site-view.ts";
import { findSiteOf } from "#core/run/run-site.ts";
import { isFinished, type RunView } from "#core/run/run-events.ts";
import { drawHealth } from "#core/cards/draw-health.ts";
import { assessHealth, considerAge, toClusterHealth, type ClusterHealth } from "#core/monitoring/health.ts";
import type { CheckRound } from "#core/monitoring/monitoring.ts";
import { noticeReadAccess } from "./notice-actions.ts";
import { toAuditedRun } from "./approvals.ts";
import { getCommand, findRun, type BotApiContext } from "./context.ts";
import type { ApiRequest } from "./request-audit.ts";
import { maySeeDetails, viewNotices, viewRun } from "./visible-runs.ts";
import { listSiteActions, listVisibleSites, maySeeCluster, mayUseOnSite } from "./visible-sites.ts";

/** Each site is one condition of a query. */
const maxOwnSites = 50;

/** See `BotApi.getOverview`. */
export async function getOverview(context: BotApiContext, caller: Caller): Promise<Overview> {
  const { services, engine, may, authorizer } = context;
  if (authorizer.nameOf(caller) === null)
    return { clusters: [], sites: new Map(), runs: [], ended: [], locks: [], notices: [] };
  const [clusters, latest, locks, open, taken] = await Promise.all([
    services.clusters.list(),
    engine.latest(null),
    services.clusters.locks(),
    engine.notices.open(),
    engine.notices.taken(),
  ]);
  const visible = clusters.filter((name) => maySeeCluster(context, name, caller));
  const listed = await Promise.all(
    clusters.map(async (name) => [name, await listVisibleSites(context, name, caller, latest.runs)] as const),
  );
  const sites = new Map(listed.filter(([name, ofCluster]) => visible.includes(name) || ofCluster.length > 0));
  // The runs of other sites would push a customer's runs out of the list.
  const own = await Promise.all(
    [...sites]
      .filter(([name, ofCluster]) => !visible.includes(name) && ofCluster.length <= maxOwnSites)
      .map(([name, ofCluster]) =>
        engine.latest(
          name,
          ofCluster.map(({ site }) => site),
        ),
      ),
  );
  const candidates = new Map([latest, ...own].flatMap(({ runs }) => runs).map((run) => [run.id, run]));
  const runs = viewVisibleRuns(context, [...candidates.values()], caller);
  const notices = [...open, ...taken].filter((notice) => may(caller, noticeReadAccess(context.commands, notice)));
  const isOnlyForSites = visible.length === 0 && sites.size > 0;
  return {
    clusters: visible,
    sites,
    runs: runs.filter((run) => !isFinished(run)),
    ended: runs.filter(isFinished).toSorted((a, b) => Date.parse(b.queuedAt) - Date.parse(a.queuedAt)),
    locks: locks.filter(({ cluster }) => (cluster === null ? !isOnlyForSites : visible.includes(cluster))),
    notices: await viewNotices(context, caller, notices),
  };
}

/** See `BotApi.getSiteOverview`. */
export async function getSiteOverview(context: BotApiContext, ref: SiteRef, caller: Caller): Promise<SiteOverview> {
  const mayConfigure = mayUseOnSite(context, "site deploy", ref, caller);
  const exists = (await context.services.clusters.list()).includes(ref.cluster);
  if (!exists) return { site: null, actions: [], runs: [], mayConfigure };

  const latest = await context.engine.latest(ref.cluster, [ref.site]);
  const runs = latest.runs.filter((run) => findSiteOf(run) === ref.site);
  const site = (await listVisibleSites(context, ref.cluster, caller, runs)).find(({ site }) => site === ref.site);
  return {
    site: site ?? null,
    actions: site === undefined ? [] : listSiteActions(context, site, caller),
    runs: viewVisibleRuns(context, runs, caller),
    mayConfigure,
  };
}

/** See `BotApi.getLastStatus`. */
export async function getLastStatus(
  context: BotApiContext,
  cluster: string,
  caller: Caller,
): Promise<LastStatus | undefined> {
  if (!maySeeCluster(context, cluster, caller)) return undefined;
  const { monitor, clock } = context.services;
  const [{ runs }, round] = await Promise.all([context.engine.latest(cluster), monitor.round(cluster)]);
  const run = runs.find(
    (candidate) =>
      candidate.playbook === "status" &&
      candidate.result !== null &&
      maySeeRun(context, candidate, caller) &&
      maySeeDetails(context, caller, candidate),
  );
  const { assessment, topology, runId } = readNewerStatus(run, round, clock.now()) ?? {
    assessment: assessHealth({ round, now: clock.now() }),
    topology: round?.snapshot?.drawing,
    runId: null,
  };
  return {
    health: toClusterHealth(assessment, topology?.nodes ?? []),
    drawing: topology === undefined ? null : drawHealth(topology, assessment),
    runId,
    backups: round?.backups ?? null,
  };
}

/** What a run of `/cluster status` has answered, if monitoring has not looked since. */
function readNewerStatus(run: RunView | undefined, round: CheckRound | undefined, now: number) {
  const topology = run?.result?.drawing;
  // Only `/cluster status` writes this data; earlier versions stored no health in it.
  const { health } = (run?.result?.data ?? {}) as { readonly health?: ClusterHealth };
  if (run === undefined || health?.observedAt == null || topology?.kind !== "topology") return undefined;
  if (round !== undefined && round.at > health.observedAt) return undefined;
  const ofNode = (name: string) => considerAge(health.nodes[name] ?? { reasons: [], observedAt: null }, round, now);
  return { assessment: { cluster: considerAge(health, round, now), ofNode }, topology, runId: run.id };
}

/** See `BotApi.getRun`. */
export async function getRun(context: BotApiContext, runId: string, request: ApiRequest): Promise<RunView> {
  const run = await findRun(context.engine, runId);
  request.audited = toAuditedRun("see", run);
  context.allow(request.caller, {
    kind: "see",
    command: getCommand(context.commands, "runs show"),
    run,
  });
  return viewRun(context, request.caller, run);
}

const viewVisibleRuns = (context: BotApiContext, runs: readonly RunView[], caller: Caller): RunView[] =>
  runs.filter((run) => maySeeRun(context, run, caller)).map((run) => viewRun(context, caller, run));

function maySeeRun({ commands, may }: BotApiContext, run: RunView, caller: Caller): boolean {
  const command = commands.find(({ name }) => name === "runs list");
  return command !== undefined && may(caller, { kind: "see", command, run });
}
