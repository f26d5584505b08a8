import { z } from "zod";
import { observeValue } from "#cluster/observation/query-node.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import { findBuiltCluster } from "#core/run/built-cluster.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import { formatAgo } from "#core/util/format.ts";
import { joinSentences } from "../join-text.ts";
import { extendBackups, runBackupJob } from "./back-up-now.ts";
import { findBackupRange, type BackupSource } from "./backup-range.ts";

const sources: readonly BackupSource[] = ["databases", "files"];

/**
 * Whether a cluster has backups that may be extended. `false` while the cluster is being restored, because its backups
 * then hold more data than its nodes.
 */
export async function isBackedUp({ services }: PlanContext, name: string): Promise<boolean> {
  const access = await services.vault.backups.read(name);
  return access !== null && access.restoring?.until !== null;
}

const describeLoss = (source: BackupSource): string =>
  `A restore will lack what was written to the ${source} since their last regular backup.`;

async function findRange(context: PlanContext, cluster: Cluster | undefined, source: BackupSource) {
  return cluster && valueIfKnown(await observeValue(context, () => findBackupRange(context, cluster, source)));
}

/** Says, for the plan of a run that deletes a cluster, how recent its backups will be. Empty if it has no backups. */
export async function describeLastBackup(context: PlanContext, name: string): Promise<string> {
  if (!(await isBackedUp(context, name))) return "";
  const cluster = await findBuiltCluster(context.services, name);
  const describe = async (source: BackupSource) => {
    const range = await findRange(context, cluster, source);
    if (range === undefined) return `No node can make a last backup of the ${source}. ${describeLoss(source)}`;
    const left =
      range.until === null
        ? "there is no backup yet"
        : `the newest backup so far is from ${formatAgo(Math.max(0, context.services.clock.now() - range.until))}`;
    return `The ${source} will be backed up one last time; ${left}.`;
  };
  return joinSentences(...(await Promise.all(sources.map(describe))));
}

/**
 * Backs up databases and files before a cluster is deleted. Returns sentences about what the backups lack; empty if
 * they are complete. The caller decides what a failed backup means.
 */
export async function makeLastBackup(run: Run, name: string): Promise<string> {
  const losses = await run.parallel(sources, (source) =>
    run.step(
      { name: `last backup of ${source}`, title: `Back up the ${source}`, value: z.string() },
      async (context) => {
        const cluster = await findBuiltCluster(run.services, name);
        const made =
          cluster &&
          (await observeValue(context, () =>
            extendBackups(context, cluster, source, { wanted: "now", runId: run.id }),
          ));
        if (made?.known === true) return { ...made.value, value: "" };
        return { sentence: made?.why ?? "The cluster is not completely built.", value: describeLoss(source) };
      },
    ),
  );
  return joinSentences(...losses);
}

/**
 * Milliseconds that the backup of the binary logs may take. A pair must get its standby back even while the object
 * storage is unreachable.
 */
const logBackupMs = 120_000;

/**
 * Backs up the binary logs before a database node loses its disks. Its peer may have been cloned recently, and then has
 * no logs from before the clone. A failed backup does not stop the run.
 */
export async function backUpBinaryLogs(context: PlanContext, cluster: Cluster, id: string): Promise<void> {
  if (!(await isBackedUp(context, cluster.blueprint.name))) return;
  const limited = { ...context, signal: AbortSignal.any([context.signal, AbortSignal.timeout(logBackupMs)]) };
  const until = Math.floor(context.services.clock.now() / 1000);
  await observeValue(context, async () => {
    // Two rounds, because the active database uploads its binary log only after the standby's upload has left a gap.
    for (const round of [1, 2]) await runBackupJob(limited, cluster, "databases", { until, id: `${id}-${round}` });
  });
}
