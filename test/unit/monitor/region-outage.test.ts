import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { findTasks } from "#playbooks/nights/steps/prove-task.ts";
import { checkAddressChange } from "#background/address-change/feature.ts";
import type { Notice } from "#core/monitoring/notice.ts";
import { findStanding } from "#core/monitoring/standing.ts";
import { openSqlite } from "#store/sql/sqlite.ts";
import { combine, cutPower, loseRegion, takeOver } from "#test/harness/alerts/role-faults.ts";
import { faults } from "#test/harness/alerts/scenes.ts";
import { cluster, createAlertStage, type Fault } from "#test/harness/alerts/stage.ts";
import { toPlain } from "#core/util/text.ts";

const folder = mkdtempDisposableSync(join(tmpdir(), "nonet-"));
const store = openSqlite(folder.path, () => undefined);
afterAll(() => store.close().finally(() => folder.remove()));

const [leave, check] = ["/failover region prod", "/cluster status prod"];
const listOpen = (notices: readonly Notice[]) =>
  notices.filter(({ resolvedAt }) => resolvedAt === null).map(({ key, next }) => [key, next[0]?.command]);
const offer = (command: string) => [["watch:prod region", command]];

async function inflict(fault: Fault, rounds = 7) {
  const stage = await createAlertStage(store);
  fault(stage);
  return { stage, notices: await stage.look(rounds) };
}

const beginMove: Fault = (stage) => (stage.runs = [{ command: leave, beganAt: stage.now, endedAt: null }]);
const endMove: Fault = (stage) => (stage.runs = stage.runs.map((run) => ({ ...run, endedAt: stage.now })));
/** The new machines answer, but have no data yet, and db2 is the active database. */
const switchGeneration: Fault = (stage) => {
  stage.heal();
  const regions = { ...cluster.blueprint.regions, cluster: "us-sea" };
  stage.cluster = { ...cluster, blueprint: { ...cluster.blueprint, generation: 2, regions } };
  stage.backups = { restoring: {} };
  combine(takeOver, faults["site down"])(stage);
};
const finishMove: Fault = (stage) => {
  [stage.backups, stage.shop] = [{}, {}];
  endMove(stage);
};

test.each(["stopped", "running"])("a region whose machines are %s has one notice and one all-clear", async (state) => {
  const { stage, notices } = await inflict(loseRegion(state));
  expect(listOpen(notices)).toEqual(offer(leave));
  expect(Object.fromEntries(toPlain(notices[0]?.facts ?? []))).toMatchObject({
    "admin1 in us-east": "gets no answer from the sites; Nagios reaches 0 of 8 nodes",
    Linode: `machines: 8 ${state}`,
    backups: expect.stringMatching(/^databases up to 02:59 UTC .*files up to 02:50 UTC/),
  });
  expect(findTasks(cluster, stage.round, stage.now)).toEqual([]);

  for (const phase of [combine(cutPower("db1"), cutPower("db2"), faults["site down"]), cutPower("db1")]) {
    stage.heal();
    phase(stage);
    expect(listOpen(await stage.look(3))).toEqual(offer(check));
  }
  stage.heal();
  takeOver(stage);
  expect(await stage.look(4)).toHaveLength(1);
  expect(await stage.listReplies("resolved")).toEqual([expect.stringContaining("✓ prod: us-ord answers again")]);
});

test.each<[string, Fault]>([
  ["the cluster has no backups", (stage) => (stage.backups = null)],
  ["admin1 gets pages", (stage) => (stage.shop = { probe: { by: "admin1", path: "/", failure: null } })],
  ["admin1 gets an error page", faults["site down"]],
  ["admin1 has no result", (stage) => (stage.shop = { state: "unknown" })],
  ["Nagios reaches all nodes", ({ nodes }) => nodes.tell("admin1", "nagios checks", (state) => state)],
  ["the API is silent", ({ nodes }) => void (nodes.reached.cloud.listNodes = () => Promise.reject(new Error("down")))],
])("leaving is not offered when %s", async (_, fault) => {
  expect(listOpen((await inflict(combine(loseRegion("running"), fault))).notices)).toEqual(offer(check));
});

test("a bot that reaches no node at all does not blame the region", async () => {
  expect(listOpen((await inflict(faults.reach)).notices)).toEqual([["watch:prod reach", check]]);
});

test("machines that were only switched off are booted", async () => {
  const open = listOpen((await inflict(loseRegion("offline"))).notices);
  expect(new Set(open.map(([, command]) => command?.split(" prod")[0]))).toEqual(new Set(["/node rejoin"]));
});

test("machines that are offline in a region with a declared outage are not booted", async () => {
  const declare: Fault = ({ nodes }) =>
    void Object.assign(nodes.reached.cloud, { regions: async () => [{ id: "us-ord", status: "outage" }] });
  expect(listOpen((await inflict(combine(loseRegion("offline"), declare))).notices)).toEqual(offer(leave));
});

test("a round that asks only the pair that was missed first still finds the whole region", async () => {
  const { notices } = await inflict(
    combine(loseRegion("stopped"), (stage) => (stage.stopped = ["db1"])),
    2,
  );
  expect(notices.map(({ key }) => key)).toEqual(["watch:prod region"]);
});

test("the card of a node that went first is closed without an all-clear", async () => {
  const { stage } = await inflict(cutPower("db2"), 2);
  loseRegion("stopped")(stage);
  expect(listOpen(await stage.look(3))).toEqual(offer(leave));
  expect(await stage.listReplies("resolved")).toEqual([expect.stringMatching(/^Closed because/)]);
});

test("a region that returns without its databases gets no all-clear, and their repair is offered", async () => {
  const { stage } = await inflict(loseRegion("stopped"));
  stage.heal();
  combine(cutPower("db1"), cutPower("db2"), faults["site down"])(stage);
  await stage.look(1);
  stage.now += 300_000;
  expect(listOpen(await stage.look(3))).toEqual([["watch:prod node db1 gone", "/node rejoin prod db1"]]);
  expect(await stage.listReplies("resolved")).toEqual([expect.stringMatching(/^Closed because/)]);
});

test("the incident lasts through a failover that fails once, and ends when visitors are served", async () => {
  const { stage } = await inflict(loseRegion("stopped"));
  for (const [phase, command] of [
    [beginMove, check],
    [switchGeneration, check],
    [endMove, leave],
    [beginMove, check],
  ] as const) {
    phase(stage);
    expect(listOpen(await stage.look(3))).toEqual(offer(command));
  }
  finishMove(stage);
  expect(await stage.look(3)).toHaveLength(1);
  expect(await stage.listReplies("resolved")).toEqual([expect.stringContaining("✓ prod: the cluster works in us-sea")]);
});

test("the round that gives the all-clear of a move already knows that DNS points to the old address", async () => {
  const { stage } = await inflict(loseRegion("stopped"));
  combine(beginMove, switchGeneration)(stage);
  await stage.look(3);
  const change = { formerAddresses: ["203.0.113.7"], stale: ["shop.example.org"], unresolved: [] };
  stage.features = [{ checkEveryRound: async () => checkAddressChange(cluster, change) }];
  finishMove(stage);
  await stage.look(1);
  expect(findStanding(stage.round)?.text).toContain("shop.example.org still points to the old address 203.0.113.7");
  expect(listOpen(await stage.look(2))).toEqual([["watch:prod dns stale", "/site status prod"]]);

  change.stale = [];
  expect(listOpen(await stage.look(1))).toEqual([]);
  expect(await stage.listReplies("resolved")).toContainEqual(expect.stringContaining("✓ prod: DNS has left the old"));
});

test("a planned move raises nothing", async () => {
  const { stage } = await inflict(combine(beginMove, faults["database none"], faults.outage));
  for (const phase of [switchGeneration, finishMove]) {
    phase(stage);
    expect(await stage.look(3)).toEqual([]);
  }
});

test("a planned move that fails on the new machines offers to continue", async () => {
  const { stage } = await inflict(combine(beginMove, switchGeneration), 2);
  endMove(stage);
  expect(listOpen(await stage.look(2))).toEqual(offer(leave));
});
