// @module-tag full
import { expect, it } from "vitest";
import { OpsError } from "#core/util/errors.ts";
import { builtStage, titles } from "../main/cluster-harness.ts";
import { killAfter } from "../main/kill-after.ts";

/** As `nonet.yaml` was written when the cluster was built; it stays like that. */
const harness = await builtStage(null, (blueprint) => ({ ...blueprint, os: "debian12" }));

/** Milliseconds to replace and verify nine nodes on a busy machine. */
const timeoutMs = 600_000;
const disksOf = async (name: string) => (await harness.machine(name)).disks;
const refusal = async (text: string) => {
  const { card, asked } = await harness.type(text);
  expect([asked, harness.script().changes]).toEqual([[], []]);
  return JSON.stringify(card);
};
const full = [{ path: "/", device: "/dev/sda", bytes: { total: 20e9, free: 1e6 }, inodes: null, writable: "yes" }];

it("says before the approval what happens, how to stop, and how to go back until when", async () => {
  const end = await harness.type("/cluster upgrade demo debian13", ["no"]);
  const asked = JSON.stringify(end.asked[0]);
  for (const part of [
    "Installs Debian 13 on 9 nodes, one at a time: web1, web2, admin1, lb2, lb1, nfs2, nfs1, db2, db1.",
    "Each of these pairs fails over once: lb, nfs, and db.",
    "Before the databases change, a full copy of them is stored on admin1 and tested; it is kept until you run /cluster delete-copies demo.",
    "To stop, cancel the run: it ends after the current node.",
    "To downgrade: /cluster upgrade demo debian12; a pair can be downgraded only until its second node is rebuilt (lb1, nfs1, and db1).",
  ])
    expect(asked).toContain(part);
  expect(harness.script().changes).toEqual([]);
});

it("has no copies to delete before the first upgrade", async () => {
  const { asked, result } = await harness.type("/cluster delete-copies demo");
  expect([asked, result.verdict, harness.script().changes]).toEqual([[], "admin1 keeps no copies.", []]);
});

it("refuses what cannot work before anybody approves it", async () => {
  Object.assign(harness.script(), { refused: { label: "image", code: "" } });
  expect(await refusal("/cluster upgrade demo debian13")).toContain("Linode no longer has the image linode/debian13");
  harness.resetScript();
  Object.assign(harness.script(), { factsByNode: { admin1: { "file systems": full } } });
  expect(await refusal("/cluster upgrade demo debian13")).toContain(
    "Not enough disk space for a copy of the databases",
  );
});

it("stops at a node that fails; from there, one can go back, and forward again", { timeout: timeoutMs }, async () => {
  const before = { web2: await disksOf("web2"), db1: await disksOf("db1") };
  harness.script().afterRebuild = (node) =>
    node === "db2" ? Promise.reject(new OpsError({ code: "cloud_down", message: "No answer." })) : Promise.resolve();
  const stopped = await harness.type("/cluster upgrade demo debian13");
  expect(stopped.result.ok).toBe(false);
  expect(JSON.stringify(stopped.card)).toContain("run /node replace demo db2");
  harness.resetScript();
  expect((await disksOf("web2")).filter((id) => before.web2.includes(id))).toEqual([]);
  expect(await disksOf("db1")).toEqual(before.db1);
  const back = await harness.type("/cluster upgrade demo debian12");
  expect(back.result).toMatchObject({ ok: true, data: { nodes: ["web1", "web2", "db2"] } });
  expect((await harness.type("/cluster status demo")).result.verdict).toBe("consistent");
  const again = await harness.type("/cluster upgrade demo debian12");
  expect([again.asked, again.result.verdict]).toEqual([
    [],
    "No changes: the nodes of demo run Debian 12, except lb1, lb2, nfs1, nfs2, and admin1, which cannot be downgraded.",
  ]);
  const { card } = await harness.type("/node replace demo admin1");
  expect(JSON.stringify(card)).toContain("It keeps copies of the databases, which a rebuild would delete");
});

it("moves the databases, and survives the death of the bot", { timeout: timeoutMs }, async () => {
  const end = await killAfter("afterRebuild", { harness, text: "/cluster upgrade demo debian13", node: "db2" });
  expect(end.result).toMatchObject({ ok: true, data: { nodes: ["web1", "web2", "db2", "db1"] } });
  expect(end.card.facts).toContainEqual(["resumed", "1 time after an interruption"]);
  const order = [
    "Copy the databases to admin1",
    "Test the copy",
    "Keep the copy on admin1",
    "Shut down db2",
    "Rebuild db2",
    "Copy data from db1 to db2",
    "Upgrade the system tables on db2",
    "Move db from db1 to db2",
    "Shut down db1",
    "Rebuild db1",
    "Copy data from db2 to db1",
  ];
  expect(titles(end).filter((title) => order.includes(title))).toEqual(order);
  expect(harness.script().failed).toEqual([]);
});

it("is done once, and stays after a restart with the old configuration", { timeout: timeoutMs }, async () => {
  await harness.close();
  await harness.reopen();
  const plan = (await harness.type("/cluster plan demo")).result;
  expect(plan.verdict).toContain(
    "A build never reinstalls a machine. To keep the installed systems, remove “os” from nonet.yaml.",
  );
  // Simulated nodes have no Pacemaker, which starts MariaDB once it is allowed to.
  expect(plan.table?.rows.filter(([, item]) => item !== "systemd unit mariadb.service state")).toEqual([]);
  expect((await harness.type("/cluster status demo")).result.verdict).toBe("consistent");
  const { result, asked } = await harness.type("/cluster upgrade demo debian13");
  expect([asked, result.ok]).toEqual([[], true]);
  const back = await harness.type("/cluster upgrade demo debian12", ["no"]);
  expect(JSON.stringify(back.asked[0])).toContain("Installs Debian 12 on 2 nodes, one at a time: web1, web2.");
});

it("keeps the copies until people delete them", { timeout: timeoutMs }, async () => {
  const end = await harness.type("/cluster delete-copies demo");
  expect(JSON.stringify(end.asked[0])).toMatch(/on admin1: [\w-]+Z\.tar\.gz and [\w-]+Z\.tar\.gz\./);
  expect(end.result).toMatchObject({ ok: true, verdict: "admin1 keeps no copies any more." });
  const again = await harness.type("/cluster delete-copies demo");
  expect([again.asked, again.result.verdict]).toEqual([[], "admin1 keeps no copies."]);
});
