import { describe, expect, test } from "vitest";
import type { DatabaseState } from "#cluster/database/ops/facts/database.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { countTo, isFull } from "../clock.ts";
import { addCluster, allowScaling, awaitOwnRun, openStage, order, passQuietly, withNights } from "../harness.ts";
import type { Stage } from "../stage.ts";

/** Waits for longer than Nonet would, and expects that it has started nothing more. */
async function expectNoStart(stage: Stage, why?: string | RegExp): Promise<void> {
  const [runs, orders] = [stage.ownRuns.length, [...stage.world.orders]];
  await stage.pass(20, isFull ? 60 : 120);
  expect(stage.ownRuns).toHaveLength(runs);
  expect(stage.world.orders).toEqual(orders);
  if (why !== undefined) expect(await stage.explain()).toMatch(why);
}

// Each round has another time and the other nodes.
const rounds = countTo(1, 5).map((round) => ({
  time: ["03:04", "22:01", "23:52", "01:30", "04:45"][round] ?? "",
  ...{ one: 1 + (round % 2), other: 2 - (round % 2) },
}));

describe.each(rounds)("faults of the network at $time", ({ time, one, other }) => {
  test("GitHub 2012: a database that is too busy to answer is not dead", async () => {
    const stage = await openStage(withNights, time);
    stage.world.hidden.add(`demo-db${one}`);
    await expectNoStart(stage, `db${one} was down, but Nonet did not act, because it is running at Linode`);
  });

  test("GitHub 2018: a bot that loses its network for a minute starts nothing", async () => {
    const stage = await openStage(withNights, time);
    for (const _ of countTo(2, 20)) {
      stage.world.trouble.isBotCutOff = true;
      await stage.pass(1);
      stage.world.trouble.isBotCutOff = false;
      await stage.pass(1);
    }
    await expectNoStart(stage);
  });

  test("Google: an empty list of machines means none", async () => {
    const stage = await openStage(withNights, time);
    stage.world.trouble.listsNothing = true;
    stage.world.cutPower(`web${one}`);
    await expectNoStart(stage, "it is gone at Linode");
  });

  test("AWS 2011: several nodes at once are the network", async () => {
    const stage = await openStage(withNights, time);
    stage.world.cutPower(`web${one}`);
    stage.world.cutPower(`db${other}`);
    await expectNoStart(stage, "cannot be confirmed as running, either");
    expect(stage.listRings()).toEqual([]);
    for (const label of stage.world.machines.keys()) stage.world.isolate(label);
    await expectNoStart(stage);
    expect(stage.listRings()).toEqual(["demo: no node of demo answers"]);
  });
});

describe.each(rounds)("nodes that are off at $time", ({ time, one, other }) => {
  test("GoCardless 2017: a pair that promotes nobody rings within two minutes", async () => {
    const stage = await openStage(withNights, time);
    stage.world.cutPower(`db${one}`);
    stage.world.tell(`db${other}`, "database state", () => null);
    await stage.pass(2, 10);
    expect(stage.rings).toContainEqual(expect.objectContaining({ key: `watch:demo node db${one} gone` }));
    expect(stage.chat.messages.flatMap(({ mentions }) => mentions)).toContain("alice");
    await expectNoStart(stage, `db${one} was down`);
  });

  test("an outage calls for its pages when the alerts of its nodes are muted", async () => {
    const stage = await openStage(withNights, time);
    for (const node of ["db1", "db2"]) await order(stage, `/notices mute demo 1h "node ${node} gone" Mine.`);
    for (const node of ["db1", "db2"]) stage.world.cutPower(node);
    await stage.pass(4, 10);
    expect(stage.rings).toHaveLength(1);
  });

  test("Reddit 2016: what a person has switched off stays off, also after a restart of the bot", async () => {
    const stage = await openStage(withNights, time);
    stage.world.shutDown(`web${one}`);
    await stage.pass(4, 60);
    await stage.open();
    await stage.configure(withNights);
    await expectNoStart(stage, "somebody has shut it down at Linode");
  });

  test("Azure 2012: after a node that does not get well, nothing starts on any cluster", async () => {
    const stage = await openStage(withNights, time);
    await addCluster(stage);
    stage.world.broken.add(`demo-web${one}`);
    stage.world.cutPower(`web${one}`);
    stage.world.cutPower(`other-lb${other}`);
    // Both are due at once, and only one may run.
    stage.world.broken.add(`other-lb${other}`);
    expect(await awaitOwnRun(stage, 60)).toMatchObject({ state: "failed" });
    expect(stage.listRings()).toEqual([expect.stringMatching(/the unattended run .* has failed/)]);
    await expectNoStart(stage, "has failed");
    expect(await stage.explain("other")).toContain("has failed");
    expect(stage.world.orders).toHaveLength(1);
  });

  test("Cluster API: a node that dies after each return gets one try", async () => {
    const stage = await openStage(withNights, time);
    stage.world.cutPower(`web${one}`);
    await awaitOwnRun(stage, 60);
    stage.world.cutPower(`web${one}`);
    await stage.step(70 * minuteMs);
    await expectNoStart(stage, "already booted this node in the last 24 hours");
  });

  test("PostgreSQL operator 2025: writes that only the old writer has are kept", async () => {
    const stage = await openStage(withNights, time);
    const { states } = stage.world.find(`db${one}`);
    stage.world.cutPower(`db${one}`);
    stage.world.tell<DatabaseState>(`db${one}`, "database state", (own) => ({ ...own, written: `${one}-${one}-100` }));
    const before = new Set(states.keys());
    const { result, steps } = await awaitOwnRun(stage, 60);
    expect(result?.verdict).toMatch(
      new RegExp(`has 100 transactions that db${other} lacks.*with a copy on db${other}`),
    );
    expect(steps.filter(({ asks }) => asks)).toEqual([]);
    expect([...states.keys()].filter((key) => !before.has(key) && /copy|old data/.test(key))).toEqual([]);
    expect(stage.listRings()).toEqual([expect.stringMatching(/the unattended run .* has failed/)]);
  });
});

describe.each(rounds)("scaling after $time", ({ time }) => {
  test("Slack 2021: servers that look idle in a slow network stay", async () => {
    const stage = await openStage(allowScaling(4), time);
    await order(stage, "/cluster grow demo");
    await stage.jumpTo("08:00");
    await passQuietly(stage, 5.95);
    stage.world.trouble.pingMs = 500;
    await stage.pass(isFull ? 20 : 8);
    expect([stage.list("nights announced"), stage.ownRuns]).toEqual([[], []]);
    stage.world.trouble.pingMs = 0;
    await stage.pass(0.5);
    expect(stage.list("nights announced")).toHaveLength(1);
    expect(await awaitOwnRun(stage)).toMatchObject({ playbook: "nights shrink" });
  });

  test("AWS group: full load buys nothing at an unknown price, and never more than the limits allow", async () => {
    const stage = await openStage(allowScaling(4, 55), time);
    Object.assign(stage.world.load, { pressure: 1000 });
    stage.world.trouble.hasNoPrices = true;
    await stage.pass(12, 15, () => stage.list("load").length > 0);
    await stage.pass(2);
    expect(await stage.explain()).toMatch(/were overloaded, but Nonet did not act, because .*price/);
    expect(stage.list("nights announced")).toEqual([]);
    Object.assign(stage.world.trouble, { hasNoPrices: false, hasNullPrices: true });
    await stage.pass(3);
    expect(await stage.explain()).toContain("the price of a server is unknown");
    expect(stage.list("nights announced")).toEqual([]);
    stage.world.trouble.hasNullPrices = false;
    expect(await awaitOwnRun(stage)).toMatchObject({ playbook: "nights grow", result: { ok: true } });
    await stage.step(55 * minuteMs);
    await stage.pass(16, 20);
    expect(await stage.explain()).toContain("the cluster would cost $57 a month, more than “nights.monthlyUsd”");
    expect(stage.world.orders).toEqual(["create demo-web3"]);
  });
});
