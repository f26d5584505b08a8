/** Rehearses a region failover on sealed machines beside the live cluster, which it does not touch. */
import { z } from "zod";
import { shortenSiteList, type SiteList } from "#core/cards/site-list.ts";
import { Blueprint, nodesWith } from "#core/cluster/cluster.ts";
import { describeCrossing } from "#core/cluster/nearest-regions.ts";
import type { PlanDetails } from "#core/run/plan.ts";
import type { HelpfulResult, PlanContext, Run } from "#core/run/playbook.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { formatDuration, joinWithAnd } from "#core/util/format.ts";
import { compose } from "#core/util/text.ts";
import {
  describeNewestBackups,
  readNewestBackups,
  planRestoredMachines,
} from "#playbooks/backups/steps/plan-restore.ts";
import { restoreData } from "#playbooks/backups/steps/restore-data.ts";
import { readRestoreReport } from "#playbooks/backups/steps/restore-report.ts";
import { listVisitStates, visitSites } from "#playbooks/backups/steps/restore-sites.ts";
import { joinLines, joinSentences } from "#playbooks/steps/join-text.ts";
import { firstOf, loadAppliedBlueprint, loadAppliedCluster } from "#playbooks/steps/load-cluster.ts";
import { chooseRegions } from "#playbooks/steps/machines/choose-regions.ts";
import { configure } from "#playbooks/steps/setup/configure.ts";
import { findLastRegionDrill, type RegionDrill } from "./drill-record.ts";
import {
  chooseGenerationNumber,
  createGeneration,
  deleteGeneration,
  listGenerationMachines,
  priceMachines,
  registerGeneration,
  sealBlueprint,
  sumPrices,
} from "./generations.ts";
import { inGeneration } from "./in-generation.ts";
import { refuseOwnRegion, requireBackups } from "./plan-failover.ts";
import { planRelease, releaseRecords, reportRelease } from "#playbooks/steps/dns/release-records.ts";
import { findGenerationRelease } from "./generation-release.ts";

/** Linode charges by the hour, and reaches the monthly price after 28 days. */
const hoursInPrice = 28 * 24;

/** @throws OpsError `no_backups` or `bad_region` */
async function chooseBlueprint(context: PlanContext, name: string, region: string | undefined): Promise<Blueprint> {
  const cluster = await loadAppliedCluster(context.services, name);
  const backups = await requireBackups(context.services, name);
  refuseOwnRegion(cluster.blueprint, region);
  const { regions } = await chooseRegions(context, cluster.blueprint, backups.region, region);
  return sealBlueprint(cluster, { regions, generation: await chooseGenerationNumber(context, cluster.blueprint) });
}

const listLeftovers = async ({ services }: PlanContext, name: string) =>
  (await services.clusters.generations.list(name)).filter(({ state }) => state === "drill");

export async function planRegionDrill(context: PlanContext, name: string, region?: string): Promise<PlanDetails> {
  const { services } = context;
  const blueprint = await chooseBlueprint(context, name, region);
  const [from, to] = [(await loadAppliedBlueprint(services, name)).regions.cluster, blueprint.regions.cluster];
  const newest = describeNewestBackups(
    await readNewestBackups(services, await requireBackups(services, name), context),
  );
  const { creates, warnings, explanation, usualSeconds } = await planRestoredMachines(context, blueprint);
  const leftovers = await listLeftovers(context, name);
  const left = await Promise.all(leftovers.map((one) => listGenerationMachines(context, one)));
  const release = await findGenerationRelease(
    context,
    name,
    leftovers.map((one) => one.blueprint),
  );
  const monthlyUsd = sumPrices(creates);
  return planRelease(context, release, {
    input: { cluster: name, mode: "region", region: to },
    risk: "reversible",
    summary: compose`Builds a copy of ${name} in ${to}, with admin1 in ${blueprint.regions.admin}, restores and visits all sites there, and then deletes the copy. ${newest}`,
    impact:
      "None. The sites' DNS records stay as they are, and the copy runs no job, sends no mail and makes no backup.",
    cost: `${monthlyUsd === null ? "an unknown amount" : `$${(monthlyUsd / hoursInPrice).toFixed(2)}`} for each hour or part of an hour`,
    creates,
    deletes: await priceMachines(context, left.flat()),
    warnings: [
      ...describeCrossing(await services.cloud.regions(context), from, to, "the copy of the sites"),
      ...warnings,
    ],
    omitsAddressWarning: true,
    explanation,
    usualSeconds: (await findLastRegionDrill(services, name))?.seconds ?? usualSeconds,
  });
}

const Beginning = z.object({ blueprint: Blueprint, leftovers: z.array(Blueprint) });

export async function drillRegion(run: Run, name: string, region?: string): Promise<HelpfulResult> {
  const step = { name: "begin", title: "Choose the regions", value: Beginning };
  const { blueprint, leftovers } = await run.step(step, async (context) => {
    const value = {
      leftovers: (await listLeftovers(context, name)).map((generation) => generation.blueprint),
      blueprint: await chooseBlueprint(context, name, region),
    };
    await registerGeneration(context, "drill", value.blueprint);
    return { sentence: `${value.blueprint.regions.cluster}, with admin1 in ${value.blueprint.regions.admin}.`, value };
  });

  const released =
    leftovers.length === 0
      ? null
      : await releaseRecords(run, (context) => findGenerationRelease(context, name, leftovers));
  const outcome = await run
    .parallel(leftovers, (leftover) => deleteGeneration(run, leftover))
    .then(() => rehearse(run, blueprint))
    .catch(keepExpected);
  const cleanup = await deleteGeneration(run, blueprint, { isCleanup: true }).catch(keepExpected);
  const remains =
    cleanup instanceof OpsError &&
    `The drill's machines cost money until /cluster delete-retired ${name} deletes them: ${cleanup.message}`;
  if (outcome instanceof OpsError) {
    throw new OpsError({
      ...toFailure(outcome),
      state: `${name} was not touched. ${remains || "The drill's machines are deleted."}`,
      hint: `A real failover may fail in the same way. Fix the cause, then run /cluster drill ${name} region ${blueprint.regions.cluster} again.`,
    });
  }
  const result = reportRelease(outcome.result, released);
  const list = { ...outcome.list, lines: result.text?.split("\n") ?? [] };
  if (remains === false) return shortenSiteList(result, list);
  const next = [{ command: `/cluster delete-retired ${name}`, label: "Delete its machines" }];
  return shortenSiteList({ ...result, ok: false, verdict: joinSentences(result.verdict, remains), next }, list);
}

/** Rethrows errors of the bot itself, which later resumes this run with the same machines. */
function keepExpected(error: unknown): OpsError {
  if (error instanceof OpsError) return error;
  throw error;
}

/** Returns Unix time in seconds. */
const noteTime = (run: Run, name: string): Promise<number> =>
  run.step({ name: `time of ${name}`, title: `Note the time of the ${name}`, value: z.int() }, () =>
    Promise.resolve({ sentence: "Noted.", value: Math.round(run.services.clock.now() / 1000) }),
  );

interface Rehearsal {
  readonly result: HelpfulResult;
  readonly list: SiteList;
}

async function rehearse(outer: Run, blueprint: Blueprint): Promise<Rehearsal> {
  const { name, regions } = blueprint;
  const run = inGeneration(outer, blueprint);
  const begunAt = await noteTime(run, "start");
  const cluster = await createGeneration(outer, blueprint, "none");
  let filledAt = begunAt;
  const fill = async () => {
    filledAt = await noteTime(run, "restore");
    await restoreData(run, cluster, { id: run.id, moment: "latest" });
  };
  await configure(run, cluster, { fill });
  const nodes = {
    databases: nodesWith(cluster, "db"),
    storage: nodesWith(cluster, "nfs"),
    web: firstOf(cluster, "web"),
  };
  const reports = await readRestoreReport(run, cluster, nodes);
  const visits = await visitSites(run, cluster, []);
  const endedAt = await noteTime(run, "end");

  const measured: RegionDrill = {
    region: regions.cluster,
    seconds: endedAt - begunAt,
    restoreSeconds: endedAt - filledAt,
  };
  const incomplete = reports.filter(({ problem }) => problem !== null);
  const failed = [
    ...incomplete.map((report) => report.name),
    ...visits.filter(({ isFine }) => !isFine).map(({ site }) => site),
  ];
  const details = {
    table: { columns: ["site", "answer"], rows: visits.map(({ site, answer }) => [site, answer]) },
    data: { ...measured, sites: visits.map(({ site, isFine }) => ({ site, ok: isFine })) },
  };
  const list = listVisitStates(cluster, visits, reports);
  if (failed.length > 0) {
    const result: HelpfulResult = {
      ...details,
      ok: false,
      verdict: `${joinWithAnd([...new Set(failed)])} would not be recovered in ${regions.cluster}.`,
      text: joinLines(
        ...incomplete.map((report) => `${report.name}: ${report.problem}`),
        "In a drill, sites cannot reach anything outside the cluster.",
      ),
      next: [{ command: `/backup status ${name}`, label: "Show the backups" }],
    };
    return { result, list };
  }
  const [all, restore] = [measured.seconds, measured.restoreSeconds].map((seconds) => formatDuration(seconds * 1000));
  const verdict = `All sites of ${name} answered in ${regions.cluster} after ${all}, of which the restore took ${restore}.`;
  return { result: { ...details, ok: true, verdict }, list };
}
