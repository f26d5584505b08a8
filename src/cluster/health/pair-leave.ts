import type { Cluster, Node } from "#core/cluster/cluster.ts";
import type { Observed } from "#core/cluster/fact.ts";
import type { DrbdState } from "../storage/ops/facts/drbd.ts";
import type { PairStatus } from "../pair/ops/facts/pacemaker-status.ts";
import type { QuorumState } from "../pair/ops/facts/quorum.ts";
import { hasWholeCopy } from "../storage/checks/disks.ts";
import { findPairProblems } from "../pair/checks/pairs.ts";
import { blockingFinding, findStop, pendingFencing } from "../observation/precondition.ts";
import { currentHolder } from "../pair/checks/readiness.ts";
import { wayOutCommand, type Trouble } from "../observation/ways-out.ts";
import { refuseGoingAlone, refuseOnlyCopy } from "../pair/checks/sync/preconditions.ts";
import type { ObservedSync } from "../pair/checks/sync/record.ts";
import type { LeaveAssessment } from "../observation/leave-assessment.ts";
import { isPairRole } from "#core/cluster/roles.ts";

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
    const hint = `${peer.name} must be active while ${node.name} is down. Bring ${peer.name} back first: ${snapshot.back ?? way("silent")}.`;
    return blockingFinding("peer_down", `The state of ${peer.name} is unknown: ${why}`, hint);
  };
  const { status, quorum, disk, sync } = snapshot;
  if (!status.known) return refuseUnknown(status.why);
  if (!quorum.known) return refuseUnknown(quorum.why);
  if (disk?.known === false) return refuseUnknown(disk.why);
  if (sync?.known === false) return refuseUnknown(sync.why);
  if (!isPairRole(peer.role)) throw new TypeError(`${peer.name} is not in a pair`);

  const findings = findPairProblems(cluster, peer.role, [{ node: peer, failure: null, pair: status, quorum }]);
  const back = `Return it to service first: ${way("unused")}.`;
  const stop = findStop(findings, [
    ["fencing maintenance", "set_aside", () => back],
    ["pair aside", "set_aside", (of) => (of === peer.name ? back : null)],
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
    const retry = `To make Pacemaker try again: ${way("unused")}.`;
    return blockingFinding("no_holder", `Neither ${node.name} nor ${peer.name} is active.`, retry);
  }
  if (disk !== undefined && !hasWholeCopy(disk.value)) {
    const wait = `Wait until the disks are in sync: /inspect drbd ${cluster.blueprint.name}.`;
    return blockingFinding("not_synced", `The disk of ${peer.name} is ${disk.value?.disk ?? "not up"}.`, wait);
  }
  return { finding: `${peer.name} is active and stays active.`, active: false, member };
}
