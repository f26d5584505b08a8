import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished, vi } from "vitest";
import { runLifecycle } from "#packages/fake-object-storage/src/lifecycle.ts";
import { FakeObjectStorage } from "#packages/fake-object-storage/src/object-storage.ts";
import { createBackupMaintenance } from "#features/backups/care/maintenance.ts";
import type { MaintenanceDependencies, CleaningOutcome } from "#features/backups/care/context.ts";
import { S3Storage } from "#cloud/object-storage.ts";
import { BackupCare, backupCareSnapshot, type BackupAccess } from "#core/cluster/backup-access.ts";
import { backupCleaningSnapshot } from "#features/backups/cleaning-record.ts";
import type { Json } from "#core/util/json.ts";
import { Secret } from "#core/util/secret.ts";
import { hourMs } from "#core/util/time-units.ts";
import { addLockedBucket } from "#test/harness/backups/backup-repository.ts";

export const fine: CleaningOutcome = { problem: null, damage: { databases: null, files: null } };

/** A bot with a cluster that has backups, at a time that the test sets: at first, Monday at noon. */
export async function openMaintenance(change: Partial<BackupAccess> = {}) {
  vi.useFakeTimers({ toFake: ["Date"], now: new Date(2026, 11, 21, 12) });
  const storage = await FakeObjectStorage.open();
  const stopping = new AbortController();
  onTestFinished(async () => {
    vi.useRealTimers();
    await storage.close();
  });
  const limited = (name: string) => {
    addLockedBucket(storage, name);
    const { accessKey, secretKey } = storage.keys.create({ [name]: "read_write" });
    return { bucket: name, keyId: 1, accessKey, secretKey: new Secret(secretKey) };
  };
  const access: BackupAccess = {
    endpoint: storage.url,
    region: "us-east",
    lock: "GOVERNANCE",
    buckets: { databases: limited("demo-databases"), files: limited("demo-files"), bot: limited("demo-bot") },
    nodePassword: new Secret("node"),
    sheetPassword: new Secret("sheet"),
    ...change,
  };
  const notes = new Map<string, Json>();
  /** Keys that can set locks, by their labels. */
  const keys = new Map<number, { readonly label: string; readonly accessKey: string }>();
  const revoke = (id: number) => {
    const key = keys.get(id);
    if (key !== undefined) storage.keys.revoke(key);
    keys.delete(id);
  };
  const world = {
    state: "one",
    onPack: (): void => undefined,
    done: [] as string[],
    outcome: fine as CleaningOutcome | null,
  };
  const dependencies = {
    signal: stopping.signal,
    services: {
      clock: { now: () => Date.now(), monotonic: () => Date.now(), sleep: () => Promise.resolve() },
      vault: { backups: { read: () => Promise.resolve(access) } },
      clusters: { blueprint: () => Promise.resolve(undefined) },
      snapshots: {
        last: (_: string, kind: string) =>
          Promise.resolve(notes.has(kind) ? { at: "", facts: structuredClone(notes.get(kind)) } : undefined),
        keep: (_: string, kind: string, facts: Json) => Promise.resolve(void notes.set(kind, structuredClone(facts))),
      },
      cloud: {
        openObjectStorage: (endpoint: string, key: BackupAccess["buckets"]["bot"]) =>
          Promise.resolve(new S3Storage({ endpoint, key, pauseMs: 1 })),
        createStorageKey: ({ label }: { readonly label: string }) => {
          const { accessKey, secretKey } = storage.keys.create();
          const id = keys.size + 100;
          keys.set(id, { label, accessKey });
          return Promise.resolve({ id, accessKey, secretKey: new Secret(secretKey), endpoints: [storage.url] });
        },
        revokeStorageKey: (id: number) => Promise.resolve(revoke(id)),
        revokeStorageKeysNamed: (label: string) =>
          Promise.resolve([...keys].forEach(([id, key]) => key.label === label && revoke(id))),
      },
    },
    readStoreState: () => Promise.resolve(world.state),
    packBot: (password: Secret<string>) => {
      world.onPack();
      const folder = mkdtempDisposableSync(join(tmpdir(), "nonet-copy-"));
      const path = join(folder.path, "copy.txt");
      writeFileSync(path, `${world.state} for ${password.reveal()}`);
      return Promise.resolve({ path, remove: async () => folder.remove() });
    },
    startCleaning: (_: string, part: string) => {
      world.done.push(`clean ${part}`);
      const own = { node: "db2", forgotten: [] };
      notes.set(backupCleaningSnapshot, { run: "run", from: Date.now(), moments: [], databases: own, files: own });
      return Promise.resolve("run");
    },
    findOutcome: () => Promise.resolve(world.outcome),
    startTrial: () => Promise.resolve(void world.done.push("trial")),
  };
  const maintain = createBackupMaintenance(dependencies as unknown as MaintenanceDependencies);
  const bucket = (name: string) => {
    const found = storage.buckets.get(name);
    if (found === undefined) throw new Error(`no bucket ${name}`);
    return found;
  };
  return {
    storage,
    world,
    keys,
    notes,
    stopping,
    bucket,
    maintain: () => maintain("demo", true),
    store: (name: string) =>
      bucket("demo-files").store(`files/${name}`, { body: Buffer.from(name), etag: name, headers: {} }, Date.now()),
    told: () => BackupCare.parse(notes.get(backupCareSnapshot)),
    /** Lets hours pass, in each of which the bot looks at the cluster, unless it is away. */
    async pass(hours: number, isAway = false): Promise<void> {
      for (let hour = 0; hour < hours; hour += 1) {
        vi.setSystemTime(Date.now() + hourMs);
        if (hour % 24 === 0) for (const one of storage.buckets.values()) runLifecycle(one, Date.now());
        if (!isAway) await maintain("demo", true);
      }
    },
  };
}
