import { existsSync } from "node:fs";
import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { attachLoopDevice, mountLayer, unmount } from "./disks.ts";
import type { Machine } from "./hypervisor.ts";
import type { Image } from "./images.ts";
import { names, paths, type Lab } from "./lab.ts";
import { runNetworkHelper } from "./network-helper.ts";
import { plugContainer } from "./network.ts";
import { limitToPlan } from "./plan-limits.ts";
import { childrenOf, ended, processRef, signal, type ProcessRef } from "./process.ts";
import { packSeed } from "./seed.ts";
import { attempt, LabError, run } from "./shell.ts";
import { startInLab } from "./start.ts";
import { listStandInMounts } from "./storage-stand-in/stand-in.ts";

/** What systemd in a container takes for "shut down and power off" (SIGRTMIN+4, systemd(1)). */
const powerOffSignal = 38;

/** Starts a container: the image below, the machine's own disk above, real systemd as its first process. */
export async function startContainer(
  stateDir: string,
  lab: Lab,
  machine: Machine,
  image: Image,
  onExit: () => void,
): Promise<ProcessRef> {
  const dir = paths.machine(stateDir, machine.id);
  await stopOverlay(stateDir, machine.id);
  await plugContainer(lab, machine);
  const root = await mountRoot(stateDir, lab, machine, image);
  const mounts = await (lab.isSmall ? listStandInMounts : listRawDisks)(stateDir, machine);
  const { groups, mounts: views } = await limitToPlan(stateDir, lab, machine);
  const command = [
    "systemd-nspawn",
    "--quiet",
    "--register=no",
    "--keep-unit",
    "--boot",
    // The clock, raw input and output, and modules are this machine's.
    "--capability=all",
    "--drop-capability=CAP_SYS_TIME,CAP_SYS_RAWIO,CAP_SYS_MODULE",
    "--system-call-filter=@known",
    "--resolv-conf=off",
    "--timezone=off",
    "--link-journal=no",
    `--network-namespace-path=/run/netns/${names.namespace(lab.id, machine.id)}`,
    ...[...mounts, ...views].map((mount) => `--bind=${mount}`),
    "--directory",
    root,
    `--machine=nl${lab.id}-${String(machine.id)}`,
    `--hostname=${machine.label}`,
  ];
  return startInLab(lab, machine.id, join(dir, "console.log"), command, { groups, onExit });
}

/** Mounts the machine's root; a disk that is new gets its first content. */
async function mountRoot(stateDir: string, lab: Lab, machine: Machine, image: Image): Promise<string> {
  const disk = machine.disks.find(({ content }) => content === "image");
  if (disk === undefined) throw new LabError(`${machine.label} has no disk with an operating system to boot from.`);
  const root = join(paths.machine(stateDir, machine.id), "root");
  await mkdir(root, { recursive: true });
  const layer = await mountLayer(stateDir, disk);
  const upper = join(layer, "upper");
  const work = join(layer, "work");
  const seeded = join(layer, "seeded");
  await mkdir(upper, { recursive: true });
  await mkdir(work, { recursive: true });
  const options = `lowerdir=${image.tree},upperdir=${upper},workdir=${work}`;
  // An overlay needs a little room to be mounted writable, which a machine with a full disk does not.
  const reserve = join(layer, "reserve");
  await rm(reserve, { force: true });
  await run("mount", ["-t", "overlay", `nonet-lab-${lab.id}`, "-o", options, root]);
  await attempt("fallocate", ["--length", "1M", reserve]);
  if (!existsSync(seeded)) {
    const seed = join(paths.machine(stateDir, machine.id), "seed.tar");
    await packSeed(seed, machine, lab.isSmall ? "small" : "container", image);
    await run("tar", ["-xpf", seed, "-C", root]);
    await run("chmod", ["700", join(root, "root/.ssh")]);
    await rm(seed);
    await writeFile(seeded, "");
  }
  await runNetworkHelper(root, machine);
  // What Linode puts on a disk is there before the machine boots.
  await run("sync", ["--file-system", layer]);
  return root;
}

/** The disks beside the root, as `SOURCE:TARGET`, for hosts whose own kernel serves storage to containers. */
async function listRawDisks(stateDir: string, machine: Machine): Promise<string[]> {
  const mounts = [];
  for (const { id, sizeMb, slot } of machine.disks.filter(({ content }) => content === "raw"))
    mounts.push(`${await attachLoopDevice(join(paths.disk(stateDir, id), "raw.img"), sizeMb)}:/dev/${slot}`);
  return mounts;
}

/** Unmounts the root of a container that is off. */
export const stopOverlay = (stateDir: string, id: number): Promise<void> =>
  unmount(join(paths.machine(stateDir, id), "root"));

/** The container's own first process. */
export async function initPidOf(nspawn: ProcessRef): Promise<ProcessRef | null> {
  const [pid] = await childrenOf(nspawn.pid);
  return pid === undefined ? null : processRef(pid);
}

/** Asks systemd inside to shut down. */
export async function askToPowerOff(nspawn: ProcessRef): Promise<void> {
  const leader = await initPidOf(nspawn);
  if (leader !== null) signal(leader, powerOffSignal);
}

/** Cuts the power: the first process takes all others with it, then systemd-nspawn cleans up after itself. */
export async function killContainer(nspawn: ProcessRef): Promise<void> {
  const leader = await initPidOf(nspawn);
  if (leader !== null) signal(leader, "SIGKILL");
  if (await ended(nspawn, 5000)) return;
  signal(nspawn, "SIGKILL");
  await ended(nspawn, 5000);
}
