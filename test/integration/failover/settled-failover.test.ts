import { expect, it } from "vitest";
import type { PairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import { builtRejoinStage } from "../node/rejoin-harness.ts";

const harness = await builtRejoinStage();

it("a failover whose node becomes active by itself before the approval changes nothing, and never goes the other way", async () => {
  let hasMoved = false;
  for (const node of ["lb1", "lb2"]) {
    harness.play().told.set(`${node} pacemaker status`, (status: PairStatus) => ({
      ...status,
      running: hasMoved ? { ...status.running, vip: [{ node: "lb2", role: "Started" }] } : status.running,
    }));
  }
  // Pacemaker moves the address while the card waits for an answer.
  const answers = Object.defineProperty([] as string[], 0, {
    get: () => {
      hasMoved = true;
      return "yes";
    },
  });
  const { asked, result } = await harness.type("/failover lb demo", answers);
  expect(asked).toHaveLength(1);
  expect(result).toMatchObject({
    ok: true,
    verdict: "lb2 is already the active load balancer; nothing is left to do.",
  });
  expect(harness.play().changes).toEqual([]);
});

it("a failover soon after another one says in its plan where the role was before", async () => {
  const plan = async () => (await harness.type("/failover db demo", ["no"])).asked[0]?.question?.text;
  await harness.seeActive("db", "db2", 50 * 60_000);
  expect(await plan()).not.toContain("The active node was");
  await harness.seeActive("db", "db1", 4 * 60_000);
  expect(await plan()).toMatch(
    /The active node was db2 until .+ UTC: make sure that the cause of the move to db1 is fixed\./,
  );
});
