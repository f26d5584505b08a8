// @module-tag ci
import { expect, test } from "vitest";
import { features } from "#bot/features.ts";
import { homeView } from "#chat/slack/home-view.ts";
import { createStateReader } from "#chat/web/state.ts";
import type { FileSystem } from "#cluster/machine/ops/facts/file-systems.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { listPeriodicChecks } from "#monitor/periodic-checks.ts";
import { freshDir } from "#test/harness/engine.ts";
import { aSite } from "#test/harness/fixtures/cluster.ts";
import { carol, openWatched } from "./monitored-bot.ts";

/** A cluster with the site shop, after all checks have had their turn. */
async function openShop() {
  const blueprint = { sites: [aSite("shop")], declined: ["backups"] };
  const watched = await openWatched({ stateDir: freshDir(), databaseUrl: null }, { blueprint });
  const { api, services, clock, look } = watched;
  const span = {
    id: "1",
    site: "shop",
    from: 0,
    to: clock.now(),
    state: "up",
    detail: "",
    intervalMs: 10_000,
  } as const;
  await watched.state.clusters.setSiteClosed("demo", "shop", false);
  await services.availability.addSpans("demo", [span]);
  const checkAll = () => look(listPeriodicChecks(features).length);
  await checkAll();
  return {
    ...watched,
    readConsole: createStateReader(api, carol, null, { cluster: "demo", site: "shop" }),
    async checkAllAgain() {
      clock.pass(5 * minuteMs);
      await checkAll();
    },
    async readHome() {
      const clusters = [{ name: "demo", status: await api.getLastStatus("demo", carol) }];
      const all = (await api.getOverview(carol)).sites.get("demo") ?? [];
      const sites = { all, shown: all.map((site) => ({ site, actions: [] })) };
      const content = { person: "carol", clusters, sites, commands: [], cardLinks: new Map(), runs: [], locks: [] };
      return JSON.stringify(homeView(content, clock.now()));
    },
  };
}

test("every screen shows the worst open alert on the cluster and on its node, also while it is muted", async () => {
  const shop = await openShop();
  const { nodes, answer, result, readConsole } = shop;
  const [before] = (await readConsole()).clusters;
  expect(before?.health).toMatchObject({ level: "healthy", observedAt: shop.clock.now() });

  await answer("/notices mute demo 2h all new switch");
  nodes.tell<Record<"running", { v4: string }>>("db2", "packet filter", (state) => ({
    ...state,
    running: {
      ...state.running,
      v4: state.running.v4.replace(/^-A INPUT/m, "-A INPUT -p tcp --dport 3306 -j ACCEPT\n$&"),
    },
  }));
  nodes.tell<FileSystem[]>("web1", "file systems", (all) =>
    all.map((one) => (one.path === "/" ? { ...one, bytes: { ...one.bytes, free: one.bytes.total * 0.08 } } : one)),
  );
  await shop.checkAllAgain();

  const levels = { db2: { level: "critical" }, web1: { level: "warning" }, db1: { level: "healthy" } };
  const [cluster] = (await readConsole()).clusters;
  expect(cluster).toMatchObject({ health: { level: "critical" }, nodes: levels });
  expect(cluster?.health.reasons[0]).toMatchObject({ alertKey: "firewall db2" });
  expect(cluster?.picture?.alt).toMatch(/critical: db2\b.*warning: web1\b.*fine: 7 of 9 nodes/s);
  expect(await shop.readHome()).toMatch(/✗ demo.*critical: /);
  expect((await answer("/cluster list")).data).toMatchObject({ clusters: [{ health: { level: "critical" } }] });
  expect((await answer("/watch status")).data).toMatchObject({ rounds: [{ health: { level: "critical" } }] });

  const status = await result("/cluster status demo");
  expect(status).toMatchObject({
    ok: false,
    verdict: expect.stringMatching(/^critical: /),
    data: { health: { level: "critical", nodes: levels } },
  });
  expect(status?.brief?.table?.rows.flat()).toEqual(expect.arrayContaining(["✗ db2", "! web1", "✓ db1"]));
  expect(status?.next?.[0]?.command).toMatch(/^\/repair firewall demo/);
  // The console now shows the answer of that command.
  expect((await readConsole()).clusters).toMatchObject([{ runId: expect.any(String), nodes: levels }]);

  nodes.dead.add("lb2");
  expect((await result("/cluster status demo"))?.text).toMatch(/also open: .*db2/);
});

test("the page of a site follows it when the region goes away, and says so when monitoring has stopped", async () => {
  const { nodes, cluster, look, clock, readConsole, result } = await openShop();
  const readSite = async () => (await readConsole()).sitePage?.site;
  expect(await readSite()).toMatchObject({ health: { level: "healthy", observedAt: clock.now() } });
  const firstPicture = (await readConsole()).clusters[0]?.picture?.src;

  for (const { name, role } of cluster.nodes) if (role !== "admin") nodes.dead.add(name);
  await look(4);
  expect(await readSite()).toMatchObject({
    state: "failing",
    health: { level: "critical", reasons: [{ text: "shop is down" }], observedAt: clock.now() },
  });
  expect((await readConsole()).clusters[0]?.picture?.src).not.toBe(firstPicture);

  nodes.heal();
  await look(4);
  const checkedAt = clock.now();
  expect(await readSite()).toMatchObject({ health: { level: "healthy" } });

  clock.pass(10 * minuteMs);
  const stale = { level: "unknown", isStale: true, observedAt: checkedAt };
  expect(await readSite()).toMatchObject({ state: "unknown", health: stale });
  expect((await readConsole()).clusters).toMatchObject([{ health: stale, nodes: { db1: stale } }]);
  expect((await result("/site status demo shop"))?.data).toMatchObject({ sites: [{ health: { isStale: false } }] });
});
