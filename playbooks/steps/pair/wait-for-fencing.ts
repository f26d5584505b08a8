import { queryFact } from "#cluster/observation/query-node.ts";
import { awaitsShutdown, findCurrentRecord, isDataRole } from "#cluster/pair/checks/sync/record.ts";
import { wayOutCommand } from "#cluster/observation/ways-out.ts";
import { peerOf, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { syncState } from "#cluster/pair/ops/facts/sync-state.ts";
import { findProviderMachine } from "../load-cluster.ts";
import { waitUntilTrue } from "../wait-until-true.ts";

/**
 * Milliseconds to wait for fencing to end. admin1 repeats a shutdown request after five minutes, and Linode takes up to
 * two minutes for a shutdown.
 */
const fencingMs = 10 * 60_000;

/**
 * Describes the event that a fenced node must wait for before it can rejoin, as a clause to follow “until”. Returns
 * `null` if no fencing is pending, or admin1's sync record cannot be read.
 */
export async function findPendingFencing(context: PlanContext, cluster: Cluster, node: Node): Promise<string | null> {
  const peer = peerOf(cluster, node);
  if (peer === undefined || !isDataRole(node.role)) return null;
  const record = findCurrentRecord([await queryFact(context, cluster, peer, syncState)]);
  if (awaitsShutdown(record, node.name))
    return `admin1 has powered ${node.name} off through Linode, because ${peer.name} fenced it`;
  if (record?.fenced !== node.name) return null;
  const { status } = await findProviderMachine(context, cluster, node);
  return status === "running" ? `${node.name} has restarted, because ${peer.name} fenced it` : null;
}

/**
 * Waits until the fencing of a node is complete, so that no late shutdown or reset can hit the node after it rejoins.
 * @throws OpsError `not_settled`
 */
export async function waitForFencing(context: PlanContext, cluster: Cluster, node: Node): Promise<void> {
  const check = async () => {
    const pending = await findPendingFencing(context, cluster, node);
    return { ok: pending === null, sentence: pending === null ? "It is not fenced." : `Waiting until ${pending}.` };
  };
  const { ok, sentence } = await waitUntilTrue(context.services, context, check, fencingMs);
  if (ok) return;
  throw new OpsError({
    code: "not_settled",
    node: node.name,
    message: `It cannot rejoin, because its fencing did not end within ${fencingMs / 60_000} minutes. ${sentence}`,
    state: `${node.name} stays shut out of its pair, and admin1 keeps trying to fence it.`,
    hint: `Power it off in Linode's Cloud Manager, then run the command again. If it is off already, check LINODE_FENCE_TOKEN and run ${wayOutCommand(cluster, "different", node.name)}.`,
  });
}
