import type { CloudContext } from "./cloud-context.ts";
import { OpsError, toFailure } from "../util/errors.ts";
import type { NewStorageKey, ObjectStorage, StorageKeySpec } from "./object-storage.ts";
import type { Services } from "../run/services.ts";

/** Retries while a new key becomes valid (source: temporary keys in linode/terraform-provider-linode). */
const maxAttempts = 24;
const retryDelayMs = 5000;

const isKeyRefused = (error: unknown): boolean =>
  ["storage_key_unknown", "storage_forbidden"].includes(toFailure(error).code);

/**
 * Runs work that uses a newly created key, and retries until the object storage accepts the key.
 * @throws OpsError of the storage if it never does
 */
export async function useNewStorageKey<T>(
  clock: Services["clock"],
  context: CloudContext,
  work: () => Promise<T>,
): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await work();
    } catch (error) {
      if (!isKeyRefused(error) || attempt === maxAttempts) throw error;
      const answer = toFailure(error).code === "storage_forbidden" ? "denies it access" : "does not know it yet";
      context.report(`waiting for a new key to become valid; the object storage ${answer}`);
      await clock.sleep(retryDelayMs, context.signal);
    }
  }
}

/**
 * Runs work with a temporary key that has full access to the buckets of a region. The key is revoked afterwards, and
 * until then can be stolen only from this process.
 */
export async function withRegionKey<T>(
  { cloud }: Pick<Services, "cloud">,
  { label, region }: Pick<StorageKeySpec, "label" | "region">,
  context: CloudContext,
  work: (key: NewStorageKey) => Promise<T>,
): Promise<T> {
  // A bot that crashed may have left its keys behind.
  await cloud.revokeStorageKeysNamed(label, context);
  const key = await cloud.createStorageKey({ label, region, buckets: null }, context);
  try {
    return await work(key);
  } finally {
    // Own signal, to revoke the key even during shutdown. After a failure, the next call revokes it.
    const signal = AbortSignal.timeout(10_000);
    await cloud.revokeStorageKey(key.id, { ...context, signal }).catch(() => undefined);
  }
}

/** Like `withRegionKey`, for buckets whose endpoint is known. */
export const withUnlimitedKey = <T>(
  services: Pick<Services, "cloud">,
  { endpoint, ...spec }: Pick<StorageKeySpec, "label" | "region"> & { readonly endpoint: string },
  context: CloudContext,
  work: (storage: ObjectStorage) => Promise<T>,
): Promise<T> => withRegionKey(services, spec, context, (key) => useEndpoint(services, endpoint, key, work));

/**
 * Runs work at an endpoint with a new key. A key that lists only other endpoints is tried anyway, because buckets
 * cannot move.
 * @throws OpsError `storage_other_endpoint` if such a key is refused
 */
export async function useEndpoint<T>(
  { cloud }: Pick<Services, "cloud">,
  endpoint: string,
  key: NewStorageKey,
  work: (storage: ObjectStorage) => Promise<T>,
): Promise<T> {
  try {
    return await work(await cloud.openObjectStorage(endpoint, key));
  } catch (cause) {
    const isForOtherEndpoints = key.endpoints.length > 0 && !key.endpoints.includes(endpoint);
    if (!isKeyRefused(cause) || !isForOtherEndpoints) throw cause;

    throw new OpsError({
      code: "storage_other_endpoint",
      message:
        `The backups are at ${endpoint}, which refuses a new key: ` +
        `Linode created the key for ${key.endpoints.join(" and ")}.`,
      hint:
        "Check that LINODE_TOKEN belongs to the account with the buckets; " +
        `if so, ask Linode's support for access to ${endpoint}.`,
      cause,
    });
  }
}
