// @module-tag ci
import { beforeEach, expect, test } from "vitest";
import { Blueprint } from "#core/cluster/cluster.ts";
import { builtStage } from "#test/integration/main/cluster-harness.ts";

const sites = ["shop", "shop2"].map((name) => ({ name, domains: [`${name}.example.org`], app: "static" }));
const harness = await builtStage(null, (blueprint) => Blueprint.parse({ ...blueprint, sites }));
beforeEach(() => harness.resetScript());

test("a duration past the limit names the pause without an end", async () => {
  expect(await harness.refuse("/site pause demo shop 30d Unpaid")).toContain("“forever” pauses the site");
});

test("a pause without an end stops the jobs, workers and events of its site alone, until it is resumed", async () => {
  const events = ["site_shop", "site_shop_crm", "site_shop2"].map((database) => ({ database, name: "tidy" }));
  harness.script().facts = { "enabled events": events };
  const { asked, result } = await harness.type("/site pause demo shop forever Please contact the agency.");
  expect(asked[0]?.question?.text).toContain("Stops its cron jobs, workers and database events.");
  expect(result).toMatchObject({ ok: true, verdict: "shop is paused indefinitely", data: { until: null } });
  const listJobChanges = () =>
    harness.script().changes.flatMap((line) => (line.startsWith("lb") ? [] : line.replace(/\d /, " ")));
  expect(listJobChanges()).toEqual([
    "nfs shop held-failure",
    "db site_shop.tidy",
    "db site_shop_crm.tidy",
    "web shop",
    "web shop",
  ]);

  const status = (await harness.type("/site status demo")).result;
  expect([status.ok, JSON.stringify(status)]).toEqual([true, expect.stringContaining("shop is paused indefinitely")]);
  expect((await harness.type("/cluster plan demo")).result.data).toMatchObject({ changes: 0 });
  const timed = await harness.type("/site pause demo shop 1h Moving");
  expect(await harness.readFailure(timed.runId)).toMatchObject({ code: "paused_without_end" });

  // An import has given the live database another name since, and the site has disabled `own` for replicas by itself.
  const database = "site_shop_20270101000000";
  harness.resetScript().facts = {
    "failure holds": [{ site: "shop", reason: "failure", events: events.slice(0, 1) }],
    "waiting events": [{ database, name: "tidy" }, { database, name: "own" }, events[2]],
  };
  const resumed = await harness.type("/site resume demo shop");
  expect(resumed.asked[0]?.question?.text).toContain("Its cron jobs, workers and database events run again.");
  expect(listJobChanges()).toEqual([`db ${database}.tidy`, "nfs shop held-restore", "nfs shop held-failure"]);
  expect((await harness.clusters().blueprint("demo"))?.pauses).toBeUndefined();
});
