import { describe, expect, onTestFinished, test } from "vitest";
import { freshDir, never } from "#test/harness/engine.ts";
import { aCluster, aSite } from "#test/harness/fixtures/cluster.ts";
import { mountPoint } from "#cluster/storage/desired/replicated-disk.ts";
import { nodeLoad, type NodeLoad } from "#cluster/machine/ops/facts/load.ts";
import { withWebCount, type Role, withMachineType } from "#core/cluster/cluster.ts";
import { coarseMetrics, metrics } from "#core/monitoring/metric-history.ts";
import type { SiteHealth } from "#core/monitoring/site-health.ts";
import { dayMs, hourMs, minuteMs } from "#core/util/time-units.ts";
import { findScalingAdvice, type AdviceInput } from "#features/hosting/capacity/advice.ts";
import { computeCapacity } from "#features/hosting/capacity/capacity.ts";
import { estimateDemand, type RecentUses } from "#features/hosting/capacity/demand.ts";
import { measureUses, type NodeReadings } from "#features/hosting/capacity/measure.ts";
import { nameResource, estimateUsableMb } from "#features/hosting/capacity/resources.ts";
import { listCapacitySamples } from "#features/hosting/capacity/samples.ts";
import { noTraffic } from "#features/hosting/traffic/ops/facts/site-logs.ts";
import { deleteOldMetrics, openMetricHistory } from "#store/metric-history.ts";
import { openState } from "#store/state.ts";
import type { Cloud, NodePrice } from "#core/cluster/cloud.ts";
import { renewPlanList } from "#features/hosting/capacity/plan-list.ts";
import { listTransferSamples } from "#features/hosting/capacity/transfer.ts";
import { estimateCpus, estimateMemoryGb } from "#core/cluster/plan-size.ts";

const cluster = aCluster({ sites: [aSite("shop"), aSite("blog")] });
const { blueprint } = cluster;
const { name } = blueprint;
const listPlan = (monthlyUsd: number, memoryGb: number, vcpus: number, linkMbits: number): NodePrice => ({
  ...{ monthlyUsd, memoryMb: memoryGb * 1024, vcpus, linkMbits, transferGb: linkMbits },
  ...{ hourlyUsd: null, label: "", diskMb: 0, inStock: true },
});
const plans = new Map([
  ["g6-nanode-1", listPlan(5, 1, 1, 1000)],
  ["g6-standard-1", listPlan(12, 2, 1, 2000)],
  ["g6-standard-2", listPlan(24, 4, 2, 4000)],
  ["g6-standard-4", listPlan(48, 8, 4, 5000)],
  ["g6-dedicated-2", listPlan(1, 4, 2, 4000)],
  ["g9-novel-small", listPlan(60, 12, 6, 4000)],
]);

/** Shares of each role's processors, and busy workers of shop, which has 20. */
type Load = Partial<Record<Role | "workers" | "requests" | "slowQueries" | "mbits", number>> & {
  readonly health?: Pick<SiteHealth, "state" | "overload">;
};

async function openHistory() {
  const state = await openState({ stateDir: freshDir(), databaseUrl: null }, process.env);
  onTestFinished(() => state.close());
  let now = Date.UTC(2026, 10, 2);
  let last: NodeReadings | undefined;
  let recent: RecentUses = [];
  const metricHistory = openMetricHistory(state.store, () => now);
  const clock = { now: () => now, monotonic: () => now, sleep: () => Promise.resolve() };
  const renew = (prices: Cloud["prices"]) =>
    renewPlanList({ ...state, clock, cloud: { prices } as Cloud }, blueprint, never, 0);
  await renew(() => Promise.resolve(plans));

  function readNode(node: string, role: Role, load: Load): NodeLoad {
    const before = last?.nodes.find((one) => one.name === node);
    const { busy = 0, total = 0 } = before?.ticks ?? {};
    return {
      ticks: { busy: busy + 1000 * (load[role] ?? 0.02), total: total + 1000 },
      // Bursts can make work wait on a processor that is half idle.
      pressure: before === undefined ? 0 : 60,
      memoryMb: { total: 980, available: 400 },
      busy: { shop: (load.workers ?? 1) / 2 },
      usedMb: {},
      sentBytes: node === "lb1" ? (before?.sentBytes ?? 0) + (load.mbits ?? 0) * 125 * (now - (last?.at ?? now)) : 0,
      slowQueries: node === "db1" ? (before?.slowQueries ?? 0) + (load.slowQueries ?? 0) : null,
    };
  }

  /** So many checks find this load. */
  async function pass(checks: number, load: Load = {}, everyMs = minuteMs) {
    for (let check = 0; check < checks; check += 1) {
      const nodes = cluster.nodes.map(({ name: node, role }) => ({ name: node, role, ...readNode(node, role, load) }));
      const readings = { at: now, nodes };
      const health = load.health === undefined ? [] : [{ site: "shop", ...load.health }];
      const uses = measureUses(blueprint, readings, last, plans);
      const estimate = estimateDemand(uses, health, recent);
      const { requests = 600 } = load;
      const minutes = [{ at: now - minuteMs, requests, errors: 0, steps: { 25: requests } }];
      const traffic = new Map([["shop", { ...noTraffic, minutes }]]);
      await metricHistory.add(
        name,
        [...listCapacitySamples(blueprint, readings, estimate.demand, traffic), ...listTransferSamples(uses)],
        now,
      );
      [last, recent, now] = [readings, estimate.recent, now + everyMs];
    }
  }

  async function judge(more: Partial<AdviceInput> = {}) {
    await metricHistory.flush();
    const sources = { ...state, metricHistory, clock };
    const today = { ...cluster, blueprint: more.blueprint ?? blueprint };
    const capacity = await computeCapacity(sources, today, { from: now - 7 * dayMs, to: now });
    const advice = findScalingAdvice({
      blueprint,
      capacity,
      plans,
      memoryMb: { web: 900, sites: { shop: 500 } },
      bookedUntil: null,
      isRush: false,
      now,
      ...more,
    });
    return { ...capacity, scarcest: capacity.peaks[0] && nameResource(capacity.peaks[0]), advice };
  }

  /** A value for each of the last days, the oldest first. */
  async function addDays(node: string, metric: string, values: readonly number[]) {
    for (const [index, value] of values.entries())
      await metricHistory.add(name, [{ node, metric, value }], now - hourMs - (values.length - 1 - index) * dayMs);
  }
  return { pass, judge, renew, addDays, prune: () => deleteOldMetrics(state.store, now), store: state.store };
}

async function openAfterPeak(load: Load, checks = 6) {
  const history = await openHistory();
  await history.pass(8, {}, hourMs);
  await history.pass(checks, load);
  await history.pass(5);
  return history;
}

describe("a peak", () => {
  const turnsAway = { state: "overloaded", overload: { share: 0.5, isLasting: true } } as const;
  test.for<[Load, string, number, string, number]>([
    [{ workers: 17, web: 0.3 }, "web workers shop", 1.2, "web 4", 10],
    [{ workers: 4, web: 0.625 }, "web processors", 1.6, "web 3", 5],
    [{ workers: 4, db: 0.625 }, "db processors", 1.6, "db g6-standard-2", 24],
    [{ lb: 0.625 }, "lb processors", 1.6, "lb g6-standard-2", 38],
    [{ mbits: 800 }, "lb link", 1.3, "lb g6-standard-1", 14],
    // The workers only wait.
    [{ workers: 20, db: 0.9, slowQueries: 300 }, "db processors", 1.1, "db g6-standard-2", 24],
    [{ workers: 20, web: 0.3, health: turnsAway }, "web workers shop", 0.5, "web 8", 30],
  ])("of %j names %s", async ([load, scarcest, factor, size, usd]) => {
    const advice = { command: `/cluster scale ${name} ${size}`, monthlyUsd: usd };
    const survivesWebLoss = !scarcest.startsWith("web");
    expect(await (await openAfterPeak(load)).judge()).toMatchObject({ scarcest, factor, advice, survivesWebLoss });
  });

  test("gets workers for nothing, unless memory or processors lack", async () => {
    const memoryMb = { web: 400, sites: { shop: 170 } };
    expect((await (await openAfterPeak({ workers: 17 })).judge({ memoryMb })).advice).toMatchObject({
      command: `/site workers ${name} shop 17`,
      monthlyUsd: 0,
    });
    const busy = await openAfterPeak({ workers: 17, web: 0.7 });
    expect((await busy.judge({ memoryMb })).advice?.command).toBe(`/cluster scale ${name} web 4`);
    expect((await busy.judge({ plans: new Map() })).advice).toMatchObject({ size: "4 web servers", monthlyUsd: null });
  });

  test("is judged by the size and the sites of today", async () => {
    const { judge } = await openAfterPeak({ workers: 17 });
    const scaled = await judge({ blueprint: withWebCount(blueprint, 4) });
    expect(scaled).toMatchObject({ factor: 2.4, survivesWebLoss: true, advice: null });
    const withoutShop = await judge({ blueprint: { ...blueprint, sites: blueprint.sites.slice(1) } });
    expect(withoutShop).toMatchObject({ factor: 50, sites: [{ site: "blog" }] });
  });

  test("goes by Linode's list of types, also while Linode does not answer", async () => {
    const { judge, renew } = await openAfterPeak({ db: 0.6 });
    expect((await renew(() => Promise.reject(new Error("down")))).get("g9-novel-small")).toMatchObject({ vcpus: 6 });
    const { peaks } = await judge({ blueprint: withMachineType(blueprint, "db", "g9-novel-small") });
    expect(peaks.find(({ role }) => role === "db")).toMatchObject({ limit: 6 });
    expect(estimateUsableMb("g9-novel-small", plans)).toBe(12 * 980);
  });

  test("gets no permanent server during a sale, or in a rush that autoscaling may answer", async () => {
    const { judge } = await openAfterPeak({ workers: 17 });
    const advise = async (more: Partial<AdviceInput>) => (await judge(more)).advice?.command;
    expect(await advise({ bookedUntil: Date.UTC(2026, 10, 5) })).toBe(
      `/cluster scale ${name} web 4 until 2026-11-05 00:00 UTC`,
    );
    expect(await advise({ bookedUntil: Date.UTC(2026, 10, 1) })).toBe(`/cluster scale ${name} web 4 for 1d`);
    const nodes = { ...blueprint.nodes, web: { ...blueprint.nodes.web, max: 5 } };
    expect(await advise({ blueprint: { ...blueprint, nodes }, isRush: true })).toBe(`/cluster grow ${name}`);
  });

  test("of slow queries has no factor, and buys nothing", async () => {
    const { judge } = await openAfterPeak({ workers: 20, slowQueries: 60 });
    expect(await judge()).toMatchObject({ scarcest: "db slow queries", factor: null, advice: null });
  });
});

test("a short spike, an outage and a backup at night are no peaks", async () => {
  const { pass, judge } = await openAfterPeak({ workers: 20, web: 0.7 }, 2);
  await pass(10, { workers: 20, health: { state: "down" } });
  for (const db of [0.02, 0.7, 0.02]) await pass(6, { db, requests: 20 }, 20 * minuteMs);
  expect(await judge()).toMatchObject({ factor: 20 });
});

test("too little history or traffic gives no factor", async () => {
  const { pass, judge } = await openHistory();
  const undecided = { factor: null, survivesWebLoss: null, advice: null };
  expect(await judge()).toMatchObject({ ...undecided, basis: "little_history", measuredMs: 0 });
  await pass(11, { requests: 30 });
  expect(await judge()).toMatchObject({ ...undecided, basis: "little_history", measuredMs: 10 * minuteMs });
  await pass(6, { requests: 30, db: 0.9 }, hourMs);
  expect(await judge()).toMatchObject({ ...undecided, basis: "little_traffic" });
});

test("fewer web servers are proposed only after a whole week", async () => {
  const { pass, judge } = await openHistory();
  const large = { blueprint: withWebCount(blueprint, 6) };
  await pass(20, { workers: 11 }, 4 * hourMs);
  expect((await judge(large)).advice).toBeNull();
  await pass(22, {}, 4 * hourMs);
  expect((await judge(large)).advice).toMatchObject({ direction: "smaller", size: "3 web servers", monthlyUsd: -15 });
  expect((await judge({ blueprint: withWebCount(blueprint, 3) })).advice).toBeNull();
});

test("disks follow their steady growth, but no import, and begin anew once enlarged", async () => {
  const { addDays, judge } = await openHistory();
  await addDays("db1", metrics.diskUse("/"), [68, 70, 72, 74, 76, 78, 80]);
  await addDays("web1", metrics.diskUse("/"), [10, 10, 10, 60, 60, 60, 60]);
  await addDays("web2", metrics.diskUse("/"), [60, 70, 80, 90, 95, 40, 41]);
  await addDays("web9", metrics.diskUse("/"), [93, 94, 95, 96, 97, 98, 99]);
  await addDays("nfs2", metrics.diskUse(mountPoint), [44, 45, 46, 47, 48, 49, 50]);
  const { disks } = await judge();
  expect(disks.map(({ node, growthPerDay, fullAt }) => [node, growthPerDay, fullAt?.slice(0, 7)])).toEqual([
    ["db1", 0.02, "2026-11"],
    ["nfs2", 0.01, "2026-12"],
    ["web1", 0, undefined],
    ["web2", null, undefined],
  ]);
});

test("a site keeps one point an hour, for 30 days", async () => {
  const { addDays, judge, prune, store } = await openHistory();
  await addDays(
    "site_shop",
    coarseMetrics.databaseSize,
    Array.from({ length: 40 }, (_, day) => 100 - day),
  );
  await addDays("mysql", coarseMetrics.databaseSize, [1000]);
  expect((await judge()).databases).toEqual([{ database: "site_shop", bytes: 61 }]);
  await prune();
  expect(await store.all("select span, count(*) as points from points group by span order by span")).toEqual([
    { span: 2 * minuteMs, points: 2 },
    { span: hourMs, points: 31 },
  ]);
});

test("stolen time counts as busy; work of low priority and waiting for the disk do not", () => {
  const { ticks } = nodeLoad.parse("cpu  1 2 4 8 16 32 64 128 1 0\nMemTotal: 1 kB\nMemAvailable: 1 kB\ncomplete\n");
  expect(ticks).toEqual({ busy: 229, total: 255 });
});

test("the monthly transfer follows from a day of history, and is compared with that of all plans", async () => {
  const { pass, judge } = await openHistory();
  await pass(12, { mbits: 40 }, hourMs);
  expect((await judge()).transfer).toBeNull();
  await pass(14, { mbits: 40 }, hourMs);
  // 5 MB a second for 730 hours; seven Nanodes and two databases.
  expect((await judge()).transfer).toEqual({ monthlyGb: 13_140, includedGb: 11_000 });
});

test("a site's memory is without cached files, and only the public interface counts as sent", () => {
  const stat = Object.entries({ anon: 100, file: 700, shmem: 28, anon_thp: 50 }).map(
    ([key, mb]) => `/sys/fs/cgroup/sites.slice/sites-shop.slice/memory.stat:${key} ${mb * 2 ** 20}`,
  );
  const interfaces = [
    "  eth1: 1 2 0 0 0 0 0 0 3 4 0 0 0 0 0 0",
    "  eth0:12345678901   6 0 0 0 0 0 0  7000 8 0 0 0 0 0 0",
  ];
  const output = ["MemTotal: 1 kB", "MemAvailable: 1 kB", ...interfaces, ...stat, "complete\n"].join("\n");
  expect(nodeLoad.parse(output)).toMatchObject({ usedMb: { shop: 128 }, sentBytes: 7000 });
});

test.for([
  ["g7-highmem-1", 2, 24],
  ["g8-dedicated-16-4", 4, 16],
  ["g6-standard-6", 6, 16],
  ["g6-dedicated-4", 4, 8],
] as const)("without Linode's list, %s has %i processors and %i GB", ([plan, ...size]) => {
  expect([estimateCpus(plan), estimateMemoryGb(plan)]).toEqual(size);
});
