/** The restore of all sites of a cluster, from the choice of its restore point to the result. */
import type { Services } from "#core/run/services.ts";
import { z } from "zod";
import { shortenSiteList, type SiteList } from "#core/cards/site-list.ts";
import type { RestoringCluster } from "#core/cluster/backup-access.ts";
import { listClosedSites, mayHaveInstaller } from "#core/cluster/closed-sites.ts";
import { nodesWith, type Cluster } from "#core/cluster/cluster.ts";
import { type HelpfulResult, type Run } from "#core/run/playbook.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import { joinWithAnd, nameSome, pluralize } from "#core/util/format.ts";
import { compose, plainText } from "#core/util/text.ts";
import { asExactTime } from "#core/util/spans.ts";
import { listServedSites, type ServedSite } from "#core/settings/served-site.ts";
import { configure } from "#playbooks/steps/setup/configure.ts";
import { listGroupLabels, listOwnMachines } from "#playbooks/steps/machines/labels.ts";
import { firstOf, loadAppliedCluster, loadBlueprint } from "#playbooks/steps/load-cluster.ts";
import { formatUnixSeconds } from "./format-time.ts";
import { awaitsRestore, parseRestoreTime, placeRestore, type RestoreRequest } from "./plan-restore.ts";
import { requireBackupAccess } from "./read-backups.ts";
import { restoreData } from "./restore-data.ts";
import { holdAllEvents, holdAllJobs, settleJobs } from "./hold-jobs.ts";
import { keepPauses, pauseFailedSites, type PausedSites } from "./pause-failed-sites.ts";
import { readRestoreReport, type SiteReport } from "./restore-report.ts";
import { joinLines, joinSentences } from "#playbooks/steps/join-text.ts";
import { withStepSuffix } from "#playbooks/steps/steps-of-node.ts";
import { beginBackups } from "./switch-on-backups.ts";
import { verifyCluster } from "#playbooks/steps/inspection/verify.ts";
import { describeAnswer, isWell } from "#playbooks/steps/web/visit-site.ts";
import { Generation, isFullyBackedUp, type RecoveryPoint } from "#core/cluster/generation.ts";
import { findGeneration } from "#playbooks/region/steps/in-generation.ts";
import { listRetiredAddresses, retireMachines } from "#playbooks/region/steps/retire.ts";
import { leadsToInstaller } from "#playbooks/sites/steps/check-version.ts";
import { closeSites } from "#playbooks/sites/steps/traffic/change-gates.ts";
import { requestAllPages } from "#playbooks/sites/steps/visit-sites.ts";
import { switchDomains, type SwitchedDomains } from "#playbooks/steps/balancer/domain-records.ts";
import { revokeOldKeys } from "./rotate-backup-keys.ts";
import { reportRelease, type ReleasedRecords } from "#playbooks/steps/dns/release-records.ts";
import { returnRecords } from "#playbooks/steps/dns/return-records.ts";

/**
 * Loads the data into a cluster whose machines exist, serves and checks all sites, and points their domains to them. Machines that
 * the cluster has left behind lose the backups before anything is read from those.
 * @param released DNS records that the run has given up before, for its result
 */
export async function restoreSites(
  run: Run,
  name: string,
  restoring: Restoring,
  released: ReleasedRecords | null = null,
): Promise<HelpfulResult> {
  const cluster = await loadAppliedCluster(run.services, name);
  const { predecessor } = restoring;
  let { until } = restoring;
  let point = predecessor?.recoveryPoint;
  const fill = async () => {
    if (until !== null) return;
    if (predecessor !== undefined) await revokeOldKeys(run, name);
    await holdAllEvents(run, cluster);
    ({ until, recoveryPoint: point } = await restoreData(run, cluster, restoring));
    await holdAllJobs(run, cluster);
    await saveProgress(run, name, until, predecessor && { ...predecessor, recoveryPoint: point });
  };
  // A silent region must not keep visitors waiting.
  const retirement = predecessor === undefined ? Promise.resolve([]) : retireMachines(run, name);
  await run.parallel<Promise<unknown>, unknown>([configure(run, cluster, { fill }), retirement], (lane) => lane);

  const nodes = {
    databases: nodesWith(cluster, "db"),
    storage: nodesWith(cluster, "nfs"),
    web: firstOf(cluster, "web"),
  };
  const reports = await readRestoreReport(run, cluster, nodes);
  const unrestored = reports.filter(({ problem }) => problem !== null).map((report) => nameSite(cluster, report));
  if (predecessor !== undefined && unrestored.length > 0) await saveUnrestored(run, predecessor, unrestored);
  // Paused before the domains point to the new cluster.
  const kept = await keepPauses(run, cluster, predecessor?.pauses);
  const paused = await pauseFailedSites(run, cluster, reports);
  const failed = paused.sites.map(({ key }) => key);
  await settleJobs(run, cluster, failed, kept);
  await beginBackups(run, cluster);

  const unvisited = listServedSites(cluster.blueprint).filter(({ key }) => kept.includes(key));
  const visits = await visitSites(run, cluster, [...paused.sites, ...unvisited]);
  await closeInstallers(run, cluster, visits);
  const from = [restoring.formerAddress ?? [], restoring.retiredAddresses].flat();
  const returnedRecords = await returnRecords(run, cluster);
  const domains = await switchDomains(run, cluster, from);
  const verification = await verifyCluster(run, cluster);
  await endRestore(run, name);

  // After a last backup, nothing was written between that of the files and that of the databases.
  const retired = predecessor && { ...predecessor, recoveryPoint: point, unrestored };
  const isExact = retired !== undefined && isFullyBackedUp(retired);
  const result = summarize(cluster, {
    until,
    point: isExact && point ? { ...point, files: point.databases } : point,
    reports,
    paused,
    visits,
    returnedRecords,
    domains,
    verification,
  });
  const withRetirement = retired === undefined ? result : addRetirement(result, retired, await retirement);
  const whole = reportRelease(withRetirement, released);
  return shortenSiteList(whole, { ...listVisitStates(cluster, visits, reports), lines: whole.text?.split("\n") ?? [] });
}

/** How the rows stand in a table of visits. */
export function listVisitStates(
  cluster: Cluster,
  visits: readonly SiteVisit[],
  reports: readonly SiteReport[],
): SiteList {
  const incomplete = reports.filter(({ problem }) => problem !== null).map((report) => nameSite(cluster, report));
  const closed = listClosedSites(cluster.blueprint);
  const states = visits.map(({ site, isFine, isPaused, hasInstaller }) => {
    if (incomplete.includes(site)) return "incomplete";
    if (isPaused) return "paused";
    if (hasInstaller || (!isFine && closed.includes(site))) return "closed";
    return isFine ? "up" : "failing";
  });
  return { cluster: cluster.blueprint.name, states, order: ["incomplete", "failing", "closed", "paused", "up"] };
}

/** A site may come back as it was before it was installed. It is closed before its domains point to the cluster. */
async function closeInstallers(run: Run, cluster: Cluster, visits: readonly SiteVisit[]): Promise<void> {
  const sites = visits.filter(({ hasInstaller }) => hasInstaller).map(({ site }) => site);
  if (sites.length > 0) await closeSites(withStepSuffix(run, " installers"), cluster, sites);
}

/** Adds what has become of the machines that the cluster has left. @param unretired labels of those that could not be retired yet */
function addRetirement(result: HelpfulResult, predecessor: Generation, unretired: readonly string[]): HelpfulResult {
  const { name, regions } = predecessor.blueprint;
  const { unrestored = [] } = predecessor;
  const text = joinLines(
    result.text,
    unrestored.length > 0 && `The missing data of ${joinWithAnd(unrestored)} may exist only on the old machines.`,
    isFullyBackedUp(predecessor)
      ? unrestored.length === 0 && `No row or file was lost: the old machines accepted no write after the last backup.`
      : `Later writes are only on the old machines. Nonet will offer to export those writes once ${regions.cluster} answers.`,
    unretired.length > 0 && `Nonet retires ${nameSome(unretired)} as soon as they answer.`,
    `The old machines are billed until you run /cluster delete-retired ${name}.`,
  );
  return { ...result, text };
}

const Restoring = z.object({
  id: z.string(),
  moment: z.union([z.int(), z.literal("latest")]),
  until: z.int().nullable(),
  formerAddress: z.string().optional(),
  retiredAddresses: z.array(z.string()).default([]),
  /** The retired machines whose backups are restored, in a region failover. */
  predecessor: Generation.optional(),
});
type Restoring = z.infer<typeof Restoring>;

/** Records the restore point, so that the same command continues with it after an interruption. */
export function beginRestore(run: Run, { cluster: name, region, time }: RestoreRequest): Promise<Restoring> {
  const { cloud, clusters, vault } = run.services;
  return run.step({ name: "begin", title: "Record the restore point", value: Restoring }, async (context) => {
    const access = await requireBackupAccess(run.services, name);
    const blueprint = await loadBlueprint(run, name);
    const hasMachines = (await listOwnMachines(cloud, blueprint, context)).length > 0;
    const moment = time === undefined ? "latest" : parseRestoreTime(time, 0);
    const fresh: RestoringCluster = { id: run.id, moment, until: null };
    // Data that an earlier restore has loaded are on the machines that a failover has just retired.
    const isLeftBehind = access.restoring?.until !== null && (await awaitsRestore(run.services, name));
    const begun = hasMachines && !isLeftBehind && access.restoring?.isRefused !== true ? access.restoring : undefined;
    const restoring = begun ?? fresh;

    const predecessor = await findPredecessor(run.services, name, restoring);
    // The inventory of a restore that has machines has the new address.
    const inventory = hasMachines ? predecessor?.inventory : await clusters.inventory(name);
    const formerAddress = inventory?.publicAddress?.address ?? access.formerAddress;
    await vault.backups.save(name, { ...access, restoring, formerAddress });
    const retiredAddresses = await listRetiredAddresses(run.services, name);
    const value = { ...restoring, formerAddress, retiredAddresses, predecessor };
    if (restoring.id !== run.id) return { sentence: "Continuing the interrupted restore.", value };

    if (!hasMachines) {
      const { regions } = await placeRestore(context, blueprint, access, region);
      await clusters.setRegion(name, regions.cluster, regions.admin);
      await clusters.markApplied(await loadBlueprint(run, name));
      // The empty placement groups of the old machines would stay in their region.
      for (const label of listGroupLabels(blueprint)) await cloud.deletePlacementGroup(label, context);
      // Machines with these names are new ones from now on.
      await clusters.saveInventory({ cluster: name, nodes: {}, publicAddress: null });
    }
    const sentence =
      moment === "latest"
        ? "Restoring the latest backups."
        : compose`Restoring the state before ${asExactTime(moment * 1000)}.`;
    return { sentence, value, changed: 1 };
  });
}

/** The newest retired generation, if this restore is the one that follows it. */
async function findPredecessor({ clusters }: Services, name: string, { id }: RestoringCluster) {
  const last = (await clusters.generations.list(name)).findLast(({ state }) => state === "retired");
  return last?.recoveryPoint === undefined || last.restoredBy === id ? last : undefined;
}

/** From here on, nothing loads data into this cluster again. */
async function saveProgress(run: Run, name: string, until: number, predecessor: Generation | undefined): Promise<void> {
  const { clusters, vault } = run.services;
  await run.step({ name: "loaded", title: "Mark the data as restored" }, async () => {
    const { restoring, ...access } = await requireBackupAccess(run.services, name);
    // First, so that no crash leaves data that count as loaded without a word of how far they reach.
    if (predecessor !== undefined) await clusters.generations.save({ ...predecessor, restoredBy: restoring?.id });
    if (restoring !== undefined) await vault.backups.save(name, { ...access, restoring: { ...restoring, until } });
    return { sentence: compose`Restored all data up to ${asExactTime(until * 1000)}.` };
  });
}

/** Whoever deletes the retired machines must hear of what only they have. */
function saveUnrestored(run: Run, { blueprint }: Generation, unrestored: string[]): Promise<void> {
  return run.step(
    { name: "unrestored", title: "Record what only the old machines have", isCleanup: true },
    async () => {
      const generation = await findGeneration(run.services, blueprint);
      if (generation !== undefined) await run.services.clusters.generations.save({ ...generation, unrestored });
      return { sentence: `Data of ${joinWithAnd(unrestored)}.` };
    },
  );
}

function endRestore(run: Run, name: string): Promise<void> {
  return run.step({ name: "end", title: "Mark the restore as complete" }, async () => {
    const { restoring: _restoring, formerAddress: _address, ...access } = await requireBackupAccess(run.services, name);
    await run.services.vault.backups.save(name, access);
    return { sentence: `${name} is in service.` };
  });
}

interface RestoreOutcome {
  /** Recovery point, as Unix time in seconds. */
  readonly until: number | null;
  /** Missing where an earlier run has loaded the data. */
  readonly point: RecoveryPoint | undefined;
  readonly reports: readonly SiteReport[];
  readonly paused: PausedSites;
  readonly visits: readonly SiteVisit[];
  readonly returnedRecords: string;
  readonly domains: SwitchedDomains;
  readonly verification: Awaited<ReturnType<typeof verifyCluster>>;
}

function summarize(cluster: Cluster, outcome: RestoreOutcome): HelpfulResult {
  const { until, point, reports, paused, visits, returnedRecords, domains, verification } = outcome;
  const { name, regions } = cluster.blueprint;
  const problems: string[] = [];
  const next: SuggestedCommand[] = [];

  const incomplete = reports.filter(({ problem }) => problem !== null).map((report) => nameSite(cluster, report));
  if (incomplete.length > 0) {
    problems.push(`Data of ${joinWithAnd(incomplete)} could not be restored.`);
    next.push({ command: `/backup status ${name}`, label: "Show the restore points" });
  }

  const closed = listClosedSites(cluster.blueprint);
  const failing = visits
    .filter(({ site, isFine, isPaused }) => !isFine && !isPaused && !closed.includes(site))
    .map(({ site }) => site);
  if (failing.length > 0) {
    problems.push(`No valid response from ${failing.join(", ")}.`);
    next.push({ command: `/site status ${name}`, label: "Visit all sites" });
  }

  problems.push(...verification.failed);
  next.push(...verification.next);

  const moment = until === null ? "an unknown moment" : asExactTime(until * 1000);
  const which = paused.sites.length === 0 ? "its" : "its other";
  const running = compose`${name} runs in ${regions.cluster} with ${which} sites as they were at ${moment}`;
  const files =
    point !== undefined &&
    point.files < point.databases &&
    `Files are as they were at ${formatUnixSeconds(point.files)}.`;
  const text = joinLines(
    ...reports.map((report) => describeReport(cluster, report)),
    ...visits.map(
      ({ site, hasInstaller }) =>
        hasInstaller &&
        `${site} redirects to its installer, so it is closed to visitors. Get an access link with /site link ${name} ${site}.`,
    ),
    ...visits.map(
      ({ site, isPaused }) =>
        isPaused &&
        paused.sites.every((one) => one.name !== site) &&
        `${site} is still paused. To resume it, run /site resume ${name} ${site}.`,
    ),
    paused.missed,
    files,
    returnedRecords,
    domains.switched.length > 0 &&
      `Nonet has switched the DNS records of ${nameSome(domains.switched)} at Linode. Visitors may get the old address until the TTL expires.`,
    domains.advice || `The public address is ${cluster.floating.lb.address}. You need not change any DNS record.`,
  );
  const doubts = joinSentences(...problems, describeDomainsLeft(domains));
  return {
    ok: problems.length === 0,
    verdict: doubts === "" ? compose`${running}. All checks passed.` : compose`${running}. But: ${doubts}`,
    table: {
      columns: ["site", "restored to", "answer"],
      rows: visits.map(({ site, answer }) => [
        site,
        paused.sites.some((one) => one.name === site) ? "not restored" : plainText(moment),
        answer,
      ]),
    },
    ...(text !== "" && { text }),
    ...(domains.advice !== "" && {
      manualStep: `change the DNS records below, or their visitors will not reach ${name}`,
    }),
    next,
    data: {
      until,
      filesUntil: point?.files ?? null,
      region: regions.cluster,
      sites: visits.map(({ site, isFine }) => ({ site, ok: isFine })),
    },
  };
}

/** The sites were visited at the cluster's address, so those checks say nothing about DNS. Empty if no record is left to people. */
function describeDomainsLeft({ left, stale }: SwitchedDomains): string {
  if (stale !== null) return `Not all visitors reach the cluster yet, because ${stale}.`;
  return left.length === 0
    ? ""
    : `Nonet cannot confirm that DNS sends visitors of ${nameSome(left)} to the new address.`;
}

/** The name by which users know the site of a report. */
const nameSite = ({ blueprint }: Cluster, report: SiteReport): string =>
  listServedSites(blueprint).find(({ key }) => key === report.name)?.name ?? report.name;

/** What is missing of a site, what state it is in, and what to do next. */
function describeReport(cluster: Cluster, report: SiteReport): string {
  const site = nameSite(cluster, report);
  return joinSentences(`${site}:`, report.problem, report.problem !== null && adviseOn(cluster, report), report.note);
}

function adviseOn(cluster: Cluster, report: SiteReport): string {
  const { name, sites } = cluster.blueprint;
  const site = nameSite(cluster, report);
  if (!report.affectsVisitors) return "This database does not serve visitors, and it is still in the backups.";

  const resume = `/site resume ${name} ${site}`;
  if (sites.some((hosted) => hosted.name === report.name)) {
    return (
      `The site is paused, with its jobs, workers and events. Restore it to an earlier time with /site restore ${name} ${site} TIME replace, ` +
      `then run ${resume}.`
    );
  }

  const again = `Load a dump into that database, or destroy ${name} and restore it to an earlier time.`;
  return cluster.blueprint.site.domains.length === 0 ? again : `The site is paused until you run ${resume}. ${again}`;
}

const SiteVisit = z.object({
  site: z.string(),
  answer: z.string(),
  isFine: z.boolean(),
  isPaused: z.boolean(),
  /** Whether a hosted site redirects to its installer. */
  hasInstaller: z.boolean(),
});
type SiteVisit = Readonly<z.infer<typeof SiteVisit>>;

/** Visits each site from outside, unless it is paused. It is one step, because a run has room for only so many. */
export function visitSites(run: Run, cluster: Cluster, paused: readonly ServedSite[]): Promise<SiteVisit[]> {
  const { site: single, sites: hosted } = cluster.blueprint;
  const singleSite = { name: single.database.name, domains: single.domains, check: "/" };
  const sites = single.domains.length === 0 ? hosted : [singleSite, ...hosted];
  const pausedNames = new Set(paused.map(({ name }) => name));
  const withInstaller = new Set<object>(hosted.filter((site) => mayHaveInstaller(site)));

  return run.step({ name: "visit sites", title: "Visit all sites", value: z.array(SiteVisit) }, async (context) => {
    const visited = sites.filter(({ name }) => !pausedNames.has(name));
    const answers = await requestAllPages(context, cluster, visited);
    const value = sites.map((site): SiteVisit => {
      const [answer, isPaused] = [answers.get(site), pausedNames.has(site.name)];
      if (answer === undefined)
        return {
          site: site.name,
          answer: isPaused ? "paused" : "unknown",
          isFine: false,
          isPaused,
          hasInstaller: false,
        };
      const hasInstaller = withInstaller.has(site) && leadsToInstaller(answer);
      return { site: site.name, answer: describeAnswer(answer), isFine: isWell(answer), isPaused, hasInstaller };
    });
    const fine = value.filter(({ isFine }) => isFine);
    return { sentence: `${fine.length} of ${pluralize(visited.length, "site")} answered correctly.`, value };
  });
}
