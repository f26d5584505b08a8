/** What machines with a kernel of their own have in common, in QEMU and under User Mode Linux. */
import { existsSync } from "node:fs";
import { chmod, mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { diskLink } from "./disk-link.ts";
import type { Machine, MachineDisk } from "./hypervisor.ts";
import type { Image } from "./images.ts";
import { runNetworkHelper } from "./network-helper.ts";
import { packSeed } from "./seed.ts";
import { LabError, run } from "./shell.ts";

/** Units that only mount or load what no node uses; each costs several processes. */
const unneededUnits = [
  "getty@tty1.service",
  "ifupdown-pre.service",
  "ldconfig.service",
  "systemd-binfmt.service",
  "systemd-journal-catalog-update.service",
  "systemd-udev-load-credentials.service",
  ...["configfs", "dm_mod", "drm", "efi_pstore", "fuse", "loop"].map((module) => `modprobe@${module}.service`),
  ...["config", "debug", "tracing"].map((name) => `sys-kernel-${name}.mount`),
  "sys-fs-fuse-connections.mount",
  "dev-hugepages.mount",
];

/** For the kernel's command line: the root, and no self-tests, consoles or counting of the kernel's memory. */
export const bootOptions = [
  `root=${diskLink(0)}`,
  "rw",
  "net.ifnames=0",
  "cryptomgr.notests",
  "cgroup.memory=nokmem",
  "udev.children_max=1",
  "systemd.getty_auto=0",
  "systemd.ssh_auto=no",
  ...unneededUnits.map((unit) => `systemd.mask=${unit}`),
];

/** Disks by slot. The kernel names them in this order, so a gap would shift the names of all that follow. */
export function inSlotOrder(machine: Machine): MachineDisk[] {
  const disks = machine.disks.toSorted((a, b) => a.slot.localeCompare(b.slot));
  if (disks[0]?.content !== "image") throw new LabError(`${machine.label} has no operating system in its first slot.`);
  const wrong = disks.findIndex(({ slot }, index) => slot !== `sd${String.fromCodePoint(97 + index)}`);
  if (wrong === -1) return disks;
  throw new LabError(
    `The disk slots of ${machine.label} have a gap before ${disks[wrong]?.slot ?? ""}; fill them in order.`,
  );
}

/** Returns the file of a disk for swap or data in its folder. */
export async function prepareRawDisk(dir: string, disk: MachineDisk): Promise<string> {
  const file = join(dir, "raw.img");
  const isNew = !existsSync(file);
  // Also where the disk has grown since: what is on it stays.
  await run("truncate", ["-s", `${String(disk.sizeMb)}M`, file]);
  if (isNew && disk.content === "swap") await run("mkswap", ["-q", file]);
  return file;
}

/**
 * The first process of a machine: mounts the first disk and unpacks the seed into a root that has not had one. Debian's own looks
 * for every device and root there may be, which takes a translated machine a third of its boot.
 */
const renderInit = (mountRoot: string): string => `#!/bin/sh -e
export PATH=/sbin:/bin
mkdir -p /dev /proc /root /sys
mount -t sysfs -o nodev,noexec,nosuid sysfs /sys
mount -t proc -o nodev,noexec,nosuid proc /proc
mount -t devtmpfs -o nosuid,mode=0755 udev /dev
${mountRoot}
if ! [ -e /root/var/lib/lab-seeded ]; then
  cat /lab-seed.tar | chroot /root tar -xpf - -C /
  chroot /root chmod 700 /root/.ssh
  : >/root/var/lib/lab-seeded
  sync
fi
for file in etc/network/interfaces etc/resolv.conf; do
  if [ -e /network-helper/$file ]; then cat /network-helper/$file >/root/$file; fi
done
for folder in dev proc sys; do mount -o move /$folder /root/$folder; done
exec run-init /root /sbin/init </root/dev/console >/root/dev/console 2>&1
`;

interface Platform {
  readonly kind: "vm" | "uml";
  /** Commands that mount the first disk at `/root`. */
  readonly mountRoot: string;
}

/** The image's initial file system with the machine's seed behind it; the kernel wants it on a multiple of four bytes. */
export async function packInitrd(
  dir: string,
  machine: Machine,
  image: Image,
  { kind, mountRoot }: Platform,
): Promise<string> {
  const extra = join(dir, "initrd.d");
  const initrd = join(dir, "initrd");
  await mkdir(extra, { recursive: true });
  await packSeed(join(extra, "lab-seed.tar"), machine, kind, image);
  await runNetworkHelper(join(extra, "network-helper"), machine);
  await writeFile(join(extra, "init"), renderInit(mountRoot));
  await chmod(join(extra, "init"), 0o755);
  const script = 'cat "$1" >"$2"; truncate -s %4 "$2"; cd "$3"; find . -mindepth 1 | cpio --quiet -o -H newc >>"$2"';
  await run("sh", ["-ec", script, "sh", image.initrd, initrd, extra]);
  await rm(extra, { recursive: true });
  return initrd;
}
