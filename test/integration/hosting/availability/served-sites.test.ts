// @module-tag ci
import { expect, onTestFinished, test } from "vitest";
import { FakeClock, freshDir, never, openTestEngine, testPlan, testPlaybook } from "#test/harness/engine.ts";
import { aCluster, aSite } from "#test/harness/fixtures/cluster.ts";
import { watchedNodes, type WatchedNodes } from "#test/harness/bot/monitored-nodes.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { servedSitesGuard, watchVisitors } from "#features/hosting/availability/served-sites.ts";
import { siteProgress } from "#features/hosting/availability/ops/facts/visitor-errors.ts";
import { flagNames } from "#features/hosting/traffic/ops/flag-files.ts";

const cluster = aCluster({ sites: [aSite("shop"), aSite("blog")] });
const { name } = cluster.blueprint;

interface Story {
  readonly before?: (nodes: WatchedNodes) => unknown;
  /** The rest of the step that breaks shop. */
  readonly during?: (nodes: WatchedNodes, context: PlanContext) => unknown;
  readonly whileWaiting?: (nodes: WatchedNodes) => unknown;
  readonly disruptedSites?: readonly string[];
  /** Those of the run's scope. */
  readonly sites?: readonly string[];
}

async function breakShop({ before, during, whileWaiting, disruptedSites = [], sites }: Story) {
  const nodes = watchedNodes(cluster);
  const time = new FakeClock();
  const clock = {
    now: time.now,
    monotonic: time.monotonic,
    async sleep(ms: number, signal: AbortSignal) {
      // Longer waits are the engine's own.
      if (ms > 500) return time.sleep(ms, signal);
      time.pass(ms);
      whileWaiting?.(nodes);
    },
  };
  const playbook = testPlaybook({
    ...(sites && { scope: () => ({ sites }) }),
    plan: async () => ({ ...testPlan("reversible", name), creates: [], disruptedSites }),
    async run(run) {
      await run.step({ name: "break", title: "Break" }, async (context) => {
        nodes.failures.set("shop", "status 502");
        await during?.(nodes, context);
        return { sentence: "Done.", changed: 1 };
      });
      return { ok: true, verdict: "Done." };
    },
  });
  const { engine, state, close } = await openTestEngine([playbook], {
    location: { stateDir: freshDir(), databaseUrl: null },
    overrides: { ...nodes.reached, clock },
    guards: [servedSitesGuard],
  });
  onTestFinished(close);
  await state.clusters.configure(cluster.blueprint);
  const machines = Object.fromEntries(cluster.nodes.map((node) => [node.name, node]));
  await state.clusters.saveInventory({ cluster: name, nodes: machines, publicAddress: cluster.floating.lb });
  before?.(nodes);
  const began = time.now();
  const view = await engine.finished((await engine.start(playbook, { cluster: name }, "alice")).runId, never);
  return { outcome: view.failure?.code ?? view.state, waitedMs: time.now() - began };
}

/** Probes of shop fail, and the log of a balancer says whether it serves pages, and whether it turns visitors away. */
const keepWaiting = (failure: string, progress: string) => (nodes: WatchedNodes) => {
  nodes.failures.set("shop", failure);
  nodes.tell("lb2", "site progress", () => siteProgress([]).parse(`shop ${progress}`));
};

test.each<[string, string, Story]>([
  ["nothing excuses it", "visitors_fail", {}],
  ["admin1 is off", "visitors_fail", { before: (nodes) => nodes.dead.add("admin1") }],
  ["the plan warns of another site", "visitors_fail", { disruptedSites: ["blog"] }],
  ["it is a run for that site", "visitors_fail", { sites: ["shop"] }],
  ["it is a run for another site, so that the site's own run may have done it", "done", { sites: ["blog"] }],
  ["the plan warns of it", "done", { disruptedSites: ["shop"] }],
  ["it was down before", "done", { before: (nodes) => nodes.failures.set("shop", "status 500") }],
  ["it is only overloaded", "done", { during: keepWaiting("turned away", "1 1") }],
  ["overload makes it late", "done", { during: keepWaiting("no answer", "1 1") }],
  ["it is late without overload", "visitors_fail", { during: keepWaiting("no answer", "1 0") }],
  ["it turns everybody away", "visitors_fail", { during: keepWaiting("turned away", "0 1") }],
  ["it was only overloaded before", "visitors_fail", { before: keepWaiting("turned away", "1 1") }],
  ["it recovers in time", "done", { whileWaiting: (nodes) => nodes.heal() }],
  [
    "it is paused",
    "done",
    { during: (nodes) => nodes.tell("lb1", "balancer gates", () => ({ [flagNames.pause("shop")]: 1 })) },
  ],
])("a run breaks a site, and %s: %s", async (_, outcome, story) => {
  expect(await breakShop(story)).toMatchObject({ outcome });
});

test("a step that watches the visitors fails within seconds", async () => {
  const ending = await breakShop({ during: (_, context) => watchVisitors(context, cluster) });
  expect(ending).toEqual({ outcome: "visitors_fail", waitedMs: 3000 });
});
