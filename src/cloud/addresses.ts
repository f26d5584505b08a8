import { allocateIPAddress, getLinodeIPs, getLinodes, removeIPAddress, shareAddresses } from "@linode/api-v4";
import type { KnownAddresses, NodeAddresses } from "#core/cluster/cloud.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinWithAnd } from "#core/util/format.ts";
import type { LinodeClient } from "./client.ts";
import { ignoreNotFound } from "./errors.ts";
import { readLinode } from "./jobs.ts";
import { addressesSchema, addressSchema, linodeSchema } from "./schemas.ts";

/**
 * Linode lists addresses by number, not by age, and marks none as the machine's own.
 * Recorded in linodego's `TestIPAddress_Instance_Delete`.
 */
async function listAddresses(client: LinodeClient, id: number) {
  const what = `read the addresses of Linode ${id}`;
  const { ipv4, ipv6 } = await client.call(what, addressesSchema, () => getLinodeIPs(id));
  return { assigned: ipv4.public, shared: ipv4.shared.map(({ address }) => address), slaac: ipv6?.slaac ?? null };
}

/** The addresses that machines with a tag of this one may take over. Nonet shares only floating ones. */
async function listSharedWithPeers(client: LinodeClient, id: number): Promise<string[]> {
  const { region, tags } = await readLinode(client, id);
  const what = `list the Linodes in ${region}`;
  const all = await client.all(what, linodeSchema, (params) => getLinodes(params, { region }));
  const peers = all.filter((other) => other.id !== id && other.tags.some((tag) => tags.includes(tag)));
  const lists = await Promise.all(peers.map((peer) => listAddresses(client, peer.id).catch(ignoreNotFound)));
  return lists.flatMap((list) => list?.shared ?? []);
}

function requireOne(id: number, purpose: string, all: readonly string[], candidates: readonly string[]): string {
  const [only, ...others] = candidates;
  if (only !== undefined && others.length === 0) return only;
  throw new OpsError({
    code: "cloud_ambiguous_address",
    message: `Linode ${id} has the addresses ${joinWithAnd(all.toSorted())}, and neither the inventory nor Linode says which is ${purpose}.`,
    state: "Its addresses are unchanged.",
    hint: "In Cloud Manager, on the Linode's Network tab, delete the addresses that were added and are not in use, or share the floating address with the other load balancer. Then run the same command again.",
  });
}

async function findOwn(client: LinodeClient, id: number, all: readonly string[], { own, floating }: KnownAddresses) {
  if (own !== undefined && all.includes(own)) return own;
  // A new machine may get the address that was the floating one of a deleted machine.
  const isNew = own === undefined && all.length === 1;
  const candidates = isNew ? all : all.filter((address) => address !== floating);
  if (candidates.length <= 1) return candidates[0];
  const shared = await listSharedWithPeers(client, id);
  const unshared = candidates.filter((address) => !shared.includes(address));
  return requireOne(id, "its own", candidates, unshared);
}

/** The specification allows an address without a gateway. Each recorded public one is in a /24, with its gateway at .1. */
function inferGateway({ address, prefix }: { readonly address: string; readonly prefix: number }): string {
  if (prefix === 24) return address.replace(/\d+$/, "1");
  throw new OpsError({
    code: "cloud_no_address",
    message: `Linode reports no gateway for the address ${address}/${prefix}.`,
    hint: "Ask Linode's support to correct that, then run the same command again.",
  });
}

/** See `Cloud.addresses`. */
export async function readAddresses(
  client: LinodeClient,
  id: number,
  known: KnownAddresses = {},
): Promise<NodeAddresses> {
  const { assigned, shared, slaac } = await listAddresses(client, id);
  const all = assigned.map(({ address }) => address);
  const own = await findOwn(client, id, all, known);
  const main = assigned.find(({ address }) => address === own);
  if (main === undefined)
    throw new OpsError({
      code: "cloud_no_address",
      message: `Linode ${id} has no public IPv4 address of its own.`,
      hint: "Add one in Cloud Manager.",
    });
  const reserved = assigned.flatMap((one) => (one.reserved === true ? one.address : []));
  return {
    ipv4: { address: main.address, gateway: main.gateway ?? inferGateway(main), prefix: main.prefix },
    ipv6: slaac === null ? null : { ...slaac, gateway: slaac.gateway ?? "fe80::1" },
    extra: all.filter((address) => address !== own).toSorted(),
    shared: shared.toSorted(),
    ...(reserved.length > 0 && { reserved }),
  };
}

/** See `Cloud.ensureExtraIpv4`. */
export async function ensureExtraIpv4(client: LinodeClient, id: number, known: KnownAddresses = {}): Promise<string> {
  const { ipv4, extra } = await readAddresses(client, id, known);
  if (extra.length === 0) return addIpv4(client, id, ipv4.address);
  if (known.floating !== undefined && extra.includes(known.floating)) return known.floating;
  const possible = extra.length === 1 ? extra : await listSharedWithPeers(client, id);
  const candidates = extra.filter((address) => possible.includes(address));
  return requireOne(id, "the floating one", extra, candidates);
}

/** Gives a machine that has only its own address one more. */
async function addIpv4(client: LinodeClient, id: number, own: string): Promise<string> {
  const listAdded = async () => (await listAddresses(client, id)).assigned.filter(({ address }) => address !== own);
  let requests = 0;
  const send = () => {
    requests += 1;
    return allocateIPAddress(id, { type: "ipv4", public: true });
  };
  // None of them is in use yet, so any will do.
  const find = async () => (await listAdded())[0] ?? null;
  const { address } = await client.call(`add an IPv4 address to Linode ${id}`, addressSchema, send, find);
  // A new address may take a moment to show on its Linode, and cannot be shared before.
  const added = await client.pollUntil(`the address ${address} to appear on Linode ${id}`, async (note) => {
    const shown = (await listAdded()).map((entry) => entry.address);
    note(`only ${joinWithAnd([own, ...shown.toSorted()])}`);
    return shown.includes(address) && shown;
  });
  if (requests === 1) return address;
  // So a request whose answer was lost may have bought one that did not show in time.
  for (const surplus of added.filter((other) => other !== address)) {
    const remove = () => removeIPAddress({ linodeID: id, address: surplus });
    await client.send(`remove the surplus address ${surplus} from Linode ${id}`, remove).catch(ignoreNotFound);
  }
  return address;
}

/** See `Cloud.shareIpv4`. */
export async function shareIpv4(client: LinodeClient, id: number, wanted: readonly string[]): Promise<void> {
  const { shared } = await listAddresses(client, id);
  if (wanted.every((address) => shared.includes(address))) return;
  // The list that is sent replaces the one that is there.
  const ips = [...new Set([...shared, ...wanted])];
  const { label } = await readLinode(client, id);
  await client.send(`share ${wanted.join(", ")} with ${label}`, () => shareAddresses({ linode_id: id, ips }));
  await client.pollUntil(`the shared addresses to appear on ${label}`, async (note) => {
    const now = (await listAddresses(client, id)).shared;
    note(now.length === 0 ? "no shared address" : `only ${joinWithAnd(now.toSorted())} as shared`);
    return wanted.every((address) => now.includes(address));
  });
}
