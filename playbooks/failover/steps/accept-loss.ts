import { convergeNode, readFact } from "#cluster/observation/query-node.ts";
import { describeLostWrites, predictLostWrites, type LostWrites } from "#cluster/pair/checks/sync/lost-writes.ts";
import { isAhead, isDataRole } from "#cluster/pair/checks/sync/record.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { acceptedLoss } from "#cluster/pair/ops/accepted-loss.ts";
import { syncGuardUnit, syncState } from "#cluster/pair/ops/facts/sync-state.ts";

/** A dead node, and the peer that is to go on without it. */
interface BrokenPair {
  readonly cluster: Cluster;
  readonly node: Node;
  readonly peer: Node;
}

/**
 * What the peer gives up by taking over; `null` when it has no sync guard, or nothing holds it back.
 * @param isAwaited whether Pacemaker or Corosync waits for the dead node
 * @throws OpsError `not_known` when the guard does not run
 */
export async function findLoss(
  context: PlanContext,
  { cluster, node, peer }: BrokenPair,
  isAwaited: boolean,
): Promise<LostWrites | null> {
  if (!isDataRole(node.role)) return null;
  const state = await readFact(context, cluster, peer, syncState, 20_000);
  if (state === "absent") return null;
  if (state === "stopped") {
    throw new OpsError({
      code: "not_known",
      node: peer.name,
      message: `It cannot take over from ${node.name}, because ${syncGuardUnit} is not running.`,
      state: "Nothing was changed.",
      hint: `Run “systemctl restart ${syncGuardUnit}” on ${peer.name}, then run this command again.`,
    });
  }
  const isRefused = state.record === null || isAhead(state.record, node.name) || !state.complete;
  return isAwaited || isRefused ? predictLostWrites(state, node.name, peer.name) : null;
}

const toSnapshotKind = ({ name }: Node): string => `planned loss ${name}`;

/** Stores the loss that a plan names, because a run cannot see its plan, and minutes may pass before it acts. */
export async function keepPlannedLoss(
  { services }: PlanContext,
  { cluster, node }: BrokenPair,
  lost: LostWrites | null,
): Promise<void> {
  await services.snapshots.keep(cluster.blueprint.name, toSnapshotKind(node), String(lost));
}

/**
 * Overrides the sync record, so that the peer can take over. Returns the number of changes.
 * @throws OpsError `only_copy` when other writes would be lost than the plan said
 */
export async function acceptLoss(
  context: PlanContext,
  { cluster, node, peer }: BrokenPair,
  lost: LostWrites,
  runId: string,
): Promise<number> {
  const planned = await context.services.snapshots.last(cluster.blueprint.name, toSnapshotKind(node));
  if (lost !== "none" && planned?.facts !== String(lost)) {
    throw new OpsError({
      code: "only_copy",
      node: node.name,
      message: `The sync record has changed since the plan. ${describeLostWrites(lost, node, peer)}`,
      state: `Nothing was changed; ${peer.name} is still waiting.`,
      hint: "To accept this loss, run the command again and approve the new plan.",
    });
  }
  const item = desiredItem(acceptedLoss, { node: node.name, run: runId });
  const { changed } = await convergeNode(context, cluster, peer, item, 120_000);
  return changed.length;
}
