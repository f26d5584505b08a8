// @module-tag ci
import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, test } from "vitest";
import { createMachines, simulateNodes } from "#packages/demo/src/simulated-access.ts";
import { faultApi } from "#packages/lab/src/faults.ts";
import { openBot, type NodeAccess } from "#bot/bot.ts";
import { liveConfig } from "#config/reload.ts";
import { Blueprint } from "#core/cluster/cluster.ts";
import {
  benchConfig,
  builderToken,
  fenceToken,
  openBench,
  type,
  type Bench,
} from "#test/harness/bot/linode-process.ts";
import { listAddresses } from "#test/harness/cli/report.ts";
import { compileCache } from "#test/harness/test-run/compile-cache.ts";

const cluster = Blueprint.parse({ name: "walrus", operators: ["198.18.254.2/32"], declined: ["backups"] });
const machines = createMachines();
/** The nodes pass for real ones, so that the drill has figures. */
const access: NodeAccess = async (...given) => ({
  ...(await simulateNodes(0, machines)(...given)),
  isSimulated: false,
});

let linode: Bench;
let report: string;

/** As `nonet run` without a running bot: each command has a bot of its own. */
async function runAlone(command: string): Promise<void> {
  const bot = await openBot(
    await liveConfig(async () => ({ ...(await benchConfig(linode)), clusters: [cluster] })),
    access,
  );
  try {
    await type(linode.stateDir, command);
  } finally {
    await bot.close();
  }
}

/** With a configuration that no longer has the cluster. */
async function writeReport(): Promise<string> {
  const { stateDir, apiUrl, token } = linode;
  writeFileSync(
    join(stateDir, "nonet.yaml"),
    `clusters: [{ name: narwhal, operators: [198.51.100.7/32] }]\npeople: [{ name: ottilie, roles: [admin], console: otti }]`,
  );
  const variables = { NONET_STATE_DIR: stateDir, LINODE_API_URL: apiUrl, LINODE_TOKEN: token };
  const fencing = { LINODE_FENCE_TOKEN: builderToken, LINODE_FENCE_URL: "http://198.18.254.1" };
  const env = { HOME: stateDir, ...compileCache, ...variables, ...fencing };
  const main = join(import.meta.dirname, "../../../src/main.ts");
  await promisify(execFile)(process.execPath, [main, "doctor", "--report", "report.txt"], { cwd: stateDir, env });
  return readFileSync(join(stateDir, "report.txt"), "utf8");
}

beforeAll(async () => {
  linode = await openBench();
  await faultApi(linode.apiDir, { addressTicket: true });
  await runAlone("/cluster build walrus");
  await faultApi(linode.apiDir, {});
  for (const command of [
    "/cluster build walrus",
    "/site add walrus puffin www.pelican.example",
    "/site rollback walrus puffin",
    "/cluster build walrus",
    "/cluster drill walrus hard",
    "/cluster destroy walrus",
  ])
    await runAlone(command);
  report = await writeReport();
}, 300_000);
afterAll(() => linode.close());

const readSection = (title: string): string => report.split("\n## ").find((part) => part.startsWith(title)) ?? "";

test("the report has each run of a trial with its steps and their times, after the cluster is gone", () => {
  const runs = readSection("Builds, drills and deletions");
  const outcomes = [...runs.matchAll(/^\S+Z (.+), run .*: (\w+) after [\d.]+ s$/gm)].map(([, ...parts]) =>
    parts.join(" "),
  );
  expect(outcomes).toEqual(["destroy done", "cluster drill done", "build done", "build done", "build failed"]);
  expect(runs).toMatch(/\+\d+ s create db1 \([\d.]+ s\): <name \d+>-db1 was created/);
  expect(runs).toMatch(/\+\d+ s public address \([\d.]+ s\): Failed: cloud_quota/);
});

test("it has what the machines came with, the shared address, BGP and the figures of the drill", () => {
  const runs = readSection("Builds, drills and deletions");
  expect(runs).toContain("lb1 came with a simulated system.");
  expect(runs).toMatch(/lb2 can take over <address \d+>/);
  for (const node of ["lb1", "lb2"])
    expect(runs).toContain(`${node} has a simulated system. Its BGP sessions: 4 Established (hold time 6 s).`);
  for (const role of ["lb", "db", "nfs"]) expect(runs).toMatch(new RegExp(`${role} cut \\| .*\\d.* \\| \\d+ \\| 0`));
});

test("it has Linode's jobs and answers of all commands", () => {
  expect(readSection("Linode's jobs")).toMatch(/^linode_boot finished: \d+, in [\d.]+ s/m);
  expect(readSection("What Linode refused")).toMatch(
    /POST \/v4\/linode\/instances\/\{id\}\/ips → 400\n.*\n.*"reason":"\w/,
  );
  const accepted = readSection("What Linode accepted");
  expect(accepted).toMatch(/POST \/v4\/linode\/instances → 200 \(one of 9\)\n {2}sent: .*"image":"linode\/debian13"/);
  expect(accepted).toMatch(/POST \S+\/networking\/ips\/share → 200/);
  expect(accepted).toContain("DELETE /v4/linode/instances/{id} → 200 (one of 9)");
});

test("it has no secret, name or address, also where a run failed", () => {
  expect(readSection("Failed steps")).toMatch(/IPv4 address for <name \d+>-lb1/);
  // Only the store has ever known this site.
  expect(readFileSync(join(linode.stateDir, "last-failures.json"), "utf8")).toContain("puffin");
  expect(report).not.toMatch(/walrus|narwhal|puffin|pelican|otti/i);
  for (const secret of [linode.token, fenceToken, "ssh-ed25519", btoa("#cloud-confi")])
    expect(report).not.toContain(secret);
  expect(listAddresses(report)).toEqual([]);
});
