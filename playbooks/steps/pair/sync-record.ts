import { queryFact, queryRole } from "#cluster/observation/query-node.ts";
import { findAcknowledgedWrites, type LostWrites } from "#cluster/pair/checks/sync/lost-writes.ts";
import {
  findCurrentRecord,
  findLastRecord,
  formatSince,
  isDataRole,
  needsPeer,
} from "#cluster/pair/checks/sync/record.ts";
import { wayOutCommand } from "#cluster/observation/ways-out.ts";
import { isSetUp, peerOf, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { syncState } from "#cluster/pair/ops/facts/sync-state.ts";
import type { ReturningNode } from "./returning-node.ts";

/**
 * Whether a node may have the only up-to-date copy of its pair's data: its peer reports that it could not take over
 * alone.
 */
export async function hasOnlyGoodCopy(context: PlanContext, cluster: Cluster, node: Node): Promise<boolean> {
  const peer = peerOf(cluster, node);
  if (peer === undefined || !isDataRole(node.role)) return false;
  return needsPeer(await queryFact(context, cluster, peer, syncState), peer.name, node.name);
}

/**
 * Checks by the sync record that the data of a returning node may be replaced, once people approve. Returns whether
 * clients were told of writes that only this node has, and since when.
 * @throws OpsError `only_copy` when the node is recorded as ahead of its peer, and nobody has accepted the loss of its
 *   writes
 */
export async function checkReplaceable(
  context: PlanContext,
  { cluster, node, from }: ReturningNode,
): Promise<LostWrites> {
  const replies = await queryRole(context, cluster, node.role, { sync: syncState });
  const states = replies.map(({ sync }) => sync);
  const since = findLastRecord(states)?.ahead[node.name];
  // A rebuilt admin1 records both nodes as ahead, without a time. That must not block here: if the nodes have diverged,
  // the only way out is to replace the data of either.
  if (typeof since !== "number") return findAcknowledgedWrites(findCurrentRecord(states), node.name);
  throw new OpsError({
    code: "only_copy",
    node: node.name,
    message: `Its data cannot be replaced, because it has the only good copy: ${from.name} may lack this node's writes ${formatSince(since)}.`,
    state: "No data was changed.",
    hint: `See /cluster status ${cluster.blueprint.name}. To give these writes up, power ${node.name} off and run ${wayOutCommand(cluster, "lost", node.name)}.`,
  });
}

/**
 * Checks that deleted database and storage machines may be created anew. A surviving peer that lacks writes waits for
 * the deleted node; beside an empty new machine, it would take over without those writes.
 * @param labels the Linode labels of the machines that exist
 * @throws OpsError `only_copy` when a deleted node is recorded as ahead of its peer, and nobody has accepted the loss
 *   of its writes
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
      message: `Its machine has been deleted, and it had the only good copy of the data: ${peer.name} may lack this node's writes ${formatSince(since)}.`,
      state: "Nothing was changed.",
      hint: `Accept that loss with ${wayOutCommand(cluster, "lost", node.name)}, then run this command again.`,
    });
  }
}
