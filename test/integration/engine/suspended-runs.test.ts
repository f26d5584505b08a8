import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { noMasker } from "#test/harness/fixtures/no-masker.ts";
import type { Approval } from "#core/run/approval.ts";
import type { Run } from "#core/run/playbook.ts";
import { runCard } from "#core/cards/run-card.ts";
import { approvalTimeoutMs, openApprovals } from "#engine/approvals/approvals.ts";
import { openJournal } from "#engine/journal/journal.ts";
import { concurrency } from "#engine/runs/worker.ts";
import { openState, type StorageLocation } from "#store/state.ts";
import { asksInTheMiddle } from "./approval-child.ts";
import {
  secondInstance,
  eventOf,
  key,
  never,
  openTestEngine,
  testPlan,
  testPlaybook,
  type TestEngine,
  workflowTable,
} from "#test/harness/engine.ts";
import { onBothStores, onPostgres } from "#test/harness/store/stores.ts";
import { toPlain } from "#core/util/text.ts";

const opened: TestEngine[] = [];
afterEach(async () => {
  for (const testEngine of opened.splice(0)) await testEngine.close();
});

const demo = { cluster: "demo" };
const ok = { ok: true, verdict: "consistent" };
const yes = ({ id, hash }: Approval) => ({ approvalId: id, hash, verdict: "approved", via: "console" }) as const;

const world = async (...parts: Parameters<typeof openTestEngine>): Promise<TestEngine> => {
  const testEngine = await openTestEngine(...parts);
  opened.push(testEngine);
  return testEngine;
};

/** Resolves once this many runs are suspended. */
const untilSuspended = ({ store }: TestEngine["state"], count: number) =>
  expect
    .poll(() => store.get("select count(*) as n from runs where parked = 1 and instance is null"), { timeout: 20_000 })
    .toEqual({ n: count });

/** Approves in the store itself while no engine runs. */
async function answerAlone(location: StorageLocation, clock: TestEngine["clock"], approval: Approval): Promise<void> {
  const state = await openState(location, { NONET_KEY: key }, clock.now);
  const nothing = () => undefined;
  const options = {
    now: clock.now,
    masker: noMasker,
    routesFor: () => [],
    onCommit: nothing,
    onError: nothing,
  };
  const journal = await openJournal(state.store, options);
  const answer = { ...yes(approval), actor: "bob" };
  expect(await openApprovals(state.store, journal, clock).respond(answer, { kind: "needless" })).toBe(true);
  await journal.close();
  await state.close();
}

const planned = testPlaybook({
  risk: "outage",
  plan: async (_context, { cluster }) => testPlan("outage", cluster),
  run: async () => ok,
});

onBothStores((store) => {
  test(
    "more waiting runs than may execute at once block no other run",
    { tags: "full", timeout: 300_000 },
    async () => {
      const other = testPlaybook({ name: "other", run: async () => ok });
      const { engine, state } = await world([planned, other], { location: await store.location() });
      const runIds: string[] = [];
      const count = concurrency + 8;
      for (let at = 0; at < count; at += 1) {
        runIds.push((await engine.start(planned, { cluster: `c${at}` }, "alice")).runId);
      }
      await untilSuspended(state, count);
      const workers = () => state.store.all(`select worker_id from ${workflowTable(state.store, "workflow_runs")}`);
      // The worker releases a run a moment after it was suspended.
      await expect.poll(workers).toEqual(Array.from({ length: count }, () => ({ worker_id: null })));
      const { runId } = await engine.start(other, demo, "alice");
      expect(await engine.finished(runId, never)).toMatchObject({ state: "done" });
      const decided = runIds.map(async (id) => {
        const { approval } = await eventOf(engine, id, "approval.requested");
        await engine.decide({ ...yes(approval), actor: "bob" });
        return engine.finished(id, never);
      });
      for (const view of await Promise.all(decided)) expect(view).toMatchObject({ state: "done", resumed: 0 });
    },
  );

  test("a run that was approved while no process ran continues at the next start", async () => {
    const location = await store.location();
    const first = await openTestEngine([planned], { location: location });
    const { runId } = await first.engine.start(planned, demo, "alice");
    const { approval } = await eventOf(first.engine, runId, "approval.requested");
    await untilSuspended(first.state, 1);
    await first.close();
    await answerAlone(location, first.clock, approval);
    const { engine } = await world([planned], { location: location, clock: first.clock });
    expect(await engine.finished(runId, never)).toMatchObject({ state: "done", resumed: 0, approval: { by: "bob" } });
  });

  test("approvals expire with and without a running process", async () => {
    const location = await store.location();
    const first = await openTestEngine([planned], { location: location });
    const { runId } = await first.engine.start(planned, demo, "alice");
    await untilSuspended(first.state, 1);
    await first.close();
    first.clock.pass(approvalTimeoutMs);
    const { engine, clock, state } = await world([planned], { location: location, clock: first.clock });
    expect(await engine.finished(runId, never)).toMatchObject({ state: "expired" });
    const again = await engine.start(planned, demo, "alice");
    await untilSuspended(state, 1);
    clock.pass(approvalTimeoutMs);
    expect(await engine.finished(again.runId, never)).toMatchObject({ state: "expired", approval: { by: null } });
  });

  test(
    "a run that was approved at the moment of a crash continues at the next start",
    { timeout: 300_000 },
    async () => {
      const location = await store.location();
      const url = location.databaseUrl === null ? [] : [location.databaseUrl.reveal()];
      const child = spawn(
        process.execPath,
        [join(import.meta.dirname, "approval-child.ts"), location.stateDir, ...url],
        {
          stdio: ["ignore", "ignore", "inherit"],
        },
      );
      expect(await once(child, "exit")).toEqual([null, "SIGKILL"]);
      const { engine } = await world([asksInTheMiddle], { location: location });
      const [left] = await engine.unfinished();
      expect(left).toMatchObject({ approval: { verdict: "approved", by: "bob" } });
      const view = await engine.finished(left?.id ?? "", never);
      expect(view).toMatchObject({ state: "done", result: { verdict: "approved" } });
      expect(view.steps.map(({ name, state }) => `${name} ${state}`)).toEqual([
        "look done",
        "promote db2 done",
        "act done",
      ]);
    },
  );

  test("an approval during a run shows its evidence; finished steps are not repeated", async () => {
    const { engine, state } = await world([asksInTheMiddle], { location: await store.location() });
    const { runId } = await engine.start(asksInTheMiddle, demo, "alice");
    const { approval } = await eventOf(engine, runId, "approval.requested");
    await untilSuspended(state, 1);
    const view = await engine.view(runId);
    const card = view && toPlain(runCard(view));
    expect(card?.question?.text).toBe(
      "Promote db2? Needs approval from bob (not the requester). Expires at 00:15 UTC; then db1 stays the primary.",
    );
    expect(card?.facts).toContainEqual(["db1", "silent"]);
    expect(card?.table?.rows).toEqual([["db2", "0 s"]]);
    await expect(engine.decide({ ...yes(approval), actor: "alice" })).rejects.toThrow(
      expect.objectContaining({ code: "needs_second_person" }),
    );
    await engine.decide({ ...yes(approval), actor: "bob" });
    const ended = await engine.finished(runId, never);
    expect(ended).toMatchObject({ state: "done", result: { verdict: "approved" }, changed: 1, resumed: 0 });
  });

  test.each(["rejected", "expired", "cancelled"] as const)("an approval during a run: %s", async (how) => {
    const { engine, state, clock } = await world([asksInTheMiddle], { location: await store.location() });
    const { runId } = await engine.start(asksInTheMiddle, demo, "alice");
    const { approval } = await eventOf(engine, runId, "approval.requested");
    await untilSuspended(state, 1);
    if (how === "rejected") await engine.decide({ ...yes(approval), verdict: "rejected", actor: "bob" });
    else if (how === "expired") clock.pass(approvalTimeoutMs);
    else await engine.cancel(runId, "bob");
    const view = await engine.finished(runId, never);
    if (how === "cancelled") {
      expect(view).toMatchObject({ state: "cancelled", failure: { message: "bob cancelled it." } });
    } else expect(view).toMatchObject({ state: "done", result: { verdict: how }, changed: 0 });
  });

  test("parallel steps finish before the run is suspended for an approval", async () => {
    const gate = Promise.withResolvers<void>();
    let count = 0;
    const playbook = testPlaybook({
      run: async (run: Run) => {
        const beside = async (name: string) => {
          await run.step({ name: `${name} one`, title: "One" }, async () => {
            await gate.promise;
            return { sentence: "One." };
          });
          await run.step({ name: `${name} two`, title: "Two" }, async () => ({ sentence: `Two ${(count += 1)}.` }));
        };
        const evidence = { facts: [] };
        const question = { question: "Really?", otherwise: "nothing happens", evidence };
        const ask = () => run.ask({ name: "ask", title: "Ask", risk: "reversible", ...question });
        await run.parallel(["ask", "beside"], async (what) => (what === "ask" ? ask() : beside(what)));
        return ok;
      },
    });
    const { engine, state } = await world([playbook], { location: await store.location() });
    const { runId } = await engine.start(playbook, demo, "alice");
    const { approval } = await eventOf(engine, runId, "approval.requested");
    gate.resolve();
    await untilSuspended(state, 1);
    expect(count).toBe(1);
    await engine.decide({ ...yes(approval), actor: "alice" });
    expect(await engine.finished(runId, never)).toMatchObject({ state: "done" });
    expect(count).toBe(1);
  });
});

onPostgres((store) => {
  test("an approval that one instance requested can be given at another, which continues the run", async () => {
    const location = await store.location();
    const first = await openTestEngine([asksInTheMiddle], { location: location });
    const { engine } = await world([asksInTheMiddle], { location: secondInstance(location) });
    const { runId } = await first.engine.start(asksInTheMiddle, demo, "alice");
    const { approval } = await eventOf(engine, runId, "approval.requested");
    await untilSuspended(first.state, 1);
    await first.close();
    await engine.decide({ ...yes(approval), actor: "bob" });
    expect(await engine.finished(runId, never)).toMatchObject({ state: "done", changed: 1, resumed: 0 });
  });
});
