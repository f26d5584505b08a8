import { activeRoleLabels } from "./movable-resources.ts";
import { nodesWith, type Cluster, type Node, type PairRole } from "#core/cluster/cluster.ts";
import { notObserved, valueIfKnown, type Observed } from "#core/cluster/fact.ts";
import { endSentence, joinWithAnd, formatDuration } from "#core/util/format.ts";
import type { ClockState } from "#cluster/machine/ops/facts/clock.ts";
import type { PairStatus } from "../ops/facts/pacemaker-status.ts";
import type { QuorumState } from "../ops/facts/quorum.ts";
import { isFencingEnabled } from "../desired/fencing.ts";
import type { Finding } from "#cluster/observation/finding.ts";
import { findFailedActions, findPairProblems } from "./pairs.ts";
import {
  blockingFinding,
  findStop,
  pendingFencing,
  type Precondition,
  type Stops,
  type CheckOutcome,
} from "#cluster/observation/precondition.ts";
import { currentHolder } from "./readiness.ts";
import { troubleOf, wayOutCommand } from "#cluster/observation/ways-out.ts";
import { syncGuardUnit } from "../ops/facts/sync-state.ts";
import { refuseMoveByRecord } from "./sync/preconditions.ts";
import type { ObservedSync } from "./sync/record.ts";

export interface PairObservation {
  readonly views: readonly {
    readonly node: Node;
    readonly status: Observed<PairStatus>;
    readonly quorum: Observed<QuorumState | null>;
    readonly idle: Observed<boolean>;
    readonly clock: Observed<Pick<ClockState, "at">>;
    readonly sync?: ObservedSync;
    /** Why this node cannot fence its peer; `null` when it can, `undefined` if the pair does not use fencing. */
    readonly fencing: Observed<string | null> | undefined;
  }[];
  /** By Linode id, the status of each machine in Linode's API. */
  readonly machines: Observed<Readonly<Record<number, string>>>;
}

/** A failover: the active node and the one that takes over. */
export interface PlannedRoleMove {
  readonly role: PairRole;
  readonly from: Node;
  readonly to: Node;
}

/**
 * The input of the failover preconditions: the planned move, the observed state of the pair, and its known problems.
 */
interface Move extends PlannedRoleMove, PairObservation {
  readonly cluster: Cluster;
  readonly findings: readonly Finding[];
}

/** The preconditions of a failover of any pair, in the order in which they are shown to the operator. */
const checks: readonly {
  readonly name: string;
  readonly title: string;
  readonly check: (move: Move) => CheckOutcome;
}[] = [
  { name: "holder", title: "Active node", check: checkHolder },
  { name: "members", title: "Both nodes online", check: checkMembers },
  { name: "quorum", title: "Quorum", check: checkQuorum },
  { name: "actions", title: "Failed or pending actions", check: checkActions },
  { name: "fencing", title: "Fencing", check: checkFencing },
  { name: "provider", title: "Linode API", check: checkProvider },
];

export function checkMovePreconditions(
  cluster: Cluster,
  move: PlannedRoleMove,
  snapshot: PairObservation,
): Precondition[] {
  const reports = snapshot.views.map(({ node, status, quorum }) => ({ node, failure: null, pair: status, quorum }));
  const findings = findPairProblems(cluster, move.role, reports);
  return checks.map(({ name, title, check }) => ({
    name,
    title,
    ...check({ ...move, ...snapshot, cluster, findings }),
  }));
}

/**
 * Returns the chat command that brings back a node which does not answer or has left its pair. Which command that is
 * depends on the status of its machine at Linode.
 */
function findWayBack({ cluster, views, machines }: Move, name: string): string {
  const id = views.find(({ node }) => node.name === name)?.node.linodeId ?? 0;
  return wayOutCommand(cluster, troubleOf(machines.known ? (machines.value[id] ?? "gone") : "unknown"), name);
}

/** Refuses the failover if the given fact could not be read from one of the nodes; otherwise `undefined`. */
function refuseUnknown(move: Move, fact: "status" | "quorum" | "idle" | "sync"): CheckOutcome | undefined {
  for (const { node, [fact]: observed } of move.views) {
    if (observed === undefined || observed.known) continue;
    const hint = `A failover needs both nodes. To bring ${node.name} back, while its peer takes over: ${findWayBack(move, node.name)}.`;
    return blockingFinding("not_known", `The state of ${node.name} is unknown: ${endSentence(observed.why)}`, hint);
  }
  return undefined;
}

function checkHolder(move: Move): CheckOutcome {
  const { cluster, role, from, to, views } = move;
  const unknown = refuseUnknown(move, "status");
  if (unknown !== undefined) return unknown;
  const [holder, ...others] = new Set(
    views.flatMap(({ status }) => (status.known ? [currentHolder(status.value)] : [])),
  );
  const retry = `To make Pacemaker try again: ${wayOutCommand(cluster, "unused", from.name)}. To see what failed: /inspect pacemaker ${cluster.blueprint.name}.`;
  if (others.length > 0)
    return blockingFinding("no_holder", `The nodes of the ${role} pair disagree about which one is active.`, retry);
  if (holder === from.name) return { finding: `${from.name} is active; ${to.name} will take over.` };
  if (holder !== to.name) return blockingFinding("no_holder", `No node of the ${role} pair is active.`, retry);
  const hint = `Choose ${from.name}, or leave out the node to use the standby.`;
  return blockingFinding("is_current", `${to.name} is already the active ${activeRoleLabels[role]}.`, hint);
}

function checkMembers(move: Move): CheckOutcome {
  const { cluster, role, to, views, findings } = move;
  const rejoin = (node: string) => wayOutCommand(cluster, "unused", node);
  const back = (node: string) => `Return it to service: ${rejoin(node)}.`;
  const stops: Stops = [
    ["pair unseen", "not_a_member", (node) => `Bring ${node} back into its pair: ${findWayBack(move, node)}.`],
    ["pair aside", "set_aside", back],
    ["fencing maintenance", "set_aside", () => `When the maintenance is done, end it: ${rejoin(to.name)}.`],
    ["pair banned", "set_aside", (node) => (node === to.name ? `Let Pacemaker use it again: ${rejoin(node)}.` : null)],
    ["pair unscored", "no_score", (node) => (node === to.name ? back(node) : null)],
  ];
  const stop = refuseUnknown(move, "status") ?? findStop(findings, stops) ?? refuseClockSkew(views);
  const names = nodesWith(cluster, role).map(({ name }) => name);
  return stop ?? { finding: `${joinWithAnd(names)} are online.` };
}

/**
 * The clock skew between the nodes at which a failover is refused. A failover uses a location constraint that expires
 * after five minutes, by the clock of whichever node is Pacemaker's coordinator (DC).
 */
const maxSkewMs = 120_000;

function refuseClockSkew(views: PairObservation["views"]): CheckOutcome | undefined {
  const clocks = views.flatMap(({ node, clock }) => (clock.known ? [{ name: node.name, at: clock.value.at }] : []));
  const [slow, fast] = clocks.toSorted((a, b) => a.at - b.at);
  if (slow === undefined || fast === undefined || fast.at - slow.at < maxSkewMs) return undefined;
  const finding = `The clock of ${fast.name} is ${formatDuration(fast.at - slow.at)} ahead of ${slow.name}'s, so Pacemaker would ignore the failover.`;
  const hint = "Run “chronyc makestep” on the node whose clock is wrong, then run the command again.";
  return blockingFinding("wrong_clock", finding, hint);
}

function checkQuorum(move: Move): CheckOutcome {
  const repair = `The pair would stop if it lost one more vote. To start the missing services: ${wayOutCommand(move.cluster, "different", "")}.`;
  const stops: Stops = (["pair corosync", "pair quorum", "pair votes"] as const).map((kind) => [
    kind,
    "no_quorum",
    () => repair,
  ]);
  const stop = refuseUnknown(move, "quorum") ?? findStop(move.findings, stops);
  const { votes = 0, expected = 0 } = valueIfKnown(move.views[0]?.quorum) ?? {};
  return stop ?? { finding: `${votes} of ${expected} votes, including the quorum server's.` };
}

function checkActions(move: Move): CheckOutcome {
  const { cluster, role, to, views } = move;
  const again = `Fix the cause, then have Pacemaker try again: ${wayOutCommand(cluster, "unused", to.name)}.`;
  const failed = views.flatMap(({ status }) => (status.known ? findFailedActions(role, status.value) : []));
  const stops: Stops = [
    ["resource broken", "failed_actions", () => again],
    // Any failure on the target blocks, even a recovered one: Pacemaker moves no resource to a node on which it has
    // just failed.
    ["action failed", "failed_actions", (node) => (node === to.name ? again : null)],
  ];
  const stop = refuseUnknown(move, "status") ?? findStop(failed, stops) ?? refuseUnknown(move, "idle");
  if (stop !== undefined) return stop;
  if (views.every(({ idle }) => valueIfKnown(idle))) return { finding: `None on ${to.name}; Pacemaker is idle.` };
  const hint = "Wait until crm_mon shows no pending actions, then run the command again.";
  return blockingFinding("under_way", "Pacemaker is busy with other actions.", hint);
}

function checkFencing(move: Move): CheckOutcome {
  const { blueprint } = move.cluster;
  const states = move.views.map(({ sync }) => sync);
  const refusal =
    refuseUnknown(move, "sync") ??
    refuseMoveByRecord(move.cluster, move.from, move.to, states) ??
    refuseStoppedGuard(move);
  if (refusal !== undefined) return refusal;
  if (!isFencingEnabled(blueprint, move.role))
    return { finding: `Disabled for ${move.role} in the blueprint of ${blueprint.name}.` };
  const restore = () => `/cluster build ${blueprint.name} restores the fencing token, agent and resources.`;
  const stops: Stops = [
    ["fencing off", "no_fencing", restore],
    ["fencing no device", "no_fencing", restore],
    pendingFencing,
  ];
  const stop = refuseUnknown(move, "status") ?? findStop(move.findings, stops);
  return stop ?? { finding: "Both nodes can fence each other." };
}

function refuseStoppedGuard({ cluster, views }: Move): CheckOutcome | undefined {
  const name = views.find(({ sync }) => valueIfKnown(sync) === "stopped")?.node.name;
  if (name === undefined) return undefined;
  const hint = `Start it: ${wayOutCommand(cluster, "different", name)}.`;
  return blockingFinding("no_fencing", `${syncGuardUnit} does not run on ${name}.`, hint);
}

function checkProvider({ cluster: { blueprint }, role, views, machines }: Move): CheckOutcome {
  if (!isFencingEnabled(blueprint, role)) return { finding: "Not needed without fencing." };
  if (!machines.known) {
    return blockingFinding(
      "no_api",
      `The Linode API does not answer, so no node can be fenced: ${endSentence(machines.why)}`,
      "Wait until it answers, then run the command again.",
    );
  }
  const off = views.find(({ node }) => machines.value[node.linodeId] !== "running");
  if (off !== undefined) {
    return blockingFinding(
      "no_api",
      `Linode reports ${off.node.name} as ${machines.value[off.node.linodeId] ?? "deleted"}.`,
      `See /inspect node ${blueprint.name} ${off.node.name}.`,
    );
  }
  for (const { node, fencing = notObserved("not checked") } of views) {
    if (!fencing.known) {
      return blockingFinding(
        "not_known",
        `Unknown whether ${node.name} can fence its peer: ${endSentence(fencing.why)}`,
        "Run the command again. If this repeats, check the load of that node.",
      );
    }
    if (fencing.value !== null) {
      return blockingFinding(
        "no_fencing",
        `${node.name} cannot fence its peer: ${fencing.value}.`,
        `Check Nonet's LINODE_FENCE_TOKEN, then restore the fencing token and agent with /cluster build ${blueprint.name}.`,
      );
    }
  }
  return { finding: "Reachable from both nodes; both machines are running." };
}
