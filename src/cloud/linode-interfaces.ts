import { getLinodeInterfaces } from "@linode/api-v4";
import type { NodeSpec } from "#core/cluster/cloud.ts";
import { OpsError } from "#core/util/errors.ts";
import type { LinodeClient } from "./client.ts";
import { linodeInterfacesSchema, type LinodeResponse } from "./schemas.ts";

/** Whether the interfaces belong to a Linode itself, and no longer to its configurations. Nothing takes that back. */
export const hasLinodeInterfaces = ({ interface_generation: generation }: LinodeResponse): boolean =>
  generation === "linode";

/**
 * Checks that a Linode which somebody has upgraded to Linode Interfaces has those of the node, in the same order.
 * @throws OpsError `cloud_different_interfaces`
 */
export async function checkLinodeInterfaces(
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
      message: `The node's machine was upgraded to Linode Interfaces, and has these interfaces: ${found.join(", ") || "none"}.`,
      state: "The machine is powered off.",
      hint: `In Linode's Cloud Manager, under Network, give it a public interface first${network}, and try again.`,
    });
  }
}
