import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { FakeObjectStorage } from "#packages/fake-object-storage/src/object-storage.ts";
import { startBench, token, type Bench } from "#packages/lab/test/api/harness.ts";
import { findBackupPlace } from "#playbooks/backups/steps/backup-place.ts";
import { bucketNames, makeBuckets } from "#playbooks/backups/steps/backup-buckets.ts";
import { tryLocks } from "#playbooks/backups/steps/try-backup-locks.ts";
import { linodeCloud } from "#cloud/linode.ts";
import type { BackupAccess, IdleBackups } from "#core/cluster/backup-access.ts";
import { Blueprint } from "#core/cluster/cluster.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { Secret } from "#core/util/secret.ts";
import { failure } from "#test/unit/cloud/cloud.ts";

let fake: FakeObjectStorage;
let bench: Bench;
const builder = "token-that-only-builds";
const blueprintWith = (backup: object | boolean) =>
  Blueprint.parse({ name: "prod", operators: ["198.51.100.7/32"], backup });

beforeEach(async () => {
  fake = await FakeObjectStorage.open();
  bench = await startBench({
    limitedTokens: { [builder]: "linodes:read_write ips:read_write events:read_only object_storage:read_only" },
    storage: {
      ...{ regions: ["us-ord", "us-east"], host: fake.url, close: () => fake.close() },
      ...{ createKey: (access) => fake.keys.create(access), revokeKey: (key) => fake.keys.revoke(key) },
    },
  });
});
afterEach(() => bench.close());

/** What steps need: Linode's API, and a vault in memory. */
function openContext({ as = token, file = null }: { as?: string; file?: string | null } = {}) {
  const stored: { access: BackupAccess | null; idle: IdleBackups | null } = { access: null, idle: null };
  const backups = {
    read: () => Promise.resolve(stored.access),
    readIdle: () => Promise.resolve(stored.idle),
    save: (_cluster: string, access: BackupAccess | null) =>
      Promise.resolve(void Object.assign(stored, { access, idle: null })),
    saveIdle: (_cluster: string, idle: IdleBackups) =>
      Promise.resolve(void Object.assign(stored, { access: null, idle })),
  };
  const services = {
    cloud: linodeCloud({ token: new Secret(as), baseUrl: bench.url, pollMs: 1 }),
    vault: { backups, configuredFile: () => (file === null ? null : new Secret(file)) },
    clock: { now: () => Date.now(), monotonic: () => Date.now(), sleep: () => Promise.resolve() },
  };
  const { signal } = new AbortController();
  const context = { services, signal, shutdownSignal: signal, report: () => undefined } as unknown as PlanContext;
  return { context, stored };
}

const listKeys = async (): Promise<string[]> => {
  const { body } = await bench.raw("GET", "/v4/object-storage/keys");
  return (body as { data: { label: string }[] }).data.map(({ label }) => label);
};

test("each kind gets a locked bucket with a key of its own, and no unlimited key stays", async () => {
  const { context, stored } = openContext();
  const place = await findBackupPlace(context, blueprintWith(true));
  expect(place).toEqual({ region: "us-east", own: null });
  expect(await context.services.cloud.storageEndpoints(context)).toEqual([]);
  const access = await makeBuckets(context, "prod", place, "governance");
  expect(access.endpoint).toBe(fake.url);
  expect(stored).toEqual({ access, idle: null });
  const names = Object.values(access.buckets).map(({ bucket }) => bucket);
  expect(names.map((name) => name.replace(/-\w{6}$/, ""))).toEqual([
    "nonet-prod-databases",
    "nonet-prod-files",
    "nonet-prod-bot",
  ]);
  expect(await listKeys()).toEqual(names);
  for (const bucket of fake.buckets.values()) {
    expect(bucket.defaultRetention).toMatchObject({ mode: "GOVERNANCE", days: 35 });
    expect(bucket.lifecycle).toMatchObject([{ NoncurrentVersionExpiration: { NoncurrentDays: 36 } }]);
  }
  expect(await tryLocks(context, access)).toBe(true);
});

test("an attempt that was interrupted is finished with the same buckets, and leaves no key behind", async () => {
  const { context, stored } = openContext();
  const place = await findBackupPlace(context, blueprintWith(true));
  let keys = 0;
  // The answer with the second key of a node never comes.
  bench.trouble = (method, path) =>
    method === "POST" && path.endsWith("/keys") && ++keys === 3
      ? { status: 400, body: '{"errors":[{"reason":"no"}]}' }
      : null;
  await failure(makeBuckets(context, "prod", place, "governance"));
  expect(stored.access).toBeNull();
  const sheet = stored.idle?.sheetPassword.reveal();
  bench.trouble = () => null;
  const access = await makeBuckets(context, "prod", place, "governance");
  expect(access.sheetPassword.reveal()).toBe(sheet);
  expect(fake.buckets.size).toBe(3);
  expect((await listKeys()).toSorted()).toEqual([...fake.buckets.keys()].toSorted());
});

test("a token without the right to make keys is refused before anything is made", async () => {
  const { context } = openContext({ as: builder });
  const error = await failure(findBackupPlace(context, blueprintWith(true)));
  expect(error).toMatchObject({ code: "cloud_scope", state: "Nothing was changed." });
  expect(error.message).toContain("object_storage:read_write");
  expect(error.hint).toContain("Everything else works without them.");
});

test("a region without object storage is refused, with those that have one", async () => {
  const { context } = openContext();
  const error = await failure(findBackupPlace(context, blueprintWith(true), "de-fra-2"));
  expect(error).toMatchObject({ code: "bad_region", hint: expect.stringContaining("us-east and us-ord") });
});

test("a full account leaves the cluster without backups, and says so", async () => {
  fake.mostBuckets = 0;
  const { context, stored } = openContext();
  const place = await findBackupPlace(context, blueprintWith(true));
  const error = await failure(makeBuckets(context, "prod", place, "governance"));
  expect(error.code).toBe("storage_quota");
  expect(error.state).toContain("has no backups");
  expect(error.hint).toContain("/backup enable prod");
  expect(stored.access).toBeNull();
  expect(await listKeys()).toEqual([]);
});

test("names that somebody else has are given up for others", async () => {
  const { context, stored } = openContext();
  const place = await findBackupPlace(context, blueprintWith(true));
  fake.mostBuckets = 0;
  await failure(makeBuckets(context, "prod", place, "governance"));
  fake.mostBuckets = Infinity;
  fake.takenNames.add(stored.idle?.buckets.databases ?? "");
  expect((await failure(makeBuckets(context, "prod", place, "governance"))).code).toBe("storage_name_taken");
  await makeBuckets(context, "prod", place, "governance");
  expect(fake.buckets.size).toBe(3);
});

const own = { endpoint: "https://s3.example.org", bucket: "ours", credentials: "key.ini" };

test.each([
  [true, true],
  [false, false],
])("the trial finds out whether a bucket of people's own has locks: %j", async (hasLocks, expected) => {
  const owner = fake.keys.create();
  const { context } = openContext({
    file: `[default]\naws_access_key_id = ${owner.accessKey}\naws_secret_access_key = ${owner.secretKey}\n`,
  });
  const settings = blueprintWith({ ...own, endpoint: fake.url, lock: "compliance" });
  const place = await findBackupPlace(context, settings);
  const storage = await context.services.cloud.openObjectStorage(fake.url, place.own?.key as never);
  await storage.createBucket("ours", context);
  if (hasLocks) await storage.setDefaultLock("ours", "COMPLIANCE", 35, context);
  const access = await makeBuckets(context, "prod", place, "compliance");
  expect(access).toMatchObject({
    region: null,
    lock: "COMPLIANCE",
    buckets: { files: { bucket: "ours", keyId: null } },
  });
  expect(await tryLocks(context, access)).toBe(expected);
});

test("an owner's key on the nodes lifts locks that can be lifted", async () => {
  const { context } = openContext();
  const place = await findBackupPlace(context, blueprintWith(true));
  const access = await makeBuckets(context, "prod", place, "governance");
  const owner = fake.keys.create();
  const key = { accessKey: owner.accessKey, secretKey: new Secret(owner.secretKey) };
  const files = { ...access.buckets.files, ...key };
  expect(await tryLocks(context, { ...access, buckets: { ...access.buckets, files } })).toBe(false);
});

test("a file without a key is refused", async () => {
  const { context } = openContext({ file: "aws_access_key_id=AAAA\n" });
  const error = await failure(findBackupPlace(context, blueprintWith(own)));
  expect(error).toMatchObject({ code: "bad_config", hint: expect.stringContaining("aws_secret_access_key=") });
});

test("backups of before are gone on with, and not forgotten for another region", async () => {
  const { context, stored } = openContext();
  const place = await findBackupPlace(context, blueprintWith(true), "us-ord");
  const { buckets, ...access } = await makeBuckets(context, "prod", place, "governance");
  const names = { databases: buckets.databases.bucket, files: buckets.files.bucket, bot: buckets.bot.bucket };
  Object.assign(stored, { access: null, idle: { ...access, buckets: names, wereUsed: true } });
  expect(await findBackupPlace(context, blueprintWith(true))).toMatchObject({ region: "us-ord" });
  expect((await failure(findBackupPlace(context, blueprintWith({ region: "us-east" })))).code).toBe("other_backups");
  const again = await makeBuckets(context, "prod", place, "governance");
  expect(again.buckets.files.bucket).toBe(buckets.files.bucket);
  expect(fake.buckets.size).toBe(3);
});

const enable = async (context: PlanContext) =>
  makeBuckets(context, "prod", await findBackupPlace(context, blueprintWith(true)), "governance");

/** Has all keys name these endpoints. */
function nameEndpoints({ services: { cloud } }: PlanContext, endpoints: string[]) {
  const create = cloud.createStorageKey.bind(cloud);
  return vi
    .spyOn(cloud, "createStorageKey")
    .mockImplementation(async (...args) => ({ ...(await create(...args)), endpoints }));
}

/** Starts an account that has a legacy endpoint as well, which is returned. Keys work at both. */
async function openTwoEndpoints(): Promise<FakeObjectStorage> {
  await bench.close();
  fake = await FakeObjectStorage.open();
  const legacy = Object.assign(await FakeObjectStorage.open(), { keys: fake.keys });
  bench = await startBench({
    storage: {
      ...{ regions: ["us-east"], host: fake.url, legacyHost: legacy.url },
      ...{ createKey: (access) => fake.keys.create(access), revokeKey: (key) => fake.keys.revoke(key) },
      close: () => fake.close().then(() => legacy.close()),
    },
  });
  return legacy;
}

test("of two endpoints the newer type is taken, whichever comes first", async () => {
  const legacy = await openTwoEndpoints();
  expect((await enable(openContext().context)).endpoint).toBe(fake.url);
  expect((await enable(openContext().context)).endpoint).toBe(fake.url);
  expect(legacy.calls).toEqual([]);
});

test.each([true, false])("buckets at a legacy endpoint stay there; with backups in them: %j", async (wereUsed) => {
  const legacy = await openTwoEndpoints();
  const { context, stored } = openContext();
  const onlyLegacy = nameEndpoints(context, [legacy.url]);
  const first = await enable(context);
  onlyLegacy.mockRestore();
  Object.assign(stored, { access: null, idle: { ...first, buckets: bucketNames(first), wereUsed } });
  expect((await enable(context)).endpoint).toBe(legacy.url);
  expect([legacy.buckets.size, fake.buckets.size]).toEqual([3, 0]);
});

test("backups at an endpoint that new keys do not open are not given up", async () => {
  const { context, stored } = openContext();
  const first = await enable(context);
  const closed = await FakeObjectStorage.open();
  onTestFinished(() => closed.close());
  const idle = { ...first, endpoint: closed.url, buckets: bucketNames(first), wereUsed: true };
  Object.assign(stored, { access: null, idle });
  const error = await failure(enable(context));
  expect(error.message).toContain(
    `at ${idle.endpoint}, which refuses a new key: Linode created the key for ${fake.url}`,
  );
  expect(stored.idle).toBe(idle);
});

test("the list is asked for the endpoint of a key that names none", async () => {
  const { context } = openContext();
  nameEndpoints(context, []);
  expect((await enable(context)).endpoint).toBe(fake.url);
});

test("without a list, regions count by their capability; without any host, no key stays", async () => {
  const { context } = openContext();
  const body = JSON.stringify({ data: [], page: 1, pages: 1, results: 0 });
  bench.trouble = (_method, path) => (path.includes("/endpoints") ? { status: 200, body } : null);
  const unnamed = nameEndpoints(context, []);
  expect((await failure(enable(context))).code).toBe("storage_no_endpoint");
  expect(await listKeys()).toEqual([]);
  unnamed.mockRestore();
  expect(await enable(context)).toMatchObject({ region: "us-east", endpoint: fake.url });
});
