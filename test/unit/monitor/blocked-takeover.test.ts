import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { combine, cutPower, putAhead, roleFaults, setUnit } from "#test/harness/alerts/role-faults.ts";
import { createAlertStage, start, type Fault } from "#test/harness/alerts/stage.ts";
import { createReport } from "#test/harness/fixtures/sync-state.ts";
import type { PairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import { toPlain } from "#core/util/text.ts";
import { openSqlite } from "#store/sql/sqlite.ts";

const folder = mkdtempDisposableSync(join(tmpdir(), "nonet-"));
const store = openSqlite(folder.path, () => undefined);
afterAll(() => store.close().finally(() => folder.remove()));

const report =
  (node: string, fact: string, patch: object): Fault =>
  ({ nodes }) =>
    nodes.tell(node, fact, (value) => ({ ...value, ...patch }));

/** What Pacemaker says on the second node of a pair, once it misses the first one. */
const reportPair = (role: string, patch: Partial<PairStatus>): Fault =>
  report(`${role}2`, "pacemaker status", { online: { [`${role}1`]: false, [`${role}2`]: true }, ...patch });

const setMachine =
  (node: string, status: string): Fault =>
  ({ nodes }) =>
    void nodes.machines.set(node, status);

const drain =
  (name: string): Fault =>
  (stage) => {
    const order = { by: "alice", reason: "new disk", since: start, until: null };
    const nodes = stage.cluster.nodes.map((node) => (node.name === name ? { ...node, drain: order } : node));
    stage.cluster = { ...stage.cluster, nodes };
  };

const isIncomplete = (node: string) => report(node, "sync state", createReport({}, { complete: false }));
const stopReplication = roleFaults["database replication"];
const loseAdmin = (standby: string) =>
  combine(cutPower("admin1"), report(standby, "quorum state", { quorate: false, votes: 1 }));
const toFencing = (status: string, at: string) => ({ target: "db1", action: "reboot", status, at });

/** The card about a pair in the second round after its first node, the active one, has lost its power. */
async function loseActive(role: string, fault: Fault) {
  const stage = await createAlertStage(store);
  combine(cutPower(`${role}1`), fault)(stage);
  const notices = toPlain(await stage.look(2));
  const { severity, text, facts, next } =
    notices.find(({ title }) => title.includes(`${role}1 is `)) ?? expect.unreachable();
  return { severity, text, awaited: new Map(facts).get("waiting for"), button: next[0]?.label };
}

test("when replication has stopped and the active database is lost, the card says what helps", async () => {
  const stage = await createAlertStage(store);
  stopReplication(stage);
  await stage.look(2);
  cutPower("db1")(stage);
  const card =
    toPlain(await stage.look(1)).find(({ title }) => title.includes("db1 is offline")) ?? expect.unreachable();
  expect(card).toMatchObject({
    severity: "critical",
    text:
      "db2 cannot take over, because its replication has stopped and it may lack writes. Bring db1 back. " +
      "If it is dead, /node confirm-dead prod db1 lets db2 take over and accepts the loss of any missing writes.",
  });
  expect(new Map(card.facts).get("waiting for")).toBe(
    "db1 to become active, because it is the only node known to have all writes",
  );
  expect(card.next[0]?.command).toBe("/node rejoin prod db1");
});

const ban = { id: "cli-ban-vip-on-lb2", resource: "vip", node: "lb2" };

test.for<[role: string, reason: string, button: string, fault: Fault]>([
  ["db", "it may lack writes", "Rejoin db1", putAhead("db1")],
  ["db", "it may lack writes", "Rejoin db1", isIncomplete("db2")],
  ["db", "a replication filter", "Rejoin db1", roleFaults["database filtered"]],
  ["db", "MariaDB does not run", "Rejoin db1", combine(isIncomplete("db2"), roleFaults["database server"])],
  ["nfs", "it may lack writes", "Rejoin nfs1", isIncomplete("nfs2")],
  ["nfs", "it may lack writes", "Rejoin nfs1", roleFaults["storage disk"]],
  ["db", "cannot reach the sync record", "Rejoin db1", roleFaults["sync record"]],
  ["db", "nonet-sync-guard.service does not run", "Rejoin db1", roleFaults["sync guard"]],
  ["lb", "no quorum without admin1", "Rejoin lb1", loseAdmin("lb2")],
  ["nfs", "pacemaker does not run", "Rejoin nfs1", setUnit("nfs2", "pacemaker", "inactive")],
  ["lb", "a constraint in Pacemaker bans it", "Rejoin lb1", reportPair("lb", { bans: [ban] })],
  ["lb", "standby or maintenance mode", "Rejoin lb1", reportPair("lb", { aside: ["lb2"] })],
  ["db", "the pair is in maintenance mode", "Rejoin db1", reportPair("db", { maintenance: true })],
  ["lb", "lb2 is drained by alice", "Rejoin lb2", drain("lb2")],
  ["db", "db2 is drained by alice", "Rejoin db2", drain("db2")],
  ["nfs", "nfs2 is drained by alice", "Rejoin nfs2", drain("nfs2")],
  // The end of these drains would not help.
  ["db", "its replication has stopped", "Rejoin db1", combine(drain("db2"), stopReplication)],
  ["lb", "no quorum without admin1", "Rejoin lb1", combine(drain("lb2"), loseAdmin("lb2"))],
  // These machines cannot be booted.
  ["db", "accepts the loss", "Continue without db1", combine(stopReplication, setMachine("db1", "stopped"))],
  ["db", "db2 is drained by alice", "Rejoin db2", combine(drain("db2"), setMachine("db1", "stopped"))],
  ["lb", "no quorum without admin1", "Rejoin admin1", combine(loseAdmin("lb2"), setMachine("lb1", "stopped"))],
])("%s: “%s” calls people at once, and offers “%s”", async ([role, reason, button, fault]) => {
  const card = await loseActive(role, fault);
  expect(card).toMatchObject({ severity: "critical", text: expect.stringContaining(reason), button });
  expect(card.text).toContain("cannot take over");
  expect(card.text).not.toContain("Nonet pages people");
  expect(card.awaited).not.toMatch(/take over|takeover/);
});

test("beside a drained standby, the card offers both nodes, also with further alerts", async () => {
  const stage = await createAlertStage(store);
  combine(drain("db2"), cutPower("db1"), reportPair("db", { aside: ["db2"] }))(stage);
  const [card] = await stage.look(4);
  expect(card?.next.map(({ label }) => label)).toEqual(["Rejoin db2", "Rejoin db1", "Mute 1 h"]);
});

test("the loss of writes is not suggested while their machine runs", async () => {
  expect(await loseActive("db", combine(putAhead("db1"), setMachine("db1", "running")))).toMatchObject({
    text: "db2 cannot take over, because it may lack writes. Bring db1 back.",
    button: "Restart db1",
  });
});

test("a failed fencing is named, and the card waits for the next attempt", async () => {
  expect(
    await loseActive("db", reportPair("db", { fenced: [toFencing("failed", "2027-01-04 03:00:10Z")] })),
  ).toMatchObject({
    text: expect.stringContaining("db2 cannot take over, because it could not fence its peer."),
    awaited: "db1 to be fenced",
  });
});

test.for<[string, Fault]>([
  ["nothing is in its way", combine()],
  [
    "it has the permission, and has just ended its replication",
    combine(stopReplication, report("db2", "sync state", createReport({ ahead: { db2: start / 1000 } }))),
  ],
  [
    "a second fencing has succeeded",
    reportPair("db", {
      fenced: [toFencing("success", "2027-01-04 03:00:20Z"), toFencing("failed", "2027-01-04 03:00:10Z")],
    }),
  ],
  [
    "its peer's fence device has failed too often",
    reportPair("db", { exhausted: [{ resource: "fence_db1", node: "db2" }] }),
  ],
])("a standby gets its time, and nobody is called, when %s", async ([, fault]) => {
  expect(await loseActive("db", fault)).toMatchObject({
    severity: "warning",
    text: expect.stringMatching(/^db2 has not taken over yet\./),
    awaited: "db2 to take over",
  });
});

test.for<[string, Fault]>([
  ["db2 to catch up", putAhead("db1")],
  ["somebody to repair db2, which cannot catch up by itself", combine(putAhead("db1"), stopReplication)],
  ["somebody to recreate db2", combine(cutPower("db2"), setMachine("db2", "gone"))],
  ["Linode to repair the host of db2", combine(cutPower("db2"), setMachine("db2", "stopped"))],
])("while db1 serves, a card waits for %s", async ([awaited, fault]) => {
  const stage = await createAlertStage(store);
  fault(stage);
  const notices = toPlain(await stage.look(6));
  expect(notices.map(({ facts }) => new Map(facts).get("waiting for"))).toEqual([awaited]);
});
