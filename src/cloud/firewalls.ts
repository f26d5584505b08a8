import { getLinodeFirewalls } from "@linode/api-v4";
import { type LinodeClient, requestRaw } from "./client.ts";
import { firewallSchema } from "./schemas.ts";

/** See `Cloud.removeFirewalls`. */
export async function removeFirewalls(client: LinodeClient, id: number): Promise<string[]> {
  const what = `read the firewalls of Linode ${id}`;
  const found = await client.all(what, firewallSchema, (params) => getLinodeFirewalls(id, params));
  if (found.length === 0) return [];
  // The client package has no function for it.
  const send = () => requestRaw("PUT", `/linode/instances/${id}/firewalls`, { firewall_ids: [] });
  await client.send(`remove the firewalls of Linode ${id}`, send);
  return found.map(({ label }) => label);
}
