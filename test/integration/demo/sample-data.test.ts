// @module-tag ci
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, assert, expect, test } from "vitest";
import { openQuickEnvironment } from "#test/harness/bot/quick-environment.ts";
import { addPast } from "#packages/demo/src/browser/past.ts";
import { demoConfigFor } from "#packages/demo/src/environment.ts";
import { createMachines, findSimulatedCluster, simulateNodes } from "#packages/demo/src/simulated-access.ts";
import { openBot, type NodeAccess } from "#bot/bot.ts";
import { readConfig } from "#config/config.ts";
import { commands } from "#config/registry/registry.ts";
import { liveConfig } from "#config/reload.ts";
import { machineOwner } from "#config/state-dir.ts";
import { Blueprint } from "#core/cluster/blueprint.ts";
import { consoleCaller } from "#core/command/caller.ts";
import type { PlainResult } from "#core/run/playbook.ts";
import type { AvailabilityReport } from "#features/hosting/availability/report.ts";

const sites = [{ name: "shop", domains: ["shop.example.org"], source: { git: "https://git.example.org/shop.git" } }];
const caller = consoleCaller(machineOwner);
const environment = await openQuickEnvironment();
const demo = demoConfigFor(environment);
const config = {
  ...(await readConfig({ NONET_CONFIG: "/dev/null" }, commands)),
  ...demo,
  stateDir: await mkdtemp(join(tmpdir(), "nonet-sample-")),
  clusters: demo.clusters.map((cluster) => Blueprint.parse({ ...cluster, sites })),
};
const machines = createMachines();
const opened = Promise.withResolvers<Parameters<NodeAccess>[0]>();
const bot = await openBot(await liveConfig(() => Promise.resolve(config)), (state, ...rest) => {
  opened.resolve(state);
  return simulateNodes(0, machines)(state, ...rest);
});
afterAll(async () => {
  await bot.close();
  await environment.remove();
  await rm(config.stateDir, { recursive: true, force: true });
});

/** Runs a command to its end, and approves its plan. */
async function type(text: string): Promise<PlainResult> {
  const started = await bot.api.submit(text, caller);
  assert(started.kind === "run");
  let answering: Promise<void> | undefined;
  return new Promise((resolve, reject) => {
    bot.api.follow(
      started.runId,
      ({ card: { question }, result }) => {
        if (result !== null) resolve(result);
        if (question !== null) answering ??= bot.api.answer(started.runId, caller, question.approveWith).catch(reject);
      },
      caller,
    );
  });
}

const readRows = async (text: string) => (await type(text)).table?.rows ?? [];

await type("/cluster build demo");
// Monitoring may read admin1 before the cluster has got its past.
await type("/cluster report demo");
const state = await opened.promise;
const simulated = await findSimulatedCluster(state.clusters, machines, "demo");
assert(simulated !== undefined);
await addPast(state, simulated);

test("every node has a busy program, and the active database works more than its standby", async () => {
  const rows = await readRows("/inspect cpu demo");
  const percents = new Map(rows.map(([node, , cpu = ""]) => [node, Number.parseInt(cpu)]));
  expect([...percents.values()].filter((percent) => percent > 0)).toHaveLength(9);
  expect(percents.get("db1")).toBeGreaterThan(percents.get("db2") ?? Infinity);
  expect(rows.flat()).not.toContain("0 B");
});

test("last month is measured throughout, and its outages are explained", async () => {
  const report = (await type("/cluster report demo last month")).data as AvailabilityReport;
  expect(report.sites).toMatchObject([{ site: "shop", unknownMs: 0 }]);
  expect(report.availability).toBeGreaterThan(0.999);
  expect(report.outages[0]).toMatchObject({ cause: expect.any(String), endedBy: expect.any(String) });
});

test("the shop's report of last month has all its requests", async () => {
  const { data } = await type("/site report demo shop last month");
  expect(data).toMatchObject({
    unknownMs: 0,
    traffic: { requests: expect.toSatisfy((count) => count > 1e7), gaps: [] },
  });
});

test("the samples leave the cluster healthy, and sessions follow a failover", async () => {
  const status = await type("/cluster status demo");
  expect(status.ok, status.verdict).toBe(true);
  expect((await bot.api.getOverview(caller)).notices).toEqual([]);
  expect(await type("/failover db demo")).toMatchObject({ ok: true });
  expect(await readRows("/db sessions demo db1")).toEqual([]);
  expect(await readRows("/db sessions demo db2")).toHaveLength(3);
});

test("the first button ends the blocking session, and frees the one that waits", async () => {
  const { next } = await type("/db sessions demo");
  expect(await type(next?.[0]?.command ?? "")).toMatchObject({ ok: true });
  expect(await readRows("/db sessions demo")).toHaveLength(1);
});
