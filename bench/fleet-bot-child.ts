import { assessHealth, summarizeHealth } from "#core/monitoring/health.ts";
import { once } from "node:events";
import { monitorEventLoopDelay } from "node:perf_hooks";
import { Blueprint, clusterTag } from "#core/cluster/cluster.ts";
import type { Clock, Services } from "#core/run/services.ts";
import { Secret } from "#core/util/secret.ts";
import { systemClock } from "#engine/clock.ts";
import { createFleet, type Fleet } from "#ssh/fleet.ts";
import { openMetrics } from "#telemetry/metrics.ts";
import { createMonitorMetrics } from "#telemetry/monitor-metrics.ts";
import { Monitor } from "#monitor/monitor.ts";
import { never, openTestEngine } from "#test/harness/engine.ts";
import { watchedNodes } from "#test/harness/bot/monitored-nodes.ts";
import { recordedCluster } from "#test/harness/fixtures/recorded.ts";
import { features } from "#bot/features.ts";

/** What a bot of the benchmark works with. */
export interface BotSettings {
  readonly stateDir: string;
  readonly databaseUrl: string | null;
  readonly clusters: number;
  /** Whether it fills the store; one of those that share it does. */
  readonly first: boolean;
  /** OpenSSH text. */
  readonly key: string;
  /** `ssh-ed25519 AAAA…` */
  readonly hostKey: string;
  /** By the name of a node. */
  readonly ports: Readonly<Record<string, number>>;
}

/** What a round cost one bot. */
export interface BotRound {
  readonly clusters: number;
  readonly cpuMs: number;
  /** The most it ever had, in MiB. */
  readonly rssMb: number;
  /** Opened in this round. */
  readonly connections: number;
  /** How late the event loop came to what was due, in milliseconds. */
  readonly delayMs: { readonly p99: number; readonly max: number };
  /** The longest it worked without a look at what else was due: its processor time, in milliseconds. */
  readonly busyMs: number;
  /** Each once. */
  readonly verdicts: readonly string[];
}

/** A bot that checks all clusters once for each message, which says how far its clock is ahead of this machine's. */
const [settings] = (await once(process, "message")) as [BotSettings];
const recorded = recordedCluster();
const names = Array.from({ length: settings.clusters }, (_, at) => `fleet${String(at + 1).padStart(3, "0")}`);
let ahead = 0;
const clock: Clock = { ...systemClock, now: () => Date.now() + ahead, monotonic: () => Date.now() + ahead };
let connections = 0;
const databaseUrl = settings.databaseUrl === null ? null : new Secret(settings.databaseUrl);
const { cloud: recordedCloud } = watchedNodes(recorded).reached;
// All clusters have the machines of the recorded one.
const cloud: Services["cloud"] = {
  ...recordedCloud,
  listNodes: (_tag, context) => recordedCloud.listNodes(clusterTag(recorded.blueprint.name), context),
};
const world = await openTestEngine([], {
  location: { stateDir: settings.stateDir, databaseUrl },
  overrides: { cloud, connect: overSsh(), clock },
});
if (settings.first) await fill();
const { engine, state } = world;
// Making the keys of one cluster takes a second. All have the same ones, which are read as often as their own would be.
const vault = { ...state.vault, secrets: () => state.vault.secrets("fleet") };
const services: Services = { ...world.services, vault };
const countRound = createMonitorMetrics(openMetrics());
const seen = { clusters: 0, verdicts: new Set<string>() };
const monitor = new Monitor(
  {
    services,
    monitorStore: engine.monitorStore,
    mutes: engine.mutes,
    features,
    settings: () => ({ interval: 5, off: [] }),
    record: (...samples) => state.metricHistory.add(...samples),
    onDecision: () => undefined,
    onRound: (round) => {
      countRound(round);
      seen.clusters += 1;
      seen.verdicts.add(summarizeHealth(assessHealth({ round, now: round.at }).cluster));
    },
    onError: (error) => {
      throw error;
    },
  },
  never,
);
const resolution = 10;
const delay = monitorEventLoopDelay({ resolution });
process.on("message", (milliseconds: number) => void answer(milliseconds));
process.once("disconnect", () => process.exit());
process.send?.("ready");

async function answer(milliseconds: number): Promise<void> {
  process.send?.(await round(milliseconds));
}

async function round(milliseconds: number): Promise<BotRound> {
  ahead = milliseconds;
  connections = 0;
  Object.assign(seen, { clusters: 0, verdicts: new Set() });
  const before = process.cpuUsage();
  const busy = longestWork();
  delay.reset();
  delay.enable();
  await monitor.begin();
  await monitor.rest();
  delay.disable();
  const { user, system } = process.cpuUsage(before);
  // The sample is the time between two of its own timers.
  const late = (nanoseconds: number) => Math.max(0, Math.round(nanoseconds / 1e6) - resolution);
  return {
    clusters: seen.clusters,
    cpuMs: Math.round((user + system) / 1000),
    rssMb: Math.round(process.resourceUsage().maxRSS / 1024),
    connections,
    busyMs: busy(),
    delayMs: { p99: late(delay.percentile(99)), max: late(delay.max) },
    verdicts: [...seen.verdicts],
  };
}

/** Measures work between two firings of a timer, also where others use the processor. Returns how to end it. */
function longestWork(): () => number {
  let last = process.threadCpuUsage();
  let most = 0;
  const timer = setInterval(() => {
    const now = process.threadCpuUsage();
    most = Math.max(most, now.user + now.system - last.user - last.system);
    last = now;
  }, 1);
  return () => {
    clearInterval(timer);
    return Math.round(most / 1000);
  };
}

/** As the bot reaches nodes, but that all of them are on this machine. */
function overSsh(): Services["connect"] {
  const fleets = new Map<string, Fleet>();
  const onRoundTrip = ({ kind }: { readonly kind: string }) => void (connections += Number(kind === "connect"));
  return (cluster, { name }) => {
    const fleet = fleets.get(cluster) ?? createFleet({ key: new Secret(settings.key), onRoundTrip });
    fleets.set(cluster, fleet);
    return fleet.target({ name, host: "127.0.0.1", port: settings.ports[name] ?? 0, hostKey: settings.hostKey });
  };
}

/** Clusters as builds leave them: with an inventory, secrets, and a run that ended well. */
async function fill(): Promise<void> {
  await world.state.vault.secrets("fleet");
  const { address, prefix } = recorded.floating.lb;
  const nodes = Object.fromEntries(recorded.nodes.map((node) => [node.name, node]));
  for (const name of names) {
    const blueprint = Blueprint.parse({ ...recorded.blueprint, name });
    await world.state.clusters.configure(blueprint);
    await world.state.clusters.saveInventory({ cluster: blueprint.name, nodes, publicAddress: { address, prefix } });
    await world.state.store.run(
      `insert into runs (id, playbook, version, cluster, input, risk, actor, created_at, outcome)
         values (?, 'build', 1, ?, '{}', 'reversible', 'alice', '2025-12-31T00:00:00.000Z', 'done')`,
      [`built ${name}`, name],
    );
  }
}
