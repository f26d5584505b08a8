import type { Observed } from "#core/cluster/fact.ts";
import type { DiskHolder } from "../ops/facts/disk-holders.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { type CheckOutcome, blockingFinding, type Precondition } from "#cluster/observation/precondition.ts";

/**
 * The preconditions of a planned storage failover, in the order in which they are shown to the operator.
 * @param disks whether both DRBD disks are in sync, and a sentence that says so or why not
 * @param holders the mounts of the active node's DRBD device besides Pacemaker's
 */
export function checkStorageMove(
  { blueprint }: Cluster,
  active: Node,
  disks: { readonly ok: boolean; readonly sentence: string },
  holders: Observed<readonly DiskHolder[]>,
): Precondition[] {
  const hint = `See /inspect drbd ${blueprint.name}, and wait until the disks are in sync.`;
  const found = disks.ok ? { finding: disks.sentence } : blockingFinding("not_synced", disks.sentence, hint);
  return [
    { name: "disks", title: "Disks in sync", ...found },
    { name: "holders", title: "No other mount of the disk", ...checkHolders(active, holders) },
  ];
}

/**
 * Refuses the failover if the DRBD device has a mount besides Pacemaker's. DRBD could then not be demoted, and all file
 * access would hang until the node is fenced.
 */
function checkHolders({ name }: Node, holders: Observed<readonly DiskHolder[]>): CheckOutcome {
  if (!holders.known)
    return blockingFinding("not_known", `The mounts of ${name} are unknown: ${holders.why}`, "Run the command again.");
  const [holder] = holders.value;
  if (holder === undefined) return { finding: `Only Pacemaker has mounted it on ${name}.` };
  const { path, pid } = holder;
  return blockingFinding(
    "busy",
    `The disk of ${name} is also mounted at ${path}${pid === null ? "" : `, by process ${pid}`}.`,
    `${pid === null ? "Unmount it there" : "Terminate that process"}, then run the command again.`,
  );
}
