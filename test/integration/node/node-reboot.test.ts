// @module-tag ci
import { expect, it } from "vitest";
import { movableResources } from "#cluster/pair/checks/movable-resources.ts";
import { bootId } from "#cluster/machine/ops/reboot.ts";
import { builtStage, titles } from "../main/cluster-harness.ts";

const harness = await builtStage();

/** When a change was made, by its place among all of them. */
const at = (what: string) => harness.script().changes.indexOf(what);

it("restarts a standby database after an approval, during a downtime in Nagios", async () => {
  const end = await harness.type("/node reboot demo db2");
  expect(JSON.stringify(end.asked[0])).toContain("db1 is active and stays active.");
  expect(end.result).toMatchObject({
    ok: true,
    verdict: "db2 was restarted and is back in service; all checks passed.",
  });
  const [quiet, loud] = harness.script().changes.filter((change) => change.startsWith("admin1 db2 nonet run"));
  const changes = harness.script().changes.filter((change) => change.startsWith("db2"));
  expect([quiet, loud]).toEqual([quiet, quiet]);
  expect(changes).toEqual(["db2 db2", "db2 machine", "db2 db2"]);
  expect(titles(end)).not.toContain("Move db from db1 to db2");
});

it("moves the role away from an active node first, and leaves it there", async () => {
  const end = await harness.type("/node reboot demo db1");
  expect(end.result).toMatchObject({ ok: true });
  const order = [`db1 ${movableResources.db.resource}`, "db1 db1", "db1 machine"].map(at);
  expect(order).toEqual(order.toSorted((a, b) => a - b));
  expect(Math.min(...order)).toBeGreaterThanOrEqual(0);
  expect((await harness.type("/cluster status demo")).result.verdict).toBe("consistent");
});

it("removes a web server from the load balancers during the restart, without failed requests", async () => {
  const end = await harness.type("/node reboot demo web1");
  expect(end.result).toMatchObject({ ok: true });
  expect(harness.script().failed).toEqual([]);
  const wanted = ["Take web1 out of service", "Drain connections on web1", "Restart web1", "Verify that web1 is back"];
  expect(titles(end).filter((title) => wanted.includes(title))).toEqual(wanted);
  expect((await harness.type("/cluster plan demo")).result.verdict).toContain("No changes");
});

it("restarts a machine once, even if the bot crashes at that moment", async () => {
  const crashed = Promise.withResolvers<void>();
  harness.script().afterChange = ({ node }, changed) => {
    if (node !== "lb2" || !changed.includes("machine")) return Promise.resolve();
    crashed.resolve();
    return new Promise(() => undefined);
  };
  const runId = await harness.start("/node reboot demo lb2");
  const first = harness.finishRun(runId);
  await Promise.race([crashed.promise, first]);
  await harness.close();
  harness.script().afterChange = () => Promise.resolve();
  await harness.reopen();
  const end = await harness.finishRun(runId);
  expect(end.result).toMatchObject({ ok: true });
  expect(end.card.facts).toContainEqual(["resumed", "1 time after an interruption"]);
  expect(harness.script().changes.filter((change) => change === "lb2 machine")).toHaveLength(1);
  expect((await harness.type("/cluster status demo")).result.verdict).toBe("consistent");
});

it.each(["admin1", "lb2", "lb1", "nfs2", "nfs1"])("restarts %s", async (node) => {
  expect((await harness.type(`/node reboot demo ${node}`)).result).toMatchObject({ ok: true });
  expect(harness.script().changes).toContain(`${node} machine`);
  expect(harness.script().failed).toEqual([]);
});

it("restarts a machine again for a second command, by its boot id", async () => {
  const boots = new Set<string>();
  for (let times = 0; times < 2; times += 1) {
    expect((await harness.type("/node reboot demo admin1")).result.ok).toBe(true);
    const [id] = await (await harness.node("admin1")).read([bootId], { signal: new AbortController().signal });
    boots.add(id);
  }
  expect(boots.size).toBe(2);
});

const disk = { connection: "SyncTarget", role: "Primary", peerRole: "Secondary", outOfSyncKib: 9, synced: 40 };

it.each([
  ["db1", "without quorum", { "quorum state": { quorate: false, votes: 1, expected: 3 } }, "db2 would lose quorum."],
  [
    "lb2",
    "without the quorum server",
    { "quorum state": { quorate: true, votes: 2, expected: 3 } },
    "would lose quorum.",
  ],
  ["admin1", "while Corosync is down in a pair", { "quorum state": null }, "its quorum"],
  [
    "nfs1",
    "while the other disk is behind",
    { "drbd state": { ...disk, disk: "Inconsistent", peerDisk: "UpToDate" } },
    "Inconsistent",
  ],
  [
    "web2",
    "while no other one serves",
    { "http get": [{ status: 0, body: "" }] },
    "web1: The status page does not answer.",
  ],
])("refuses %s %s, and changes nothing", async (node, _when, facts, why) => {
  Object.assign(harness.script(), { facts });
  const end = await harness.type(`/node reboot demo ${node}`);
  expect(end.result.ok).toBe(false);
  expect(end.asked).toEqual([]);
  expect(end.result.verdict).toContain(why);
  expect(harness.script().changes).toEqual([]);
});

it("refuses an unknown node, and one whose role cannot be moved", async () => {
  const { result } = await harness.ask("/node reboot demo db3");
  expect(result.verdict).toBe("There is no node db3. Did you mean db1 or db2?");
  expect(result.next?.map(({ command }) => command)).toEqual(["/node reboot demo db1", "/node reboot demo db2"]);
  expect((await harness.ask("/node reboot demo db1;reboot")).result.verdict).toContain(
    "no node db1;reboot. Which node:",
  );
  Object.assign(harness.script(), { facts: { "controller states": false } });
  expect((await harness.type("/node reboot demo db2")).result.verdict).toContain("Pacemaker is busy");
  expect(harness.script().changes).toEqual([]);
});

it("does not restart a node with connected clients if disconnecting them is rejected", async () => {
  Object.assign(harness.script(), { connectedWeb: "web1", skipWaits: true });
  const end = await harness.type("/node reboot demo web1", ["yes", "no"]);
  expect(end.asked[1]?.question?.text).toContain("Take down web1 now? Open connections will be closed.");
  expect(end.result.data).toMatchObject({ code: "not_drained" });
  expect(harness.script().changes).not.toContain("web1 machine");
  expect((await harness.type("/cluster plan demo")).result.verdict).toContain("No changes");
});
