// @module-tag ci
// Commands in orders that no runbook names: after an interrupted failover, or a second one.
import { expect, test } from "vitest";
import { openRegionHarness } from "./region-harness.ts";

test("new machines avoid the labels of another cluster, whose name ends in a number", async () => {
  const harness = await openRegionHarness();
  const region = "us-ord";
  const policy = { placement_group_type: "anti_affinity:local", placement_group_policy: "strict" };
  await harness.send("POST", "/placement/groups", { label: "demo-2-db", region, ...policy });
  await harness.send("POST", "/linode/instances", { label: "demo-3-lb1", region, type: "g6-nanode-1" });
  const listGroups = () => harness.cloud.listPlacementGroups("", harness.context);
  const groups = await listGroups();

  expect((await harness.type("/cluster drill demo region")).result).toMatchObject({ ok: true });
  expect(await listGroups()).toEqual(groups);
});
