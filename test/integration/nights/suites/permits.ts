import { describe, expect, test } from "vitest";
import { consoleCaller } from "#core/command/caller.ts";
import { plainText } from "#core/util/text.ts";
import { dayMs, hourMs, minuteMs } from "#core/util/time-units.ts";
import { isFull } from "../clock.ts";
import { awaitOwnRun, openStage, order, withNights } from "../harness.ts";
import { alice, carol, describePeople, type Stage, timezone } from "../stage.ts";

/** Expects that a node that stays off is not booted, and rings after 15 minutes. */
async function expectNoPermit(stage: Stage, why: string): Promise<void> {
  stage.world.cutPower("web1");
  await stage.pass(14, 120);
  expect(stage.listRings()).toEqual([]);
  await stage.pass(6, 120);
  expect([stage.ownRuns, stage.listRings()]).toEqual([[], ["demo: web1 is offline at Linode"]]);
  expect(await stage.explain()).toContain(why);
}

describe("the permit", () => {
  test("takes the yes of a second person, and no viewer can ask for it", async () => {
    const stage = await openStage({});
    await stage.configure(withNights);
    const { api } = stage.bot;
    await expect(api.submit("/nights allow demo", carol)).rejects.toMatchObject({ code: "forbidden" });
    const submitted = await api.submit("/nights allow demo", alice);
    await stage.step(0);
    await expect(api.answer(submitted.kind === "run" ? submitted.runId : "", alice, "yes")).rejects.toMatchObject({
      code: "needs_second_person",
    });
    await expectNoPermit(stage, "nobody has allowed it");
  });

  test("ends after 90 days", async () => {
    const stage = await openStage();
    await stage.step(89 * dayMs);
    expect(await stage.explain()).toContain("Nonet may rejoin on demo");
    await stage.step(dayMs);
    expect(stage.list("nights ended")).toHaveLength(1);
    await expectNoPermit(stage, "more than 90 days old");
  });

  test("ends for good when the key changes", async () => {
    const stage = await openStage();
    await stage.configure({ nights: { hours: { timezone, from: "21:00" } } });
    await stage.pass(1);
    await stage.configure(withNights);
    await expectNoPermit(stage, "the limits have changed");
    expect(stage.list("nights ended")).toHaveLength(1);
  });

  test.each([
    ["bob", describePeople("viewer")],
    ["alice", describePeople("admin", "viewer")],
  ])("ends when %s loses the right", async (name, people) => {
    const stage = await openStage();
    stage.access = people;
    await expectNoPermit(stage, `${name}, who allowed unattended runs, no longer has permission`);
  });

  test("is named in the audit log and on the card of an own run", async () => {
    const stage = await openStage();
    stage.world.cutPower("lb2");
    const { steps } = await awaitOwnRun(stage, 120);
    const records = await stage.bot.engine.audit.records(1, 10_000);
    const allowed = {
      by: "alice",
      at: "2027-03-10T09:03:00.000Z",
      agreed: ["bob"],
      plan: expect.stringMatching(/\w{12}/),
    };
    expect(records.filter(({ kind }) => kind === "nights.started")).toMatchObject([
      { actor: "nonet", cluster: "demo", data: { task: "rejoin", node: "lb2", allowed, runsLeft: 1 } },
    ]);
    expect(plainText(steps[0]?.sentence ?? "")).toMatch(
      /^Allowed by alice on .*, and approved by bob\. Linode says that lb2 is offline/,
    );
    await order(stage, "/audit verify", carol);
  });
});

describe("limits", () => {
  test("are an hour between two runs, and two runs a night", async () => {
    const stage = await openStage(withNights, "22:30");
    stage.world.cutPower("web1");
    await awaitOwnRun(stage, 120);
    stage.world.cutPower("lb2");
    await stage.pass(16, 120);
    expect(await stage.explain()).toContain("less than an hour ago");
    await stage.step(40 * minuteMs);
    await awaitOwnRun(stage, 120);
    await stage.step(2 * hourMs);
    stage.world.cutPower("web2");
    await stage.pass(18, 120);
    expect(await stage.explain()).toContain("already started 2 runs tonight");
    expect([stage.world.orders, stage.listRings()]).toEqual([["boot demo-web1", "boot demo-lb2"], []]);
  });

  test.each(isFull ? ["web1", "lb1", "db1", "nfs1", "admin1"] : ["web1"])(
    "hold when the bot is closed in each step of the run for %s",
    async (node) => {
      const stage = await openStage();
      const closedIn = new Set<string>();
      stage.closesAt = (event) => {
        const name = event.kind === "step.started" ? event.name : event.kind === "run.queued" ? "queued" : null;
        return name !== null && !closedIn.has(name) && closedIn.add(name).has(name);
      };
      stage.world.cutPower(node);
      await stage.pass(20, 120, stage.isClosed);
      while (stage.isClosed() || (await stage.view()).finishedAt === null) {
        if (stage.isClosed()) await stage.open();
        await stage.step(10_000);
      }
      const { result, steps } = await stage.view();
      expect(result).toMatchObject({ ok: true, verdict: expect.stringContaining("is back in service") });
      expect([...closedIn]).toEqual(["queued", ...steps.map(({ name }) => name)]);
      await stage.pass(1);
      stage.world.cutPower(node);
      await stage.pass(18, 120);
      expect(await stage.explain()).toMatch(/proven[^]*already booted this node in the last 24 hours/);
      expect([stage.ownRuns.length, stage.world.orders, stage.listRings()]).toEqual([1, [`boot demo-${node}`], []]);
    },
  );
});

test.each([
  ["alice", "in chat", alice, 0],
  ["alice", "before many checks", alice, 25],
  ["nonet", "at the console of the service", consoleCaller("nonet"), 0],
])("a change by %s %s holds Nonet for an hour", async (name, _how, caller, checks) => {
  const stage = await openStage();
  await order(stage, "/cluster scale demo web 3", caller);
  await stage.pass(1);
  for (let count = 0; count < checks; count += 1) await order(stage, "/cluster status demo");
  stage.world.cutPower("web1");
  await stage.pass(56, 120);
  expect(stage.ownRuns).toEqual([]);
  expect(await stage.explain()).toContain(`${name} has changed the cluster within the last hour`);
  expect(await awaitOwnRun(stage, 120)).toMatchObject({ result: { ok: true } });
});
