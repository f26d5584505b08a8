import { mkdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { removeCgroup } from "../cgroups.ts";
import type { Machine } from "../hypervisor.ts";
import type { Image } from "../images.ts";
import { names, paths, type Lab } from "../lab.ts";
import { plugVm } from "../network.ts";
import { bootOptions, inSlotOrder, packInitrd, prepareRawDisk } from "../own-kernel.ts";
import { preferOnceWritten } from "../priority.ts";
import { signal, type ProcessRef } from "../process.ts";
import type { Settings } from "../settings.ts";
import { run } from "../shell.ts";
import { startInLab } from "../start.ts";
import { agentPaths } from "./agent.ts";
import { agentUnit } from "./files.ts";
import { ensureUserModeKernel } from "./kernel.ts";

/** Also gives the cards their usual names, and loads what Debian's usual kernel has built in. This one's nftables cannot filter IP. */
const mountRoot = `mount -t ext4 /dev/ubda /root
chroot /root modprobe ipv6
for tool in iptables ip6tables; do chroot /root update-alternatives --quiet --set $tool /usr/sbin/$tool-legacy || true; done
for card in /sys/class/net/vec*; do chroot /root ip link set "\${card##*/}" name "eth\${card##*vec}"; done`;

/** Without the security modules that no node uses, 512 old terminals, and systemd's animation. */
const savingOptions = ["lsm=yama", "audit=0", "pty.legacy_count=0", "systemd.show_status=error"];

/** Runs the kernel with the C library of the image `$1`, for which it was built. Its memory is a file in `TMPDIR`. */
const launch = `mount -t tmpfs -o size=100% memory memory
mount --bind -o ro "$1/usr" /usr
shift
export TMPDIR="$PWD/memory" LD_PRELOAD=./host-calls.so
exec "$@" 3<>${agentPaths.line}`;

/** Starts a machine whose kernel is a program of this computer, with the disks and cards that a virtual machine would have. */
export async function startUml(settings: Settings, lab: Lab, machine: Machine, image: Image): Promise<ProcessRef> {
  const dir = paths.machine(settings.stateDir, machine.id);
  const kernel = await ensureUserModeKernel(image, settings.rootDiskMb);
  await killUml(lab.id, machine.id, null);
  await prepareFolder(dir);
  await plugVm(lab, machine);
  const drives = await prepareDrives(settings.stateDir, machine, kernel.disk);
  const command = [
    "nsenter",
    `--net=/run/netns/${names.router(lab.id)}`,
    "taskset",
    "--cpu-list",
    await chooseProcessor(machine),
    "setarch",
    "--addr-no-randomize",
    "unshare",
    "--mount",
    "sh",
    "-ec",
    launch,
    "sh",
    image.tree,
    kernel.program,
    `mem=${Math.min(machine.memoryMb, settings.vmMemoryMb)}M`,
    `initrd=${await packInitrd(dir, machine, image, { kind: "uml", mountRoot })}`,
    `hostfs=${join(dir, agentPaths.commands)}`,
    "uml_dir=memory",
    "con=null",
    "con0=null,fd:1",
    "ssl=null",
    "ssl0=fd:3,null",
    ...drives.map(({ option }) => option),
    ...machine.interfaces.map(
      ({ mac }, index) => `vec${index}:transport=tap,ifname=${names.port(machine.id, index)},mac=${mac},gro=1`,
    ),
    ...bootOptions,
    ...savingOptions,
    `systemd.wants=${agentUnit}`,
  ];
  const process = await startInLab(lab, machine.id, join(dir, "console.log"), command, { cwd: dir });
  for (const { file, isForData } of drives) if (isForData) await preferOnceWritten(process, file);
  return process;
}

async function prepareFolder(dir: string): Promise<void> {
  for (const name of Object.values(agentPaths)) await rm(join(dir, name), { recursive: true, force: true });
  for (const name of ["memory", agentPaths.commands]) await mkdir(join(dir, name), { recursive: true });
  await run("mkfifo", [join(dir, agentPaths.line)]);
  const options = ["-shared", "-fPIC", "-O2", "-Wall", "-Werror", "-Wl,-z,now"];
  await run("gcc", [...options, "-o", join(dir, "host-calls.so"), join(import.meta.dirname, "host-calls.c")]);
}

async function prepareDrives(stateDir: string, machine: Machine, imageDisk: string) {
  const drives = [];
  for (const [index, disk] of inSlotOrder(machine).entries()) {
    const folder = paths.disk(stateDir, disk.id);
    await mkdir(folder, { recursive: true });
    const isImage = disk.content === "image";
    const file = isImage ? join(folder, "root.cow") : await prepareRawDisk(folder, disk);
    // t: no discards, which the file of changes cannot note. d: plain data, whatever they begin with.
    const option = isImage ? `ubd${index}t=${file},${imageDisk}` : `ubd${index}d=${file}`;
    drives.push({ file, option, isForData: disk.content === "raw" });
  }
  return drives;
}

/**
 * A program and its kernel take turns at each system call, which is much quicker on one processor. Storage nodes count from the
 * first processor and the others from the last, so that nodes that work at the same time get different ones.
 */
async function chooseProcessor({ label, tags }: Machine): Promise<string> {
  const [, ranges = "0"] = /^Cpus_allowed_list:\s*(\S+)/m.exec(await readFile("/proc/self/status", "utf8")) ?? [];
  const allowed = ranges.split(",").flatMap((range) => {
    const [first = 0, last = first] = range.split("-").map(Number);
    return Array.from({ length: last - first + 1 }, (_, offset) => first + offset);
  });
  const number = Number(/\d+$/.exec(label)?.[0] ?? 1);
  return String(allowed.at((tags.includes("ha:role=nfs") ? number - 1 : -number) % allowed.length));
}

/** Cuts the power. The kernel goes first; its helpers, which may also outlast a crash, would keep the disks locked. */
export async function killUml(labId: string, id: number, kernel: ProcessRef | null): Promise<void> {
  if (kernel !== null) signal(kernel, "SIGKILL");
  await removeCgroup(join(names.cgroup(labId), String(id)));
}
