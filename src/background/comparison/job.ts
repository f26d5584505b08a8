import { z } from "zod";
import { compareDatabases, compareNamed, gentlePace } from "#cluster/database/checks/tables/compare-databases.ts";
import { explainFailure } from "#cluster/database/checks/tables/comparison-report.ts";
import { loadComparison, type TableComparison } from "#cluster/database/checks/tables/comparison.ts";
import { isInService, nodesWith, type Cluster } from "#core/cluster/cluster.ts";
import { activeRun } from "#core/monitoring/monitoring.ts";
import type { Services } from "#core/run/services.ts";
import { hourMs } from "#core/util/time-units.ts";
import type { FeatureContext } from "../feature.ts";

const recheckMs = 2 * 60_000;
/** Large tables that differ are read again only after so many times as long as that took. */
const rereadFactor = 10;
const attemptSnapshot = "weekly comparison";

/** When the job last began or failed, and how many `failures` it has had in a row. */
const ComparisonAttempt = z.object({ at: z.number(), failures: z.int(), why: z.string() });

export async function loadAttempt({ snapshots }: Services, cluster: string) {
  return ComparisonAttempt.safeParse((await snapshots.last(cluster, attemptSnapshot))?.facts).data;
}

/** After a week; after a day where something was wrong. */
function isDue(last: TableComparison | undefined, now: number): boolean {
  if (last === undefined) return true;
  const days = last.different.length + last.uncompared.length === 0 ? 7 : 1;
  return now - last.at >= days * 24 * hourMs;
}

/** Whether both databases are in service, and no run changes the cluster. */
export const isCalm = async (engine: FeatureContext["engine"], cluster: Cluster): Promise<boolean> =>
  nodesWith(cluster, "db").every(isInService) &&
  activeRun(await engine.monitorStore.changes(cluster.blueprint.name)) === undefined;

/** Compares gently when that is due. The first attempt, and one after a failure, waits for an hour. */
export function createComparisonJob({
  services,
  engine,
  signal,
}: Pick<FeatureContext, "services" | "engine" | "signal">): (cluster: Cluster) => Promise<void> {
  const { clock, snapshots } = services;
  const visiting = new Set<string>();

  const context = { services, signal, report: () => {} };
  const rechecks = new Map<string, { readonly listAt: number; readonly readAt: number }>();

  /** So that the alert ends soon after a repair by hand. */
  async function recheck(cluster: Cluster, last: TableComparison | undefined): Promise<void> {
    const began = clock.monotonic();
    const { listAt = 0, readAt = 0 } = rechecks.get(cluster.blueprint.name) ?? {};
    if (last === undefined || last.different.length === 0 || began < listAt || !(await isCalm(engine, cluster))) return;
    const pace = began < readAt ? null : gentlePace;
    const names = last.different.map(({ name }) => name);
    // The alert stays after a failure, and the daily comparison reports one that lasts.
    await compareNamed(context, cluster, names, pace).catch(() => {});
    const now = clock.monotonic();
    rechecks.set(cluster.blueprint.name, {
      listAt: now + recheckMs,
      readAt: pace === null ? readAt : now + rereadFactor * (now - began),
    });
  }

  async function visit(cluster: Cluster): Promise<void> {
    const { name } = cluster.blueprint;
    const keepAttempt = (failures: number, why: string) =>
      snapshots.keep(name, attemptSnapshot, { at: clock.now(), failures, why });
    const last = await loadComparison(services, name);
    if (!isDue(last, clock.now())) return recheck(cluster, last);
    const attempt = (await loadAttempt(services, name)) ?? { at: 0, failures: 0, why: "" };
    if (attempt.at === 0) return keepAttempt(0, "");
    const isResting = clock.now() - attempt.at < hourMs;
    if (isResting) return recheck(cluster, last);
    if (!(await isCalm(engine, cluster))) return;

    const failures = attempt.at > (last?.at ?? 0) ? attempt.failures : 0;
    await keepAttempt(failures, attempt.why);
    try {
      await compareDatabases(context, cluster, gentlePace);
    } catch (error) {
      if (!signal.aborted) await keepAttempt(failures + 1, explainFailure(error));
    }
  }

  return async (cluster) => {
    const { name } = cluster.blueprint;
    if (visiting.has(name)) return;
    visiting.add(name);
    await visit(cluster).finally(() => visiting.delete(name));
  };
}
