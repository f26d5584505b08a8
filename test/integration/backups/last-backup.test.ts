// @module-tag ci
import { expect, onTestFinished, test } from "vitest";
import { clockState } from "#cluster/machine/ops/facts/clock.ts";
import { openClusterHarness, titles } from "../main/cluster-harness.ts";

test("disks are backed up before they are deleted, and a destroy says what a restore will lack", async () => {
  const harness = await openClusterHarness();
  onTestFinished(() => harness.remove());
  await harness.type("/cluster build demo");
  await harness.type("/backup enable demo");
  harness.resetScript();
  await harness.type("/node replace demo db2");
  expect(harness.script().changes.slice(0, 2).toSorted()).toEqual(["db1 logs", "db2 logs"]);

  await harness.powerOff("nfs1");
  await harness.powerOff("nfs2");
  // So that the newest backup is behind the nodes' clock.
  harness.resetScript().facts = { [clockState.name]: { at: Date.now() + 600_000 } };

  const end = await harness.type("/cluster destroy demo");
  expect(JSON.stringify(end.asked)).toMatch(
    /The databases will be backed up one last time.*No node can make a last backup of the files/,
  );
  expect(harness.script().changes).toContain("db2 logs");
  const order = [
    "Pause the sites, and stop all writes",
    "Back up the databases",
    "Decide whether to delete without a final backup",
    "Delete db2",
  ];
  expect(titles(end).filter((title) => order.includes(title))).toEqual(order);
  expect(end.result.ok).toBe(true);
  expect(end.result.verdict.match(/(?<=lack what was written to the )\w+/g)).toEqual(["files"]);
});
