import { getLinodeInterfacesSettings, updateLinodeConfig, updateLinodeInterfacesSettings } from "@linode/api-v4";
import type { LinodeClient } from "./client.ts";
import { bootHelpers, listConfigs } from "./disks.ts";
import { hasLinodeInterfaces } from "./linode-interfaces.ts";
import { configSchema, interfaceSettingsSchema, type LinodeResponse } from "./schemas.ts";

/**
 * Sets whether Linode writes the network files of a machine at its next boot. Only a new system needs that: it would otherwise use
 * DHCP, which hands out the lowest of a machine's addresses. Later it would replace Nonet's file, and put the floating address on lb1.
 * Sources: Linode's guides “Network Helper” and “Manual network configuration”. An update of a configuration keeps the fields that it
 * omits (linodego's recording `TestInstance_ConfigInterfaces_Update`).
 */
export async function switchNetworkHelper(client: LinodeClient, linode: LinodeResponse, state: "on" | "off") {
  const { id, label } = linode;
  const isOn = state === "on";
  const what = `turn Network Helper ${state} for ${label}`;
  if (hasLinodeInterfaces(linode)) {
    const settings = await client.call(what, interfaceSettingsSchema, () => getLinodeInterfacesSettings(id));
    if (settings.network_helper === isOn) return;
    await client.send(what, () => updateLinodeInterfacesSettings(id, { network_helper: isOn, default_route: {} }));
    return;
  }
  for (const config of await listConfigs(client, linode)) {
    if (config.helpers.network === isOn) continue;
    const helpers = { ...bootHelpers, network: isOn };
    await client.call(what, configSchema, () => updateLinodeConfig(id, config.id, { helpers }));
  }
}
