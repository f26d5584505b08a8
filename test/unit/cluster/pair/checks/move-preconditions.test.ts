import { describe, expect, it } from "vitest";
import { nodesWith, type PairRole } from "#core/cluster/cluster.ts";
import { notObserved, type Observed } from "#core/cluster/fact.ts";
import type { PairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import type { QuorumState } from "#cluster/pair/ops/facts/quorum.ts";
import { checkMovePreconditions, type PairObservation } from "#cluster/pair/checks/move-preconditions.ts";
import { aCluster, theNode } from "#test/harness/fixtures/cluster.ts";

const cluster = aCluster();
const known = <T>(value: T): Observed<T> => ({ known: true, value });
const on = (node: string) => [{ node, role: "Started" }];

const well = (role: PairRole): PairStatus => ({
  quorate: true,
  online: { [`${role}1`]: true, [`${role}2`]: true },
  aside: [],
  running: { vip: on(`${role}1`), [`fence_${role}1`]: on(`${role}2`), [`fence_${role}2`]: on(`${role}1`) },
  promotable: role === "nfs" ? ["nfs1", "nfs2"] : [],
  broken: [],
  failures: [],
  fencing: role !== "lb",
  maintenance: false,
  fenced: [],
});
const votes: QuorumState = { quorate: true, votes: 3, expected: 3 };

interface Other {
  readonly role?: PairRole;
  readonly status?: Partial<PairStatus>;
  /** What the second node tells, where that is something else. */
  readonly second?: Observed<PairStatus>;
  readonly quorum?: Observed<QuorumState | null>;
  readonly idle?: Observed<boolean>;
  readonly machines?: PairObservation["machines"];
  readonly trial?: Observed<string | null>;
  /** By how much the second node's clock is ahead. */
  readonly skewMs?: number;
}

/** The checks that refuse a move from the first node to the second, `name: finding`. */
function refusals({ role = "nfs", status = {}, second, machines, ...told }: Other) {
  const { quorum = known(votes), idle = known(true), trial = known(null), skewMs = 0 } = told;
  const nodes = nodesWith(cluster, role);
  const first = known({ ...well(role), ...status });
  const views = nodes.map((node, at) => ({
    node,
    status: at === 1 ? (second ?? first) : first,
    quorum,
    idle,
    clock: known({ at: at * skewMs }),
    fencing: role === "lb" ? undefined : trial,
  }));
  const running = known(Object.fromEntries(nodes.map(({ linodeId }) => [linodeId, "running"])));
  const move = { role, from: theNode(cluster, `${role}1`), to: theNode(cluster, `${role}2`) };
  return checkMovePreconditions(cluster, move, { views, machines: machines ?? running }).flatMap(
    ({ name, finding, refusal }) => {
      if (refusal !== undefined && !(refusal.hint ?? "").endsWith("."))
        throw new Error(`${name} does not say what to do`);
      return refusal === undefined ? [] : [`${name}: ${finding}`];
    },
  );
}

const failure = { resource: "vip", task: "start", node: "nfs2", result: "error", reason: "no such card", at: "" };
const fencing = { target: "nfs2", action: "off", status: "pending", at: "" };

describe("a role moves", () => {
  it.each(["lb", "db", "nfs"] as const)("where all is well: %s", (role) => expect(refusals({ role })).toEqual([]));

  it("although its own node had a failure", () =>
    expect(refusals({ status: { failures: [{ ...failure, node: "nfs1" }] } })).toEqual([]));

  it("without the provider, where nothing fences", () =>
    expect(refusals({ role: "lb", machines: notObserved("Linode does not answer.") })).toEqual([]));
});

describe("a role does not move", () => {
  it.each<[string, Other, string]>([
    [
      "between nodes whose clocks differ",
      { skewMs: 5 * 3_600_000 },
      "members: The clock of nfs2 is 5 h ahead of nfs1's, so Pacemaker would ignore the failover.",
    ],
    [
      "to the node that has it",
      { status: { running: { ...well("nfs").running, vip: on("nfs2") } } },
      "holder: nfs2 is already the active storage node.",
    ],
    [
      "when nobody has it",
      { status: { running: { ...well("nfs").running, vip: [] } } },
      "holder: No node of the nfs pair is active.",
    ],
    [
      "when the nodes do not agree who has it",
      { second: known({ ...well("nfs"), running: { ...well("nfs").running, vip: on("nfs2") } }) },
      "holder: The nodes of the nfs pair disagree about which one is active.",
    ],
    [
      "to a node that is gone",
      { status: { online: { nfs1: true, nfs2: false } } },
      "members: nfs1 does not see nfs2 in its pair.",
    ],
    ["to a node in standby", { status: { aside: ["nfs2"] } }, "members: nfs2 is in standby or maintenance."],
    [
      "while the pair is in maintenance",
      { status: { maintenance: true } },
      "members: The nfs pair is in maintenance mode, so Pacemaker takes no action.",
    ],
    [
      "to a node where Pacemaker would not promote the disk",
      { status: { promotable: ["nfs1"] } },
      "members: Pacemaker would not promote nfs2: it has no promotion score.",
    ],
    ["without quorum", { quorum: known({ ...votes, quorate: false, votes: 1 }) }, "quorum: nfs1 has no quorum."],
    ["without the quorum server", { quorum: known({ ...votes, votes: 2 }) }, "quorum: nfs1 sees 2 of 3 votes."],
    ["without Corosync", { quorum: known(null) }, "quorum: Corosync does not run on nfs1."],
    [
      "where something failed",
      { status: { failures: [failure] } },
      "actions: vip did not start on nfs2 (error: no such card).",
    ],
    [
      "while something is broken",
      { status: { broken: ["export"] } },
      "actions: export of the nfs pair is failed or blocked.",
    ],
    ["while something is under way", { idle: known(false) }, "actions: Pacemaker is busy with other actions."],
    [
      "when that is not known",
      { idle: notObserved("crmadmin does not answer") },
      "actions: The state of nfs1 is unknown: crmadmin does not answer.",
    ],
    [
      "with fencing switched off",
      { status: { fencing: false } },
      "fencing: Fencing of the nfs pair is disabled, which differs from the blueprint.",
    ],
    [
      "when a node could not be fenced",
      { status: { running: { ...well("nfs").running, fence_nfs2: [] } } },
      "fencing: nfs2 cannot be fenced: fence_nfs2 does not run.",
    ],
    ["while a node is being fenced", { status: { fenced: [fencing] } }, "fencing: nfs2 is being switched off."],
    [
      "while the provider does not answer",
      { machines: notObserved("Linode does not answer.") },
      "provider: The Linode API does not answer, so no node can be fenced: Linode does not answer.",
    ],
    [
      "when a node is not let do it",
      { trial: known("the API answered 401: Invalid Token") },
      "provider: nfs1 cannot fence its peer: the API answered 401: Invalid Token.",
    ],
    [
      "while a node does not tell whether it could do it",
      { trial: notObserved("it took longer than 30 s") },
      "provider: Unknown whether nfs1 can fence its peer: it took longer than 30 s.",
    ],
    [
      "while a machine is off",
      {
        machines: known({
          [theNode(cluster, "nfs1").linodeId]: "running",
          [theNode(cluster, "nfs2").linodeId]: "offline",
        }),
      },
      "provider: Linode reports nfs2 as offline.",
    ],
  ])("%s", (_when, other, said) => expect(refusals(other)).toEqual([said]));

  it("when a node does not answer", () => {
    const silent = refusals({ second: notObserved("it does not answer over SSH") });
    expect(silent).toContain("holder: The state of nfs2 is unknown: it does not answer over SSH.");
  });
});
