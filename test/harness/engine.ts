import type { RunGuard } from "#core/run/run-guard.ts";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { z } from "zod";
import type { Cloud } from "#core/cluster/cloud.ts";
import { ClusterName } from "#core/cluster/cluster.ts";
import type { RunEvent } from "#core/run/run-events.ts";
import type { Plan } from "#core/run/plan.ts";
import type { Risk } from "#core/run/risk.ts";
import { playbook, type Playbook } from "#core/run/playbook.ts";
import type { Clock, Services } from "#core/run/services.ts";
import { openEngine, type Engine, type EngineOptions } from "#engine/engine.ts";
import { openState, type StorageLocation, type State } from "#store/state.ts";
import { ensureStore } from "./store/empty-store.ts";

/** Throws at every call. */
const noCloud = new Proxy({} as Cloud, {
  get: () => {
    throw new Error("tests of the engine have no cloud");
  },
});

const start = Date.parse("2026-01-01T00:00:00Z");

/** A clock that advances only by `pass`. */
export class FakeClock implements Clock {
  #now = start;
  #jumpedMs = 0;
  readonly #sleepers = new Set<{ until: number; wake: () => void }>();

  now = () => this.#now + this.#jumpedMs;
  monotonic = () => this.#now - start;

  /** Sets the date forward or back, while no time passes. */
  jump(milliseconds: number): void {
    this.#jumpedMs += milliseconds;
  }

  sleep(milliseconds: number, signal: AbortSignal): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const sleeper = { until: this.#now + milliseconds, wake: resolve };
    this.#sleepers.add(sleeper);
    signal.addEventListener("abort", () => reject(signal.reason as unknown));
    if (signal.aborted) reject(signal.reason as unknown);
    if (milliseconds <= 0) resolve();
    return promise.finally(() => this.#sleepers.delete(sleeper));
  }

  pass(milliseconds: number): void {
    this.#now += milliseconds;
    for (const sleeper of this.#sleepers) if (sleeper.until <= this.#now) sleeper.wake();
  }
}

export const Input = z.object({ cluster: z.string() });
export type Input = z.infer<typeof Input>;

/** A playbook with defaults for all but `run`. */
export function testPlaybook(parts: Partial<Playbook<Input>> & Pick<Playbook<Input>, "run">): Playbook<Input> {
  return { name: "test", version: 1, input: Input, risk: "reversible", cluster: ({ cluster }) => cluster, ...parts };
}

/** A plan that creates one node. */
export function testPlan(risk: Risk, cluster: string, fingerprint = "facts"): Plan {
  return {
    playbook: "test",
    version: 1,
    cluster,
    input: { cluster },
    risk,
    summary: "One node is created.",
    creates: [{ node: "db1", label: `${cluster}-db1`, region: "us-ord", type: "g6-nanode-1", monthlyUsd: 5 }],
    changes: [],
    deletes: [],
    monthlyUsd: 5,
    usualSeconds: null,
    fingerprint,
  };
}

export const freshDir = (): string => mkdtempSync(join(tmpdir(), "nonet-engine-"));

/** A new state folder for another instance on the same store. */
export const secondInstance = (location: StorageLocation): StorageLocation => ({ ...location, stateDir: freshDir() });

export interface TestEngine {
  readonly state: State;
  readonly services: Services;
  readonly engine: Engine;
  readonly clock: FakeClock;
  readonly close: () => Promise<void>;
}

interface Options {
  readonly release?: string;
  readonly guards?: readonly RunGuard[];
  readonly location: StorageLocation;
  readonly rules?: Partial<EngineOptions["rules"]>;
  readonly clock?: FakeClock;
  readonly notifiers?: EngineOptions["notifiers"];
  readonly routesFor?: EngineOptions["routesFor"];
  readonly fallback?: EngineOptions["fallback"];
  readonly onChatFailure?: EngineOptions["onChatFailure"];
  /** Names of clusters that exist beside those of the store. */
  readonly clusters?: readonly string[];
  /** Services in the place of the defaults. */
  readonly overrides?: Partial<Services>;
}

/** alice and bob may approve everything. */
const team: EngineOptions["rules"] = {
  approvers: () => ["alice", "bob"],
  mayApprove: () => true,
  isPerson: () => true,
  mayRequest: () => true,
  needsCode: () => false,
  breakGlass: () => false,
};

/** The key of all stores in tests. */
export const key = "ab".repeat(32);

/** Routes each topic to these channels, without quiet hours. */
export const routeTopics =
  (channels: Partial<Record<string, readonly string[]>>): EngineOptions["routesFor"] =>
  ({ topic }) =>
    (channels[topic] ?? []).map((channelRef) => ({ channelRef, quiet: null, calls: [] }));

/** Opens an engine at this storage location. */
export async function openTestEngine(
  playbooks: readonly Playbook<Input>[],
  {
    location,
    rules = {},
    clock = new FakeClock(),
    notifiers = [],
    routesFor = () => [],
    fallback,
    onChatFailure,
    clusters = [],
    overrides,
    guards = [],
    release = "",
  }: Options,
): Promise<TestEngine> {
  if (location.databaseUrl === null) await ensureStore(location.stateDir);
  const state = await openState(location, { NONET_KEY: key }, clock.now);
  const services: Services = {
    cloud: noCloud,
    connect: () => {
      throw new Error("tests of the engine have no nodes");
    },
    clusters: {
      ...state.clusters,
      list: async () => [...new Set([...(await state.clusters.list()), ...clusters])].toSorted(),
    },
    snapshots: state.snapshots,
    availability: state.availability,
    usage: state.usage,
    metricHistory: state.metricHistory,
    monitor: state.monitor,
    runResults: state.runResults,
    vault: state.vault,
    clock,
    portScanner: { scan: async () => null },
    ...overrides,
  };
  const log = { error: (context: object, message: string) => console.error(message, context) };
  const engine = await openEngine({
    state,
    services,
    playbooks,
    log,
    rules: { ...team, ...rules },
    guards,
    storeId: "store",
    release,
    notifiers,
    routesFor,
    ...(fallback && { fallback }),
    ...(onChatFailure && { onChatFailure }),
  });
  const close = async () => {
    await engine.close();
    await state.close();
  };
  return { state, services, engine, clock, close };
}

/**
 * Resolves with the event of this kind in the run: the first, or that of this number. `step.started` can be read before
 * the step's work is called, so a test that interrupts the work has to wait for a sign from inside it.
 */
export function eventOf<K extends RunEvent["kind"]>(
  engine: Engine,
  runId: string,
  kind: K,
  count = 1,
): Promise<Extract<RunEvent, { kind: K }>> {
  const { promise, resolve } = Promise.withResolvers<Extract<RunEvent, { kind: K }>>();
  let seen = 0;
  engine.subscribe(runId, (event) => {
    if (event.kind === kind && (seen += 1) === count) resolve(event as Extract<RunEvent, { kind: K }>);
  });
  return promise;
}

/** A signal that is never aborted. */
export const never = new AbortController().signal;

/** A playbook with an outage, for which another person must say yes. */
export const restartPlaybook = playbook({
  name: "restart",
  version: 1,
  input: z.object({ name: ClusterName }),
  risk: "outage",
  cluster: ({ name }) => name,
  plan: async (_context, { name }) => ({ ...testPlan("outage", name), playbook: "restart" }),
  run: () => Promise.resolve({ ok: true, verdict: "restarted" }),
});

/** The name of a table of OpenWorkflow, which only tests look into. */
export const workflowTable = ({ kind }: { readonly kind: string }, table: string): string =>
  kind === "postgres" ? `openworkflow.${table}` : table;
