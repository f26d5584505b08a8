import { onTestFinished } from "vitest";
import { openAuthorizer } from "#auth/authorize.ts";
import { type RoutesFor } from "#engine/notices/raise-notice.ts";
import { AccessConfig } from "#auth/access-config.ts";
import { createBotApi } from "#app/bot-api.ts";
import { release } from "#test/harness/fixtures/release.ts";
import { openRegistry } from "#config/registry/registry.ts";
import type { Caller } from "#core/command/caller.ts";
import type { Playbook, PlainResult } from "#core/run/playbook.ts";
import type { CheckRound } from "#core/monitoring/monitoring.ts";
import type { StorageLocation } from "#store/state.ts";
import type { DatabaseState } from "#cluster/database/ops/facts/database.ts";
import type { PairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import { Monitor } from "#monitor/monitor.ts";
import { slack } from "#test/harness/bot/people.ts";
import { routeTopics, never, openTestEngine, testPlaybook } from "#test/harness/engine.ts";
import { FakeNotifier } from "#test/harness/bot/fake-notifier.ts";
import { watchedNodes, type WatchedNodes } from "#test/harness/bot/monitored-nodes.ts";
import { secrets, aCluster } from "#test/harness/fixtures/cluster.ts";
import { features } from "#bot/features.ts";
import { toPlain } from "#core/util/text.ts";

const { commands, playbooks: known } = await openRegistry(null);
const accessConfig = AccessConfig.parse({
  people: [
    { name: "alice", roles: ["admin"], slack: "U1" },
    { name: "carol", roles: ["viewer"], slack: "U3" },
  ],
  channels: [{ name: "ops", slack: "C1" }],
});
export const [alice, carol] = [slack("U1"), slack("U3")];

/** A bot that watches a simulated cluster when the test says so; nothing waits for time to pass. */
export async function openWatched(
  place: StorageLocation,
  options: {
    readonly nodes?: WatchedNodes;
    readonly clock?: Awaited<ReturnType<typeof openTestEngine>>["clock"];
    readonly notifier?: FakeNotifier;
    readonly routesFor?: RoutesFor;
    readonly off?: string[];
    /** Settings of the blueprint. */
    readonly blueprint?: Record<string, unknown>;
    /** What a run does that changes the cluster. */
    readonly change?: () => Promise<void>;
    /** The name of its playbook. */
    readonly changeName?: string;
  } = {},
) {
  const cluster = aCluster(options.blueprint);
  const { name } = cluster.blueprint;
  const { nodes = watchedNodes(cluster), notifier = Object.assign(new FakeNotifier(), { kind: "slack" }) } = options;
  const { clock, off = [], change = async () => undefined } = options;
  const failover = testPlaybook({
    name: options.changeName ?? "failover",
    run: async (run) => {
      await run.step({ name: "move", title: "Move" }, async () => {
        await change();
        return { sentence: "Moved.", changed: 1 };
      });
      return { ok: true, verdict: "moved" };
    },
  });
  const playbooks = [failover, ...known] as unknown as Playbook<{ cluster: string }>[];
  const world = await openTestEngine(playbooks, {
    location: place,
    notifiers: [notifier],
    routesFor: options.routesFor ?? routeTopics({ watch: ["slack:C1"] }),
    overrides: nodes.reached,
    ...(clock && { clock }),
  });
  const { engine, services, state } = world;
  nodes.now = world.clock.now;
  if (secrets.fencing) state.vault.giveFencing(secrets.fencing);
  await state.clusters.configure(cluster.blueprint);
  const inventory = cluster.nodes.map(({ name: node, linodeId, label, ipv4, ipv6, hostKey, sshPort }) => [
    node,
    { linodeId, label, ipv4, ipv6, hostKey, sshPort },
  ]);
  const { address, prefix } = cluster.floating.lb;
  const publicAddress = { address, prefix };
  await state.clusters.saveInventory({ cluster: name, nodes: Object.fromEntries(inventory), publicAddress });
  await state.store.run(
    `insert into runs (id, playbook, version, cluster, input, risk, actor, created_at, outcome, requested_from)
       values ('built', 'build', 1, ?, '{}', 'reversible', 'alice', '2025-12-31T00:00:00.000Z', 'done', ?)
     on conflict (id) do nothing`,
    [name, release.version],
  );
  const rounds: CheckRound[] = [];
  const parts = {
    services,
    monitorStore: engine.monitorStore,
    mutes: engine.mutes,
    features,
    settings: () => ({ interval: 5, off }),
    record: (...samples: Parameters<typeof state.metricHistory.add>) => state.metricHistory.add(...samples),
    onDecision: () => undefined,
    onRound: (round: CheckRound) => void rounds.push(round),
    onError: (error: unknown) => {
      throw error;
    },
  };
  const monitor = new Monitor(parts, never);
  const authorizer = openAuthorizer({ current: () => accessConfig, owner: "root", commands });
  const api = createBotApi({ commands, release, services, engine, authorizer });
  let isOpen = true;
  const close = async () => {
    if (isOpen) await world.close();
    isOpen = false;
  };
  onTestFinished(close);
  return {
    world,
    engine,
    services,
    state,
    clock: world.clock,
    notifier,
    nodes,
    cluster,
    rounds,
    monitor,
    api,
    parts,
    failover,
    close,
    /** Looks so many times, one interval apart. */
    async look(this: void, times = 1) {
      for (let at = 0; at < times; at += 1) {
        world.clock.pass(5000);
        await monitor.begin();
        await monitor.rest();
      }
    },
    /** What a command answers at once. */
    async answer(this: void, text: string, caller: Caller = alice): Promise<PlainResult> {
      const submitted = await api.submit(text, caller);
      if (submitted.kind !== "answer") throw new Error("it is no answer");
      return submitted.result;
    },
    /** What a run that only looks comes to. */
    async result(this: void, text: string): Promise<PlainResult | null> {
      const submitted = await api.submit(text, alice);
      if (submitted.kind !== "run") throw new Error("it started nothing");
      await engine.finished(submitted.runId, never);
      return toPlain((await engine.view(submitted.runId))?.result ?? null);
    },
    /** Titles of all notices that were told, oldest first. */
    titles: () => notifier.messages.filter(({ runId }) => runId === null).map(({ cards }) => cards[0]?.title),
  };
}

/** The writer is db2 now, and nobody asked Nonet for it. */
export function failOver({ nodes }: { readonly nodes: WatchedNodes }): void {
  nodes.tell<DatabaseState>("db1", "database state", (state) => ({ ...state, readOnly: true }));
  nodes.tell<DatabaseState>("db2", "database state", (state) => ({ ...state, readOnly: false }));
  for (const db of ["db1", "db2"]) {
    nodes.tell<PairStatus>(db, "pacemaker status", (pair) => ({
      ...pair,
      running: { ...pair.running, db_writer: [{ node: "db2", role: "Started" }] },
    }));
  }
}
