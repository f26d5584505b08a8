import { z } from "zod";
import { BackupCleaning, backupCleaningSnapshot } from "#features/backups/cleaning-record.ts";
import { applyRetention } from "#features/backups/retention.ts";
import { resolveBackupSettings } from "#core/settings/backups.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { pluralize } from "#core/util/format.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import { playbook, type PlanContext, type Run } from "#core/run/playbook.ts";
import { queryRole, readFact } from "#cluster/observation/query-node.ts";
import { backupDeletion, storedSnapshots } from "#features/backups/ops/backup-cleaning.ts";
import { pairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import { convergeStep } from "../steps/converge-step.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { findNode, loadCluster } from "../steps/load-cluster.ts";
import { activeNodeOf } from "../steps/pair/active-nodes.ts";

/** Enough to list ten thousand snapshots. */
const listMs = 10 * minuteMs;

/** @throws OpsError `no_standby` */
async function findStandby(context: PlanContext, cluster: Cluster, role: "db" | "nfs"): Promise<Node> {
  const replies = await queryRole(context, cluster, role, { status: pairStatus });
  const standby = replies.find(({ node, status }) => {
    const active = activeNodeOf(status);
    return active !== undefined && active !== node.name;
  });
  if (standby !== undefined) return standby.node;

  const { name } = cluster.blueprint;
  const kind = role === "db" ? "database" : "storage node";
  throw new OpsError({
    code: "no_standby",
    message: `No ${kind} of ${name} is available as a standby to prune the backups; the active node is serving visitors.`,
    state: "No backup was deleted.",
    hint: `/cluster status ${name} shows what is wrong with the pair. Nonet retries automatically.`,
  });
}

/**
 * Has the standby nodes prune expired backups and verify a part of the rest. Nonet starts it each week and collects
 * the result later, so the cluster may be changed in the meantime.
 */
export const backupClean = playbook({
  name: "backup clean",
  input: clusterInput.extend({ part: z.string().regex(/^[1-4]\/4$/) }),
  risk: "reversible",
  async run(run, { cluster: name, part }) {
    const cluster = await loadCluster(run.services, name);
    const chosen = await selectExpired(run, cluster);

    for (const kind of ["databases", "files"] as const) {
      const { node, forgotten: forget } = chosen[kind];
      const item = desiredItem(backupDeletion, { kind, id: run.id, forget, part });
      const step = { name: `clean ${kind}`, title: `Start pruning the backups of the ${kind}` };
      await convergeStep(run, cluster, findNode(cluster, node), step, item);
    }

    const nodes = `${chosen.databases.node} and ${chosen.files.node}`;
    return { ok: true, verdict: `${nodes} are pruning the backups of ${name}; /backup status shows the result` };
  },
});

function selectExpired(run: Run, cluster: Cluster): Promise<BackupCleaning> {
  const { clock, snapshots } = run.services;
  return run.step({ name: "choose", title: "Select expired backups", value: BackupCleaning }, async (context) => {
    const now = Math.floor(clock.now() / 1000);
    const db = await findStandby(context, cluster, "db");
    const nfs = await findStandby(context, cluster, "nfs");
    const databaseSnapshots = await readFact(context, cluster, db, storedSnapshots("databases"), listMs);
    const fileSnapshots = await readFact(context, cluster, nfs, storedSnapshots("files"), listMs);

    const { keep } = resolveBackupSettings(cluster.blueprint);
    const databases = applyRetention(databaseSnapshots, keep, now);
    // Each copy of the databases needs the files of its moment.
    const files = applyRetention(fileSnapshots, keep, now, databases.moments);

    const value: BackupCleaning = {
      run: run.id,
      from: clock.now(),
      moments: [...databases.moments],
      databases: { node: db.name, forgotten: [...databases.forgotten] },
      files: { node: nfs.name, forgotten: [...files.forgotten] },
    };
    // Stored before anything is deleted, so that the bot can tell its own deletions from those of others.
    await snapshots.keep(cluster.blueprint.name, backupCleaningSnapshot, value);

    const expired = databases.forgotten.length + files.forgotten.length;
    const total = databaseSnapshots.length + fileSnapshots.length;
    return { sentence: `${pluralize(expired, "snapshot")} of ${total} will be deleted.`, value };
  });
}
