import type { Cluster, Node } from "#core/cluster/cluster.ts";
import type { Observed } from "#core/cluster/fact.ts";
import type { DrbdState } from "../ops/facts/drbd.ts";
import { type DataLoss, noLoss, refuseLoss, unknownLoss } from "#cluster/observation/data-loss.ts";

/** Connection states in which the peer has all data. */
const syncedStates = new Set(["Connected", "SyncTarget", "PausedSyncT"]);

/** Assesses whether rebuilding the standby storage node would lose data. */
export function assessDiskLoss(
  { blueprint }: Cluster,
  node: Node,
  peer: Node,
  disk: Observed<DrbdState | null>,
): DataLoss {
  const state = disk.known ? disk.value : null;
  if (state !== null && syncedStates.has(state.connection)) {
    return noLoss(
      `${peer.name} has all the data of ${node.name}, and will hold the only copy until the rebuild is done.`,
    );
  }
  if (state?.connection === "StandAlone") {
    const hint = `Compare both disks and choose the data to keep with /node rejoin ${blueprint.name} ${node.name}.`;
    return refuseLoss(
      "only_copy",
      `The disks have diverged (split-brain): ${node.name} may have data that ${peer.name} lacks.`,
      hint,
    );
  }
  const why = disk.known ? `its disk is ${state?.connection ?? "not up"}` : disk.why.replace(/\.$/, "");
  return unknownLoss(
    `The data of ${node.name} is unknown (${why}); whatever ${peer.name} lacks will be lost permanently.`,
  );
}
