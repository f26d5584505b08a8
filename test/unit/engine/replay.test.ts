// @module-tag ci
import { expect, test } from "vitest";
import { systemClock } from "#engine/clock.ts";
import { noMasker } from "#test/harness/fixtures/no-masker.ts";
import { OpsError } from "#core/util/errors.ts";
import { trackInFlightSteps } from "#engine/runs/in-flight-steps.ts";
import type { RunDependencies } from "#engine/runs/run-dependencies.ts";
import { DurableRun } from "#engine/runs/run.ts";

/** A run that was interrupted in the step `old`. The store of steps takes that one up only after `isReady`. */
function resume(isReady: Promise<void>, readStore: () => Promise<void>) {
  const { signal } = new AbortController();
  const dependencies = {
    ...{ id: "run-1", actor: "alice", services: { clock: systemClock }, halted: signal, cancelled: signal, readStore },
    view: { steps: [{ name: "old", state: "running" }] },
    durable: {
      run: ({ name }: { name: string }, work: () => unknown) => (name === "old" ? isReady.then(work) : work()),
    },
    record: () => Promise.resolve(),
    masker: noMasker,
    inFlight: trackInFlightSteps(),
  } as unknown as RunDependencies;
  const run = new DurableRun(dependencies);
  const step = (name: string) => run.step({ name, title: name }, async () => ({ sentence: "Done." }));
  return { run, step };
}

test("a store that is slow to take up an interrupted step is not taken for a changed playbook", async () => {
  const ready = Promise.withResolvers<void>();
  let reads = 0;
  const { run, step } = resume(ready.promise, async () => void (++reads === 25 && ready.resolve()));
  const done = run.parallel(["old", "new"], step).then(() => "done");
  expect(await Promise.race([done, run.replay.changed])).toBe("done");
});

test("a store that fails between two steps, while another step waits for them, is a fault of the engine", async () => {
  const { run, step } = resume(Promise.resolve(), () => Promise.resolve());
  const away = new OpsError({ code: "store_away", message: "The store is unreachable." });
  void run.parallel([Promise.reject(away).then(() => step("old")), step("new")], (lane) => lane);
  await run.replay.changed;
  expect(run.fault).toBe(away);
});
