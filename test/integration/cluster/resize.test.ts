// @module-tag ci
import { expect, it } from "vitest";
import { withMachineType } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { builtStage, titles } from "../main/cluster-harness.ts";
import { killAfter } from "../main/kill-after.ts";

const harness = await builtStage();

/** Milliseconds to change and verify two nodes on a busy machine. */
const timeoutMs = 300_000;
const plan = async (name: string) => (await harness.machine(name)).plan;
const refusal = async (text: string) => {
  const { card, asked } = await harness.type(text);
  expect([asked, harness.script().changes]).toEqual([[], []]);
  return JSON.stringify(card);
};

it("refuses what cannot work before anybody approves it", async () => {
  await expect(harness.start("/cluster scale demo web huge")).rejects.toThrow("a Linode plan such as g6-standard-4");
  expect(await refusal("/cluster scale demo db g6-standard-1")).toContain("The db nodes of demo are g6-standard-1");
  expect(await harness.refuse("/cluster scale demo db g6-standard-3")).toContain("there is no plan g6-standard-3");
  const full = [{ path: "/", device: "/dev/sda", bytes: { total: 50e9, free: 10e9 }, inodes: null, writable: "yes" }];
  Object.assign(harness.script(), { facts: { "file systems": full } });
  expect(await refusal("/cluster scale demo db g6-nanode-1")).toContain("Its files take up 40.0 GB, too much");
  harness.resetScript();
  Object.assign(harness.script(), { factsByNode: { db2: { "drbd state": null, "database state": null } } });
  expect(await refusal("/cluster scale demo db g6-standard-4")).toContain("Nothing was changed.");
});

it(
  "gives the databases a larger plan, standby first, and survives the death of the bot",
  { timeout: timeoutMs },
  async () => {
    const before = await harness.machine("db2");
    const end = await killAfter("afterResize", { harness, text: "/cluster scale demo db g6-standard-4", node: "db2" });
    expect(end.result).toMatchObject({
      ok: true,
      verdict: "db2 and db1 of demo now run on g6-standard-4; all checks passed.",
      data: { role: "db", plan: "g6-standard-4", nodes: ["db2", "db1"] },
    });
    expect(end.card.facts).toContainEqual(["resumed", "1 time after an interruption"]);
    const order = [
      "Save the new plan",
      "Shut down db2",
      "Resize db2",
      "Adjust settings to the memory size on db2",
      "Verify that db2 is back",
      "Move db from db1 to db2",
      "Shut down db1",
      "Resize db1",
    ];
    expect(titles(end).filter((title) => order.includes(title))).toEqual(order);
    expect([await plan("db1"), await plan("db2"), await plan("nfs1")]).toEqual([
      "g6-standard-4",
      "g6-standard-4",
      "g6-nanode-1",
    ]);
    expect({ ...(await harness.machine("db2")), plan: "" }).toEqual({ ...before, plan: "" });
    expect(harness.script().failed).toEqual([]);
  },
);

it("keeps the plan after a restart, and a build changes nothing", { timeout: timeoutMs }, async () => {
  await harness.close();
  await harness.reopen();
  const { verdict } = (await harness.type("/cluster plan demo")).result;
  expect(verdict).toContain("No changes");
  expect(verdict).toContain("Keeps g6-standard-4 for db (configured: g6-standard-1), because");
  expect((await harness.type("/cluster build demo")).result).toMatchObject({ ok: true, data: { changed: 0 } });
  expect((await harness.type("/cluster status demo")).result.verdict).toBe("consistent");
});

it("takes the plan from the configuration, and builds it", { timeout: timeoutMs }, async () => {
  await harness.close();
  await harness.reopen((blueprint) => withMachineType(blueprint, "lb", "g6-standard-2"));
  const end = await harness.type("/cluster build demo");
  expect(JSON.stringify(end.asked[0])).toContain("g6-standard-2, $24.00 a month");
  expect(end.result).toMatchObject({ ok: true, data: { changed: 2 } });
  expect([await plan("lb1"), await plan("lb2"), await plan("db1")]).toEqual([
    "g6-standard-2",
    "g6-standard-2",
    "g6-standard-4",
  ]);
  expect(harness.script().failed).toEqual([]);
});

it("adopts a machine that somebody has resized at Linode", { timeout: timeoutMs }, async () => {
  const { id } = await harness.machine("admin1");
  await harness.send("POST", `/linode/instances/${id}/resize`, { type: "g6-standard-2" });
  await expect.poll(() => plan("admin1"), { timeout: timeoutMs }).toBe("g6-standard-2");
  const words = "Machines were resized at Linode; the blueprint adopts g6-standard-2 for admin.";
  expect((await harness.type("/cluster plan demo")).result.verdict).toContain(words);
  expect((await harness.type("/cluster build demo")).result).toMatchObject({ ok: true });
  expect(await plan("admin1")).toBe("g6-standard-2");
  const { verdict } = (await harness.type("/cluster plan demo")).result;
  expect(verdict).toContain("No changes");
  expect(verdict).not.toContain(words);
});

it("names price and outage before the approval", { timeout: timeoutMs }, async () => {
  for (const [role, words] of [
    ["web", "One at a time, each node is off"],
    ["nfs", "Visitors get slow pages"],
  ] as const) {
    const end = await harness.type(`/cluster scale demo ${role} g6-standard-1`, ["no"]);
    const asked = JSON.stringify(end.asked[0]);
    for (const part of [words, "g6-nanode-1, $5.00 a month", "g6-standard-1, $12.00 a month", "more a month"])
      expect(asked).toContain(part);
  }
  expect(harness.script().changes).toEqual([]);
});

it("says before the shutdown what would make Linode refuse a new plan", async () => {
  const { id: nodeId } = await harness.machine("web2");
  harness.script().announcements = {
    maintenance: [{ nodeId, type: "cold_migration", started: false, at: null, reason: "" }],
    notifications: [{ type: "payment_due", severity: "major", message: "", nodeId: null, region: null, at: null }],
  };
  const { asked } = await harness.type("/cluster scale demo web g6-standard-1", ["no"]);
  expect(JSON.stringify(asked)).toContain("because a payment is due and a migration of web2 is pending.");
  expect(JSON.stringify(asked)).toContain("off for 20 minutes or more");
});

it("changes web servers and the storage, too", { timeout: timeoutMs }, async () => {
  for (const role of ["web", "nfs"]) {
    expect((await harness.type(`/cluster scale demo ${role} g6-standard-1`)).result).toMatchObject({ ok: true });
  }
  expect(harness.script().failed).toEqual([]);
  const plans = await Promise.all(["web1", "web2", "nfs1", "nfs2"].map(plan));
  expect(plans).toEqual(Array(4).fill("g6-standard-1"));
});

it("stops at a node that fails, says how to go on, and goes on from there", { timeout: timeoutMs }, async () => {
  harness.script().afterResize = () => Promise.reject(new OpsError({ code: "cloud_down", message: "No answer." }));
  const stopped = await harness.type("/cluster scale demo lb g6-standard-4");
  const [failed, other] = (await plan("lb1")) === "g6-standard-4" ? ["lb1", "lb2"] : ["lb2", "lb1"];
  expect(stopped.result.ok).toBe(false);
  expect(JSON.stringify(stopped.card)).toContain(`run /node rejoin demo ${failed}`);
  harness.resetScript();
  expect(await plan(other)).toBe("g6-standard-2");
  expect(await refusal("/cluster scale demo lb g6-standard-4")).toContain(`/node rejoin demo ${failed}`);
  expect((await harness.type(`/node rejoin demo ${failed}`)).result).toMatchObject({ ok: true });
  const end = await harness.type("/cluster scale demo lb g6-standard-4");
  expect(end.result).toMatchObject({ ok: true, data: { nodes: [other] } });
  expect((await harness.type("/cluster status demo")).result.verdict).toBe("consistent");
});
