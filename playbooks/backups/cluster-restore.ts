import { z } from "zod";
import type { RestoringCluster } from "../../src/core/cluster/backup-access.ts";
import { clusterTag, ClusterName, domainsOf, nodesWith, type Cluster } from "../../src/core/cluster/cluster.ts";
import { playbook, type HelpfulResult, type Run } from "../../src/core/run/playbook.ts";
import type { SuggestedCommand } from "../../src/core/command/action.ts";
import { joinWithAnd } from "../../src/core/util/format.ts";
import { listServedSites, type ServedSite } from "../../src/core/settings/served-site.ts";
import { MomentText } from "../../src/core/command/said-moment.ts";
import { configure } from "../steps/setup/configure.ts";
import { listGroupLabels } from "../steps/machines/labels.ts";
import { createMachines } from "../steps/machines/create.ts";
import { firstOf, loadBlueprint, loadCluster } from "../steps/load-cluster.ts";
import { formatUnixSeconds } from "./steps/format-time.ts";
import { parseRestoreTime, planRestore } from "./steps/plan-restore.ts";
import { requireBackupAccess } from "./steps/read-backups.ts";
import { restoreData } from "./steps/restore-data.ts";
import { pauseFailedSites, type PausedSites } from "./steps/pause-failed-sites.ts";
import { readRestoreReport, type SiteReport } from "./steps/restore-report.ts";
import { joinLines, joinSentences } from "../steps/join-text.ts";
import { checkDomains } from "../sites/steps/check-domains.ts";
import { stepsOfNode } from "../steps/steps-of-node.ts";
import { beginBackups } from "./steps/switch-on-backups.ts";
import { verifyCluster } from "../steps/inspection/verify.ts";
import { describeAnswer, isWell, visitSite } from "../steps/web/visit-site.ts";

const input = z.object({
  cluster: ClusterName,
  region: z
    .string()
    .regex(
      /^[a-z]{2,3}(?:-[a-z]+)+(?:-\d+)?$/,
      'a region is named like us-ord; a time alone is written as time="yesterday 18:00"',
    )
    .optional()
    .describe("a different region to rebuild in")
    .meta({ examples: ["us-sea"] }),
  time: MomentText.optional().describe("point in time, such as yesterday 18:00; by default, the latest backup"),
});
type Input = z.infer<typeof input>;

/** Rebuilds a cluster whose machines are gone, and restores the data of all sites from its backups. */
export const clusterRestore = playbook({
  name: "cluster restore",
  summary: "Rebuild a lost cluster and restore all sites from its backups",
  access: "admin",
  input,
  risk: "dataloss",
  plan: planRestore,

  async run(run, wanted) {
    const { services } = run;
    const { cluster: name } = wanted;
    const restoring = await beginRestore(run, wanted);
    await createMachines(run, await loadBlueprint({ services }, name));
    const cluster = await loadCluster(services, name);

    let { until } = restoring;
    const fill = async () => {
      if (until !== null) return;
      until = (await restoreData(run, cluster, restoring)).until;
      await saveProgress(run, name, until);
    };
    await configure(run, cluster, { fill });

    const nodes = {
      databases: nodesWith(cluster, "db"),
      storage: nodesWith(cluster, "nfs"),
      web: firstOf(cluster, "web"),
    };
    const reports = await readRestoreReport(run, cluster, nodes);
    // Paused before the domains point to the new cluster.
    const paused = await pauseFailedSites(run, cluster, reports);
    await beginBackups(run, cluster);

    const visits = await visitSites(run, cluster, paused.sites);
    const domains = domainsOf(cluster.blueprint);
    const domainAdvice = await checkDomains(run, cluster, { domains }, true, restoring.formerAddress);
    const verification = await verifyCluster(run, cluster);
    await endRestore(run, name);

    return summarize(cluster, { until, reports, paused, visits, domainAdvice, verification });
  },
});

const Restoring = z.object({
  id: z.string(),
  moment: z.union([z.int(), z.literal("latest")]),
  until: z.int().nullable(),
  formerAddress: z.string().optional(),
});

/** Records the restore point, so that the same command continues with it after an interruption. */
function beginRestore(run: Run, { cluster: name, region, time }: Input): Promise<z.infer<typeof Restoring>> {
  const { cloud, clusters, vault } = run.services;
  return run.step({ name: "begin", title: "Record the restore point", value: Restoring }, async (context) => {
    const access = await requireBackupAccess(run.services, name);
    const machines = await cloud.listNodes(clusterTag(name), context);
    const moment = time === undefined ? "latest" : parseRestoreTime(time, 0);
    const restoring: RestoringCluster = { id: run.id, moment, until: null };
    if (access.restoring !== undefined && machines.length > 0) {
      const continued = access.restoring.isRefused === true ? restoring : access.restoring;
      await vault.backups.save(name, { ...access, restoring: continued });
      return {
        sentence: "Continuing the interrupted restore.",
        value: { ...continued, formerAddress: access.formerAddress },
      };
    }

    const inventory = await clusters.inventory(name);
    const formerAddress = inventory?.publicAddress?.address ?? access.formerAddress;
    await vault.backups.save(name, { ...access, restoring, formerAddress });

    if (region !== undefined) await clusters.setRegion(name, region);
    await clusters.markApplied(await loadBlueprint(run, name));
    // The empty placement groups of the old machines would stay in their region.
    for (const label of listGroupLabels(await loadBlueprint(run, name)))
      await cloud.deletePlacementGroup(label, context);
    // Machines with these names are new ones from now on.
    await clusters.saveInventory({ cluster: name, nodes: {}, publicAddress: null });

    const sentence =
      moment === "latest"
        ? "Restoring the latest backups."
        : `Restoring the state before ${formatUnixSeconds(moment)}.`;
    return { sentence, value: { ...restoring, formerAddress }, changed: 1 };
  });
}

/** From here on, nothing loads data into this cluster again. */
async function saveProgress(run: Run, name: string, until: number): Promise<void> {
  await run.step({ name: "loaded", title: "Mark the data as restored" }, async () => {
    const { restoring, ...access } = await requireBackupAccess(run.services, name);
    if (restoring !== undefined)
      await run.services.vault.backups.save(name, { ...access, restoring: { ...restoring, until } });
    return { sentence: `Restored all data up to ${formatUnixSeconds(until)}.` };
  });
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
  readonly reports: readonly SiteReport[];
  readonly paused: PausedSites;
  readonly visits: readonly SiteVisit[];
  readonly domainAdvice: string;
  readonly verification: Awaited<ReturnType<typeof verifyCluster>>;
}

function summarize(cluster: Cluster, outcome: RestoreOutcome): HelpfulResult {
  const { until, reports, paused, visits, domainAdvice, verification } = outcome;
  const { name, regions } = cluster.blueprint;
  const problems: string[] = [];
  const next: SuggestedCommand[] = [];

  const incomplete = reports.filter(({ problem }) => problem !== null).map((report) => nameSite(cluster, report));
  if (incomplete.length > 0) {
    problems.push(`Data of ${joinWithAnd(incomplete)} could not be restored.`);
    next.push({ command: `/backup status ${name}`, label: "Show the restore points" });
  }

  const failing = visits.filter(({ isFine, isPaused }) => !isFine && !isPaused).map(({ site }) => site);
  if (failing.length > 0) {
    problems.push(`No valid response from ${failing.join(", ")}.`);
    next.push({ command: `/site status ${name}`, label: "Visit all sites" });
  }

  problems.push(...verification.failed);
  next.push(...verification.next);

  const moment = until === null ? "an unknown moment" : formatUnixSeconds(until);
  const which = paused.sites.length === 0 ? "its" : "its other";
  const running = `${name} runs in ${regions.cluster} with ${which} sites as they were at ${moment}`;
  const text = joinLines(...reports.map((report) => describeReport(cluster, report)), paused.missed, domainAdvice);
  return {
    ok: problems.length === 0,
    verdict: problems.length === 0 ? `${running}. All checks passed.` : `${running}. But: ${problems.join(" ")}`,
    table: {
      columns: ["site", "restored to", "answer"],
      rows: visits.map(({ site, answer, isPaused }) => [site, isPaused ? "not restored" : moment, answer]),
    },
    ...(text !== "" && { text }),
    next,
    data: { until, region: regions.cluster, sites: visits.map(({ site, isFine }) => ({ site, ok: isFine })) },
  };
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
  if (!report.affectsVisitors) return "No visitor gets this database, and the backups still have it.";

  const resume = `/site resume ${name} ${site}`;
  if (sites.some((hosted) => hosted.name === report.name)) {
    return (
      `The site is paused. Restore it to an earlier time with /site restore ${name} ${site} TIME replace, ` +
      `then run ${resume}.`
    );
  }

  const again = `Load a dump into that database, or destroy ${name} and restore it to an earlier time.`;
  return cluster.blueprint.site.domains.length === 0 ? again : `The site is paused until you run ${resume}. ${again}`;
}

interface SiteVisit {
  readonly site: string;
  readonly answer: string;
  readonly isFine: boolean;
  readonly isPaused: boolean;
}

/** Visits each site from outside, unless it is paused. */
function visitSites(run: Run, cluster: Cluster, paused: readonly ServedSite[]): Promise<SiteVisit[]> {
  const { site: single, sites: hosted } = cluster.blueprint;
  const singleSite = { name: single.database.name, domains: single.domains, check: "/" };
  const sites = single.domains.length === 0 ? hosted : [singleSite, ...hosted];

  return run.parallel(sites, async (site) => {
    const isPaused = paused.some(({ name }) => name === site.name);
    if (isPaused) return { site: site.name, answer: "paused", isFine: false, isPaused };

    const answer = await visitSite(stepsOfNode(run, site), cluster, site);
    if (answer === null) return { site: site.name, answer: "unknown", isFine: false, isPaused };
    return { site: site.name, answer: describeAnswer(answer), isFine: isWell(answer), isPaused };
  });
}
