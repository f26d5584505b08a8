import type { BackupAccess } from "#core/cluster/backup-access.ts";
import type { Cloud } from "#core/cluster/cloud.ts";
import { sha256 } from "#core/util/hash.ts";

const secondsNow = (): number => Math.floor(Date.now() / 1000);

/** A computer that is too busy to store the snapshots within one second gives them different times. */
const mostAttempts = 5;

/**
 * Puts a snapshot of this moment into the buckets of databases and files. Simulated nodes upload none, and a restore looks for one.
 * Returns the second since 1970 by which the buckets date them.
 */
export async function storeSampleBackups(
  cloud: Cloud,
  access: BackupAccess | null,
  kinds: readonly ("databases" | "files")[] = ["databases", "files"],
): Promise<number> {
  if (access === null) return secondsNow();
  const context = { signal: AbortSignal.timeout(20_000), report: () => undefined };
  for (let attempt = 1; ; attempt += 1) {
    const began = secondsNow();
    const content = `sample of ${Date.now()}`;
    for (const kind of kinds) {
      const { bucket, ...key } = access.buckets[kind];
      const storage = await cloud.openObjectStorage(access.endpoint, key);
      await storage.save(bucket, `${kind}/snapshots/${sha256(content)}`, content, context);
    }
    if (secondsNow() === began || attempt === mostAttempts) return began;
  }
}
