import { expect, onTestFinished, test } from "vitest";
import { eventOf, FakeClock, never, openTestEngine, testPlan, testPlaybook } from "#test/harness/engine.ts";
import { demo, ok, quick } from "#test/harness/bot/queued-runs.ts";
import { onBothStores } from "#test/harness/store/stores.ts";
import { runCard } from "#core/cards/run-card.ts";
import type { CheckRound } from "#core/monitoring/monitoring.ts";
import type { RunView } from "#core/run/run-events.ts";
import { hourMs, minuteMs } from "#core/util/time-units.ts";
import { toPlain } from "#core/util/text.ts";

onBothStores((store) => {
  /** alice has approved a run for 02:00, which is two hours away. */
  async function schedule({ isBuilt = false } = {}) {
    const location = await store.location();
    const clock = new FakeClock();
    const world = { facts: "facts", mayRequest: true, isHealthy: true, open: [] as object[], runs: 0 };
    const program = { release: "1.0.0", digest: "a" };
    const plan = async () => ({
      ...testPlan("reversible", "demo", world.facts),
      summary: world.facts,
      changes: [{ node: "db1", operation: "restart", key: "mariadb", changes: [], digest: program.digest }],
    });
    const playbook = testPlaybook({ plan, run: async () => ((world.runs += 1), ok) });
    const round = async () =>
      ({
        open: world.open,
        at: clock.now(),
        snapshot: {
          at: clock.now(),
          problems: world.isHealthy ? [] : [{ level: "warning", text: "db2 is gone", nodes: [] }],
        },
      }) as unknown as CheckRound;
    const open = async () => {
      const rules = { mayRequest: () => world.mayRequest };
      const opened = await openTestEngine([playbook, quick("other"), quick("build")], {
        location,
        clock,
        rules,
        release: program.release,
      });
      Object.assign(opened.services.monitor, { round });
      Object.assign(opened.services.clusters, { inventory: async () => ({ nodes: { db1: {} } }) });
      return opened;
    };
    let bot = await open();
    onTestFinished(() => bot.close());
    const build = async () => {
      await bot.engine.finished((await bot.engine.start(quick("build"), demo, "bob")).runId, never);
    };
    if (isBuilt) await build();
    const startTime = { at: clock.now() + 2 * hourMs, zone: "UTC" };
    const { runId } = await bot.engine.start(playbook, demo, "alice", [], startTime);
    const { id: approvalId, hash } = (await eventOf(bot.engine, runId, "approval.requested")).approval;
    await bot.engine.decide({ approvalId, hash, verdict: "approved", actor: "alice", via: "console" });
    const isSuspended = "select id from runs where begun_at is null";
    await expect.poll(() => bot.state.store.get(isSuspended)).toEqual({ id: runId });
    return {
      world,
      runId,
      program,
      build,
      clock,
      startTime,
      engine: bot.engine,
      /** Starts a release that writes the same plan down in another way. */
      async update(this: void) {
        await bot.close();
        Object.assign(program, { release: "2.0.0", digest: "b" });
        bot = await open();
        return bot.engine;
      },
      listBooked: (cluster: string | null) => bot.services.runResults.listBooked(cluster, clock.now()),
      /** The bot is down until so long after the time. */
      async finish(this: void, lateMs = 0) {
        await bot.close();
        clock.pass(2 * hourMs + lateMs);
        bot = await open();
        return bot.engine.finished(runId, never);
      },
      finishAwake: () => (clock.pass(2 * hourMs), bot.engine.finished(runId, never)),
    };
  }

  test("it waits with its time on the card, holds up nobody, and runs then", async () => {
    const { engine, runId, world, finishAwake } = await schedule();
    const other = await engine.start(quick("other"), demo, "bob");
    expect(await engine.finished(other.runId, never)).toMatchObject({ state: "done" });
    const view = await engine.view(runId);
    expect(view && toPlain(runCard(view))).toMatchObject({
      verdict: "Approved. It starts on Thursday 2026-01-01 02:00 UTC.",
      actions: [{ label: "Cancel" }],
    });
    expect(world.runs).toBe(0);
    expect(await finishAwake()).toMatchObject({ state: "done" });
    expect((await eventOf(engine, runId, "run.finished")).seconds).toBe(0);
    expect(world.runs).toBe(1);
  });

  test("it is listed as booked before its time, and as a change afterwards", async () => {
    const { engine, runId: id, listBooked, finishAwake } = await schedule();
    expect([await listBooked("demo"), await listBooked("other")]).toMatchObject([[{ id, isApproved: true }], []]);
    expect((await engine.history(null, 0)).runs).toEqual([]);
    await finishAwake();
    expect([await listBooked(null), (await engine.history("demo", 0)).runs]).toMatchObject([[], [{ id }]]);
  });

  test("it can be cancelled", async () => {
    const { engine, runId, world, finish } = await schedule();
    await engine.cancel(runId, "bob");
    expect(await finish()).toMatchObject({ state: "cancelled" });
    expect(world.runs).toBe(0);
  });

  test("it outlasts a restart of the bot", async () => {
    expect(await (await schedule()).finish(5 * minuteMs)).toMatchObject({ state: "done" });
  });

  test.each([
    { key: "drift", severity: "warning", isRebuilt: false, runs: 1 },
    { key: "firewall db1", severity: "warning", isRebuilt: false, runs: 1 },
    { key: "firewall db1", severity: "critical", isRebuilt: false, runs: 0 },
    { key: "settings invalid db1", severity: "warning", isRebuilt: false, runs: 0 },
    { key: "drift", severity: "warning", isRebuilt: true, runs: 0 },
  ])("after an update, it passes only the alerts that await its build: %j", async ({ isRebuilt, runs, ...alert }) => {
    const { world, update, build, finish } = await schedule({ isBuilt: true });
    await update();
    if (isRebuilt) await build();
    world.open.push(alert);
    await finish();
    expect(world.runs).toBe(runs);
  });

  /** An update has come, and has named the run, whose plan really differs. */
  async function outdate() {
    const scheduled = await schedule();
    scheduled.world.facts = "other facts";
    const engine = await scheduled.update();
    const review = () => engine.bookings.review("demo", never).then(() => engine.notices.open());
    const named = [{ count: 1, next: [{ command: `/runs retry ${scheduled.runId.slice(0, 8)}` }] }];
    expect([await review(), await review()]).toMatchObject([named, named]);
    return { ...scheduled, engine, review };
  }

  test("a plan that really differs after an update is named once, and does not run", async () => {
    expect((await (await outdate()).finish()).failure?.code).toBe("not_started");
  });

  test("its notice ends when the plan is the approved one again", async () => {
    const { world, clock, review } = await outdate();
    world.facts = "facts";
    clock.pass(15 * minuteMs);
    expect(await review()).toEqual([]);
  });

  test("booking it again replaces it, and asks for an approval for the same time", async () => {
    const { engine, runId, startTime, review } = await outdate();
    const again = await engine.repeat((await engine.view(runId)) as RunView, "alice", false);
    await eventOf(engine, again.runId, "approval.requested");
    expect(await engine.view(again.runId)).toMatchObject({ state: "waiting", startTime });
    expect(await engine.view(runId)).toMatchObject({ state: "cancelled" });
    expect(await review()).toEqual([]);
  });

  type Scheduled = Awaited<ReturnType<typeof schedule>>;
  test.each<[string, (scheduled: Scheduled) => unknown, number]>([
    ["was down or busy until 3 h after that", () => undefined, 3 * hourMs],
    ["demo is not healthy (db2 is gone)", ({ world }) => (world.isHealthy = false), 0],
    ["nginx.conf", ({ world }) => world.open.push({ key: "drift", severity: "warning", title: "nginx.conf" }), 0],
    ["audit", ({ engine }) => engine.lock("demo", "carol", "audit"), 0],
    ["changed", ({ world }) => (world.facts = "other facts"), 0],
    ["plan has changed", ({ program }) => (program.digest = "b"), 0],
    ["alice", ({ world }) => (world.mayRequest = false), 0],
  ])("it changes nothing, and says why: %s", async (why, meanwhile, lateMs) => {
    const scheduled = await schedule();
    await meanwhile(scheduled);
    expect((await scheduled.finish(lateMs)).failure?.message).toContain(why);
    expect(scheduled.world.runs).toBe(0);
  });
});
