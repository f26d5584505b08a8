import { knownGapsSnapshot } from "#features/backups/stretches.ts";
import { z } from "zod";
import { backupRestartSnapshot } from "#core/cluster/backup-access.ts";
import { connectNode } from "#cluster/observation/query-node.ts";
import { resolveBackupSettings, type BackupLock } from "#core/settings/backups.ts";
import { nodesWith, type Blueprint, type Cluster, type Node } from "#core/cluster/cluster.ts";
import type { PlannedChange } from "#core/run/plan.ts";
import { nodeStep, runInSequence, type Run } from "#core/run/playbook.ts";
import { asProcedure } from "#core/cluster/converge.ts";
import { sh } from "#core/cluster/shell.ts";
import { backupStages } from "#features/backups/desired/backup.ts";
import { joinLines } from "#playbooks/steps/join-text.ts";
import { makeBuckets } from "./backup-buckets.ts";
import { findBackupPlace, findLeftBackups, type BackupPlace } from "./backup-place.ts";
import { convergeStep } from "#playbooks/steps/converge-step.ts";
import { tryLocks, unlockedWarning } from "./try-backup-locks.ts";

/** Options of the command that override the blueprint. */
export interface BackupChoice {
  readonly region?: string | undefined;
  readonly lock?: BackupLock | undefined;
}

/** Akamai TechDocs, "Object Storage pricing". */
export const storageUsd = 5;
export const storagePrice = `Linode's object storage costs $${storageUsd} a month for the whole account, including 250 GB, plus $0.02 for each extra GB`;

/** The nodes that store something in the backups. */
export const backupNodes = (cluster: Cluster): Node[] => [...nodesWith(cluster, "db"), ...nodesWith(cluster, "nfs")];

/** Describes the new backups for a plan. */
export function describeBackups({ region, own }: BackupPlace, lock: BackupLock): string {
  if (region === null) return `Backs up the databases and files of all sites, encrypted, to ${own.endpoint}.`;

  const protection =
    lock === "compliance" ? "nobody can delete them, not even the owner of the account" : "no node can delete them";
  return (
    `Backs up the databases and files of all sites, encrypted, to new buckets in ${region}. ` +
    `For 35 days ${protection}. ${storagePrice}.`
  );
}

/** The changes of a plan that switches backups on or off. */
export const backupChanges = (
  nodes: readonly Pick<Node, "name" | "role">[],
  { have, want }: { readonly have: string; readonly want: string },
): PlannedChange[] =>
  nodes
    .filter(({ role }) => role === "db" || role === "nfs")
    .map(({ name: node, role }) => ({
      node,
      operation: "backups",
      key: role === "db" ? "databases" : "files",
      changes: [{ field: "kept", have, want }],
    }));

export const lockOf = (blueprint: Blueprint, { lock }: BackupChoice): BackupLock =>
  lock ?? resolveBackupSettings(blueprint).lock;

/** What a person must do once backups are on. */
export const askForSheet = ({ name, declined = [] }: Blueprint): { readonly manualStep?: string } =>
  declined.includes("sheet")
    ? {}
    : {
        manualStep: `print the recovery sheet now and keep it elsewhere: nonet recovery-sheet ${name}. If Nonet is lost, nobody can read the backups without it.`,
      };

/** Switches backups on, from the first bucket to the first backup. Returns notes for the user. */
export async function switchOnBackups(run: Run, cluster: Cluster, choice: BackupChoice = {}): Promise<string> {
  const { name } = cluster.blueprint;
  await ensureBuckets(run, cluster.blueprint, choice);
  const isLocked = await verifyLocks(run, name);
  await beginBackups(run, cluster);

  return joinLines(
    "The first backups have started: a few GB take minutes, 100 GB take hours. " +
      `/backup status ${name} shows the progress.`,
    !isLocked && unlockedWarning,
  );
}

function ensureBuckets(run: Run, blueprint: Blueprint, choice: BackupChoice): Promise<void> {
  return run.step({ name: "backup buckets", title: "Create the backup buckets" }, async (context) => {
    const access = await run.services.vault.backups.read(blueprint.name);
    if (access !== null) return { sentence: "The buckets already exist." };

    const place = await findBackupPlace(context, blueprint, choice.region);
    const { vault, snapshots, clock } = run.services;
    if (findLeftBackups(await vault.backups.readIdle(blueprint.name), place) !== null)
      await snapshots.keep(blueprint.name, backupRestartSnapshot, { at: clock.now() });
    const { region, endpoint } = await makeBuckets(context, blueprint.name, place, lockOf(blueprint, choice));
    return {
      sentence: `Created buckets for databases, files and Nonet's own store in ${region ?? endpoint}.`,
      changed: 1,
    };
  });
}

/** Returns whether the locks hold, and records it if they do not. */
function verifyLocks(run: Run, name: string): Promise<boolean> {
  const { vault } = run.services;
  const step = { name: "backup locks", title: "Check that nodes cannot delete backups", value: z.boolean() };
  return run.step(step, async (context) => {
    const access = await vault.backups.read(name);
    if (access === null) throw new Error(`${name} has no backups`);
    if (await tryLocks(context, access)) return { sentence: "The storage refused the deletion.", value: true };

    await vault.backups.save(name, { ...access, lock: null });
    return { sentence: "A node's key can delete backups.", value: false };
  });
}

/** Sets the nodes up for backups and starts the first ones at once. */
export async function beginBackups(run: Run, cluster: Cluster): Promise<void> {
  await updateBackups(run, cluster, "backups", "Set up backups");
  await run.parallel(backupNodes(cluster), (node) => startFirstBackup(run, cluster, node));
}

/**
 * Updates the backup settings of databases and storage. The nodes of a pair take turns, because the first one creates
 * the repository.
 */
export async function updateBackups(run: Run, cluster: Cluster, name: string, title: string): Promise<void> {
  await run.parallel(["db", "nfs"] as const, (role) =>
    runInSequence(nodesWith(cluster, role), async (node) => {
      const backup = await run.services.vault.backups.read(cluster.blueprint.name);
      const stages = backup === null ? [] : backupStages(cluster, node, { backup });
      await convergeStep(run, cluster, node, nodeStep(node, name, title), asProcedure(stages));
    }),
  );
}

const emptyInput: AsyncIterable<Uint8Array> = {
  [Symbol.asyncIterator]: () => ({ next: () => Promise.resolve({ done: true, value: undefined }) }),
};

/** Both nodes of a pair get the command; the one whose turn it is makes the backup. */
const startFirstBackup = (run: Run, cluster: Cluster, node: Node): Promise<void> =>
  run.step(nodeStep(node, "first backup", "Start the first backup"), async ({ signal }) => {
    // The time without backups, or without a cluster, is a gap that people know of.
    const { snapshots, clock } = run.services;
    await snapshots.keep(cluster.blueprint.name, knownGapsSnapshot, { until: clock.now() });
    // The logs of databases follow their first copy.
    const job = node.role === "db" ? "copies" : "files";
    const start = sh`systemctl start --no-block ${`nonet-backup-${job}.service`}`;
    await connectNode(run, cluster, node).pipe(start, emptyInput, { signal, deadlineMs: 60_000 });
    return { sentence: "The backup continues in the background.", changed: 1 };
  });
