import { listOwnMachines } from "../machines/labels.ts";
import { z } from "zod";
import { convergeNode } from "#cluster/observation/query-node.ts";
import type { Cloud, CloudContext, CloudNode } from "#core/cluster/cloud.ts";
import { type Blueprint, type Cluster, type Labelled } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import type { Run } from "#core/run/playbook.ts";
import { formatStorage } from "#core/cluster/wanted-size.ts";
import { storage } from "#cluster/storage/desired/replicated-disk.ts";
import { storageSize } from "#cluster/storage/ops/drbd.ts";
import { findActiveNode } from "../pair/active-nodes.ts";

/** A machine at Linode, with the size of its storage disk in MB; `storageMb` is `null` if it has no such disk. */
export interface Machine extends CloudNode {
  readonly storageMb: number | null;
}

/** Lists the machines of a cluster at Linode, with the sizes of their storage disks. */
export async function listMachines(cloud: Cloud, blueprint: Labelled, context: CloudContext): Promise<Machine[]> {
  const machines = await listOwnMachines(cloud, blueprint, context);
  return Promise.all(
    machines.map(async (machine) => {
      const isStorage = machine.tags.includes("ha:role=nfs");
      return { ...machine, storageMb: isStorage ? await cloud.dataDiskMb(machine.id, context) : null };
    }),
  );
}

/** The size in MB of the largest storage disk of these machines; 0 if none has such a disk. */
export const largestStorageMb = (machines: readonly Machine[]): number =>
  Math.max(0, ...machines.map(({ storageMb }) => storageMb ?? 0));

/** @throws OpsError `storage_shrinks` when the cluster has more storage than `storageMb` */
export function requireGrowth({ name, storageMb: known }: Blueprint, machines: readonly Machine[], storageMb: number) {
  const have = Math.max(known, largestStorageMb(machines));
  if (storageMb >= have) return;
  throw new OpsError({
    code: "storage_shrinks",
    message: `The storage size of ${name} is ${formatStorage(have)}, and a disk with files on it cannot shrink.`,
    hint: `To pay for less, define another cluster with ${formatStorage(storageMb)} in nonet.yaml, build it, copy the files there, and then run /cluster destroy ${name}.`,
  });
}

/**
 * Grows the DRBD device and its file system to the size of the underlying disks, through the active storage node.
 * Clients are not interrupted. Returns the number of changes.
 */
export async function fillStorage(run: Run, cluster: Cluster): Promise<number> {
  const { name, storageMb } = cluster.blueprint;
  return run.step({ name: "storage size", title: "Use the whole storage disk", value: z.int() }, async (context) => {
    const node = await findActiveNode(context, cluster, "nfs");
    if (node === undefined) {
      throw new OpsError({
        code: "no_holder",
        message: "No node serves the storage, so its file system cannot grow.",
        state: "The file system was not changed.",
        hint: `See /inspect pacemaker ${name}, then run the command again; it continues here.`,
      });
    }
    const { changed } = await convergeNode(context, cluster, node, desiredItem(storageSize, { ...storage, storageMb }));
    const value = changed.length;
    return { sentence: `The storage has ${formatStorage(storageMb)}.`, changed: value, value };
  });
}
