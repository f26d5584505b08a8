import { randomBytes } from "node:crypto";
import {
  createLinodeConfig,
  createLinodeDisk,
  getLinodeConfigs,
  getLinodeDisks,
  resizeLinodeDisk,
  updateLinodeConfig,
  type LinodeDiskCreationData,
} from "@linode/api-v4";
import type { z } from "zod";
import { smallestRootMb, swapMb, type NodeSpec } from "#core/cluster/cloud.ts";
import { OpsError } from "#core/util/errors.ts";
import type { LinodeClient } from "./client.ts";
import { checkDiskCreation, runJob } from "./jobs.ts";
import { hasLinodeInterfaces, checkLinodeInterfaces } from "./linode-interfaces.ts";
import { configSchema, diskSchema, type DiskResponse, type LinodeResponse } from "./schemas.ts";

type Config = z.infer<typeof configSchema>;

/** What is left of the plan's disk for the root disk. Throws when that is too little. */
export function rootSizeMb(planDiskMb: number, spec: NodeSpec): number {
  const left = planDiskMb - swapMb - (spec.dataDiskMb ?? 0);
  if (left >= smallestRootMb) return left;
  throw new OpsError({
    code: "cloud_disk_too_small",
    message: `The data disk of ${spec.dataDiskMb ?? 0} MB leaves ${left} MB for the system on the plan ${spec.type}.`,
    node: spec.label,
    hint: "Choose a smaller data disk or a larger plan.",
  });
}

/** All disks of a Linode. */
export async function listDisks(client: LinodeClient, id: number): Promise<DiskResponse[]> {
  return client.all(`list the disks of Linode ${id}`, diskSchema, (params) => getLinodeDisks(id, params));
}

/** Whether it is the disk beside the system, on which Linode knows no file system. */
export const isDataDisk = ({ filesystem }: DiskResponse): boolean => filesystem === "raw";

const describeDisk = (disk: DiskResponse | null): string =>
  disk === null ? "no such disk" : `it as ${disk.status}, with ${disk.size} MB`;

async function ensureDisk(client: LinodeClient, linode: LinodeResponse, disk: LinodeDiskCreationData): Promise<number> {
  const find = async (): Promise<DiskResponse | null> =>
    (await listDisks(client, linode.id)).find((candidate) => candidate.label === disk.label) ?? null;
  const create = (): Promise<DiskResponse> => {
    client.context.report(`creating the disk ${disk.label}`);
    const what = `create the disk ${disk.label} of ${linode.label}`;
    return client.call(what, diskSchema, () => createLinodeDisk(linode.id, disk), find);
  };
  const ordered = (await find()) ?? (await create());
  // By the list: a disk that was just created is not found by its id.
  const ready = await client.pollUntil(`the disk ${disk.label} of ${linode.label} to become ready`, async (note) => {
    const seen = await find();
    if (seen?.status === "ready") return seen;
    note(describeDisk(seen));
    await checkDiskCreation(client, linode, ordered);
    return null;
  });
  return ready.id;
}

/** Resizes a disk of a Linode that is off. */
export async function resizeDisk(client: LinodeClient, { id, label }: LinodeResponse, diskId: number, size: number) {
  const reached = async (): Promise<boolean> =>
    (await listDisks(client, id)).some((disk) => disk.id === diskId && disk.size === size);
  const send = async () => ((await reached()) ? null : resizeLinodeDisk(id, diskId, size));
  const start = () => client.send(`resize a disk of ${label}`, send);
  await runJob(client, { id, label, action: "disk_resize", start, reached });
}

/** The public interface, and the VLAN if the node is on one. */
export function interfacesOf(spec: NodeSpec) {
  const open = { purpose: "public" as const };
  if (spec.vlan === null) return [open];
  return [open, { purpose: "vlan" as const, label: spec.vlan.label, ipam_address: spec.vlan.ipamAddress }];
}

function device(id: number) {
  return { disk_id: id, volume_id: null };
}

/** Random and never used: people log in with keys. */
export function randomPassword(): string {
  return `${randomBytes(32).toString("base64url")}aA1!`;
}

/** The helpers of a configuration, except Network Helper. */
export const bootHelpers = { distro: true, modules_dep: true, devtmpfs_automount: true, updatedb_disabled: true };

/** What a configuration says of the network. Linode refuses interfaces there once it has Linode Interfaces. */
function networkOf(linode: LinodeResponse, spec: NodeSpec) {
  if (hasLinodeInterfaces(linode)) return { helpers: bootHelpers };
  return { helpers: { ...bootHelpers, network: true }, interfaces: interfacesOf(spec) };
}

export const listConfigs = (client: LinodeClient, { id, label }: LinodeResponse): Promise<Config[]> =>
  client.all(`list the configurations of ${label}`, configSchema, (params) => getLinodeConfigs(id, params));

async function makeDisks(client: LinodeClient, linode: LinodeResponse, spec: NodeSpec) {
  const root: LinodeDiskCreationData = {
    label: "root",
    size: rootSizeMb(linode.specs.disk, spec),
    image: spec.image,
    authorized_keys: [...spec.authorizedKeys],
    // The package refuses an image disk without one.
    root_pass: randomPassword(),
  };
  const sda = await ensureDisk(client, linode, root);
  const sdb = await ensureDisk(client, linode, { label: "swap", size: swapMb, filesystem: "swap" });
  if (spec.dataDiskMb === null) return { sda: device(sda), sdb: device(sdb) };
  return { sda: device(sda), sdb: device(sdb), sdc: device(await dataDisk(client, linode, spec.dataDiskMb)) };
}

async function dataDisk(client: LinodeClient, linode: LinodeResponse, size: number) {
  return ensureDisk(client, linode, { label: "data", size, filesystem: "raw" });
}

/** Makes room for the data disk beside the root disk of an image deploy, which takes all there is, and adds it. */
async function addDataDisk(client: LinodeClient, linode: LinodeResponse, config: Config, spec: NodeSpec, size: number) {
  const { devices } = config;
  const wanted = rootSizeMb(linode.specs.disk, spec);
  const root = (await listDisks(client, linode.id)).find((disk) => disk.id === devices.sda?.disk_id);
  if (root !== undefined && root.size > wanted) await resizeDisk(client, linode, root.id, wanted);
  const ids = [devices.sda?.disk_id, devices.sdb?.disk_id, await dataDisk(client, linode, size)];
  const [sda, sdb, sdc] = ids.map((id) => (id == null ? null : device(id)));
  return { sda: sda ?? null, sdb: sdb ?? null, sdc: sdc ?? null };
}

/** Whether a configuration is as Nonet wants it: the VLAN is there, the data disk too. */
function isComplete({ interfaces, devices }: Config, spec: NodeSpec): boolean {
  const words = (all: readonly { readonly purpose: string; readonly label?: string | null | undefined }[]) =>
    all.map(({ purpose, label }) => `${purpose} ${label ?? ""}`).join();
  const hasData = spec.dataDiskMb === null || devices.sdc?.disk_id != null;
  if (interfaces === null) return hasData;
  return hasData && words(interfaces) === words(interfacesOf(spec));
}

/**
 * Makes what a Linode that is off still lacks before it can boot: disks and a configuration where there is none; in the one
 * that an image deploy made, what such a deploy does not know. Keeps what is there.
 */
export async function completeDisks(client: LinodeClient, linode: LinodeResponse, spec: NodeSpec): Promise<void> {
  const what = `prepare ${spec.label} for its first boot`;
  if (hasLinodeInterfaces(linode)) await checkLinodeInterfaces(client, linode, spec);
  const list = () => listConfigs(client, linode);
  const [existing] = await list();
  if (existing !== undefined) {
    if (isComplete(existing, spec)) return;
    const size = spec.dataDiskMb;
    const devices = size === null ? {} : { devices: await addDataDisk(client, linode, existing, spec, size) };
    const wanted = { ...networkOf(linode, spec), ...devices };
    await client.call(what, configSchema, () => updateLinodeConfig(linode.id, existing.id, wanted));
    return;
  }
  const config = {
    label: "boot",
    devices: await makeDisks(client, linode, spec),
    // Without one the API takes its own kernel, which may lack DRBD.
    kernel: "linode/grub2",
    root_device: "/dev/sda",
    initrd: null,
    ...networkOf(linode, spec),
  };
  const found = async () => (await list())[0] ?? null;
  await client.call(what, configSchema, () => createLinodeConfig(linode.id, config), found);
}
