import { setTimeout } from "node:timers/promises";
import { expect, it } from "vitest";
import PQueue from "p-queue";
import type { Services } from "#core/run/services.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { listPeriodicChecks } from "#monitor/periodic-checks.ts";
import { createProviderCache } from "#monitor/provider-cache.ts";
import { initialMonitorState, type MonitorState } from "#monitor/monitor-state.ts";
import { runCheckRound } from "#monitor/check-round.ts";
import { watchedNodes } from "#test/harness/bot/monitored-nodes.ts";
import { aCluster } from "#test/harness/fixtures/cluster.ts";
import type { FirewallState } from "#cluster/firewall/ops/facts/firewall.ts";
import { features } from "#bot/features.ts";

const periodicChecks = listPeriodicChecks(features);

const cluster = aCluster();
const start = Date.parse("2026-01-01T00:00:00Z");

/** Looks one after the other, `seconds` apart. */
function looking(stored: Partial<MonitorState> = {}) {
  const nodes = watchedNodes(cluster);
  let time = start;
  nodes.now = () => time;
  const clock = { now: () => time, monotonic: () => time, sleep: () => setTimeout(100) };
  const clusters = { applied: async () => undefined, inventory: async () => undefined };
  const snapshots = { last: async () => undefined };
  const services = { ...nodes.reached, clock, clusters, snapshots } as unknown as Services;
  let memory: MonitorState = { ...initialMonitorState, ...stored };
  const parts = {
    ...{
      services,
      features,
      schedules: periodicChecks,
      provider: createProviderCache(services),
      signal: new AbortController().signal,
    },
    slots: { sound: new PQueue({ concurrency: 3 }), silent: new PQueue({ concurrency: 1 }) },
    changes: async () => [],
    mutes: async () => [],
  };
  const look = async (seconds = 5, stopped: readonly string[] = []) => {
    time += seconds * 1000;
    const { kept, isHurried: isUnsure } = await runCheckRound({ ...parts, stopped }, cluster, memory);
    // What is kept is read again as JSON.
    memory = JSON.parse(JSON.stringify(kept.state)) as MonitorState;
    return {
      raised: kept.raised.map(({ key }) => key),
      resolved: kept.resolved.map(({ key }) => key),
      round: kept.round,
      isUnsure,
    };
  };
  /** As many looks as it takes until each beat had its turn. */
  const lookAtAll = async (seconds = 5) => {
    const looks = [await look(seconds)];
    while (looks.length < periodicChecks.length) looks.push(await look());
    return {
      raised: looks.flatMap(({ raised }) => raised),
      resolved: looks.flatMap(({ resolved }) => resolved).toSorted(),
      round: looks.at(-1)?.round,
    };
  };
  return { nodes, look, lookAtAll };
}

it("asks each node once in a look, whatever is due, and for one further thing at a time", async () => {
  const { nodes, look } = looking();
  for (let turn = 1; turn <= periodicChecks.length; turn += 1) {
    const { raised, round } = await look();
    expect(raised).toEqual([]);
    expect(round.schedules.filter(({ at }) => at > 0)).toHaveLength(turn);
  }
  expect(new Set(nodes.trips.values())).toEqual(new Set([periodicChecks.length]));
});

it("leaves what a beat found as it is between its looks, and while the node is silent", async () => {
  const { nodes, look, lookAtAll } = looking();
  await lookAtAll();
  nodes.tell<FirewallState>("web1", "packet filter", (state) => ({
    ...state,
    running: { ...state.running, v4: state.running.v4.replace(":INPUT DROP", ":INPUT ACCEPT") },
  }));
  expect((await look()).raised).toEqual([]);
  expect((await lookAtAll((5 * minuteMs) / 1000)).raised).toEqual(["watch:demo firewall web1"]);
  nodes.heal();
  expect((await look()).resolved).toEqual([]);
  nodes.dead.add("web1");
  await look();
  expect((await look((6 * minuteMs) / 1000)).round.open.map(({ key }) => key)).toEqual([
    "firewall web1",
    "node web1 gone",
  ]);
  nodes.heal();
  // Silent last time, it is asked for nothing more than the truth, though the beat is due.
  expect((await look((6 * minuteMs) / 1000)).resolved).toEqual([]);
  const after = await lookAtAll((6 * minuteMs) / 1000);
  expect(after.resolved).toEqual([expect.stringContaining("web1")]);
  expect(after.round?.open).toEqual([]);
});

it("looks again at once while nobody can tell why a node does not answer, and not for ever", async () => {
  const { nodes, look } = looking();
  expect((await look()).isUnsure).toBe(false);
  nodes.dead.add("lb1");
  // Its peer says that it still sees it: maybe it only has not missed it yet.
  const unsure = [await look(2), await look(2), await look(2), await look()];
  expect(unsure.map(({ isUnsure }) => isUnsure)).toEqual([true, true, true, false]);
  expect(unsure.flatMap(({ raised }) => raised)).toEqual(["watch:demo node lb1 gone"]);
});

it("asks only those who can tell when a node has stopped answering since the last look", async () => {
  const { nodes, look } = looking();
  await look();
  nodes.dead.add("lb1");
  // Its pair has not given it up yet, but hears nothing of it.
  nodes.tell<readonly number[]>("lb2", "corosync links", () => []);
  const { raised, round } = await look(2, ["lb1"]);
  expect(raised).toEqual(["watch:demo node lb1 gone"]);
  expect(round.silent).toEqual(["lb1"]);
  // admin1 says what visitors get.
  expect(Object.fromEntries(nodes.trips)).toMatchObject({ lb1: 2, lb2: 2, web1: 1, db2: 1, admin1: 2 });
});

it("waits for a node that has suddenly become busy", async () => {
  const { nodes, look, lookAtAll } = looking();
  await lookAtAll();
  nodes.needsMs.set("web1", 12_000);
  for (let round = 0; round < 4; round += 1) expect((await look()).round.silent).toEqual([]);
});

it("reports a node that answers pings and runs nothing", async () => {
  const { nodes, look } = looking();
  nodes.needsMs.set("web1", Infinity);
  await look();
  expect((await look()).raised).toEqual(["watch:demo node web1 gone"]);
});

it("goes on with the checks that need no resting node", async () => {
  const { nodes, look } = looking({
    pace: { nfs1: 9000 },
    asked: Object.fromEntries(cluster.nodes.map(({ name }) => [name, start])),
  });
  await look();
  await look();
  const { round } = await look();
  expect(nodes.trips.has("nfs1")).toBe(false);
  const done = round.schedules.filter(({ at }) => at > 0).map(({ name }) => name);
  expect(done).toEqual(["site certificate", "nagios", "sites"]);
});
