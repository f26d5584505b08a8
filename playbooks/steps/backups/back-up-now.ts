import { nodesWith, type Cluster } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import { convergeNode, interruptible, observeValue, readFact } from "#cluster/observation/query-node.ts";
import { clockState } from "#cluster/machine/ops/facts/clock.ts";
import { startedBackup } from "#features/backups/ops/started-backup.ts";
import { backupSources, findBackupRange, type BackupSource } from "./backup-range.ts";
import { watchedDeadlineMs } from "#cluster/machine/ops/watch-progress.ts";

/**
 * How often a backup job is started at most. A job that began before the requested time may have to finish first, and
 * only the next job covers that time.
 */
const maxAttempts = 3;

/**
 * Brings the backups up to a Unix time in seconds, or up to now, unless they already reach that far.
 * @throws OpsError `backup_failed`
 */
export function backUpNow(run: Run, cluster: Cluster, source: BackupSource, wanted: number | "now"): Promise<void> {
  return run.step({ name: `back up ${source}`, title: `Back up the ${source}` }, (context) =>
    extendBackups(context, cluster, source, { wanted, runId: run.id }),
  );
}

/** Brings the backups up to the time `wanted`, like `backUpNow`, but inside a step that is already running. */
export async function extendBackups(
  context: PlanContext,
  cluster: Cluster,
  source: BackupSource,
  { wanted, runId }: { readonly wanted: number | "now"; readonly runId: string },
) {
  const until = wanted === "now" ? await readNodeTime(context, cluster, source) : wanted;
  let failures: readonly string[] = [];

  for (let attempt = 0; ; attempt += 1) {
    const range = await findBackupRange(context, cluster, source);
    if ((range.until ?? 0) >= until * 1000) {
      if (attempt === 0) return { sentence: `The backup of the ${source} was already up to date.`, changed: 0 };
      return { sentence: `Backed up the ${source}.`, changed: 1 };
    }
    if (attempt === maxAttempts) throw backupFailedError(cluster, source, range.problem ?? failures.at(-1) ?? "");

    failures = await runBackupJob(context, cluster, source, { until, id: `${runId}-${attempt}` });
  }
}

/**
 * Starts the backup job on both nodes of the pair, which decide by themselves which of them does the work. Returns the
 * reasons of any failures.
 */
export async function runBackupJob(
  context: PlanContext,
  cluster: Cluster,
  source: BackupSource,
  { until, id }: { readonly until: number; readonly id: string },
): Promise<string[]> {
  const { role, job } = backupSources[source];
  const item = desiredItem(startedBackup, { job, until, id });
  const replies = await Promise.all(
    nodesWith(cluster, role).map((node) =>
      observeValue(context, () => convergeNode(interruptible(context), cluster, node, item, watchedDeadlineMs)),
    ),
  );
  return replies.flatMap((reply) => (reply.known ? [] : [reply.why]));
}

/** Unix time in seconds by the node's clock, which also dates the backups. */
async function readNodeTime(context: PlanContext, cluster: Cluster, source: BackupSource): Promise<number> {
  const { node } = await findBackupRange(context, cluster, source);
  const { at } = await readFact(context, cluster, node, clockState);
  return Math.floor(at / 1000);
}

const backupFailedError = ({ blueprint: { name } }: Cluster, source: BackupSource, why: string): OpsError =>
  new OpsError({
    code: "backup_failed",
    message: `Could not back up the ${source}. ${why}`.trim(),
    state: "The live site is unchanged.",
    hint:
      `See /backup status ${name}. ` +
      "Restoring to an earlier time needs no new backup, unless it replaces the live site.",
  });
