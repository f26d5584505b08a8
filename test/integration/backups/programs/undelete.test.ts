// @module-tag ci
import { describe, expect, test } from "vitest";
import { undeleteObjects } from "#playbooks/backups/steps/undelete-objects.ts";
import { S3Storage } from "#cloud/object-storage.ts";
import type { BackupAccess } from "#core/cluster/backup-access.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { Secret } from "#core/util/secret.ts";
import { addLockedBucket, openBackupRepository } from "#test/harness/backups/backup-repository.ts";
import { present } from "#test/harness/rendered-files.ts";

const yesterday = new Date("2026-12-21T02:00:00Z");

/** A bot that has the buckets of a cluster, and makes keys for them. */
function openBot({ storage, bucket }: Awaited<ReturnType<typeof openBackupRepository>>) {
  addLockedBucket(storage, "demo-databases");
  const keys = new Map<number, { readonly accessKey: string }>();
  const open = (key: { accessKey: string; secretKey: Secret<string> }) =>
    new S3Storage({ endpoint: storage.url, key, pauseMs: 1 });
  const cloud = {
    revokeStorageKeysNamed: () => Promise.resolve(),
    createStorageKey: () => {
      const { accessKey, secretKey } = storage.keys.create();
      keys.set(keys.size + 1, { accessKey });
      return Promise.resolve({ id: keys.size, accessKey, secretKey: new Secret(secretKey), endpoints: [storage.url] });
    },
    revokeStorageKey: (id: number) => Promise.resolve(storage.keys.revoke(keys.get(id) ?? { accessKey: "" })),
    openObjectStorage: (_: string, key: Parameters<typeof open>[0]) => Promise.resolve(open(key)),
  };
  const clock = { now: () => Date.now(), monotonic: () => Date.now(), sleep: () => Promise.resolve() };
  const signal = new AbortController().signal;
  const context = { services: { cloud, clock }, signal, report: () => undefined } as unknown as PlanContext;
  const access = {
    endpoint: storage.url,
    region: "us-east",
    buckets: { databases: { bucket: "demo-databases" }, files: { bucket: bucket.name } },
  } as unknown as BackupAccess;
  return { context, access, open };
}

describe.runIf(present("restic"))("after somebody with the key of a node", () => {
  test("has deleted all that it can, and replaced the rest, yesterday's state comes back", async () => {
    const repository = await openBackupRepository("files");
    const { bucket, restic, storage } = repository;
    await repository.backUp("photo", "a photo", yesterday);
    const before = await restic("snapshots", "--json");
    const { context, access, open } = openBot(repository);
    const since = Date.now();
    const { accessKey, secretKey } = storage.keys.create({ [bucket.name]: "read_write" });
    const thief = open({ accessKey, secretKey: new Secret(secretKey) });
    const versions = await Array.fromAsync(thief.listVersions(bucket.name, "", context));
    for (const version of versions) {
      const refusal = await thief.deleteVersion(bucket.name, version, context, { liftsLock: true }).then(
        () => "deleted",
        ({ code }: { code: string }) => code,
      );
      // The markers of its locks lock nothing.
      expect(version.isMarker ? "deleted" : "storage_forbidden").toBe(refusal);
      if (version.name.includes("/snapshots/")) await thief.save(bucket.name, version.name, "nothing", context);
    }
    await restic("unlock", "--remove-all").catch(() => undefined);
    for (const { name } of versions) bucket.hide(name, Date.now());
    await expect(restic("snapshots", "--no-lock")).rejects.toThrow(/unable to open|does not exist/);

    const count = await undeleteObjects(context, "demo", access, since);
    expect(count).toBe(new Set(versions.flatMap(({ name }) => (name.includes("/locks/") ? [] : [name]))).size);
    expect(await restic("snapshots", "--json")).toBe(before);
    await restic("check", "--read-data");
    // It needed a key that may do anything, and nobody has it any more.
    expect(await undeleteObjects(context, "demo", access, since)).toBe(0);
  });
});
