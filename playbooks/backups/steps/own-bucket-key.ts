/** A new key for the operator's own bucket, from the file that `backup.credentials` names. */
import type { BackupAccess } from "#core/cluster/backup-access.ts";
import { plannedNodes, type Blueprint, type Cluster } from "#core/cluster/cluster.ts";
import type { StorageKey } from "#core/cluster/object-storage.ts";
import type { Plan } from "#core/run/plan.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { sha256 } from "#core/util/hash.ts";
import { findNewBucketKey } from "./read-backups.ts";
import { updateBackups } from "./switch-on-backups.ts";

const operation = "bucket key";

/** Tells keys apart in a plan, and shows nothing of them. */
const fingerprint = ({ accessKey, secretKey }: StorageKey): string =>
  sha256(`${accessKey}\n${secretKey.reveal()}`).slice(0, 8);

/**
 * Returns the stored access and that with the new key; `null` if there is no new key.
 * @throws OpsError if the storage refuses the new key
 */
async function checkNewKey(context: PlanContext, blueprint: Blueprint) {
  const stored = await context.services.vault.backups.read(blueprint.name);
  const renewed = stored && findNewBucketKey(context.services, blueprint, stored);
  if (stored === null || renewed === null) return null;
  await tryKey(context, blueprint.name, renewed);
  return { stored, renewed };
}

async function tryKey(context: PlanContext, name: string, { endpoint, buckets }: BackupAccess): Promise<void> {
  const storage = await context.services.cloud.openObjectStorage(endpoint, buckets.databases);
  try {
    await Array.fromAsync(storage.listVersions(buckets.databases.bucket, "databases/keys/", context));
  } catch (error) {
    const { code, message } = toFailure(error);
    throw new OpsError({
      code,
      message: `The new key in the “backup.credentials” file of ${name} does not work. ${message}`,
      state: "Backups continue with the old key.",
      hint: "Correct that file, reload Nonet, and run the command again.",
      cause: error,
    });
  }
}

/** What a new key adds to the plan of a build. */
export async function planBucketKey(
  context: PlanContext,
  blueprint: Blueprint,
): Promise<Required<Pick<Plan, "explanation" | "changes">>> {
  const found = await checkNewKey(context, blueprint);
  if (found === null) return { explanation: [], changes: [] };
  const { bucket } = found.stored.buckets.databases;
  const [have, want] = [fingerprint(found.stored.buckets.databases), fingerprint(found.renewed.buckets.databases)];
  return {
    explanation: [`Backups use the new key of the bucket ${bucket}. Revoke the old key once this build has ended.`],
    changes: plannedNodes(blueprint)
      .filter(({ role }) => role === "db" || role === "nfs")
      .map(({ name }) => ({ node: name, operation, key: bucket, changes: [{ field: "fingerprint", have, want }] })),
  };
}

/** Gives the bot and the nodes the new key, if the plan has one. Returns the number of changes. */
export async function installBucketKey(run: Run, cluster: Cluster): Promise<number> {
  const planned = run.coverage?.plan?.changes.find((change) => change.operation === operation)?.changes[0]?.want;
  if (planned === undefined) return 0;
  await run.step({ name: "bucket key", title: "Store the new key of the bucket" }, async (context) => {
    const found = await checkNewKey(context, cluster.blueprint);
    if (found === null) return { sentence: "Nonet already uses the key of that file." };
    if (fingerprint(found.renewed.buckets.databases) !== planned)
      return { sentence: "The key has changed again since the plan, so it is left to the next build." };
    await run.services.vault.backups.save(cluster.blueprint.name, found.renewed);
    return { sentence: "The object storage accepts the new key.", changed: 1 };
  });
  await updateBackups(run, cluster, "new bucket key", "Install the key of the bucket");
  return 1;
}
