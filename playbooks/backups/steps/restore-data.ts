import { z } from "zod";
import { convergeNode, readFact } from "#cluster/observation/query-node.ts";
import type { Cluster, Node, PairRole } from "#core/cluster/cluster.ts";
import type { RestoringCluster } from "#core/cluster/backup-access.ts";
import type { RecoveryPoint } from "#core/cluster/generation.ts";
import { OpsError } from "#core/util/errors.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { compose } from "#core/util/text.ts";
import { asExactTime } from "#core/util/spans.ts";
import { desiredItem, type DesiredItem } from "#core/cluster/operation.ts";
import { nodeStep, type PlanContext, type Run, type StepName } from "#core/run/playbook.ts";
import { loadedDatabases } from "#features/backups/ops/loaded-databases.ts";
import { restoredDatabases, restoredPoint, RestoredPoint } from "#features/backups/ops/restored-databases.ts";
import { restoredBackupStart, restoredStorage } from "#features/backups/ops/restored-files.ts";
import { findActiveNode } from "#playbooks/steps/pair/active-nodes.ts";
import { toStepOutcome } from "#playbooks/steps/converge-step.ts";
import { findNode } from "#playbooks/steps/load-cluster.ts";
import { requireBackupAccess } from "./read-backups.ts";
import { explainRestoreFailure, lacksRestorePoint } from "./restore-failure.ts";
import { watchedDeadlineMs } from "#cluster/machine/ops/watch-progress.ts";

type RestoreTarget = Pick<RestoringCluster, "id" | "moment">;

/** The restore point of the databases, and how far databases and files reach together. */
export type RestoredData = RestoredPoint & { readonly recoveryPoint: RecoveryPoint };

/** Restores the data of all sites to databases and storage that are still empty. */
export async function restoreData(run: Run, cluster: Cluster, { id, moment }: RestoreTarget): Promise<RestoredData> {
  const db = await findActive(run, cluster, "db");
  const nfs = await findActive(run, cluster, "nfs");
  const server = (running: boolean) => desiredItem(restoredDatabases, { moment, id, running, skipsDamaged: true });

  // Only this shows whether the backups have that time. Until then the storage stays empty, so that another one can be chosen.
  await restoreStep(
    run,
    cluster,
    db,
    nodeStep(db, "restore databases", "Start a temporary server from the backups"),
    server(true),
  );

  const databases = loadDatabases(run, cluster, db).then(async (point) => {
    await restoreStep(
      run,
      cluster,
      db,
      nodeStep(db, "end second server", "Delete the temporary server"),
      server(false),
    );
    return point;
  });
  const files = restoreStorage(run, cluster, nfs, moment);
  await run.parallel<Promise<unknown>, unknown>([databases, files], (lane) => lane);
  const point = await databases;
  return { ...point, recoveryPoint: { databases: point.until, position: point.position ?? "", files: await files } };
}

const outcomes = { changed: "Done.", unchanged: "This was already done." };

/** Restores the files of all sites, and returns the second at which their backup began. */
async function restoreStorage(run: Run, cluster: Cluster, nfs: Node, moment: RestoreTarget["moment"]): Promise<number> {
  const value = z.object({ began: z.int() });
  const { began } = await run.step(
    { ...nodeStep(nfs, "restore files", "Restore the files"), value },
    async (context) => {
      const result = await convergeData(
        context,
        cluster,
        nfs,
        desiredItem(restoredStorage, { moment, restored: true }),
      );
      return {
        ...toStepOutcome(result, outcomes),
        value: { began: await readFact(context, cluster, nfs, restoredBackupStart) },
      };
    },
  );
  return began;
}

async function restoreStep(run: Run, cluster: Cluster, node: Node, step: StepName, item: DesiredItem): Promise<void> {
  await run.step(step, async (context) => {
    const result = await convergeData(context, cluster, node, item);
    return toStepOutcome(result, outcomes);
  });
}

async function convergeData(context: PlanContext, cluster: Cluster, node: Node, item: DesiredItem) {
  const { name } = cluster.blueprint;
  try {
    return await convergeNode(context, cluster, node, item, watchedDeadlineMs);
  } catch (error) {
    const failure = explainRestoreFailure(error, {
      state: "The machines are built, but do not serve any site yet. The restore continues on them.",
      formatCommand: (time) => `/cluster restore ${name} time="${time}"`,
    });
    if (lacksRestorePoint(failure)) await allowOtherTime(context, name);
    throw failure;
  }
}

async function allowOtherTime({ services }: PlanContext, cluster: string): Promise<void> {
  const { restoring, ...access } = await requireBackupAccess(services, cluster);
  if (restoring !== undefined)
    await services.vault.backups.save(cluster, { ...access, restoring: { ...restoring, isRefused: true } });
}

/** Finds the active node of a new pair, as one step. */
async function findActive(run: Run, cluster: Cluster, role: Extract<PairRole, "db" | "nfs">): Promise<Node> {
  const title = `Find the active ${role} node`;
  const name = await run.step({ name: `active ${role}`, title, value: z.string() }, async (context) => {
    const found = await findActiveNode(context, cluster, role);
    if (found !== undefined) return { sentence: `${found.name} is active.`, value: found.name };
    throw new OpsError({
      code: "no_active_node",
      message: `Neither ${role} node is active, or their state is unknown.`,
      state: "Nothing was loaded.",
      hint: `/cluster status ${cluster.blueprint.name} shows why. Then run the same command again.`,
    });
  });
  return findNode(cluster, name);
}

/** Replaces the sites' data on the active database and compares it with the backups. The standby replicates it. */
function loadDatabases(run: Run, cluster: Cluster, db: Node): Promise<RestoredPoint> {
  const step = { ...nodeStep(db, "load databases", "Load the databases of all sites"), value: RestoredPoint };
  return run.step(step, async (context) => {
    const point = await readFact(context, cluster, db, restoredPoint, 10 * minuteMs);
    if (point === null) {
      throw new OpsError({
        code: "no_second_server",
        node: db.name,
        message: "The temporary server with the restored databases is no longer running.",
        state: "The databases of the cluster are still empty.",
        hint: "Run the same command again; it starts that server again.",
      });
    }

    const accounts = `${cluster.blueprint.network.vlan}.%`;
    const load = desiredItem(loadedDatabases, { id: run.id, accounts, loaded: true });
    await convergeData(context, cluster, db, load);
    return {
      sentence: compose`Loaded the databases as of ${asExactTime(point.until * 1000)}.`,
      value: point,
      changed: 1,
    };
  });
}
