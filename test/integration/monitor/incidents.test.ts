// @module-tag ci
import { expect, test } from "vitest";
import { onBothStores } from "#test/harness/store/stores.ts";
import { type PairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import { alice } from "./monitored-bot.ts";
import { never } from "#test/harness/engine.ts";
import type { ClockState } from "#cluster/machine/ops/facts/clock.ts";
import { quorumState, type QuorumState } from "#cluster/pair/ops/facts/quorum.ts";
import { noticeCard } from "#core/cards/notice-card.ts";
import { findClosingReason, stageOf } from "#core/monitoring/notice.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { toPlain } from "#core/util/text.ts";
import { createAvailabilityHistory } from "#store/availability.ts";
import { cutPower, handOverFullDisk, openIncidentStage, stallTakeover } from "./incident-stage.ts";
import { createReport } from "#test/harness/fixtures/sync-state.ts";

onBothStores((store) => {
  test("a full disk, its hand-over and a takeover that stalls are one card, one call and one all-clear", async () => {
    const { nodes, look, clock, state, listCards, listWaits, listCalled, listReplies } = await openIncidentStage(
      await store.location(),
    );
    await look(16);
    cutPower(nodes, "db1");
    await look(2);
    nodes.heal();
    handOverFullDisk(nodes);
    await look(4);
    const cards = await listCards();
    expect(cards).toMatchObject([{ key: "watch:demo disk db1 /", severity: "critical", count: 1 }]);
    expect(cards[0]?.next).toMatchObject([{ command: "/repair disk demo db1" }, { label: "Mute 1 h" }]);
    expect(JSON.stringify(cards)).toContain("handed over");
    expect(await listWaits()).toEqual(["backlog"]);
    expect(await listCalled()).toEqual(["alice", "bob"]);
    expect(JSON.stringify(await state.store.all("select memory from watches"))).not.toContain("confirm-dead");

    nodes.heal();
    clock.pass(minuteMs);
    await look(12);
    expect((await listCards()).map((card) => [card.key, stageOf(card)])).toEqual([["watch:demo disk db1 /", "over"]]);
    expect(await listReplies("resolved")).toHaveLength(1);
    expect(JSON.stringify(await listReplies("timeline"))).toMatch(
      /offline.*handed over.*full.*db1 has disk space again/,
    );
    const past = await createAvailabilityHistory(state.store).listAlerts("demo", { from: 0, to: clock.now() });
    expect(past).toMatchObject([{ key: "node db1 gone" }]);
  });
});

test("a power cut with a backlog says what is waited for, and calls once the takeover is late", async () => {
  const { nodes, look, clock, rounds, listCards, listWaits, listCalled } = await openIncidentStage();
  cutPower(nodes, "db1");
  stallTakeover(nodes);
  await look(4);
  expect(await listWaits()).toEqual(["backlog"]);
  expect(rounds.at(-1)?.open).toContainEqual(expect.objectContaining({ key: "site status-page down", told: true }));
  expect(await listCalled()).toEqual([]);
  clock.pass(2 * minuteMs);
  await look(2);
  expect(await listCards()).toMatchObject([
    { key: "watch:demo node db1 gone", severity: "critical", text: expect.not.stringContaining("alone") },
  ]);
  expect(await listCalled()).toEqual(["alice", "bob"]);
});

test("nine nodes without a time source are one card, and keep their nine keys", async () => {
  const { nodes, cluster, look, clock, rounds, listCards } = await openIncidentStage();
  for (const { name } of cluster.nodes) nodes.tell<ClockState>(name, "clock", (state) => ({ ...state, follows: null }));
  for (let check = 0; check < 3; check += 1) {
    clock.pass(5 * minuteMs);
    await look(16);
  }
  expect(rounds.at(-1)?.open.filter(({ key, told }) => key.endsWith(" chrony") && told)).toHaveLength(9);
  expect((await listCards()).filter(({ key }) => key.endsWith(" chrony"))).toHaveLength(1);
});

test("three pairs that miss the vote of admin1 share its card, and a fault in one of them has its own", async () => {
  const { nodes, cluster, look, listCards } = await openIncidentStage();
  for (const { name } of cluster.nodes)
    nodes.tell<QuorumState>(name, quorumState.name, (state) => ({ ...state, votes: 2 }));
  await look(2);
  cutPower(nodes, "admin1");
  await look(2);
  cutPower(nodes, "db2");
  await look(2);
  expect(await listCards()).toMatchObject([
    { key: "watch:demo node admin1 gone" },
    { key: "watch:demo node db2 gone" },
  ]);
});

test("a problem that flaps is dated from when it last began, and its card says that it flaps", async () => {
  const { nodes, look, clock, rounds, listCards } = await openIncidentStage();
  for (let time = 0; time < 4; time += 1) {
    nodes.heal();
    await look(2);
    clock.pass(7 * minuteMs);
    nodes.tell("db2", "database state", () => null);
    await look(2);
    expect(rounds.at(-1)?.open).toMatchObject([{ key: "database server db2", since: clock.now() - 5000 }]);
  }
  expect((await listCards()).map(({ title }) => title.includes("flapping: 4 times"))).toEqual([false, false, true]);
});

test.each(["lb", "web", "db", "nfs"])("the drained %s node is named and offered when its peer dies", async (role) => {
  const { nodes, look, drain, result, listCards, listWaits } = await openIncidentStage();
  await drain(`${role}2`);
  cutPower(nodes, `${role}1`);
  await look(4);
  const cards = await listCards();
  expect(cards).toMatchObject([{ severity: "critical", text: expect.stringContaining(`${role}2 is drained`) }]);
  expect(await listWaits()).toEqual(["drain"]);
  expect(cards[0]?.next[0]?.command).toBe(`/node rejoin demo ${role}2`);
  expect((await result("/cluster status demo"))?.next?.[0]?.command).toBe(`/node rejoin demo ${role}2`);
});

test.each(["power", "drift"])(
  "a drain closes the card about its node's %s, and does not call it resolved",
  async (fault) => {
    const { nodes, look, clock, drain, listCards } = await openIncidentStage();
    if (fault === "power") cutPower(nodes, "db2");
    else nodes.append("db2", "/etc/mysql/mariadb.conf.d/90-nonet.cnf", "tmp_table_size = 1G");
    await look(16);
    await drain("db2");
    clock.pass(5 * minuteMs);
    await look(16);
    const cards = await listCards();
    expect(cards.map(findClosingReason)).toEqual(["alice drained db2"]);
    expect(JSON.stringify(cards.map((notice) => toPlain(noticeCard(notice))))).not.toMatch(/Resolved|No action/);
  },
);

test("an acknowledgement covers what follows, but not an outage", async () => {
  const { nodes, look, answer, listCards, listCalled, listReplies } = await openIncidentStage();
  nodes.tell("db2", "database state", () => null);
  await look(2);
  await answer("/notices ack all");
  cutPower(nodes, "db2");
  await look(2);
  expect((await listCards()).map(stageOf)).toEqual(["taken"]);
  cutPower(nodes, "db1");
  await look(2);
  expect((await listCards()).map(stageOf)).toEqual(["over", "open"]);
  expect((await listCalled()).slice(-2)).toEqual(["alice", "bob"]);
  nodes.heal();
  await look(10);
  expect(await listReplies("resolved")).toHaveLength(1);
});

test("a muted card does not hide the loss of the other node", async () => {
  const { nodes, look, answer, listCards, listCalled } = await openIncidentStage();
  cutPower(nodes, "db2");
  await look(2);
  await answer((await listCards())[0]?.next.at(-1)?.command ?? "");
  cutPower(nodes, "db1");
  await look(2);
  expect(await listCards()).toMatchObject([
    { severity: "warning" },
    { key: "watch:demo node db1 gone", severity: "critical" },
  ]);
  expect(await listCalled()).toEqual(["alice", "bob"]);
});

test("nobody else is called once only a warning is left", async () => {
  const { nodes, look, listCards, listCalled } = await openIncidentStage();
  nodes.tell("db2", "database state", () => null);
  await look(2);
  expect(await listCalled()).toContain("bob");
  nodes.heal();
  nodes.tell("db2", "sync state", () => "stopped");
  await look(2);
  expect(await listCards()).toMatchObject([{ key: "watch:demo sync db guard db2", open: true }]);
  expect(await listCalled()).not.toContain("bob");
});

test("a card from before an update goes on, and is resolved", async () => {
  const { nodes, look, state, readState, listCards } = await openIncidentStage();
  nodes.tell("db2", "database state", () => null);
  await look(2);
  const { incidents: _incidents, alerts, ...rest } = await readState();
  const untyped: unknown = JSON.parse(JSON.stringify(alerts), (name, value: unknown) =>
    ["kind", "role", "node"].includes(name) ? undefined : value,
  );
  await state.store.run("update watches set memory = ?", [JSON.stringify({ ...rest, alerts: untyped })]);
  cutPower(nodes, "db2");
  await look(2);
  nodes.heal();
  await look(10);
  expect((await listCards()).map(stageOf)).toEqual(["over"]);
});

test("a failover to a drained node, whose peer is off, names its way back", async () => {
  const { nodes, api, engine, drain } = await openIncidentStage();
  await drain("db2");
  cutPower(nodes, "db1");
  nodes.tell<PairStatus>("db2", "pacemaker status", (pair) => ({ ...pair, running: {} }));
  const submitted = await api.submit("/failover db demo", alice);
  if (submitted.kind !== "run") throw new Error("it started nothing");
  await engine.finished(submitted.runId, never);
  expect((await engine.view(submitted.runId))?.failure).toMatchObject({
    code: "no_holder",
    hint: expect.stringContaining("/node rejoin demo db2"),
  });
});

test("a node that handed over, and whose disk has room again, is brought back by the first button", async () => {
  const { nodes, look, listCards } = await openIncidentStage();
  nodes.tell("db1", "database state", () => null);
  for (const node of ["db1", "db2"]) nodes.tell(node, "sync state", () => createReport({}, { handedOver: "db1" }));
  await look(4);
  const [card] = await listCards();
  expect([card?.key, card?.next[0]?.command]).toEqual(["watch:demo hand-over db db1", "/node rejoin demo db1"]);
});
