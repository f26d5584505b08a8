import { expect, it } from "vitest";
import { moveRole, roleItem } from "#playbooks/steps/pair/move-role.ts";
import { OpsError } from "#core/util/errors.ts";
import { toPlain } from "#core/util/text.ts";
import type { Run } from "#core/run/playbook.ts";
import type { FailedAction, PairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import type { Target } from "#core/cluster/target.ts";
import { aCluster, theNode } from "#test/harness/fixtures/cluster.ts";

const cluster = aCluster();
const [lb1, lb2] = [theNode(cluster, "lb1"), theNode(cluster, "lb2")];

interface Pair {
  /** Who has the address at each look; the last one goes on. */
  readonly holders: readonly (string | undefined)[];
  readonly failures?: readonly FailedAction[];
  /** What the node says instead of moving the role. */
  readonly refusal?: OpsError;
}

/** Moves lb from lb1 to lb2; returns the step's sentence and how often the node was told to do something. */
async function move({ holders, failures = [], refusal }: Pair) {
  const [looks, told] = [[...holders], { applied: 0, sentence: "" }];
  const holder = () => (looks.length > 1 ? looks.shift() : looks[0]);
  const status = (): Partial<PairStatus> => {
    const now = holder();
    return { running: { vip: now === undefined ? [] : [{ node: now, role: "Started" }] }, failures };
  };
  const target: Partial<Target> = {
    node: "lb1",
    read: (facts) =>
      Promise.resolve(facts.map(({ name }) => (name === "controller states" ? true : status()))) as never,
    check: ([item]) => Promise.resolve([{ ...item?.want, node: told.applied > 0 ? "lb2" : (looks[0] ?? "") }]),
    apply: () => {
      told.applied += 1;
      return refusal === undefined ? Promise.resolve() : Promise.reject(refusal);
    },
  };
  let now = 0;
  const clock = {
    now: () => now,
    monotonic: () => now,
    sleep: (milliseconds: number) => Promise.resolve(void (now += milliseconds)),
  };
  const { signal } = new AbortController();
  const run: unknown = {
    services: { connect: () => target, clock },
    step: async (_name: unknown, work: Parameters<Run["step"]>[1]) => {
      told.sentence = toPlain(
        await work({
          services: { connect: () => target, clock } as never,
          signal,
          shutdownSignal: signal,
          report: () => undefined,
        }),
      ).sentence;
    },
  };
  try {
    await moveRole(run as Run, cluster, "lb", lb2);
    return told;
  } catch (error) {
    if (error instanceof OpsError) return { ...told, error };
    throw error;
  }
}

const failed = new OpsError({ code: "action_failed", message: "placement vip failed.", output: "vip did not come up" });
const failure = { resource: "vip", task: "start", node: "lb2", result: "error", reason: "no such card", at: "" };

it("moves a role from the other node", async () =>
  expect(await move({ holders: ["lb1"] })).toEqual({
    applied: 1,
    sentence: "lb2 is active. No location constraint is left.",
  }));

it("does nothing when the node is active already, and waits during a move", async () => {
  expect(await move({ holders: ["lb2"] })).toMatchObject({
    applied: 0,
    sentence: "lb2 is active. No location constraint is left.",
  });
  expect(await move({ holders: [undefined, undefined, "lb2"] })).toMatchObject({ applied: 0 });
});

it("changes nothing without an active node", async () =>
  expect(await move({ holders: [undefined] })).toMatchObject({
    applied: 0,
    error: {
      code: "moved_meanwhile",
      message: expect.stringContaining("there is none"),
      state: "Nothing was changed.",
    },
  }));

it("names the active node and the cause when the move fails", async () => {
  expect(await move({ holders: ["lb1"], failures: [failure], refusal: failed })).toMatchObject({
    error: {
      code: "did_not_move",
      node: "lb2",
      message: "It did not become the active load balancer: vip did not start on lb2 (error: no such card).",
      state: "lb1 is still the active load balancer; no location constraint is left.",
      output: "vip did not come up",
    },
  });
  expect(await move({ holders: ["lb1", undefined], refusal: failed })).toMatchObject({
    error: { code: "did_not_move", state: expect.stringContaining("There is no active load balancer.") },
  });
});

it("passes on what kept the node from being reached", async () => {
  const refusal = new OpsError({ code: "connection_lost", message: "The connection was lost." });
  expect(await move({ holders: ["lb1"], refusal })).toMatchObject({ error: { code: "connection_lost" } });
});

it("moves what belongs to the role", () => {
  expect(roleItem("lb", lb1, lb2).want).toMatchObject({ resource: "vip", promoted: false, node: "lb2" });
  const [nfs1, nfs2] = [theNode(cluster, "nfs1"), theNode(cluster, "nfs2")];
  expect(roleItem("nfs", nfs2, nfs1).want).toMatchObject({ resource: "drbd-clone", promoted: true, from: "nfs2" });
});
