import { getLinodeInterfaces, getLinodeInterfacesSettings, updateLinodeInterfacesSettings } from "@linode/api-v4";
import type { NodeSpec } from "../core/cloud.ts";
import { OpsError } from "../core/errors.ts";
import type { LinodeClient } from "./client.ts";
import { interfaceSettingsSchema, linodeInterfacesSchema, type LinodeResponse } from "./schemas.ts";

/** Whether the interfaces belong to a Linode itself, and no longer to its configurations. Nothing takes that back. */
export const hasLinodeInterfaces = ({ interface_generation: generation }: LinodeResponse): boolean =>
  generation === "linode";

/**
 * Prepares a Linode that somebody has upgraded to Linode Interfaces for its boot: they must be those of the node, in the same
 * order, and Network Helper leaves the network files alone.
 * @throws OpsError `cloud_different_interfaces`
 */
export async function prepareLinodeInterfaces(
  client: LinodeClient,
  { id, label }: LinodeResponse,
  { vlan }: NodeSpec,
): Promise<void> {
  const what = `read the interfaces of ${label}`;
  const { interfaces } = await client.call(what, linodeInterfacesSchema, () => getLinodeInterfaces(id));
  const found = interfaces.map((one) => one.vlan?.vlan_label ?? (one.public === null ? "VPC" : "public"));
  const wanted = ["public", ...(vlan === null ? [] : [vlan.label])];
  if (found.join() !== wanted.join()) {
    const network = vlan === null ? "" : `, then one on the VLAN ${vlan.label} with the address ${vlan.ipamAddress}`;
    throw new OpsError({
      code: "cloud_different_interfaces",
      node: label,
      message: `Its machine was upgraded to Linode Interfaces, and has these interfaces: ${found.join(", ") || "none"}.`,
      state: "It is off.",
      hint: `In Linode's Cloud Manager, under Network, give it a public interface first${network}, and try again.`,
    });
  }
  const readSettings = () => getLinodeInterfacesSettings(id);
  const settings = await client.call(`read the network settings of ${label}`, interfaceSettingsSchema, readSettings);
  if (!settings.network_helper) return;
  const send = () => updateLinodeInterfacesSettings(id, { network_helper: false, default_route: {} });
  await client.call(`turn Network Helper off for ${label}`, interfaceSettingsSchema, send);
}
