/**
 * A generation is one set of machines of a cluster. One of them is the cluster: its blueprint and inventory are those that all
 * commands use. A region failover builds the next one beside it and retires the old one, and a drill builds one to delete it again.
 */
import { z } from "zod";
import { Blueprint, Inventory, joinInventory, type Cluster } from "./cluster.ts";

/** How far the backups that a generation left behind reach. Times are seconds since 1970. */
export const RecoveryPoint = z.object({
  /** All that was written to the databases before this second was restored. */
  databases: z.int(),
  /** GTID position of the restored databases, as MariaDB prints it. */
  position: z.string(),
  /** All files that were written before this second were restored. */
  files: z.int(),
});
export type RecoveryPoint = Readonly<z.infer<typeof RecoveryPoint>>;

/** A generation that is not the cluster. */
export const Generation = z.object({
  /** `next`: being built to become the cluster. `drill`: built to be deleted. `retired`: was the cluster, and never is again. */
  state: z.enum(["next", "drill", "retired"]),
  blueprint: Blueprint,
  inventory: Inventory,
  /** The second up to which its databases were backed up after it had stopped taking writes; missing without such a last backup. */
  closedAt: z.int().optional(),
  /** The ends of the pauses that people had set, in seconds since 1970, by the key of their site. Its successor keeps them. */
  pauses: z.record(z.string(), z.int()).optional(),
  /** What its successor has restored; missing until then. */
  recoveryPoint: RecoveryPoint.optional(),
  /** Id of the restore that has done so. */
  restoredBy: z.string().optional(),
  /** The names of the sites and databases that this restore did not bring back whole. */
  unrestored: z.array(z.string()).optional(),
  /** Where the export of what it wrote after that is; missing until one is complete. */
  exportedTo: z.string().optional(),
});
export type Generation = Readonly<z.infer<typeof Generation>>;

/** The number of a blueprint's generation. */
export const generationOf = ({ generation }: Pick<Blueprint, "generation">): number => generation ?? 1;

/** The machines of a retired generation, to connect to them; `undefined` if it was never completely built. */
export function joinRetired({ blueprint, inventory }: Generation): Cluster | undefined {
  const cluster = joinInventory(blueprint, inventory);
  return cluster && { ...cluster, nodes: cluster.nodes.map((node) => ({ ...node, isRetired: true })) };
}

/** Whether the backups have all that a generation has acknowledged, and its successor has restored no earlier ones. */
export const isFullyBackedUp = ({ closedAt, recoveryPoint }: Generation): boolean =>
  closedAt !== undefined && (recoveryPoint?.databases ?? closedAt) >= closedAt;

/** Whether a generation may have the only copy of some writes. */
export const hasUnexportedWrites = (generation: Generation): boolean =>
  generation.state === "retired" && !isFullyBackedUp(generation) && generation.exportedTo === undefined;
