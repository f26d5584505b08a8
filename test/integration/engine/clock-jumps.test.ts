import { describe, expect, onTestFinished, test, vi } from "vitest";
import { runCard } from "#core/cards/run-card.ts";
import { alertNoticeKey } from "#core/monitoring/monitoring.ts";
import { hourMs, minuteMs } from "#core/util/time-units.ts";
import { approvalTimeoutMs } from "#engine/approvals/approvals.ts";
import { eventOf, freshDir, never, testPlan, testPlaybook } from "#test/harness/engine.ts";
import { onBothStores } from "#test/harness/store/stores.ts";
import { lag, last, open, routing } from "./notice-routes.ts";

const onCall = {
  channel: "ops",
  on: ["watch"],
  mention: ["alice"],
  // oxlint-disable-next-line unicorn/no-thenable -- a key of the configuration
  then: { after: "10m", mention: ["bob"] },
};
const alarm = (title: string) =>
  lag({ topic: "watch", key: alertNoticeKey("prod", title), severity: "critical", title });

/** A playbook whose only step lasts until `finish` is called. */
function createSlowPlaybook() {
  const [begun, finished] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const playbook = testPlaybook({
    run: async (run, { cluster }) => {
      await run.step({ name: "wait", title: "Wait" }, async () => {
        if (cluster === "slow") begun.resolve();
        if (cluster === "slow") await finished.promise;
        return { sentence: "Waited." };
      });
      return { ok: true, verdict: "done" };
    },
  });
  return { playbook, begun: begun.promise, finish: finished.resolve };
}

onBothStores((store) => {
  describe.each([
    ["back", -hourMs],
    ["forward", hourMs],
  ])("the clock goes %s an hour", (_, jumpMs) => {
    test("a step and its run take as long as they did", async () => {
      const { playbook, begun, finish } = createSlowPlaybook();
      const { engine, clock } = await open({ location: await store.location() }, [playbook]);
      const { runId } = await engine.start(playbook, { cluster: "slow" }, "alice");
      await begun;
      clock.pass(20_000);
      clock.jump(jumpMs);
      clock.pass(10_000);
      finish();

      expect(await eventOf(engine, runId, "run.finished")).toMatchObject({ seconds: 30 });
      const view = await engine.finished(runId, never);
      expect(view.steps).toMatchObject([{ seconds: 30 }]);
      expect(runCard(view)).toMatchObject({ startedAt: clock.now() - 30_000, endedAt: clock.now() });
    });

    test("an approval, a mute and the next person's call keep the time that they had left", async () => {
      const playbook = testPlaybook({
        plan: async () => testPlan("reversible", "prod"),
        run: async () => ({ ok: true, verdict: "done" }),
      });
      const location = await store.location();
      const { engine, clock, notices, notifier } = await open({ location, routesFor: routing(onCall) }, [playbook]);
      const raise = async (title: string) => {
        const count = notifier.messages.length;
        await notices.raise(alarm(title));
        await notifier.waitUntil(() => notifier.messages[count]?.mentions.length === 1);
      };
      const { runId } = await engine.start(playbook, { cluster: "prod" }, "alice");
      await eventOf(engine, runId, "approval.requested");
      await engine.mutes.set({ cluster: "other", about: null, reason: "work", actor: "alice" }, 12 * minuteMs);
      await raise("db1 is off");

      clock.jump(jumpMs);
      clock.pass(9 * minuteMs);
      await raise("web1 is off");
      expect(notifier.messages[0]?.mentions).toEqual(["alice"]);
      expect((await notices.open()).map(({ firstAt }) => clock.now() - firstAt)).toContain(9 * minuteMs);
      expect(await engine.mutes.list("other")).toHaveLength(1);
      const expiresAt = new Date(clock.now() + approvalTimeoutMs - 9 * minuteMs).toISOString();
      expect(await engine.view(runId)).toMatchObject({ approval: { verdict: null, expiresAt } });

      clock.pass(approvalTimeoutMs - 9 * minuteMs);
      await raise("web2 is off");
      await notifier.waitUntil(() => notifier.messages[0]?.mentions.includes("bob") === true);
      expect(await engine.mutes.list("other")).toEqual([]);
      clock.pass(minuteMs);
      expect(await engine.finished(runId, never)).toMatchObject({ state: "expired" });
    });
  });

  test("the audit log is exported from the first record at a time, although later records have earlier times", async () => {
    const { engine, clock } = await open({ location: await store.location() });
    const record = (kind: string) => engine.audit.record({ kind, actor: null, cluster: null, data: {} });
    await record("early");
    clock.pass(minuteMs);
    const since = new Date(clock.now()).toISOString();
    await record("wanted");
    clock.jump(-hourMs);
    for (const kind of ["a", "b", "c"]) await record(kind);

    const records = await engine.audit.records(since);
    expect(records.map(({ kind }) => kind)).toEqual(["wanted", "clock.jumped", "a", "b", "c"]);
    expect(await engine.audit.records("2030-01-01T00:00:00.000Z")).toEqual([]);
  });

  test("a card is updated although its wait and its lease were stored before the store's clock went back", async () => {
    const { state, notices, notifier } = await open({ location: await store.location(), routesFor: routing(onCall) });
    await notices.raise({ ...alarm("db1 lags"), severity: "warning" });
    await expect
      .poll(() => state.store.all("select id from outbox where delivered_at is null and place <> 'console'"))
      .toEqual([]);
    const later = `${state.store.now} + ${hourMs}`;
    await state.store.run(`update outbox set next_at = ${later}, held_until = ${later}`);
    await notices.resolve(alarm("db1 lags").key, "It has caught up.");
    await notifier.waitUntil(() => last(notifier)?.state === "done");
  });
});

test("a step is not started again when the clock goes forward past the end of its lease", async () => {
  const { playbook, begun, finish } = createSlowPlaybook();
  const { engine, state } = await open({ location: { stateDir: freshDir(), databaseUrl: null } }, [playbook]);
  const { runId } = await engine.start(playbook, { cluster: "slow" }, "alice");
  await begun;

  // OpenWorkflow reads the date of this process, and Nonet asks SQLite.
  vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + hourMs });
  onTestFinished(() => void vi.useRealTimers());
  const { store } = state;
  const get = store.get.bind(store);
  store.get = (text, params) => get(text.replace(store.now, `${store.now} + ${hourMs}`), params);
  await engine.finished((await engine.start(playbook, { cluster: "quick" }, "alice")).runId, never);
  finish();

  expect(await engine.finished(runId, never)).toMatchObject({ state: "done", resumed: 0 });
});
