// @module-tag ci
import { execFile, execFileSync } from "node:child_process";
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { AccessKey } from "../src/keys.ts";
import { FakeObjectStorage } from "../src/object-storage.ts";
import { send } from "./send.ts";

const run = promisify(execFile);

function isMissing(program: string): boolean {
  try {
    execFileSync(program, ["version"]);
    return false;
  } catch {
    return true;
  }
}

let storage: FakeObjectStorage;
let folder: string;
let node: AccessKey;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "object-storage-"));
  storage = await FakeObjectStorage.open();
  const owner = storage.keys.create();
  node = storage.keys.create({ backups: "read_write" });
  await send(storage, owner, "PUT /backups", { headers: { "x-amz-bucket-object-lock-enabled": "true" } });
  await send(storage, owner, "PUT /backups?object-lock", {
    body: "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Mode>GOVERNANCE</Mode><Days>35</Days></DefaultRetention></Rule></ObjectLockConfiguration>",
  });
});
afterEach(async () => {
  await storage.close();
  await rm(folder, { recursive: true });
});

const environment = () => ({
  ...{ PATH: process.env["PATH"], HOME: folder, RESTIC_PASSWORD: "password" },
  ...{ AWS_ACCESS_KEY_ID: node.accessKey, AWS_SECRET_ACCESS_KEY: node.secretKey },
  ...{ RCLONE_CONFIG_S_TYPE: "s3", RCLONE_CONFIG_S_PROVIDER: "Ceph", RCLONE_CONFIG_S_ENV_AUTH: "true" },
  ...{ RCLONE_CONFIG_S_ENDPOINT: storage.url, RCLONE_CONFIG_S_NO_CHECK_BUCKET: "true" },
});
const rclone = async (...args: string[]) => run("rclone", args, { env: environment() });
const resticIn =
  (repository: string) =>
  async (command: string, ...args: string[]) =>
    run("restic", ["--no-cache", "-r", repository, command, ...args], { env: environment() });

describe.skipIf(isMissing("restic"))("restic", () => {
  test("backs up, forgets, prunes, checks and restores with a node's key", async () => {
    const restic = resticIn(`s3:${storage.url}/backups`);
    const data = join(folder, "data");
    await mkdir(data);
    await restic("init");
    for (const version of ["first", "second", "third"]) {
      await writeFile(join(data, "page"), version.repeat(100_000));
      storage.failNext("PUT", "refused", "lost", "busy");
      await restic("backup", data);
    }
    await restic("forget", "--keep-last", "1", "--prune");
    await restic("check", "--read-data");
    await restic("restore", "latest", "--target", join(folder, "back"));
    expect(await readFile(join(folder, "back", data, "page"), "utf8")).toBe("third".repeat(100_000));
    expect(JSON.parse((await restic("snapshots", "--json")).stdout)).toHaveLength(1);
  });

  test.skipIf(isMissing("rclone"))("restores what somebody with a node's key wanted to delete", async () => {
    const data = join(folder, "page");
    await writeFile(data, "precious");
    const restic = resticIn(`s3:${storage.url}/backups`);
    await restic("init");
    await restic("backup", data);
    const before = new Date().toISOString();

    await rclone("delete", "s:backups");
    const versions = storage.buckets.get("backups")?.versions ?? [];
    for (const { name, id, isMarker } of versions.filter((version) => !version.isMarker)) {
      const headers = { "x-amz-bypass-governance-retention": "true" };
      const answer = await send(storage, node, `DELETE /backups/${name}?versionId=${id}`, { headers });
      expect([isMarker, answer.message]).toEqual([false, "forbidden by object lock"]);
    }
    await expect(restic("snapshots")).rejects.toThrow("unable to open config file");

    const copy = join(folder, "copy");
    await rclone("copy", "--s3-version-at", before, "s:backups", copy);
    await resticIn(copy)("restore", "latest", "--target", join(folder, "back"));
    expect(await readFile(join(folder, "back", data), "utf8")).toBe("precious");
  });
});

describe.skipIf(isMissing("rclone"))("rclone", () => {
  test("uploads in parts, lists, and downloads", async () => {
    const file = join(folder, "a b+c");
    const content = Buffer.alloc(12 * 1024 * 1024, "0123456789");
    await writeFile(file, content);
    await rclone("copy", "--s3-upload-cutoff", "5M", "--s3-chunk-size", "5M", file, "s:backups/uploads");
    expect((await rclone("lsf", "-R", "--files-only", "s:backups")).stdout).toBe("uploads/a b+c\n");
    await rclone("copy", "s:backups/uploads", join(folder, "back"));
    expect(content.equals(await readFile(join(folder, "back", "a b+c")))).toBe(true);
    expect(storage.calls.filter(({ url }) => url.includes("partNumber="))).toHaveLength(3);
  });
});
