import { z } from "zod";
import { convergeNode, interruptible, observeValue, readFact } from "#cluster/observation/query-node.ts";
import { clockState } from "#cluster/machine/ops/facts/clock.ts";
import { watchedDeadlineMs } from "#cluster/machine/ops/watch-progress.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import { OpsError } from "#core/util/errors.ts";
import { backupNotes } from "#features/backups/ops/facts/backup-notes.ts";
import { startedBackup } from "#features/backups/ops/started-backup.ts";
import { findBackupRange } from "#playbooks/steps/backups/backup-range.ts";
import { isBackedUp } from "#playbooks/steps/backups/last-backup.ts";

/** Backs up the standby's tables after a change that is in no binary log. Returns what restores lack, if that fails. */
export function renewDatabaseBackup(run: Run, cluster: Cluster): Promise<string> {
  return run.step({ name: "renew backup", title: "Back up the databases", value: z.string() }, async (context) => {
    if (!(await isBackedUp(context, cluster.blueprint.name))) return { sentence: "Backups are off.", value: "" };
    const made = await observeValue(context, () => copyDatabases(context, cluster, run.id));
    if (made.known)
      return { sentence: "A restore to any later time will include the new rows.", value: "", changed: 1 };
    return {
      sentence: made.why,
      value: "The backup failed, so until the next backup, a restore would bring back the old rows.",
    };
  });
}

async function copyDatabases(context: PlanContext, cluster: Cluster, runId: string): Promise<void> {
  const { node } = await findBackupRange(context, cluster, "databases");
  // The note has the time of the active database, whose clock may be a little behind.
  const until = Math.floor((await readFact(context, cluster, node, clockState)).at / 1000) - 1;
  let problem: string | null | undefined;
  // The first start may join a backup that began earlier.
  for (const attempt of [1, 2]) {
    const item = desiredItem(startedBackup, { job: "copies", until, id: `${runId}-${until}-${attempt}` });
    await convergeNode(interruptible(context), cluster, node, item, watchedDeadlineMs);
    const { copies } = await readFact(context, cluster, node, backupNotes);
    if ((copies?.until ?? 0) >= until) return;
    problem = copies?.problem;
  }
  throw new OpsError({
    code: "backup_failed",
    node: node.name,
    message: problem ?? `${node.name} has made no backup.`,
    hint: `See /backup status ${cluster.blueprint.name}.`,
  });
}
