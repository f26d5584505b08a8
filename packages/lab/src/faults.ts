import { readFile } from "node:fs/promises";
import { z } from "zod";
import { defaultRegions } from "./api/catalog.ts";
import { outageKinds, type Outage } from "./api/context.ts";
import { delayPorts } from "./delay.ts";
import { runInside } from "./guest.ts";
import type { Machine } from "./hypervisor.ts";
import { paths, readLab, readMachines, writeAtomically, type Lab, type MachineRecord, names } from "./lab.ts";
import { setPorts, uplink } from "./network.ts";
import { cutPower } from "./power.ts";
import { cutOffRegions } from "./regions.ts";
import { LabError, type Outcome, run } from "./shell.ts";
import { withLock } from "./process.ts";

const nodeFault = z.object({
  isolated: z.boolean().default(false),
  vlanLost: z.boolean().default(false),
  slow: z.object({ ms: z.number(), loss: z.number() }).nullable().default(null),
});

/** What Linode does to a host (its API's words). */
export const maintenanceTypes = ["reboot", "cold_migration", "live_migration"] as const;
type MaintenanceType = (typeof maintenanceTypes)[number];

/** `faults.json`: the API reads all but `nodes` at each request; `nodes` is by machine id. */
const faultsFile = z.object({
  api: z.enum(["down", "closed", "429"]).nullable().default(null),
  soldOut: z.boolean().default(false),
  maxLinodes: z.number().nullable().default(null),
  addressTicket: z.boolean().default(false),
  image: z.enum(["missing", "deprecated"]).nullable().default(null),
  linodeInterfacesOnly: z.boolean().default(false),
  closedRegions: z.array(z.string()).default([]),
  maxPlacementGroups: z.number().nullable().default(null),
  restrictedUser: z.enum(["may-create", "may-not-create"]).nullable().default(null),
  prices: z.enum(["hourly", "none"]).nullable().default(null),
  slowSeconds: z.number().default(0),
  tokensEndAt: z.number().nullable().default(null),
  poweredOff: z.array(z.number()).default([]),
  stopped: z.array(z.number()).default([]),
  unreachable: z.array(z.number()).default([]),
  outages: z.record(z.string(), z.enum(outageKinds)).default({}),
  maintenance: z.array(z.object({ id: z.number(), type: z.enum(maintenanceTypes), at: z.number() })).default([]),
  nodes: z.record(z.string(), nodeFault).default({}),
});
type FaultsFile = z.infer<typeof faultsFile>;

async function read(stateDir: string): Promise<FaultsFile> {
  const text = await readFile(paths.faults(stateDir), "utf8").catch(() => "{}");
  return faultsFile.parse(JSON.parse(text));
}

/** Holds a lock, because several commands may change the file at once. */
async function change(
  stateDir: string,
  how: (faults: FaultsFile) => Partial<FaultsFile> | Promise<Partial<FaultsFile>>,
): Promise<void> {
  const file = paths.faults(stateDir);
  await withLock(
    `${file}.lock`,
    () => undefined,
    async () => {
      const before = await read(stateDir);
      await writeAtomically(file, JSON.stringify({ ...before, ...(await how(before)) }, null, 2));
    },
  );
}

/** Faults of the API itself, and what it refuses the account. */
type ApiFaults = Omit<FaultsFile, "poweredOff" | "stopped" | "unreachable" | "outages" | "maintenance" | "nodes">;

/** Gives the API these faults; whatever is left out is well again. */
export async function faultApi(stateDir: string, faults: Partial<ApiFaults>): Promise<void> {
  await change(stateDir, ({ poweredOff, stopped, unreachable, outages, maintenance, nodes }) => ({
    ...faultsFile.parse({ poweredOff, stopped, unreachable, outages, maintenance, nodes }),
    ...faults,
  }));
}

/** Announces maintenance of a machine's host at a moment (milliseconds since 1970), or takes it back. */
export async function announceMaintenance(
  stateDir: string,
  { id }: Pick<Machine, "id">,
  planned: { readonly type: MaintenanceType; readonly at: number } | null,
): Promise<void> {
  await change(stateDir, ({ maintenance }) => ({
    maintenance: [...maintenance.filter((one) => one.id !== id), ...(planned === null ? [] : [{ id, ...planned }])],
  }));
}

/** Cuts the power; the API's watchdog leaves the machine off until `heal`. */
export async function faultPowerOff(stateDir: string, lab: Lab, record: MachineRecord): Promise<void> {
  const { id } = record.machine;
  await change(stateDir, ({ poweredOff }) => ({ poweredOff: [...new Set([...poweredOff, id])] }));
  await cutPower(stateDir, lab.id, record);
}

/** Takes the host of a machine down: its power is cut, and the API neither boots nor shuts it down until `heal`. */
export async function faultHost(stateDir: string, lab: Lab, record: MachineRecord): Promise<void> {
  const { id } = record.machine;
  await change(stateDir, ({ stopped }) => ({ stopped: [...new Set([...stopped, id])] }));
  await cutPower(stateDir, lab.id, record);
}

/** Pulls all network cables of a machine, also after it is booted again, until `heal`. */
export async function faultIsolate(stateDir: string, lab: Lab, { machine }: MachineRecord): Promise<void> {
  await setNode(stateDir, machine, { isolated: true });
  await applyPortFaults(stateDir, lab, machine);
}

/** Pulls the cable of a machine's VLAN card alone, also after it is booted again, until `heal`. */
export async function faultVlan(stateDir: string, lab: Lab, { machine }: MachineRecord): Promise<void> {
  if (!machine.interfaces.some(({ purpose }) => purpose === "vlan"))
    throw new LabError(`${machine.label} is on no VLAN.`);
  await setNode(stateDir, machine, { vlanLost: true });
  await applyPortFaults(stateDir, lab, machine);
}

/**
 * Takes the network from the host of a machine: the machine runs on without it, and its jobs wait in the API until `heal`,
 * which goes on calling it `running`.
 */
export async function faultHostNetwork(stateDir: string, lab: Lab, record: MachineRecord): Promise<void> {
  const { id } = record.machine;
  await change(stateDir, ({ unreachable }) => ({ unreachable: [...new Set([...unreachable, id])] }));
  await faultIsolate(stateDir, lab, record);
}

/** Upgrades a machine to Linode Interfaces, as a click in Cloud Manager does. Nothing takes that back, not even `heal`. */
export async function upgradeInterfaces(stateDir: string, lab: Lab, { machine }: MachineRecord): Promise<void> {
  const token = await readFile(paths.token(stateDir), "utf8");
  const answer = await fetch(`${lab.apiUrl ?? ""}/v4/linode/instances/${String(machine.id)}/upgrade-interfaces`, {
    method: "POST",
    headers: { authorization: `Bearer ${token}`, "content-type": "application/json" },
    body: JSON.stringify({ dry_run: false }),
  });
  if (!answer.ok) throw new LabError(`The API refused to upgrade ${machine.label}: ${await answer.text()}`);
}

/** Delays every packet of a machine by `ms` milliseconds on its way in and out, and loses `loss` percent each way. */
export async function faultSlow(
  stateDir: string,
  lab: Lab,
  { machine }: MachineRecord,
  slow: { ms: number; loss: number },
): Promise<void> {
  await setNode(stateDir, machine, { slow });
  await applyPortFaults(stateDir, lab, machine);
}

const fillScript = `n=0
for size in 1G 100M 10M 1M 100K 4K; do
  while fallocate -l $size /var/tmp/lab-fill.$n 2>/dev/null; do n=$((n + 1)); done
  rm -f /var/tmp/lab-fill.$n
done
df -h / | tail -1`;

/** Fills the root file system to the last block. Answers with what `df` says of it. */
export async function faultFillDisk(stateDir: string, record: MachineRecord): Promise<string> {
  const outcome = await runInside(stateDir, record, ["sh", "-c", fillScript]);
  if (outcome.code === 0) return outcome.stdout.trim();
  throw new LabError(`The disk of ${record.machine.label} could not be filled: ${outcome.stderr.trim()}`);
}

/** Takes `faultFillDisk` back. Throws `LabError` when the machine is off. */
export async function freeDisk(stateDir: string, record: MachineRecord): Promise<void> {
  await runInside(stateDir, record, ["sh", "-c", "rm -f /var/tmp/lab-fill.*"]);
}

/** What serves logins, pages and jobs. Pacemaker and the databases go on, as with a disk that answers nobody new. */
const hangingPrograms = "^(sshd|sshd-session|nginx|php-fpm.*|cron|nrpe)$";

const signal = (stateDir: string, record: MachineRecord, name: "STOP" | "CONT"): Promise<Outcome> =>
  runInside(stateDir, record, ["pkill", `-${name}`, hangingPrograms]);

/** Lets a machine hang: it takes connections and says nothing, while its peer still sees it. */
export async function faultHang(stateDir: string, record: MachineRecord): Promise<void> {
  const { code } = await signal(stateDir, record, "STOP");
  if (code !== 0) throw new LabError(`Nothing on ${record.machine.label} could be stopped.`);
}

/** `$1` is the package. With ~ at its end a version is only just older, so other packages still accept it. */
const outdateScript = `set -e
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
chmod 0755 .
apt-get -qq update >/dev/null
apt-get -qq download "$1" >/dev/null
dpkg-deb --raw-extract "$1"_*.deb tree
sed -i 's/^Version: .*/&~/' tree/DEBIAN/control
dpkg-deb --build tree old.deb >/dev/null
dpkg --force-downgrade --force-confold -i old.deb >/dev/null
dpkg-query --show "$1"`;

/** Installs an older version of a package than the mirror has, so that an update waits. Answers with name and version. */
export async function faultOutdated(stateDir: string, record: MachineRecord, name: string): Promise<string> {
  const outcome = await runInside(stateDir, record, ["sh", "-c", outdateScript, "sh", name]);
  if (outcome.code === 0) return outcome.stdout.trim().replace("\t", " ");
  throw new LabError(`${name} of ${record.machine.label} could not be made older: ${outcome.stderr.trim()}`);
}

/** Takes back every fault of a machine. A machine that is off stays off: booting it is the API's to do. */
export async function heal(stateDir: string, lab: Lab, record: MachineRecord, running: boolean): Promise<void> {
  const { machine } = record;
  await setNode(stateDir, machine, { isolated: false, vlanLost: false, slow: null });
  const others = (ids: readonly number[]) => ids.filter((id) => id !== machine.id);
  await change(stateDir, ({ poweredOff, stopped, unreachable }) => ({
    poweredOff: others(poweredOff),
    stopped: others(stopped),
    unreachable: others(unreachable),
  }));
  if (!running) return;
  await applyPortFaults(stateDir, lab, machine);
  await signal(stateDir, record, "CONT");
  await freeDisk(stateDir, record);
}

async function setNode(stateDir: string, machine: Machine, fault: Partial<z.infer<typeof nodeFault>>): Promise<void> {
  const id = String(machine.id);
  await change(stateDir, ({ nodes }) => ({
    nodes: { ...nodes, [id]: nodeFault.parse({ ...nodes[id], ...fault }) },
  }));
}

/** Brings the ports of a machine into the state that its faults ask for. */
export async function applyPortFaults(stateDir: string, lab: Lab, machine: Machine): Promise<void> {
  const { isolated, vlanLost, slow } = nodeFault.parse((await read(stateDir)).nodes[String(machine.id)] ?? {});
  await delayPorts(stateDir, lab, machine, slow);
  await setPorts(lab.id, machine, ({ purpose }) => !isolated && !(vlanLost && purpose === "vlan"));
}

/** Cuts the bot off from all nodes, or connects it again. They go on reaching one another. */
export async function faultBot(lab: Lab, isOffline: boolean): Promise<void> {
  const address = `${uplink(lab.net).operator}/32`;
  await run("ip", [
    "-n",
    names.router(lab.id),
    "route",
    ...(isOffline ? ["replace", "blackhole"] : ["flush"]),
    address,
  ]);
}

/**
 * Takes the `power` of a whole region, or has it `cut` off while its machines go on reaching one another, until `healRegion`.
 * `stateDir` may also be that of an API with simulated machines, which lose their power at its next request or watchdog round.
 * Throws `LabError` for an unknown region.
 */
export async function faultRegion(stateDir: string, region: string, outage: Outage): Promise<void> {
  const lab = await readLab(stateDir);
  if (outage === "power" && lab !== null) {
    // The cut silences all machines at the same moment, and keeps the watchdog from booting those that are off first.
    await setOutage(stateDir, region, "cut");
    const records = (await readMachines(stateDir)).filter(({ machine }) => machine.region === region);
    await Promise.all(records.map((record) => cutPower(stateDir, lab.id, record)));
  }
  await setOutage(stateDir, region, outage);
}

/** Ends the outage of a region; the API's watchdog boots the machines that lost their power. Faults of single machines stay. */
export async function healRegion(stateDir: string, region: string): Promise<void> {
  await setOutage(stateDir, region, null);
}

async function setOutage(stateDir: string, region: string, outage: Outage | null): Promise<void> {
  const known = defaultRegions.map(({ id }) => id);
  if (!known.includes(region))
    throw new LabError(`There is no region "${region}" in the lab. Known: ${known.join(", ")}.`);
  const lab = await readLab(stateDir);
  await change(stateDir, async ({ outages: { [region]: _ended, ...others } }) => {
    const outages = outage === null ? others : { ...others, [region]: outage };
    if (lab !== null) await cutOffRegions(lab, Object.keys(outages));
    return { outages };
  });
}
