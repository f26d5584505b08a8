// @module-tag ci
import { expect, onTestFinished, test } from "vitest";
import { clockState } from "#cluster/machine/ops/facts/clock.ts";
import { openClusterHarness } from "../main/cluster-harness.ts";
import { openRegionHarness } from "../region/region-harness.ts";

const mail = { relay: "smtp.example.net", user: "nonet", alarms: [] };

test("without backups, a destroy says that there are none, and a build follows as before", async () => {
  const harness = await openClusterHarness();
  onTestFinished(() => harness.remove());
  await harness.type("/cluster build demo");
  const { asked } = await harness.type("/cluster destroy demo");
  expect(asked).toHaveLength(1);
  expect(new Map(asked[0]?.question?.fields).get("Impact")).toMatch(
    /^Lost: the current content of the databases and the files of all sites; the undelivered mail;.* There are no backups/,
  );
  expect((await harness.type("/cluster build demo")).result.ok).toBe(true);
});

test("a destroy whose last backup fails asks, and without a yes all machines stay and serve", async () => {
  const harness = await openRegionHarness({ mail });
  const machines = await harness.listMachines();
  // So that no backup reaches the nodes' clock.
  harness.script().facts = { [clockState.name]: { at: Date.now() + 600_000 }, "backup notes": {} };
  harness.script().skipWaits = true;
  const { asked, runId } = await harness.type("/cluster destroy demo", ["demo", "no"]);
  expect(asked[1]?.question?.effect).toContain("The last backup of demo is incomplete");
  expect(await harness.readFailure(runId)).toMatchObject({
    code: "backup_failed",
    state: "demo is serving visitors in us-ord as before.",
  });
  expect(await harness.listMachines()).toEqual(machines);
  harness.resetScript();
  expect((await harness.type("/cluster plan demo")).result.verdict).toContain("No changes");
  expect((await harness.type("/cluster status demo")).result.ok).toBe(true);
});

test("after a destroy, a build offers the restore first, and starts from scratch only when told to", async () => {
  const harness = await openRegionHarness({ mail });
  expect((await harness.type("/cluster destroy demo")).asked).toHaveLength(1);
  expect(harness.script().changes).toEqual(expect.arrayContaining(["web1 queue", "web2 queue"]));

  expect((await harness.type("/cluster plan demo")).result.verdict).toContain("The sites start empty");
  const refused = await harness.type("/cluster build demo");
  expect(await harness.readFailure(refused.runId)).toMatchObject({
    code: "has_backups",
    next: [{ command: "/cluster restore demo" }, { command: "/cluster build demo empty" }],
  });
  expect(await harness.listMachines()).toEqual([]);

  const built = await harness.type("/cluster build demo empty");
  expect(built.asked[0]?.question?.text).toContain(
    "Careful: The sites start empty, and their backups become the newest.",
  );
  expect(built.result.ok).toBe(true);
  expect((await harness.type("/cluster build demo")).result.ok).toBe(true);
});
