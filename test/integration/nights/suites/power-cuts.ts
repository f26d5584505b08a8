import { describe, expect, test } from "vitest";
import { never } from "#test/harness/engine.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { countTo, isFull } from "../clock.ts";
import { awaitAnnouncement, awaitOwnRun, openStage, order, withNights } from "../harness.ts";
import { carol, type Stage } from "../stage.ts";
import { bootMs } from "../world.ts";

const nodes = ["db1", "nfs1", "lb1", "web1", "admin1", "db2", "nfs2", "lb2", "web2"];
const cuts = countTo(2, 20).map((at) => ({ at, node: nodes[at % nodes.length] ?? "" }));

/** The one report of the morning. */
async function readReport(stage: Stage) {
  await stage.jumpTo("07:00");
  await stage.pass(1);
  expect(stage.list("nights report")).toHaveLength(1);
  return stage.list("nights report")[0];
}

describe.each(cuts)("power cut $at, of $node", ({ at, node }) => {
  test("is left alone when its pair or Linode brings the node back", async () => {
    const stage = await openStage();
    const minutes = 1 + ((at * 5) % 13);
    stage.world.cutPower(node, minutes * minuteMs);
    await stage.pass(minutes + (isFull ? 7 : 2), isFull ? 30 : 60);
    expect(stage.list(`node ${node} gone`)).toMatchObject([{ severity: "warning" }]);
    expect(await readReport(stage)).toMatchObject({ severity: "info", facts: [["now resolved", expect.any(String)]] });
    expect([stage.ownRuns, stage.world.orders, stage.listRings()]).toEqual([[], [], []]);
  });

  test("is otherwise announced, mended after 15 to 16 minutes, proven and reported", async () => {
    const stage = await openStage();
    const cutAt = stage.now();
    stage.world.cutPower(node);
    const { result } = await awaitOwnRun(stage, isFull && at < 5 ? 10 : 30);
    const startedAt = stage.ownRuns[0]?.at ?? 0;
    expect(startedAt - cutAt).toBeGreaterThanOrEqual(15 * minuteMs);
    expect(startedAt - cutAt).toBeLessThanOrEqual(16 * minuteMs);
    expect(result).toMatchObject({ ok: true, verdict: expect.stringContaining(`${node} is back in service`) });
    const [announcement, ...more] = stage.list("nights announced");
    expect([announcement?.title, ...more]).toEqual([`demo: Nonet will boot ${node} at 03:15 (Europe/Berlin)`]);
    expect(startedAt - (announcement?.firstAt ?? 0)).toBeGreaterThanOrEqual(10 * minuteMs);
    await stage.pass(isFull ? 6 : 1);
    expect(await readReport(stage)).toMatchObject({ facts: [["done", expect.stringContaining(`rejoin ${node}`)]] });
    expect([stage.world.orders, stage.listRings()]).toEqual([[`boot demo-${node}`], []]);
  });
});

describe.each(["web", "db", "lb"])("the %s node that is left", (role) => {
  const begin = async () => {
    const stage = await openStage();
    stage.world.cutPower(`${role}1`);
    await stage.pass(3, 30);
    return stage;
  };

  test("wakes nobody when it misses some checks", async () => {
    const stage = await begin();
    for (const _time of [1, 2]) {
      stage.world.hidden.add(`demo-${role}2`);
      await stage.pass(0.5, 10);
      stage.world.hidden.clear();
      await stage.pass(1, 10);
    }
    expect(stage.listRings()).toEqual([]);
  });

  test("rings within two minutes when it runs and never answers", async () => {
    const stage = await begin();
    stage.world.isolate(`${role}2`);
    await stage.pass(1.5, 10);
    expect(stage.listRings()).not.toEqual([]);
  });

  test("rings at once when Linode says that it is off, too", async () => {
    const stage = await begin();
    stage.world.cutPower(`${role}2`);
    await stage.pass(0.5, 10);
    expect(stage.listRings()).not.toEqual([]);
  });
});

test("an outage calls once for the nodes that are off, and not again for each page that fails", async () => {
  const stage = await openStage();
  for (const node of ["db1", "db2"]) stage.world.cutPower(node);
  await stage.pass(6, 10);
  expect(stage.list("lb1 Site through the balancer")).toEqual([]);
  stage.world.repair();
  await stage.pass(4, 10);
  expect(stage.listRings()).toEqual(["demo: db1 is offline at Linode"]);
});

test("a node that misses one check is not in the report", async () => {
  const stage = await openStage();
  stage.world.hidden.add("demo-web1");
  await stage.step(10 * 1000);
  await stage.visit();
  stage.world.hidden.clear();
  await stage.pass(1, 10);
  await stage.jumpTo("07:00");
  await stage.pass(1);
  expect(stage.list("nights report")).toEqual([]);
});

describe("the announcement", () => {
  test("is the only thing that quiet hours let through, and calls nobody", async () => {
    const stage = await openStage();
    const earlier = stage.chat.messages.length;
    await awaitAnnouncement(stage, "db1");
    const [message, ...others] = stage.chat.messages.slice(earlier).filter(({ runId }) => runId === null);
    expect(others).toEqual([]);
    expect(message).toMatchObject({ mentions: [], cards: [{ title: expect.stringContaining("Nonet will boot db1") }] });
    const labels = message?.cards[0]?.actions.map(({ label }) => label);
    expect(labels).toEqual(expect.arrayContaining(["Now", "Not tonight", "Stop all"]));
  });

  test("counts for nothing when chat has not taken it", async () => {
    const stage = await openStage();
    stage.chat.behavior = "refusing";
    stage.world.cutPower("web1");
    await stage.pass(40, 120);
    expect(stage.ownRuns).toEqual([]);
    expect(await stage.explain()).toContain("the announcement could not be delivered to any channel");
    expect(stage.errors.splice(0)).toHaveLength(stage.chat.refused);
  });

  test("is not made for a time after the night", async () => {
    const stage = await openStage(withNights, "06:48");
    stage.world.cutPower("db2");
    await stage.pass(11, 60);
    expect(stage.list("nights announced")).toEqual([]);
    await stage.pass(5, 60);
    expect(stage.list("nights report")).toMatchObject([{ next: [{ command: "/node rejoin demo db2" }] }]);
    expect([stage.ownRuns, stage.listRings()]).toEqual([[], ["demo: db2 is offline at Linode"]]);
  });

  test("is made anew when the bot was away at its time", async () => {
    const stage = await openStage();
    await awaitAnnouncement(stage, "web1");
    await stage.close();
    stage.world.clock.pass(30 * minuteMs);
    await stage.open();
    const backAt = stage.now();
    await awaitOwnRun(stage, 60);
    expect(stage.list("nights announced")).toHaveLength(2);
    expect((stage.ownRuns[0]?.at ?? 0) - backAt).toBeGreaterThanOrEqual(10 * minuteMs);
  });

  test("is withdrawn when the peer goes off, too, and that rings", async () => {
    const stage = await openStage();
    await awaitAnnouncement(stage, "nfs1");
    stage.world.cutPower("nfs2");
    await stage.pass(2, 10);
    expect(stage.listRings()).not.toEqual([]);
    expect((await stage.bot.engine.notices.open()).map(({ key }) => key)).not.toContain("nights announced:demo");
    await stage.pass(12, 120);
    expect(stage.ownRuns).toEqual([]);
  });
});

describe("an own run", () => {
  test("that is under way when the night ends wakes nobody, and is in the report", async () => {
    const stage = await openStage(withNights, "06:44");
    stage.world.cutPower("web2");
    await awaitOwnRun(stage);
    await stage.pass(1);
    expect(stage.list("nights report")).toMatchObject([{ facts: [["done", expect.stringContaining("06:59")]] }]);
    expect(stage.listRings()).toEqual([]);
  });

  test("is not reported as left alone when monitoring has not yet seen its end", async () => {
    const stage = await openStage();
    stage.world.cutPower("admin1");
    await stage.pass(20, 120, () => stage.ownRuns.length > 0);
    stage.world.clock.pass(bootMs);
    stage.world.advance();
    await stage.bot.engine.finished(stage.ownRuns[0]?.id ?? "", never);
    await stage.visit();
    expect(await readReport(stage)).toMatchObject({ facts: [["done", expect.any(String)]] });
  });
});

describe("people stop Nonet", () => {
  test.each(countTo(1, 20))("with “Not tonight” one second before the start, %i", async (at) => {
    const [stage, node] = [await openStage(), nodes[at % nodes.length] ?? ""];
    const startsAt = await awaitAnnouncement(stage, node);
    await stage.pass((startsAt - 1000 - stage.now()) / minuteMs, 120);
    await order(stage, "/nights skip demo", carol);
    await stage.step(1000);
    await stage.visit();
    await stage.pass(14, 120);
    expect([stage.ownRuns, stage.listRings()]).toEqual([[], []]);
    expect(await readReport(stage)).toMatchObject({
      facts: [["needs attention", expect.stringContaining("carol said “Not tonight”")]],
      next: [{ command: `/node rejoin demo ${node}` }],
    });
    expect(stage.listRings()).toEqual([`demo: ${node} is offline at Linode`]);
    // It holds for one night.
    await stage.jumpTo("22:00");
    expect(await awaitOwnRun(stage, 120)).toMatchObject({ result: { ok: true } });
  });

  test("with “Stop all”, until they allow it again", async () => {
    const stage = await openStage();
    await awaitAnnouncement(stage, "web1");
    await order(stage, "/nights stop demo", carol);
    await stage.jumpTo("01:00");
    await stage.pass(16, 120);
    expect(stage.ownRuns).toEqual([]);
    expect(await stage.explain()).toContain("carol has turned off unattended actions");
    await order(stage, "/nights allow demo");
    expect(await awaitOwnRun(stage, 120)).toMatchObject({ result: { ok: true } });
  });

  test.each([
    ["/lock demo Looking into it.", "/unlock demo", "alice has locked the cluster"],
    ["/freeze Looking into it.", "/unfreeze", "alice has frozen all clusters"],
  ])("with %s, also once that is lifted in the morning", async (lock, unlock, why) => {
    const stage = await openStage();
    await awaitAnnouncement(stage, "db2");
    await order(stage, lock);
    await stage.pass(14, 120);
    expect(await stage.explain()).toContain(why);
    await stage.jumpTo("08:00");
    await order(stage, unlock);
    await stage.pass(14, 120);
    expect([stage.ownRuns, stage.world.orders]).toEqual([[], []]);
  });

  test.each([
    [
      "a login",
      "somebody may be logged in on db1",
      async (stage: Stage) => stage.world.tell("db1", "terminals", () => ["pts/0"]),
    ],
    [
      "unknown logins",
      "cannot tell who is logged in on db1",
      async (stage: Stage) => stage.world.tell("db1", "terminals", () => undefined),
    ],
    ["a mute", "its alert is muted", (stage: Stage) => order(stage, '/notices mute demo 1h "node db2 gone" Mine.')],
  ])("with %s", async (_what, why, act) => {
    const stage = await openStage();
    await awaitAnnouncement(stage, "db2");
    await act(stage);
    await stage.pass(14, 120);
    expect(stage.ownRuns).toEqual([]);
    expect(await stage.explain()).toContain(why);
  });
});
