// @module-tag ci
import { expect, it } from "vitest";
import { builtStage } from "../main/cluster-harness.ts";

const harness = await builtStage();

/** Starts a hard drill, and resolves with its run when db2 has fenced db1, before the step learns of that. */
async function drillUntilFenced(hold: () => Promise<void>): Promise<string> {
  const fenced = Promise.withResolvers<void>();
  harness.script().afterChange = async (target, changed) => {
    if (target.node !== "db2" || !changed.includes("db1")) return;
    fenced.resolve();
    await hold();
  };
  const runId = await harness.start("/cluster drill demo hard");
  void harness.finishRun(runId);
  await fenced.promise;
  return runId;
}

it("continues after a stop of the bot in the middle of a fencing, and fences each node once", async () => {
  const runId = await drillUntilFenced(() => new Promise(() => undefined));
  await harness.close();
  await harness.reopen();
  const { result, card } = await harness.finishRun(runId);
  expect(result).toMatchObject({ ok: true, verdict: expect.stringContaining("survived a power cut") });
  expect(card.facts).toContainEqual(["resumed", "1 time after an interruption"]);
  expect(harness.script().changes.filter((change) => /^(db2 db1|nfs2 nfs1)$/.test(change))).toEqual([
    "db2 db1",
    "nfs2 nfs1",
  ]);
});

it("says where the roles are when it is cancelled, and how to move them back", async () => {
  const cancelled = Promise.withResolvers<void>();
  const runId = await drillUntilFenced(() => cancelled.promise);
  await harness.ask(`/runs cancel ${runId}`);
  cancelled.resolve();
  const { result } = await harness.finishRun(runId);
  expect(result.verdict).toContain(
    "db2 is the active database; it was db1. To restore the cluster: /failover db demo to db1.",
  );
  expect(harness.script().changes).not.toContain("nfs2 nfs1");
});
