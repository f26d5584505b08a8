import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import { syncGuardUnit } from "#cluster/pair/ops/facts/sync-state.ts";
import { blockingFinding, type CheckOutcome } from "#cluster/observation/precondition.ts";
import { wayOutCommand } from "#cluster/observation/ways-out.ts";
import { findCurrentRecord, findLastRecord, formatSince, isAhead, isBeingFenced, type ObservedSync } from "./record.ts";

/**
 * Refuses a failover if the sync record shows that the target node is being fenced, or may lack acknowledged writes.
 * @param states the sync guard states of both nodes
 */
export function refuseMoveByRecord(
  cluster: Cluster,
  from: Node,
  to: Node,
  states: readonly ObservedSync[],
): CheckOutcome | undefined {
  const rejoin = wayOutCommand(cluster, "unused", to.name);
  if (states.some((sync) => isBeingFenced(findLastRecord([sync]), to.name))) {
    const hint = `Wait for its restart, and return it to service: ${rejoin}.`;
    return blockingFinding("under_way", `${to.name} is fenced, and may lose its power at any moment.`, hint);
  }
  const record = findCurrentRecord(states);
  if (!isAhead(record, from.name)) return undefined;
  const finding = `${to.name} may lack writes that ${from.name} has acknowledged ${formatSince(record?.ahead[from.name])}.`;
  return blockingFinding("not_synced", finding, `Wait until it has caught up, or synchronize both nodes: ${rejoin}.`);
}

/**
 * Refuses to take down or wipe a node that is not active, if the sync record shows that it may have acknowledged writes
 * which its peer lacks.
 * @param sync the sync guard state of the peer
 */
export function refuseOnlyCopy(cluster: Cluster, node: Node, peer: Node, sync: ObservedSync): CheckOutcome | undefined {
  const record = findLastRecord([sync]);
  if (!isAhead(record, node.name)) return undefined;
  return blockingFinding(
    "only_copy",
    `${node.name} may have the only good copy: ${peer.name} may lack its writes ${formatSince(record?.ahead[node.name])}.`,
    `Bring ${node.name} back: ${wayOutCommand(cluster, "unused", node.name)}. If it is dead, accept the loss first: ${wayOutCommand(cluster, "lost", node.name)}.`,
  );
}

/**
 * Refuses to take a node's peer away if the node could not then get permission from the sync record on admin1 to
 * acknowledge writes alone.
 */
export function refuseGoingAlone(cluster: Cluster, { name }: Node, sync: ObservedSync): CheckOutcome | undefined {
  const state = valueIfKnown(sync);
  if (state === undefined || state === "absent") return undefined;
  if (findCurrentRecord([sync]) !== undefined || isAhead(findLastRecord([sync]), name)) return undefined;
  const why = state === "stopped" ? `${syncGuardUnit} does not run there` : "it cannot read the sync record on admin1";
  const hint = `Start the missing services first: ${wayOutCommand(cluster, "different", name)}.`;
  return blockingFinding("no_fencing", `Writes would be blocked while ${name} runs without its peer: ${why}.`, hint);
}
