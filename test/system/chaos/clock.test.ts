import { afterEach, expect, test } from "vitest";
import { hourMs } from "#core/util/time-units.ts";
import { approvalTimeoutMs } from "#engine/approvals/approvals.ts";
import { eventOf, never, openTestEngine, testPlan, testPlaybook, type TestEngine } from "#test/harness/engine.ts";
import { onBothStores } from "#test/harness/store/stores.ts";

const opened: TestEngine[] = [];
afterEach(async () => {
  for (const testEngine of opened.splice(0)) await testEngine.close();
});

const demo = { cluster: "demo" };
const ok = { ok: true, verdict: "consistent" };

onBothStores((store) => {
  const world = async (...parts: Parameters<typeof openTestEngine>) => {
    const testEngine = await openTestEngine(...parts);
    opened.push(testEngine);
    return testEngine;
  };

  test.each([hourMs, -hourMs])("a clock that jumps by %i ms during a step does no harm", async (jump) => {
    const gate = Promise.withResolvers<void>();
    const done: string[] = [];
    const step = (name: string, work = Promise.resolve()) =>
      [
        { name, title: name },
        async () => {
          await work;
          done.push(name);
          return { sentence: "Done.", changed: 1 };
        },
      ] as const;
    const playbook = testPlaybook({
      run: async (run) => {
        await run.step(...step("hold", gate.promise));
        await run.step(...step("after"));
        return ok;
      },
    });
    const { engine, clock } = await world([playbook], { location: await store.location() });
    const { runId } = await engine.start(playbook, demo, "alice");
    await eventOf(engine, runId, "step.started");
    clock.jump(jump);
    gate.resolve();
    const view = await engine.finished(runId, never);
    expect(view).toMatchObject({ state: "done", changed: 2, resumed: 0 });
    expect(view.steps.map(({ name, seconds }) => [name, (seconds ?? -1) >= 0])).toEqual([
      ["hold", true],
      ["after", true],
    ]);
    expect(done).toEqual(["hold", "after"]);
    expect(await engine.start(playbook, demo, "alice")).toMatchObject({ joined: false });
  });

  const asking = testPlaybook({ plan: async () => testPlan("reversible", "demo"), run: async () => ok });
  const asked = async () => {
    const testEngine = await world([asking], { location: await store.location() });
    const { runId } = await testEngine.engine.start(asking, demo, "alice");
    const { approval } = await eventOf(testEngine.engine, runId, "approval.requested");
    const { id: approvalId, hash } = approval;
    const yes = { approvalId, hash, verdict: "approved", via: "console", actor: "bob" } as const;
    return { ...testEngine, runId, yes };
  };

  test("a clock that jumps an hour back does not extend approvals", async () => {
    const { engine, clock, runId, yes } = await asked();
    clock.jump(-hourMs);
    // Any transaction makes the engine notice the jump.
    await expect(engine.decide({ ...yes, hash: "of another plan" })).rejects.toBeInstanceOf(Error);
    clock.pass(approvalTimeoutMs + 1);
    await expect(engine.decide(yes)).rejects.toMatchObject({ code: "approval_closed" });
    expect(await engine.finished(runId, never)).toMatchObject({ state: "expired", changed: 0 });
  });

  test("a clock that jumps an hour ahead leaves approvals open", async () => {
    const { engine, clock, runId, yes } = await asked();
    clock.jump(hourMs);
    await engine.decide(yes);
    expect(await engine.finished(runId, never)).toMatchObject({ state: "done" });
  });
});
