import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { askToPowerOff, startContainer, stopOverlay } from "./container.ts";
import { releaseDisk } from "./disks.ts";
import { offerAddress } from "./dnsmasq.ts";
import { applyPortFaults } from "./faults.ts";
import type { Hypervisor, Machine } from "./hypervisor.ts";
import { ensureImage, type Image } from "./images.ts";
import { paths, readMachine, writeMachine, type Lab } from "./lab.ts";
import { filterConnections, switchCardsOff, unplug } from "./network.ts";
import { cutPower } from "./power.ts";
import { chooseKind, type HostAbilities } from "./host-check.ts";
import { ended, isAlive } from "./process.ts";
import { systemById } from "./recipe.ts";
import { pressPower } from "./qmp.ts";
import type { Settings } from "./settings.ts";
import { LabError } from "./shell.ts";
import { removeUnusedDisk } from "./storage-stand-in/stand-in.ts";
import { runInUml } from "./uml/agent.ts";
import { startUml } from "./uml/machine.ts";
import { sockets, startVm } from "./vm.ts";

/** What real machines are made from. */
export interface MachineHost {
  readonly settings: Settings;
  readonly lab: Lab;
  readonly abilities: HostAbilities;
}

/**
 * Real machines: containers and virtual machines in the lab's networks. What was done to one machine is finished before
 * the next thing is done to it; different machines do not wait for each other.
 */
export function realMachines(room: MachineHost): Hypervisor {
  const { stateDir } = room.settings;
  const queues = new Map<number, Promise<unknown>>();
  const inTurn = <T>(id: number, task: () => Promise<T>): Promise<T> => {
    const before = queues.get(id) ?? Promise.resolve();
    const mine = before.then(task, task);
    queues.set(
      id,
      mine.catch(() => undefined),
    );
    return mine;
  };
  const isRunning = async (id: number) => isAlive((await readMachine(stateDir, id))?.process ?? null);
  // By its turn, the machine may have been booted again.
  const silenceIfOff = (machine: Machine) =>
    inTurn(machine.id, async () => {
      if (!(await isRunning(machine.id))) await switchCardsOff(room.lab.id, machine);
    });
  return {
    kind: "lab",
    boot: (machine) => inTurn(machine.id, () => boot(room, machine, () => void silenceIfOff(machine))),
    shutdown: (id, graceMs) => inTurn(id, () => shutdown(room, id, graceMs)),
    powerOff: (id) => inTurn(id, () => powerOff(room, id)),
    isRunning,
    setFirewall: (id, isClosed) =>
      inTurn(id, async () => {
        const record = await readMachine(stateDir, id);
        if (record !== null) await filterConnections(room.lab.id, record.machine, isClosed);
      }),
    setAddresses: (id, addresses) =>
      inTurn(id, async () => {
        const record = await readMachine(stateDir, id);
        if (record !== null) await offerAddress(stateDir, record.machine, addresses);
      }),
    deleteDisks: (ids) => deleteDisks(stateDir, ids),
    remove: (id) => inTurn(id, () => remove(room, id)),
  };
}

async function boot(room: MachineHost, machine: Machine, onContainerExit: () => void): Promise<void> {
  const { settings, lab, abilities } = room;
  const before = await readMachine(settings.stateDir, machine.id);
  if (isAlive(before?.process ?? null)) return;
  const dir = paths.machine(settings.stateDir, machine.id);
  await mkdir(dir, { recursive: true, mode: 0o700 });
  const sized = withRootSize(machine, settings.rootDiskMb);
  const image = await imageOf(settings, machine);
  const kind = chooseKind(sized, settings.nodes, abilities);
  // Written before the start as well, so that whatever a killed lab leaves half-made is on record.
  await writeMachine(settings.stateDir, { machine: sized, kind, process: null });
  const addresses = machine.interfaces.flatMap((card) => (card.purpose === "public" ? card.ipv4 : []));
  await offerAddress(settings.stateDir, machine, addresses);
  const start = {
    container: () => startContainer(settings.stateDir, lab, sized, image, onContainerExit),
    vm: () => startVm(settings, lab, sized, image, abilities.accelerator),
    uml: () => startUml(settings, lab, sized, image),
  };
  const process = await start[kind]();
  await writeMachine(settings.stateDir, { machine: sized, kind, process });
  await applyPortFaults(settings.stateDir, lab, sized);
}

/** What a machine's system is a copy of; built now when no machine had it before, which takes minutes. */
async function imageOf(settings: Settings, machine: Machine): Promise<Image> {
  const id = machine.disks.find(({ content }) => content === "image")?.image ?? null;
  if (id === null) throw new LabError(`${machine.label} has no disk with an operating system to boot from.`);
  return ensureImage(settings, systemById(id), (line) => void process.stdout.write(`${line}\n`));
}

/** No root disk is larger than that of the image, so that "full" comes soon enough to be tried. */
function withRootSize(machine: Machine, limit: number): Machine {
  const disks = machine.disks.map((disk) =>
    disk.content === "image" ? { ...disk, sizeMb: Math.min(disk.sizeMb, limit) } : disk,
  );
  return { ...machine, disks };
}

async function shutdown(room: MachineHost, id: number, graceMs: number): Promise<void> {
  const record = await readMachine(room.settings.stateDir, id);
  const process = record?.process ?? null;
  if (record === null || process === null || !isAlive(process)) return;
  const dir = paths.machine(room.settings.stateDir, id);
  const ask = {
    container: () => askToPowerOff(process),
    vm: () => pressPower(join(dir, sockets.control)),
    uml: () => runInUml(dir, process, ["systemctl", "poweroff"]),
  };
  // A machine that does not answer any more loses its power below.
  void ask[record.kind]().catch(() => undefined);
  await ended(process, graceMs);
  await powerOff(room, id);
}

async function powerOff(room: MachineHost, id: number): Promise<void> {
  const record = await readMachine(room.settings.stateDir, id);
  if (record !== null) await cutPower(room.settings.stateDir, room.lab.id, record);
  await stopOverlay(room.settings.stateDir, id);
}

async function remove(room: MachineHost, id: number): Promise<void> {
  const { stateDir } = room.settings;
  const record = await readMachine(stateDir, id);
  if (record === null) return;
  if (isAlive(record.process))
    throw new LabError(`${record.machine.label} is running; switch it off before it is removed.`);
  await stopOverlay(stateDir, id);
  await unplug(room.lab.id, record.machine);
  await offerAddress(stateDir, record.machine, []);
  await rm(paths.machine(stateDir, id), { recursive: true, force: true });
  await removeUnusedDisk(stateDir, record.machine);
}

async function deleteDisks(stateDir: string, ids: readonly number[]): Promise<void> {
  for (const id of ids) {
    await releaseDisk(stateDir, id);
    await rm(paths.disk(stateDir, id), { recursive: true, force: true });
  }
}
