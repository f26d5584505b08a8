import { z } from "zod";
import { pairRoles, type Cluster, type Node, type PairRole } from "../../core/cluster/cluster.ts";
import { valueIfKnown, type Observed } from "../../core/cluster/fact.ts";
import { joinWithAnd } from "../../core/util/format.ts";
import type { DrbdState } from "../storage/ops/facts/drbd.ts";
import type { PairStatus } from "../pair/ops/facts/pacemaker-status.ts";
import type { QuorumState } from "../pair/ops/facts/quorum.ts";
import { hasWholeCopy } from "../storage/checks/disks.ts";
import { isFine } from "../observation/finding.ts";
import { type PairObservation, findMemberProblems, findPairProblems } from "../pair/checks/pairs.ts";
import { blockingFinding, findStop, Refusal, pendingFencing } from "../observation/precondition.ts";
import { currentHolder } from "../pair/checks/readiness.ts";
import { wayOutCommand, type Trouble } from "../observation/ways-out.ts";
import { refuseGoingAlone, refuseOnlyCopy } from "../pair/checks/sync/preconditions.ts";
import type { ObservedSync } from "../pair/checks/sync/record.ts";

/** Whether a node can be taken out of service. */
export const LeaveAssessment = z.object({
  finding: z.string(),
  /** Absent when the check passed. */
  refusal: Refusal.exactOptional(),
  /** The node is the active one of its pair, so a failover must come first. */
  active: z.boolean().exactOptional(),
  /** What that failover would wait for or interrupt; only set in plans. */
  waits: z.string().exactOptional(),
  /** The node is online in its pair, so Pacemaker must stop its resources. */
  member: z.boolean().exactOptional(),
  /** The node is already out of service. */
  isOut: z.boolean().exactOptional(),
  /** Web servers that no load balancer uses and that do not serve: an interrupted `/cluster scale` leaves them. */
  unfinished: z.array(z.string()).readonly().exactOptional(),
});
export type LeaveAssessment = Readonly<z.infer<typeof LeaveAssessment>>;

/** State reported by the peer; with `disk` for storage. */
export interface PeerObservation {
  readonly status: Observed<PairStatus>;
  readonly quorum: Observed<QuorumState | null>;
  readonly disk?: Observed<DrbdState | null>;
  readonly sync?: ObservedSync;
  /** The command that brings the peer back if it does not answer. */
  readonly back?: string;
}

/** The votes that a pair needs for quorum, out of three: its two nodes and the quorum server. */
const majority = 2;

/** Checks that the peer can be active alone. Does not query the node itself, which may be broken. */
export function checkPairLeave(cluster: Cluster, node: Node, peer: Node, snapshot: PeerObservation): LeaveAssessment {
  const way = (trouble: Trouble) => wayOutCommand(cluster, trouble, peer.name);
  const refuseUnknown = (why: string) => {
    const hint = `It must be active while ${node.name} is down. Bring it back first: ${snapshot.back ?? way("silent")}.`;
    return blockingFinding("peer_down", `The state of ${peer.name} is unknown: ${why}`, hint);
  };
  const { status, quorum, disk, sync } = snapshot;
  if (!status.known) return refuseUnknown(status.why);
  if (!quorum.known) return refuseUnknown(quorum.why);
  if (disk?.known === false) return refuseUnknown(disk.why);
  if (sync?.known === false) return refuseUnknown(sync.why);
  if (!isPair(peer.role)) throw new TypeError(`${peer.name} is not in a pair`);

  const findings = findPairProblems(cluster, peer.role, [{ node: peer, failure: null, pair: status, quorum }]);
  const back = `Return it to service first: ${way("unused")}.`;
  const stop = findStop(findings, [
    ["maintenance", "set_aside", () => back],
    ["aside", "set_aside", (of) => (of === peer.name ? back : null)],
    pendingFencing,
  ]);
  if (stop !== undefined) return stop;

  // Unlike a failover, taking a node out removes a vote. It is also allowed while the node is already offline.
  const member = status.value.online[node.name] === true;
  if (quorum.value?.quorate !== true || quorum.value.votes - (member ? 1 : 0) < majority) {
    const repair = `To start corosync-qnetd on admin1 and corosync-qdevice on the pair: ${way("different")}.`;
    return blockingFinding("no_quorum", `Without ${node.name}, ${peer.name} would lose quorum.`, repair);
  }
  const serving = currentHolder(status.value);
  // An active node hands its writes over in the failover, which has checks of its own.
  const onlyCopy = serving === node.name ? undefined : refuseOnlyCopy(cluster, node, peer, sync);
  const refusal = onlyCopy ?? refuseGoingAlone(cluster, peer, sync);
  if (refusal !== undefined) return refusal;
  if (serving === node.name)
    return { finding: `${node.name} is active, so ${peer.name} takes over first.`, active: true, member };
  if (serving !== peer.name) {
    const retry = `Have Pacemaker try again: ${way("unused")}.`;
    return blockingFinding("no_holder", `Neither ${node.name} nor ${peer.name} is active.`, retry);
  }
  if (disk !== undefined && !hasWholeCopy(disk.value)) {
    const wait = `Wait until the disks are in sync: /inspect drbd ${cluster.blueprint.name}.`;
    return blockingFinding("not_synced", `The disk of ${peer.name} is ${disk.value?.disk ?? "not up"}.`, wait);
  }
  return { finding: `${peer.name} is active and stays active.`, active: false, member };
}

/** Another web server in service. */
export interface StandIn {
  readonly name: string;
  /** What is missing from its status page; `null` when the page is complete. */
  readonly missing: string | null;
  /** Whether any load balancer may list it. */
  readonly isUsed: boolean;
  /** The load balancers that answer, and do not use it. */
  readonly avoidedBy: readonly string[];
}

/** Checks that the other web servers serve the page, and that every load balancer uses one of them. */
export function checkWebLeave({ blueprint }: Cluster, node: Node, pages: readonly StandIn[]): LeaveAssessment {
  const working = pages.filter(({ missing }) => missing === null);
  const serving = working.flatMap(({ name, avoidedBy }) => (avoidedBy.length === 0 ? [name] : []));
  const [unused] = working;
  if (serving.length === 0 && unused !== undefined) {
    const finding = `${unused.name} cannot stand in, because it gets no requests from ${joinWithAnd(unused.avoidedBy)}.`;
    return blockingFinding(
      "others_ill",
      finding,
      `Return it first: ${wayOutCommand({ blueprint }, "unused", unused.name)}.`,
    );
  }
  const [first] = pages.flatMap(({ name, missing, isUsed }) =>
    missing === null || !isUsed ? [] : [`${name}: ${missing}`],
  );
  if (first === undefined && serving.length > 0) {
    const finding = `${joinWithAnd(serving)} serve${serving.length === 1 ? "s" : ""} the site meanwhile.`;
    const unfinished = pages.flatMap(({ name, isUsed }) => (isUsed ? [] : [name]));
    if (unfinished.length === 0) return { finding };
    return { finding: `${finding} ${joinWithAnd(unfinished)} never served and will not be used.`, unfinished };
  }
  return blockingFinding(
    "others_ill",
    first === undefined
      ? `No other web server is in service to replace ${node.name}.`
      : `Not all other web servers work: ${first}`,
    `See /cluster status ${blueprint.name}; run the command again once they are healthy.`,
  );
}

/**
 * Checks that no pair needs the vote of the quorum server.
 * @param views what each node of a pair reports
 * @param isGone whether admin1 does not answer: a pair that lacks a node then has lost quorum already, and only a new admin1 helps
 */
export function checkAdminLeave(
  cluster: Cluster,
  node: Node,
  views: readonly PairObservation[],
  isGone: boolean,
): LeaveAssessment {
  const incomplete = pairRoles.filter((role) => {
    const own = views.filter((view) => view.node.role === role);
    // Ignores a missing vote, which is admin1's own if both nodes are members, and a node in Pacemaker's standby mode,
    // which still votes.
    const problems = findMemberProblems(cluster, role, own).filter(
      ({ about = "" }) => !/^(?:votes|aside|banned|unscored) /.test(about),
    );
    return !isFine(problems);
  });
  // With both of its nodes, a pair has quorum without admin1.
  const livesOnVote = ({ pair }: PairObservation) => {
    const status = valueIfKnown(pair);
    return status?.quorate === true && Object.values(status.online).filter(Boolean).length < 2;
  };
  const needsVote = (role: PairRole) => views.some((view) => view.node.role === role && livesOnVote(view));
  const dependent = incomplete.find((role) => !isGone || needsVote(role));
  if (dependent !== undefined) {
    const finding = `Without ${node.name}, the ${dependent} pair could lose its quorum, because not both of its nodes are online.`;
    return blockingFinding(
      "no_quorum",
      finding,
      `Repair the ${dependent} pair first; see /cluster status ${cluster.blueprint.name}.`,
    );
  }
  if (incomplete.length === 0) return { finding: "All pairs are complete and keep quorum without it." };
  return { finding: `It does not answer, and ${joinWithAnd(incomplete)} cannot get quorum without it.` };
}

const isPair = (role: Node["role"]): role is PairRole => pairRoles.some((one) => one === role);
