import { refuseReservedRoom } from "#playbooks/steps/reserved-room.ts";
import { nodesWith, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { formatSize } from "#core/util/format.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { observeValue, readFact } from "#cluster/observation/query-node.ts";
import { exportPath } from "#cluster/storage/desired/replicated-disk.ts";
import { fileSystems } from "#cluster/machine/ops/facts/file-systems.ts";
import type { ArchiveInspection } from "#features/hosting/import/ops/facts/archive-inspection.ts";

/**
 * Checks that the storage and both databases have space for an archive: a full disk would affect all sites.
 * @throws OpsError `no_room`
 */
export async function checkImportRoom(
  context: PlanContext,
  cluster: Cluster,
  { site, database, free, copied }: ArchiveInspection,
): Promise<void> {
  const { name, storageMb } = cluster.blueprint;

  // The archive and its unpacked files exist side by side.
  const fileBytes = 2 * (site?.bytes ?? 0) + copied;
  // Tables, their indexes and the binary log.
  const databaseBytes = 2.5 * (database?.bytes ?? 0) + (database?.copyBytes ?? 0);
  const taken = await context.services.turns?.reserve({ nfs: fileBytes, db: databaseBytes, inodes: site?.files ?? 0 });
  if (free !== null && fileBytes > free) {
    // The suggested size leaves some space for uploads.
    const sizeGb = Math.ceil((storageMb * 1.2 + (fileBytes - free) / 1e6) / 1024);
    throw noRoomError("the storage", fileBytes, free, `Enlarge it with /cluster scale ${name} nfs ${sizeGb}GB`);
  }

  if (free !== null) refuseReservedRoom("the storage", fileBytes, free, taken?.["nfs"]);
  if (site !== null) await checkInodes(context, cluster, site.files, taken?.["inodes"]);

  if (databaseBytes === 0) return;

  const disks = await Promise.all(
    nodesWith(cluster, "db").map((node) => findDisk(context, cluster, node, "/var/lib/mysql")),
  );
  const leastFree = Math.min(...disks.map((disk) => disk?.bytes.free ?? Infinity));
  if (databaseBytes > leastFree) {
    const hint = `Move the database servers to a larger Linode plan with /cluster scale ${name} db PLAN`;
    throw noRoomError("the databases", databaseBytes, leastFree, hint);
  }
  refuseReservedRoom("the databases", databaseBytes, leastFree, taken?.["db"]);
}

/** Small files can use up the inodes before the space, above all on a storage with one inode for each 16 kB. */
async function checkInodes(context: PlanContext, cluster: Cluster, files: number, taken?: number): Promise<void> {
  const disks = await Promise.all(
    nodesWith(cluster, "nfs").map((node) => findDisk(context, cluster, node, exportPath)),
  );
  // The standby has not mounted it.
  const inodes = disks.find((disk) => disk !== undefined && disk.path !== "/")?.inodes;
  if (!inodes) return;
  if (files <= inodes.free) return refuseReservedRoom("the storage", files, inodes.free, taken);

  const { name, storageMb } = cluster.blueprint;
  const sizeGb = Math.ceil((1.2 * storageMb * (1 + (files - inodes.free) / inodes.total)) / 1024);
  throw new OpsError({
    code: "no_room",
    message: `Not enough inodes on the storage for the import: it has ${files} files, but there is room for only ${inodes.free}.`,
    state: "Nothing was changed.",
    hint: `Enlarge it with /cluster scale ${name} nfs ${sizeGb}GB, then run the command again.`,
  });
}

/** The file system that holds a folder; `undefined` if unknown. */
async function findDisk(context: PlanContext, cluster: Cluster, node: Node, folder: string) {
  const disks = await observeValue(context, () => readFact(context, cluster, node, fileSystems));
  if (!disks.known) return undefined;
  return disks.value
    .filter(({ path }) => `${folder}/`.startsWith(path === "/" ? path : `${path}/`))
    .toSorted((a, b) => b.path.length - a.path.length)[0];
}

const noRoomError = (where: string, need: number, free: number, hint: string): OpsError =>
  new OpsError({
    code: "no_room",
    message: `Not enough disk space on ${where} for the import: ${formatSize(need)} required, ${formatSize(free)} free.`,
    state: "Nothing was changed.",
    hint: `${hint}, then run the command again.`,
  });
