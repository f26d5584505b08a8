// @module-tag ci
import { expect, test } from "vitest";
import { hourMs } from "#core/util/time-units.ts";
import { freshDir, never } from "#test/harness/engine.ts";
import { createComparisonJob } from "#background/comparison/job.ts";
import { features } from "#bot/features.ts";
import type { PieceSum } from "#cluster/database/ops/facts/table-sums.ts";
import { listPeriodicChecks } from "#monitor/periodic-checks.ts";
import { failOver, openWatched } from "./monitored-bot.ts";

const compare = "/inspect replication demo checksums=yes";

async function watch() {
  const watched = await openWatched({ stateDir: freshDir(), databaseUrl: null });
  const { services, engine, clock, cluster, nodes, look, rounds } = watched;
  const restless = {
    ...services,
    clock: { now: () => services.clock.now(), monotonic: () => services.clock.now(), sleep: async () => {} },
  };
  const visit = createComparisonJob({ services: restless, engine, signal: never });
  await visit(cluster);
  return {
    ...watched,
    loseRows: () =>
      nodes.tell<PieceSum[]>("db2", "table checksums", (sums) => sums.map((sum) => ({ ...sum, rows: 0 }))),
    async visitAfter(this: void, hours: number) {
      clock.pass(hours * hourMs);
      await visit(cluster);
    },
    async listAlerts(this: void) {
      await look(listPeriodicChecks(features).length + 5);
      return rounds.at(-1)?.open.flatMap(({ key }) => (key.startsWith("comparison") ? key : []));
    },
  };
}

test("the weekly comparison raises an alert, which ends minutes after a repair by hand", async () => {
  const { nodes, loseRows, visitAfter, listAlerts, result } = await watch();
  await visitAfter(1);
  loseRows();
  await visitAfter(6 * 24);
  expect(await result("/inspect replication demo")).toMatchObject({ ok: true });
  await visitAfter(24);
  expect(await listAlerts()).toEqual(["comparison differs"]);
  const shown = await result("/inspect replication demo");
  expect(shown?.diff).toContainEqual(expect.stringMatching(/^- site\.status: 0/));
  expect(shown?.next?.[0]?.command).toBe("/repair standby demo");
  nodes.heal();
  await visitAfter(0.1);
  expect(await listAlerts()).toEqual([]);
});

test("a comparison that fails is never fine, and is reported after a day", { tags: "full" }, async () => {
  const { nodes, visitAfter, listAlerts, result } = await watch();
  nodes.tell<object>("db1", "table list", (list) => ({ ...list, isActive: false }));
  expect(await result(compare)).toMatchObject({ ok: false, verdict: expect.stringMatching(/^unknown/) });
  expect(await result(compare)).toMatchObject({ ok: false });
  for (let hour = 0; hour < 24; hour++) await visitAfter(1);
  expect(await listAlerts()).toEqual(["comparison incomplete"]);
});

test("people get a new comparison once in ten minutes", { tags: "full" }, async () => {
  const { clock, loseRows, result } = await watch();
  expect(await result(compare)).toMatchObject({ ok: true });
  loseRows();
  expect(await result(compare)).toMatchObject({ ok: true });
  clock.pass(hourMs / 5);
  expect(await result(compare)).toMatchObject({ ok: false });
});

test("after a takeover the repair is still offered, and the alert ends when the table is gone from both", async () => {
  const { nodes, notifier, loseRows, visitAfter, listAlerts, result } = await watch();
  const drop = (node: string) => nodes.tell<object>(node, "table list", (list) => ({ ...list, tables: [] }));
  loseRows();
  await visitAfter(1);
  failOver({ nodes });
  drop("db2");
  await visitAfter(0.1);
  expect(await listAlerts()).toEqual(["comparison differs"]);
  for (const shown of [await result("/inspect replication demo"), notifier.messages]) {
    expect(JSON.stringify(shown)).toContain("site.status");
    expect(JSON.stringify(shown)).not.toContain("/node replace");
  }
  expect((await result("/inspect replication demo"))?.next).toMatchObject([{ command: "/repair standby demo" }]);
  drop("db1");
  await visitAfter(0.1);
  expect(await listAlerts()).toEqual([]);
});
