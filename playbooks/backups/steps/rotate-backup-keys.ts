import { useNewStorageKey } from "#core/cluster/new-storage-key.ts";
import { z } from "zod";
import type { Cluster } from "#core/cluster/cluster.ts";
import { nodeStep, type Run } from "#core/run/playbook.ts";
import { createSheetPassword } from "#core/cluster/recovery-sheet.ts";
import { repositoryItem } from "#features/backups/ops/backup-repository.ts";
import { firstOf } from "#playbooks/steps/load-cluster.ts";
import { bucketNames, createBucketKeys, revokeOtherKeys } from "./backup-buckets.ts";
import { convergeStep } from "#playbooks/steps/converge-step.ts";
import { updateBackups } from "./switch-on-backups.ts";

const pairs = [
  { role: "db", kind: "databases" },
  { role: "nfs", kind: "files" },
] as const;

/**
 * Rotates the bucket keys and the nodes' backup password, so that a copy of a node's files opens no new backup.
 * Backups continue meanwhile, and the recovery sheet stays valid.
 */
export async function rotateBackupKeys(run: Run, cluster: Cluster): Promise<void> {
  const hasBackups = await generateKeys(run, cluster.blueprint.name);
  if (!hasBackups) return;

  await updateBackups(run, cluster, "new backup keys", "Install the new backup keys");
  await removeOldPassword(run, cluster);
  await revokeOldKeys(run, cluster.blueprint.name);
}

/** Returns whether the cluster has backups. */
function generateKeys(run: Run, name: string): Promise<boolean> {
  const { vault } = run.services;
  const step = { name: "backup keys", title: "Rotate the backup keys", value: z.boolean() };
  return run.step(step, async (context) => {
    const access = await vault.backups.read(name);
    if (access === null) return { sentence: "There are no backups.", value: false };

    const { region, buckets } = access;
    const renewed = region === null ? buckets : await createBucketKeys(context, region, bucketNames(access));
    await vault.backups.save(name, { ...access, buckets: renewed, nodePassword: createSheetPassword() });

    const sentence =
      region === null
        ? `Generated a new backup password. To rotate the key of your own bucket, write a new key into the “backup.credentials” file, reload Nonet, and run /cluster build ${name}.`
        : "Generated new backup keys; the old ones stay valid until no node needs them.";
    return { sentence, value: true, changed: 1 };
  });
}

async function removeOldPassword(run: Run, cluster: Cluster): Promise<void> {
  await run.parallel(pairs, async ({ role, kind }) => {
    const node = firstOf(cluster, role);
    const access = await run.services.vault.backups.read(cluster.blueprint.name);
    if (access === null) return;

    const step = nodeStep(node, "old backup password", "Remove the old backup password");
    await convergeStep(run, cluster, node, step, repositoryItem(access, kind, true));
  });
}

/**
 * Gives the buckets new keys for new machines, and waits until they work. The old keys stay valid until `revokeOldKeys`. The backup
 * password stays: removing the old one needs a lock on the repository, which a node that has lost its power may hold.
 */
export function addBucketKeys(run: Run, name: string): Promise<void> {
  const { vault, cloud, clock } = run.services;
  return run.step({ name: "bucket keys", title: "Create new bucket keys" }, async (context) => {
    const access = await vault.backups.read(name);
    if (access === null || access.region === null) return { sentence: "Your own bucket keeps its key." };

    const buckets = await createBucketKeys(context, access.region, bucketNames(access));
    for (const key of Object.values(buckets)) {
      const storage = await cloud.openObjectStorage(access.endpoint, key);
      await useNewStorageKey(clock, context, () => Array.fromAsync(storage.listVersions(key.bucket, "keys/", context)));
    }
    await vault.backups.save(name, { ...access, buckets });
    return { sentence: "Only the new machines get the new keys.", changed: 1 };
  });
}

/** Revokes all keys of the buckets but the current ones. */
export function revokeOldKeys(run: Run, name: string): Promise<void> {
  return run.step({ name: "old backup keys", title: "Revoke the old bucket keys" }, async (context) => {
    const access = await run.services.vault.backups.read(name);
    if (access === null || access.region === null)
      return { sentence: "Nonet cannot revoke the key of your own bucket." };

    await revokeOtherKeys(context, access);
    return { sentence: "Revoked the old bucket keys.", changed: 1 };
  });
}
