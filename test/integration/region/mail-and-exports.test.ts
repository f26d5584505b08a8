// @module-tag ci
import { expect, test } from "vitest";
import { OpsError } from "#core/util/errors.ts";
import { openRegionHarness } from "./region-harness.ts";

const mail = { relay: "smtp.example.net", user: "nonet", alarms: [] };

test("undelivered mail reaches the storage before the last backup, and one that cannot stops the move", async () => {
  const harness = await openRegionHarness({ mail });
  harness.script().afterChange = async ({ node }, changed) => {
    if (node === "web2" && changed.includes("queue"))
      throw new OpsError({ code: "action_failed", message: "It cannot reach the storage." });
  };
  const refused = await harness.type("/failover region demo us-sea");
  expect(await harness.readFailure(refused.runId)).toMatchObject({
    code: "backup_failed",
    message: expect.stringContaining("The undelivered mail of web2 is not saved"),
    state: "demo is serving visitors in us-ord as before.",
  });
  const { changes } = harness.script();
  const paused = changes.indexOf("lb1 pause.shop.html");
  expect(paused).toBeGreaterThan(-1);
  expect(changes.indexOf("web1 queue")).toBeGreaterThan(paused);
  expect(changes.indexOf("nfs1 firewall", paused)).toBeGreaterThan(changes.indexOf("web1 queue"));
  expect(changes.lastIndexOf("web1 nonet-mail.socket")).toBeGreaterThan(changes.indexOf("web1 queue"));

  harness.resetScript();
  await harness.powerOff("web2");
  const moved = await harness.type("/failover region demo us-sea");
  expect(moved.result.ok).toBe(true);
  const losses = (await harness.readLosses(moved.runId)) ?? [];
  expect(losses.filter(({ kind }) => ["rows", "files", "mail"].includes(kind))).toEqual([
    { kind: "mail", onlyOn: "web2", isPossible: true },
  ]);
});

test("replacing admin1 names the export that it deletes, and the retired machines count as the only copy again", async () => {
  const harness = await openRegionHarness();
  await harness.darken();
  const moved = await harness.type("/failover region demo");
  expect((await harness.readLosses(moved.runId))?.slice(0, 2)).toMatchObject([{ kind: "rows" }, { kind: "files" }]);
  const { generations } = harness.clusters();
  for (const generation of await generations.list("demo"))
    await generations.save({ ...generation, exportedTo: "demo-2-admin1:/var/lib/nonet/retired/generation-1" });
  const readImpact = async (command: string, answers?: string[]) =>
    new Map((await harness.type(command, answers)).asked[0]?.question?.fields).get("Impact");
  expect(await readImpact("/cluster delete-retired demo", ["no"])).not.toContain("only on the retired machines");

  expect(await readImpact("/node replace demo admin1")).toMatch(
    /^Lost: the export of retired machines in \/var\/lib\/nonet\/retired on admin1; the history and acknowledgements of Nagios/,
  );
  expect(await readImpact("/cluster delete-retired demo")).toContain("only on the retired machines");

  // Only admin1 knows of an export whose machines are deleted.
  expect(await readImpact("/node replace demo admin1", ["no"])).not.toContain("export");
  harness.script().factsByNode = { admin1: { "folder entries": ["generation-1"] } };
  expect(await readImpact("/node replace demo admin1", ["no"])).toContain("Lost: the export of retired machines");
});
