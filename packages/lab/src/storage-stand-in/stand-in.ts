/**
 * What the small lab has in the place of DRBD and NFS, which need a kernel of their own. Storage nodes and web servers mount one
 * and the same disk, and a few scripts answer as DRBD and the NFS server would when all is well. Pacemaker, the sync guard and all
 * other programs of Nonet run unchanged. Nothing is replicated or sent over the network, so it proves nothing about storage.
 */
import { mkdir, readFile, rm, stat } from "node:fs/promises";
import { join } from "node:path";
import { diskLink } from "../disk-link.ts";
import { attachLoopDevice, detachLoopDevices } from "../disks.ts";
import type { Machine } from "../hypervisor.ts";
import { paths, readMachines } from "../lab.ts";
import { withLock } from "../process.ts";
import type { SeedFile } from "../seed.ts";
import { run } from "../shell.ts";

const library = "/usr/local/lib/lab-proc-files.so";
const leastDiskMb = 4096;
const units = "etc/systemd/system";

const hasRole = ({ tags }: Machine, role: "nfs" | "web"): boolean => tags.includes(`ha:role=${role}`);

const toTextFile = (path: string, content: string): SeedFile => ({ path, content, mode: 0o644 });
const toProgram = (path: string, content: string | Buffer): SeedFile => ({ path, content, mode: 0o755 });
const readProgram = async (path: string, source: string): Promise<SeedFile> =>
  toProgram(path, await readFile(join(import.meta.dirname, source)));

async function compileLibrary(folder: string): Promise<SeedFile> {
  const output = join(folder, "proc-files.so");
  const source = join(import.meta.dirname, "proc-files.c");
  await run("gcc", ["-shared", "-fPIC", "-Wall", "-Wextra", "-Werror", "-o", output, source]);
  return toProgram(library.slice(1), await readFile(output));
}

const listWebFiles = async (): Promise<SeedFile[]> => [
  await readProgram("usr/sbin/mount.nfs4", "mount.nfs4.sh"),
  // Only the check of Nagios asks for the type of the mount.
  toTextFile("etc/ld.so.preload", ""),
  toTextFile("etc/lab.preload", `${library}\n`),
  toTextFile(
    `${units}/nagios-nrpe-server.service.d/lab.conf`,
    "[Service]\nBindReadOnlyPaths=/etc/lab.preload:/etc/ld.so.preload\n",
  ),
];

const listStorageFiles = async (): Promise<SeedFile[]> => [
  toTextFile("etc/ld.so.preload", `${library}\n`),
  await readProgram("usr/sbin/drbdadm", "drbdadm.sh"),
  await readProgram("usr/lib/ocf/resource.d/linbit/drbd", "drbd-agent.sh"),
  await readProgram("usr/sbin/rpc.nfsd", "rpc.nfsd.sh"),
  await readProgram("usr/sbin/exportfs", "exportfs.sh"),
  // Use is counted, and no limit is enforced.
  await readProgram("usr/sbin/repquota", "repquota.sh"),
  toProgram("usr/sbin/quotaon", "#!/bin/sh\necho user quota is on\n"),
  toProgram("usr/sbin/setquota", "#!/bin/sh\ncat >/run/lab/quotas\n"),
  ...["drbdsetup", "modprobe"].map((name) => toProgram(`usr/sbin/${name}`, "#!/bin/sh\n")),
  // It runs early in the boot, where the default dependencies would form a cycle.
  toTextFile(
    `${units}/systemd-modules-load.service`,
    "[Unit]\nDefaultDependencies=no\n[Service]\nRemainAfterExit=yes\nExecStart=/bin/true\n",
  ),
  toTextFile(
    `${units}/nfs-server.service`,
    "[Unit]\nWants=nfsdcld.service\n[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/usr/sbin/rpc.nfsd\n",
  ),
  // It starts and stops with the server, so it is what listens on the server's port.
  toTextFile(
    `${units}/nfsdcld.service`,
    "[Service]\nExecStart=/usr/bin/systemd-socket-activate --listen 2049 --accept /bin/true\nStandardError=null\n",
  ),
];

/**
 * The files that a new container gets; none unless it is a web server or a storage node.
 * @param folder for temporary files
 */
export async function listStandInFiles(machine: Machine, folder: string): Promise<SeedFile[]> {
  if (!hasRole(machine, "web") && !hasRole(machine, "nfs")) return [];
  return [await compileLibrary(folder), ...(await (hasRole(machine, "web") ? listWebFiles() : listStorageFiles()))];
}

/** The web servers and storage nodes of a VLAN share one disk. The same label in another region is another VLAN. */
function findSharedDisk(stateDir: string, machine: Machine): string | null {
  const vlan = machine.interfaces.find((card) => card.purpose === "vlan");
  if (vlan === undefined || (!hasRole(machine, "web") && !hasRole(machine, "nfs"))) return null;
  return paths.sharedDisk(stateDir, machine.region, vlan.label);
}

/** Deletes the shared disk of a machine that was removed, if that was its last one. */
export async function removeUnusedDisk(stateDir: string, removed: Machine): Promise<void> {
  const folder = findSharedDisk(stateDir, removed);
  const others = await readMachines(stateDir);
  if (folder === null || others.some(({ machine }) => findSharedDisk(stateDir, machine) === folder)) return;
  await detachLoopDevices(join(folder, "raw.img"));
  await rm(folder, { recursive: true, force: true });
}

/** What a container gets of this computer, as `SOURCE:TARGET`. */
export async function listStandInMounts(stateDir: string, machine: Machine): Promise<string[]> {
  const folder = findSharedDisk(stateDir, machine);
  if (folder === null) return [];
  const state = join(folder, "state");
  await mkdir(state, { recursive: true, mode: 0o755 });
  const file = join(folder, "raw.img");
  // Only storage nodes know the size, and a web server may start first.
  const ownMb = machine.disks.filter(({ content }) => content === "raw").map(({ sizeMb }) => sizeMb);
  const attach = async () => {
    const { size } = await stat(file).catch(() => ({ size: 0 }));
    return attachLoopDevice(file, Math.max(leastDiskMb, size / 2 ** 20, ...ownMb));
  };
  const device = await withLock(join(folder, "lock"), () => undefined, attach);
  if (hasRole(machine, "web")) return [`${device}:/dev/lab-storage`];
  return [`${device}:/dev/drbd0`, `${device}:${diskLink(2)}`, `${state}:/var/lib/lab-storage`];
}
