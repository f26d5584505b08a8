import { rm } from "node:fs/promises";
import { join } from "node:path";
import { botCopyPrefix } from "#core/cluster/backup-access.ts";
import type { Cloud, CloudContext } from "#core/cluster/cloud.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { formatSize } from "#core/util/format.ts";
import { useEndpoint, useNewStorageKey } from "#core/cluster/new-storage-key.ts";
import type { ObjectStorage, ObjectVersion } from "#core/cluster/object-storage.ts";
import type { RecoverySheet } from "#core/cluster/recovery-sheet.ts";
import { systemClock } from "#engine/clock.ts";
import { openRecoveryCopy, type RecoveryCopy } from "#store/recovery-copy.ts";

/** Copies that people are shown; older ones are still tried. */
const shownCopies = 10;

/** Opens the bucket of a sheet for a while, with a new key where it is at Linode. `work` is repeated until that key is valid. */
export async function withBucket<T>(
  cloud: Cloud,
  { storage: endpoint, bot, key }: RecoverySheet,
  context: CloudContext,
  work: (storage: ObjectStorage) => Promise<T>,
): Promise<T> {
  if (key !== null) return work(await cloud.openObjectStorage(endpoint, key));
  const region = (await cloud.storageEndpoints(context)).find(({ url }) => url === endpoint)?.region;
  if (region === undefined) {
    throw new OpsError({
      code: "bad_sheet",
      message: `${endpoint} is not an object storage endpoint of this Linode account, and the sheet has no key for it.`,
      state: "Nothing was changed.",
      hint: "Use a token of the account that has the backups. Sheets for other storage providers have two more lines, which begin with key and secret.",
    });
  }
  const made = await cloud.createStorageKey({ label: "nonet restore", region, buckets: [bot] }, context);
  try {
    return await useEndpoint({ cloud }, endpoint, made, (storage) =>
      useNewStorageKey(systemClock, context, () => work(storage)),
    );
  } finally {
    await cloud.revokeStorageKey(made.id, { ...context, signal: AbortSignal.timeout(30_000) });
  }
}

/** Faults of a copy itself. After any other, it may still be whole, and an older one would lose what came since. */
const faultsOfCopy = ["recovery_copy_unreadable", "storage_no_object"];

/**
 * Shows which copies of the bot there are, and opens the newest one that is whole, in `folder`.
 * @throws OpsError `no_copy`, or that of a download or a disk that fails
 */
export async function openNewestCopy(
  storage: ObjectStorage,
  { bot, password }: Pick<RecoverySheet, "bot" | "password">,
  folder: string,
  context: CloudContext,
  say: (line: string) => void,
): Promise<RecoveryCopy> {
  const versions: ObjectVersion[] = [];
  for await (const version of storage.listVersions(bot, botCopyPrefix, context))
    if (!version.isMarker) versions.push(version);
  // Names sort by time, and one that was hidden or replaced still has its first version.
  const copies = versions.toSorted(
    (a, b) => b.name.localeCompare(a.name) || a.modified.getTime() - b.modified.getTime(),
  );
  say(copies.length === 0 ? `${bot} has no copies of the bot.` : "Copies of the bot, the newest first:");
  for (const { name, size } of copies.slice(0, shownCopies))
    say(`  ${name.slice(botCopyPrefix.length)}  ${formatSize(size)}`);
  if (copies.length > shownCopies) say(`  and ${copies.length - shownCopies} older ones`);
  const packed = join(folder, "copy.txt");
  let problem = "";
  for (const { name, versionId } of copies) {
    try {
      await storage.loadFile(bot, { name, versionId }, packed, context);
      return await openRecoveryCopy(packed, password, join(folder, "nonet.db"));
    } catch (error) {
      context.signal.throwIfAborted();
      const failure = toFailure(error);
      if (!faultsOfCopy.includes(failure.code))
        throw new OpsError({ ...failure, state: "Nothing was changed.", cause: error });
      problem = failure.message;
      say(`✗ ${name.slice(botCopyPrefix.length)}: ${problem}`);
    } finally {
      await rm(packed, { force: true });
    }
  }
  throw new OpsError({
    code: "no_copy",
    message:
      copies.length === 0 ? `The bucket ${bot} has no copy of the bot.` : `No copy in ${bot} can be opened. ${problem}`,
    state: "Nothing was changed.",
    hint: "Check that this is the newest sheet: a new password replaces the old sheet.",
  });
}
