import { allocateIPAddress, getLinodeIPs, shareAddresses } from "@linode/api-v4";
import type { NodeAddresses } from "../core/cloud.ts";
import { OpsError } from "../core/errors.ts";
import type { LinodeClient } from "./client.ts";
import { readLinode } from "./jobs.ts";
import { addressesSchema, addressSchema } from "./schemas.ts";

/** See `Cloud.addresses`. */
export async function readAddresses(client: LinodeClient, id: number): Promise<NodeAddresses> {
  const what = `read the addresses of Linode ${id}`;
  const { ipv4, ipv6 } = await client.call(what, addressesSchema, () => getLinodeIPs(id));
  const [main, ...extra] = ipv4.public;
  if (main === undefined || main.gateway === null)
    throw new OpsError({
      code: "cloud_no_address",
      message: `Linode ${id} has no public IPv4 address.`,
      hint: "Add one in Cloud Manager.",
    });
  const slaac = ipv6?.slaac ?? null;
  return {
    ipv4: { address: main.address, gateway: main.gateway, prefix: main.prefix },
    ipv6: slaac === null ? null : { ...slaac, gateway: slaac.gateway ?? "fe80::1" },
    extra: extra.map((entry) => entry.address),
    shared: ipv4.shared.map((entry) => entry.address),
  };
}

/** See `Cloud.ensureExtraIpv4`. */
export async function ensureExtraIpv4(client: LinodeClient, id: number): Promise<string> {
  const find = async (): Promise<{ address: string } | null> => {
    const [address] = (await readAddresses(client, id)).extra;
    return address === undefined ? null : { address };
  };
  const existing = await find();
  if (existing !== null) return existing.address;
  const send = () => allocateIPAddress(id, { type: "ipv4", public: true });
  const what = `add an IPv4 address to Linode ${id}`;
  const { address } = await client.call(what, addressSchema, send, find);
  // A new address may take a moment to show on its Linode, and cannot be shared before.
  const shows = async () => (await readAddresses(client, id)).extra.includes(address) && address;
  return client.pollUntil(`the address ${address} to appear on Linode ${id}`, shows);
}

/** See `Cloud.shareIpv4`. */
export async function shareIpv4(client: LinodeClient, id: number, wanted: readonly string[]): Promise<void> {
  const { shared } = await readAddresses(client, id);
  if (wanted.every((address) => shared.includes(address))) return;
  // The list that is sent replaces the one that is there.
  const ips = [...new Set([...shared, ...wanted])];
  const { label } = await readLinode(client, id);
  await client.send(`share ${wanted.join(", ")} with ${label}`, () => shareAddresses({ linode_id: id, ips }));
  await client.pollUntil(`the shared addresses to appear on ${label}`, async () => {
    const now = (await readAddresses(client, id)).shared;
    return wanted.every((address) => now.includes(address));
  });
}
