import { queryFact, queryRole } from "../../../src/cluster/observation/query-node.ts";
import { findAcknowledgedWrites, type LostWrites } from "../../../src/cluster/pair/checks/sync/lost-writes.ts";
import {
  findCurrentRecord,
  findLastRecord,
  formatSince,
  isDataRole,
  needsPeer,
} from "../../../src/cluster/pair/checks/sync/record.ts";
import { wayOutCommand } from "../../../src/cluster/observation/ways-out.ts";
import { isSetUp, peerOf, type Cluster, type Node } from "../../../src/core/cluster/cluster.ts";
import { OpsError } from "../../../src/core/util/errors.ts";
import type { PlanContext } from "../../../src/core/run/playbook.ts";
import { syncState } from "../../../src/cluster/pair/ops/facts/sync-state.ts";
import type { ReturningNode } from "./returning-node.ts";

/** Whether the peer of a node reports that it cannot take over without it. */
export async function hasOnlyGoodCopy(context: PlanContext, cluster: Cluster, node: Node): Promise<boolean> {
  const peer = peerOf(cluster, node);
  if (peer === undefined || !isDataRole(node.role)) return false;
  return needsPeer(await queryFact(context, cluster, peer, syncState), peer.name, node.name);
}

/**
 * Checks that the data of a node may be replaced after an approval. Returns which of its own writes were acknowledged.
 * @throws OpsError `only_copy` when it went on alone, and nobody has accepted the loss of those writes
 */
export async function checkReplaceable(
  context: PlanContext,
  { cluster, node, from }: ReturningNode,
): Promise<LostWrites> {
  const replies = await queryRole(context, cluster, node.role, { sync: syncState });
  const states = replies.map(({ sync }) => sync);
  const since = findLastRecord(states)?.ahead[node.name];
  // A new admin1 lists both nodes without a time. If they have diverged, only replacing the data of one ends that.
  if (typeof since !== "number") return findAcknowledgedWrites(findCurrentRecord(states), node.name);
  throw new OpsError({
    code: "only_copy",
    node: node.name,
    message: `Its data cannot be replaced, because it has the only good copy: ${from.name} may lack its writes ${formatSince(since)}.`,
    state: "No data was changed.",
    hint: `See /cluster status ${cluster.blueprint.name}. To give these writes up, power ${node.name} off and run ${wayOutCommand(cluster, "lost", node.name)}.`,
  });
}

/**
 * Beside an empty new machine, a node that waits would take over with what it has.
 * @param labels of the machines that exist
 * @throws OpsError `only_copy` when a deleted node went on alone, and nobody has accepted the loss of those writes
 */
export async function checkRecreatable(
  context: PlanContext,
  cluster: Cluster,
  labels: ReadonlySet<string>,
): Promise<void> {
  for (const node of cluster.nodes.filter(({ role, label }) => isDataRole(role) && !labels.has(label))) {
    const peer = peerOf(cluster, node);
    if (peer === undefined || !labels.has(peer.label) || !isSetUp(peer)) continue;
    const since = findLastRecord([await queryFact(context, cluster, peer, syncState)])?.ahead[node.name];
    if (typeof since !== "number") continue;
    throw new OpsError({
      code: "only_copy",
      node: node.name,
      message: `Its machine is deleted, and it had the only good copy: ${peer.name} may lack its writes ${formatSince(since)}.`,
      state: "Nothing was changed.",
      hint: `Accept that loss with ${wayOutCommand(cluster, "lost", node.name)}, then run this command again.`,
    });
  }
}
