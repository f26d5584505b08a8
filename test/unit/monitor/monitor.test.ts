import { expect, it, onTestFinished, vi } from "vitest";
import { OpsError } from "#core/util/errors.ts";
import { plainText } from "#core/util/text.ts";
import { blindnessCheckMs } from "#monitor/blindness-alarm.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import type { Json } from "#core/util/json.ts";
import type { Clock, Services } from "#core/run/services.ts";
import type { CheckRoundRecord, MonitorStore } from "#core/monitoring/monitoring.ts";
import { startMonitorLoop, type MonitorLoopOptions } from "#monitor/monitor.ts";
import { watchedNodes } from "#test/harness/bot/monitored-nodes.ts";
import { aCluster } from "#test/harness/fixtures/cluster.ts";
import { features } from "#bot/features.ts";

/** Clusters that are looked at with a clock that always says that the next look is due. */
function world(names: readonly string[], hangs: string) {
  const clusters = new Map(names.map((name) => [name, aCluster({ name })]));
  const nodes = new Map([...clusters].map(([name, cluster]) => [name, watchedNodes(cluster)]));
  const [first] = nodes.values();
  if (first === undefined) throw new Error("there is no cluster");
  const reading = { now: 0, most: 0, ended: 0 };
  const released = Promise.withResolvers<void>();
  const connect: Services["connect"] = (cluster, node) => {
    const target = nodes.get(cluster)?.reached.connect(cluster, node);
    if (target === undefined) throw new Error(`there is no cluster ${cluster}`);
    if (cluster !== hangs) return target;
    return {
      ...target,
      async read(facts, options) {
        reading.now += 1;
        reading.most = Math.max(reading.most, reading.now);
        await Promise.race([
          released.promise,
          new Promise((_, reject) => {
            options.signal.addEventListener("abort", () => reject(options.signal.reason as Error));
          }),
        ]).finally(() => (reading.now -= 1));
        reading.ended += 1;
        return target.read(facts, options);
      },
    };
  };
  const store = {
    list: async () => [...names],
    applied: async (name: string) => clusters.get(name)?.blueprint,
    blueprint: async (name: string) => clusters.get(name)?.blueprint,
    inventory: async (name: string) => inventoryOf(clusters.get(name)),
  };
  let time = 0;
  const clock: Clock = {
    now: () => time,
    monotonic: () => time,
    sleep: async (milliseconds, signal) => {
      time += milliseconds;
      await new Promise((resolve) => setImmediate(resolve));
      signal.throwIfAborted();
    },
  };
  const snapshots = { last: async () => undefined };
  const services = { clock, cloud: first.reached.cloud, connect, clusters: store, snapshots } as unknown as Services;
  const memories = new Map<string, Json>();
  const kept: string[] = [];
  const monitorStore: MonitorStore = {
    isOwn: () => Promise.resolve(true),
    claim: async (name) => memories.get(name) ?? null,
    keep: async (name: string, { state: memory }: CheckRoundRecord) => {
      memories.set(name, memory);
      kept.push(name);
      return true;
    },
    changes: async () => [],
    isBuilt: async () => true,
    forget: async () => undefined,
    release: async () => undefined,
  };
  const rounds = new Map<string, number>();
  const silent: (readonly string[])[] = [];
  const heard: { readonly name: string; readonly count: number; readonly resolve: () => void }[] = [];
  const parts: MonitorLoopOptions = {
    notices: { raise: async () => undefined, resolve: async () => undefined },
    features,
    services,
    monitorStore,
    mutes: { list: async () => [] } as unknown as MonitorLoopOptions["mutes"],
    settings: () => ({ interval: 5, off: ["quiet"] }),
    record: async () => undefined,
    onDecision: () => undefined,
    onRound: ({ cluster, ...round }) => {
      silent.push(round.silent);
      rounds.set(cluster, (rounds.get(cluster) ?? 0) + 1);
      for (const { name, count, resolve } of heard) if ((rounds.get(name) ?? 0) >= count) resolve();
    },
    onError: (error) => {
      throw error;
    },
  };
  const until = (name: string, count: number) =>
    new Promise<void>((resolve) => void heard.push({ name, count, resolve }));
  return { parts, nodes, rounds, silent, reading, until, release: released.resolve, kept };
}

const inventoryOf = (cluster: Cluster | undefined) =>
  cluster && {
    cluster: cluster.blueprint.name,
    nodes: Object.fromEntries(cluster.nodes.map((node) => [node.name, node])),
    publicAddress: { address: cluster.floating.lb.address, prefix: cluster.floating.lb.prefix },
  };

it("a cluster that hangs delays no other, and no look overlaps the one before", async () => {
  const { parts, rounds, reading, until, release } = world(["slow", "swift", "quiet"], "slow");
  const monitoring = startMonitorLoop(parts);
  await until("swift", 5);
  expect(rounds.get("slow")).toBeUndefined();
  expect(reading.most).toBe(9);
  release();
  await until("slow", 2);
  expect(reading.most).toBe(9);
  await monitoring.stop(new AbortController().signal);
  expect(rounds.get("quiet")).toBeUndefined();
});

it("a periodic check runs as often as the settings say", async () => {
  const { parts } = world(["swift"], "");
  const checked = new Set<number>();
  const thrice = Promise.withResolvers<void>();
  const monitoring = startMonitorLoop({
    ...parts,
    settings: () => ({ interval: 5, every: { firewall: 3600 }, off: [] }),
    onRound(round) {
      checked.add(round.schedules.find(({ name }) => name === "firewall")?.at ?? 0);
      if (checked.size === 3) thrice.resolve();
    },
  });
  await thrice.promise;
  await monitoring.stop(new AbortController().signal);
  const [, second = 0, third = 0] = checked;
  // The usual time is five minutes.
  expect(third - second).toBeGreaterThan(3_000_000);
});

it("stopping waits for the look under way, and for no longer than it is patient", async () => {
  const patient = world(["slow", "swift"], "slow");
  const first = startMonitorLoop(patient.parts);
  await patient.until("swift", 1);
  const stopped = first.stop(new AbortController().signal);
  patient.release();
  await stopped;
  expect(patient.kept).toContain("slow");

  const impatient = world(["slow", "swift"], "slow");
  const second = startMonitorLoop(impatient.parts);
  await impatient.until("swift", 1);
  const options = new AbortController();
  const given = second.stop(options.signal);
  options.abort();
  await given;
  expect(impatient.kept).not.toContain("slow");
  expect(impatient.reading.now).toBe(0);
});

it("does not wait for slow nodes when another one stops answering", async () => {
  const { parts, nodes, silent, until } = world(["prod"], "none");
  const monitoring = startMonitorLoop(parts);
  await until("prod", 1);
  nodes.get("prod")?.slow.add("nfs2");
  nodes.get("prod")?.dead.add("lb1");
  await expect.poll(() => silent.at(-1)).toEqual(["lb1"]);
  await monitoring.stop(AbortSignal.abort());
});

it("says once that no round of a cluster completes and why, and that rounds do again", async () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  onTestFinished(() => void vi.useRealTimers());
  const { parts, until } = world(["broken", "quiet"], "none");
  let [time, isBroken] = [0, true];
  const nextTick = { resolve: () => undefined as void };
  const sleep: Clock["sleep"] = (_, signal) =>
    new Promise((resolve) => {
      nextTick.resolve = resolve;
      signal.addEventListener("abort", () => resolve());
    });
  const said: string[] = [];
  const monitoring = startMonitorLoop({
    ...parts,
    services: { ...parts.services, clock: { now: () => time, monotonic: () => time, sleep } },
    monitorStore: {
      ...parts.monitorStore,
      claim: async () =>
        isBroken ? Promise.reject(new OpsError({ code: "bad", message: "Its state is damaged." })) : null,
    },
    notices: {
      raise: async ({ title, text }) => void said.push(`${title}. ${plainText(text)}`),
      resolve: async (_key, _outcome, allClear) => void said.push(allClear),
    },
    onError: () => undefined,
  });
  const pass = async (seconds: number) => {
    for (let passed = 0; passed < seconds * 1000; passed += blindnessCheckMs) {
      time += blindnessCheckMs;
      nextTick.resolve();
      vi.advanceTimersByTime(blindnessCheckMs);
      await new Promise(setImmediate);
    }
  };

  await pass(120);
  expect(said).toEqual([]);
  await pass(600);
  expect(said).toEqual([expect.stringMatching(/^Nonet cannot monitor broken\. No check .* Its state is damaged\./)]);
  isBroken = false;
  await Promise.all([until("broken", 1), pass(20)]);
  await monitoring.stop(AbortSignal.abort());
  expect(said.slice(1)).toEqual(["Nonet monitors broken again"]);
});
