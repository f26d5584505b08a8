import { readCleaning } from "#features/backups/care/cleaning.ts";
import { findDeletions } from "#features/backups/care/deletions.ts";
import { readMemory, repositories, type Repository } from "#features/backups/care/memory.ts";
import { listObjects } from "#features/backups/care/stored-objects.ts";
import type { BackupAccess } from "#core/cluster/backup-access.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { useNewStorageKey, withUnlimitedKey } from "#core/cluster/new-storage-key.ts";
import type { ObjectStorage } from "#core/cluster/object-storage.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { readBackupCare } from "./read-backups.ts";

/** Parallel requests; an endpoint accepts 750 a second. */
const concurrency = 8;

/**
 * Finds when somebody began to delete or replace backups, as Unix time in milliseconds; `null` if nobody has. The bot
 * checks for that only once a day, so the buckets are searched for what has happened since.
 */
export async function findFirstDeletion(context: PlanContext, cluster: string): Promise<number | null> {
  const { services } = context;
  const care = await readBackupCare(services, cluster);
  const access = await services.vault.backups.read(cluster);
  if (access === null) return null;
  if (care?.deletedSince) return care.deletedSince * 1000;

  const memory = await readMemory(services.snapshots, cluster);
  // Before the bot's first inspection, nobody knows who did what.
  if (memory.judgedUntil === 0) return null;

  const cleaning = await readCleaning({ services, cluster, memory });
  const perRepository = await Promise.all(
    repositories.map(async (kind) => {
      const storage = await services.cloud.openObjectStorage(access.endpoint, access.buckets[kind]);
      const { objects } = await listObjects(storage, access.buckets[kind].bucket, kind, context);
      return findDeletions(objects, memory.judgedUntil, cleaning)?.first ?? [];
    }),
  );
  const times = perRepository.flat();
  return times.length === 0 ? null : Math.min(...times);
}

/**
 * Reverts what others have deleted or replaced in the repositories of a cluster. Returns the number of recovered
 * objects.
 * @param since when that began, in milliseconds since 1970
 * @throws OpsError `storage_forbidden` for replaced objects whose lock nobody can lift
 */
export async function undeleteObjects(
  context: PlanContext,
  cluster: string,
  { endpoint, region, buckets }: BackupAccess,
  since: number,
): Promise<number> {
  const { cloud } = context.services;
  const undeleteAll = async (open: (kind: Repository) => Promise<ObjectStorage>): Promise<number> => {
    let count = 0;
    for (const kind of ["databases", "files"] as const) {
      count += await undeleteRepository(context, await open(kind), buckets[kind].bucket, kind, since);
    }
    return count;
  };

  try {
    if (region === null) return await undeleteAll((kind) => cloud.openObjectStorage(endpoint, buckets[kind]));

    const key = { label: `nonet-${cluster}-undelete`, region, endpoint };
    return await withUnlimitedKey({ cloud }, key, context, (storage) => undeleteAll(() => Promise.resolve(storage)));
  } catch (error) {
    return rethrowAsLocked(error);
  }
}

/** Removes the delete markers and newer versions that hide the original objects. */
async function undeleteRepository(
  context: PlanContext,
  storage: ObjectStorage,
  bucket: string,
  kind: Repository,
  since: number,
): Promise<number> {
  const { clock } = context.services;
  const { objects } = await useNewStorageKey(clock, context, () => listObjects(storage, bucket, kind, context));
  const losses = objects.flatMap((object) => object.losses).filter(({ modified }) => modified.getTime() >= since);

  const queue = [...losses];
  const drainQueue = async (): Promise<void> => {
    for (let version = queue.pop(); version !== undefined; version = queue.pop()) {
      if (queue.length % 100 === 0) context.report(`${queue.length} objects of the ${kind} are left`);
      await storage.deleteVersion(bucket, version, context, { liftsLock: true });
    }
  };
  await Promise.all(Array.from({ length: concurrency }, drainQueue));

  return new Set(losses.map(({ name }) => name)).size;
}

/** In `compliance` mode, the versions that an attacker has stored are locked too. */
function rethrowAsLocked(error: unknown): never {
  const { code, message } = toFailure(error);
  if (code !== "storage_forbidden") throw error;
  throw new OpsError({
    code,
    message,
    cause: error,
    state: "Some deleted objects may already be recovered. No backup data is lost.",
    hint:
      "The versions that overwrote objects are locked for 35 days. Copy the bucket's earlier state into a new one: " +
      "rclone copy --s3-version-at TIME, with the time that /backup status shows.",
  });
}
