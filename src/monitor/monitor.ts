import { isDeepStrictEqual } from "node:util";
import PQueue from "p-queue";
import { findBuiltCluster } from "#core/run/built-cluster.ts";
import { yieldToEventLoop } from "#core/util/event-loop.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import type { Services } from "#core/run/services.ts";
import type { MetricSample } from "#core/monitoring/metric-history.ts";
import { activeRun, type Mutes, type CheckRound, type MonitorStore } from "#core/monitoring/monitoring.ts";
import { listPeriodicChecks } from "./periodic-checks.ts";
import { BlindnessAlarm, type BlindnessNotices } from "./blindness-alarm.ts";
import { JumpFollower } from "./follow-jumps.ts";
import { HeartbeatMonitor } from "./heartbeats.ts";
import { createProviderCache, type ProviderCache } from "./provider-cache.ts";
import { restoreMonitorState, type MonitorState, type CheckRoundContext } from "./monitor-state.ts";
import { runCheckRound } from "./check-round.ts";
import type { IncidentDecision } from "./report-incidents.ts";
import type { MonitoredFeature } from "./monitored-feature.ts";

/** Milliseconds between two checks of the schedule. */
export const tickMs = 250;
/**
 * Maximum number of parallel queries. A query takes a second or less, so 224 are enough for 900 nodes every ten seconds. Nodes
 * that did not answer last time have a limit of their own, so that they do not delay the others.
 */
const concurrency = { sound: 224, silent: 64 };

/** Factor for the interval while a run changes the cluster. */
const busyFactor = 3;

interface MonitorSettings {
  /** Seconds between two check rounds of a cluster. */
  readonly interval: number;
  /** Seconds between two runs of a periodic check, by its name, where they are not the usual ones. */
  readonly every?: Readonly<Record<string, number>> | undefined;
  /** Names of clusters that are not monitored. */
  readonly off: readonly string[];
}

export interface MonitorOptions {
  readonly services: Services;
  readonly monitorStore: MonitorStore;
  readonly mutes: Mutes;
  readonly features: readonly MonitoredFeature[];
  readonly settings: () => MonitorSettings;
  /** Stores metrics. `at` in milliseconds since 1970. */
  readonly record: (cluster: string, samples: readonly MetricSample[], at: number) => Promise<void>;
  /** `hasAsked` is false if the round has skipped all nodes. */
  readonly onRound: (round: CheckRound, hasAsked: boolean) => void;
  /** Receives what each round has decided about the message of each incident. */
  readonly onDecision: (decision: IncidentDecision, cluster: string) => void;
  readonly onError: (error: unknown, cluster: string | null) => void;
}

export interface MonitorLoopOptions extends MonitorOptions {
  /** For the alarm that monitoring itself has stopped. */
  readonly notices: BlindnessNotices;
}

export interface MonitorHandle {
  checkSoon(cluster: string): void;
  /** Starts no further check round, and lets running ones finish until `deadline` is aborted. */
  stop(deadline: AbortSignal): Promise<void>;
}

/** Starts to check all clusters at their interval. Rounds of one cluster never overlap; clusters do not wait for one another. */
export function startMonitorLoop(given: MonitorLoopOptions): MonitorHandle {
  const blindness = new BlindnessAlarm({
    ...given,
    longestPauseMs: () => given.settings().interval * busyFactor * 1000,
  });
  const options: MonitorOptions = {
    ...given,
    onRound: (round, hasAsked) => {
      if (hasAsked) blindness.noteRound(round.cluster);
      given.onRound(round, hasAsked);
    },
    onError: (error, cluster) => {
      blindness.noteFailure(cluster, error);
      given.onError(error, cluster);
    },
  };
  const { clock } = options.services;
  const stopping = new AbortController();
  const ending = new AbortController();
  const monitor = new Monitor(options, ending.signal);
  const loop = async () => {
    while (!stopping.signal.aborted) {
      monitor.ping();
      await monitor.begin().catch((error: unknown) => options.onError(error, null));
      await clock.sleep(tickMs, stopping.signal).catch(() => undefined);
    }
  };
  const running = loop();
  return {
    checkSoon: (cluster) => monitor.checkSoon(cluster),
    async stop(deadline) {
      stopping.abort(new Error("monitoring is stopping"));
      const end = () => ending.abort(new Error("monitoring has stopped"));
      if (deadline.aborted) end();
      else deadline.addEventListener("abort", end);
      await Promise.all([running, blindness.stop()]);
      await monitor.rest();
      deadline.removeEventListener("abort", end);
      await options.monitorStore.release().catch((error: unknown) => options.onError(error, null));
    },
  };
}

const scheduleChecks = (
  features: readonly MonitoredFeature[],
  { every = {} }: MonitorSettings,
): CheckRoundContext["schedules"] =>
  listPeriodicChecks(features).map((check) => {
    const seconds = every[check.name];
    return seconds === undefined ? check : { ...check, everyMs: seconds * 1000 };
  });

export class Monitor {
  readonly #options: MonitorOptions;
  readonly #signal: AbortSignal;
  readonly #provider: ProviderCache;
  readonly #slots: CheckRoundContext["slots"] = {
    sound: new PQueue({ concurrency: concurrency.sound }),
    silent: new PQueue({ concurrency: concurrency.silent }),
  };
  readonly #heartbeats: HeartbeatMonitor;
  /** Running check rounds by cluster, and how to abort them. */
  readonly #rounds = new Map<string, { readonly done: Promise<void>; readonly abort: AbortController }>();
  /** When the next check round of a cluster is due, by the monotonic clock. */
  readonly #next = new Map<string, number>();
  /**
   * Until when to skip a cluster while a run changes it: the run needs the time of the nodes more than monitoring does.
   */
  readonly #pausedUntil = new Map<string, number>();
  readonly #jumps = new Map<string, JumpFollower>();

  constructor(options: MonitorOptions, signal: AbortSignal) {
    this.#options = options;
    this.#signal = signal;
    this.#provider = createProviderCache(options.services);
    this.#heartbeats = new HeartbeatMonitor(options.services, signal, (cluster) => {
      // Does not wait for other slow nodes.
      this.#rounds.get(cluster)?.abort.abort(new Error("a node has stopped answering"));
      this.checkSoon(cluster);
    });
  }

  /** Makes the next round of a cluster due now, also during a run. */
  checkSoon(cluster: string): void {
    this.#next.delete(cluster);
    this.#pausedUntil.delete(cluster);
  }

  /** Pings the nodes that are due. When one does not answer, the next check round is due immediately. */
  ping(): void {
    this.#heartbeats.ping();
  }

  async begin(): Promise<void> {
    const { services, settings, onError } = this.#options;
    const { off } = settings();
    for (const name of await services.clusters.list()) {
      const isDue = services.clock.monotonic() >= (this.#next.get(name) ?? 0);
      if (!isDue || this.#rounds.has(name) || off.includes(name)) continue;
      const abort = new AbortController();
      const signal = AbortSignal.any([this.#signal, abort.signal]);
      const done = this.#runRound(name, signal)
        .catch((error: unknown) => {
          if (!signal.aborted) onError(error, name);
        })
        .finally(() => this.#rounds.delete(name));
      this.#rounds.set(name, { done, abort });
      await yieldToEventLoop();
    }
  }

  /** Resolves when no check round is running. */
  async rest(): Promise<void> {
    await Promise.all([...this.#rounds.values()].map(({ done }) => done));
  }

  async #runRound(name: string, signal: AbortSignal): Promise<void> {
    const { services, monitorStore, mutes, features, settings, record, onRound, onDecision } = this.#options;
    const began = services.clock.monotonic();
    this.#next.set(name, began + settings().interval * 1000);
    const cluster = await this.#loadBuilt(name);
    if (cluster === undefined || !(await monitorStore.isBuilt(name))) return;
    if (began < (this.#pausedUntil.get(name) ?? 0) && activeRun(await monitorStore.changes(name)) !== undefined) return;
    const memory = await monitorStore.claim(name);
    // Another instance stores the state now, by its own clock.
    if (memory === undefined) return void this.#jumps.delete(name);
    const jumps = this.#jumps.getOrInsertComputed(name, () => new JumpFollower(services.clock));
    const context: CheckRoundContext = {
      services,
      features,
      schedules: scheduleChecks(features, settings()),
      provider: this.#provider,
      slots: this.#slots,
      signal,
      stopped: this.#heartbeats.stopped(name),
      changes: async () => jumps.moveRuns(await monitorStore.changes(name)),
      mutes: () => mutes.list(name),
    };
    // Only check rounds write it.
    const before = jumps.beginRound(restoreMonitorState(memory as Partial<MonitorState> | null));
    const { kept, samples, decisions, isHurried } = await runCheckRound(context, cluster, before);
    signal.throwIfAborted();
    if (jumps.hasJumped()) return this.checkSoon(name);
    this.#heartbeats.follow(cluster, kept.round.silent);
    if (isHurried) this.checkSoon(name);
    else if (kept.round.explainedBy !== null && this.#next.has(name))
      this.#pausedUntil.set(name, began + settings().interval * busyFactor * 1000);
    const round = { ...kept.round, intervalMs: settings().interval * 1000 };
    if (!(await monitorStore.keep(name, { ...kept, round }))) return;
    jumps.endRound();
    onRound(round, !isDeepStrictEqual((kept.state as unknown as MonitorState).asked, before.asked));
    for (const decision of decisions) onDecision(decision, name);
    await record(name, samples, kept.round.at);
  }

  /** The cluster, if it is completely built. Deletes the monitoring state of a destroyed one. */
  async #loadBuilt(name: string): Promise<Cluster | undefined> {
    const { services, monitorStore } = this.#options;
    const cluster = await findBuiltCluster(services, name);
    if (cluster !== undefined) return cluster;
    const inventory = await services.clusters.inventory(name);
    const isGone = Object.keys(inventory?.nodes ?? {}).length === 0;
    if (isGone && (await services.monitor.round(name)) !== undefined) {
      this.#provider.forget(name);
      this.#heartbeats.forget(name);
      this.#jumps.delete(name);
      await monitorStore.forget(name);
    }
    return undefined;
  }
}
