import { describe, expect, test } from "vitest";
import type { Notice } from "#core/monitoring/notice.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { isFull } from "../clock.ts";
import { allowScaling, awaitOwnRun, openStage, order, passQuietly } from "../harness.ts";
import type { Stage } from "../stage.ts";
import type { World } from "../world.ts";

const withMax = (max: number) => ({ nodes: { web: { count: 2, max } } });
const [slowPages, server, cache] = ["What is slow?", "1 temporary server: +$5 a month", "Cache its pages"];

/** Fills the cluster, and expects one notice after 8 to 12 minutes. */
async function fill(stage: Stage, load: Partial<World["load"]>): Promise<Notice | undefined> {
  const begun = stage.now();
  Object.assign(stage.world.load, load);
  await stage.pass(12, 10, () => stage.list("load").length > 0);
  expect(stage.now() - begun).toBeGreaterThanOrEqual(8 * minuteMs);
  await stage.pass(isFull ? 30 : 1);
  expect(stage.list("load")).toMatchObject([{ severity: "warning" }]);
  return stage.list("load")[0];
}

const listOffers = (notice?: Notice) => notice?.next.map(({ label }) => label).filter((label) => label !== "Mute 1 h");

describe("a full site", () => {
  test.each([
    [{ pressure: 140 }, "the web servers are overloaded", [server, slowPages, cache]],
    [{ busy: 18 }, "the workers of shop are busy", ["18 workers: free", slowPages, cache]],
    [{ slowQueriesPerMinute: 60 }, "the database is busy", ["Show the slow queries", cache]],
  ])("with %o is told once, with what helps most first", async (load, title, offers) => {
    const stage = await openStage(withMax(3), "12:00");
    const notice = await fill(stage, load);
    expect([notice?.title, listOffers(notice)]).toEqual([`demo: ${title}`, offers]);
    expect(stage.ownRuns).toEqual([]);
  });

  test.each(isFull ? ["203.0.113.200", "GPTBot"] : ["GPTBot"])("is not paid for when %s fills it", async (client) => {
    const stage = await openStage(allowScaling(4));
    expect(listOffers(await fill(stage, { pressure: 180, client }))).toEqual(["Slow it down", slowPages]);
    expect([stage.list("nights announced"), stage.ownRuns]).toEqual([[], []]);
  });

  test("takes its offer of a server back when a flood begins, and makes it again when that is over", async () => {
    const stage = await openStage(withMax(3), "12:00");
    await fill(stage, { pressure: 140 });
    const notices = stage.list("load");
    for (const client of ["203.0.113.200", null]) {
      stage.world.load.client = client;
      await stage.pass(3, 10);
      notices.push(...(await stage.bot.engine.notices.open()).filter(({ key }) => key === "watch:demo load"));
    }
    expect(notices.map(listOffers)).toEqual([
      [server, slowPages, cache],
      ["Slow it down", slowPages],
      [server, slowPages, cache],
    ]);
    expect(new Set(notices.map(({ id }) => id)).size).toBe(1);
  });

  test("gets no server beyond `nodes.web.max`, and no workers without memory", async () => {
    const stage = await openStage(allowScaling(3), "12:00");
    await order(stage, "/cluster grow demo");
    expect((await stage.type("/cluster grow demo")).verdict).toContain("“nodes.web.max” is 3");
    await stage.jumpTo("23:00");
    await stage.pass(2, 10);
    const notice = await fill(stage, { busy: 30, freeMb: 110 });
    expect([notice?.text, listOffers(notice)]).toEqual([
      expect.stringContaining("“nodes.web.max”"),
      [slowPages, cache],
    ]);
    expect([stage.list("nights announced"), stage.world.orders]).toEqual([[], ["create demo-web3"]]);
  });
});

describe("the announcement of a server", () => {
  const announce = async () => {
    const stage = await openStage(allowScaling(4));
    stage.world.load.pressure = 140;
    await stage.pass(14, 15, () => stage.list("nights announced").length > 0);
    stage.world.trouble.pingMs = 500;
    return stage;
  };

  test("outlasts a minute in which nodes answer slowly", async () => {
    const stage = await announce();
    await stage.pass(1, 15);
    stage.world.trouble.pingMs = 0;
    expect(await awaitOwnRun(stage)).toMatchObject({ playbook: "nights grow" });
    expect(stage.list("nights announced")).toHaveLength(1);
  });

  test("is withdrawn when that lasts", async () => {
    const stage = await announce();
    await stage.pass(4, 15);
    expect((await stage.bot.engine.notices.open()).map(({ key }) => key)).not.toContain("nights announced:demo");
    await stage.pass(8);
    expect([stage.list("nights announced").length, stage.ownRuns]).toEqual([1, []]);
  });
});

describe("a server that was added for load", () => {
  test("leaves six quiet hours after it came, with `nodes.web.max` alone", async () => {
    const stage = await openStage(withMax(4), "07:00");
    // These hours were before its time.
    await order(stage, "/cluster grow demo");
    await passQuietly(stage, 3);
    await order(stage, "/cluster grow demo");
    const addedAt = stage.now();
    await (isFull ? stage.pass(5.9 * 60) : passQuietly(stage, 5.9));
    expect(stage.list("nights announced")).toEqual([]);
    expect(await awaitOwnRun(stage, 40)).toMatchObject({ playbook: "nights shrink", result: { ok: true } });
    expect((stage.ownRuns[0]?.at ?? 0) - addedAt).toBeGreaterThanOrEqual(360 * minuteMs);
    // Three servers were not yet seen to be too many.
    await passQuietly(stage, 2);
    expect(stage.list("nights announced")).toHaveLength(1);
    expect(stage.world.orders).toEqual(["create demo-web3", "create demo-web4", "delete demo-web4"]);
  });

  test("leaves neither at night nor while anything is wrong", async () => {
    const stage = await openStage(withMax(3), "18:00");
    await order(stage, "/cluster grow demo");
    await passQuietly(stage, 7);
    expect(stage.list("nights announced")).toEqual([]);
    await passQuietly(stage, 4);
    stage.world.hidden.add("demo-nfs2");
    await passQuietly(stage, 5);
    expect(stage.list("nights announced")).toEqual([]);
    stage.world.repair();
    await stage.pass(5, 20);
    await passQuietly(stage, 5.8);
    expect(stage.ownRuns).toEqual([]);
    expect(await awaitOwnRun(stage, 40)).toMatchObject({ playbook: "nights shrink", result: { ok: true } });
  });

  test("stays for the day after “Not today”, which takes nothing from the night", async () => {
    const stage = await openStage(allowScaling(3), "08:00");
    await order(stage, "/cluster grow demo");
    await passQuietly(stage, 6.1);
    await stage.pass(0.5);
    expect(stage.list("nights announced")).toHaveLength(1);
    await order(stage, "/nights skip demo");
    await passQuietly(stage, 1);
    expect([stage.list("nights announced").length, stage.ownRuns]).toEqual([1, []]);
    await stage.jumpTo("23:00");
    stage.world.cutPower("web3");
    expect(await awaitOwnRun(stage, 120)).toMatchObject({ playbook: "nights rejoin", result: { ok: true } });
  });

  test("stays when a person has named the number with /cluster scale", async () => {
    const stage = await openStage(withMax(4), "08:00");
    await order(stage, "/cluster grow demo");
    await order(stage, "/cluster scale demo web 4");
    await passQuietly(stage, 6.5);
    const { load } = (await stage.bot.services.monitor.round("demo")) ?? {};
    expect(stage.now() - (load?.quietSince ?? Infinity)).toBeGreaterThan(360 * minuteMs);
    expect([stage.list("nights announced"), stage.ownRuns]).toEqual([[], []]);
  });
});
