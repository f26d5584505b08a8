import { z } from "zod";
import { pathId, readBody } from "../body.ts";
import type { Routes } from "../context.ts";
import { badRequest } from "../errors.ts";
import { linodeEntity } from "../jobs.ts";
import { publicMac, vlanMac } from "../network.ts";
import type { InterfaceRecord, LinodeRecord } from "../state.ts";
import type { Store } from "../store.ts";

const upgrade = z.strictObject({ config_id: z.number().int().nullish(), dry_run: z.boolean().nullish() });
const settings = z.strictObject({ network_helper: z.boolean(), default_route: z.looseObject({}).optional() });

/** An interface that belongs to the Linode itself. */
function interfaceView(store: Store, linode: LinodeRecord, { id, purpose, label, ipamAddress }: InterfaceRecord) {
  const isPublic = purpose === "public";
  const addresses = store.addressesOf(linode.id).map((address, index) => ({ address, primary: index === 0 }));
  return {
    id,
    mac_address: isPublic ? publicMac(linode.id) : vlanMac(linode.id, label ?? ""),
    created: linode.updated,
    updated: linode.updated,
    version: 1,
    default_route: isPublic ? { ipv4: true, ipv6: true } : {},
    public: isPublic ? { ipv4: { addresses, shared: [] }, ipv6: { ranges: [], shared: [], slaac: [] } } : null,
    vlan: isPublic ? null : { vlan_label: label, ipam_address: ipamAddress },
    vpc: null,
  };
}

function settingsOf({ networkHelper, interfaces }: LinodeRecord) {
  const id = interfaces?.find(({ purpose }) => purpose === "public")?.id ?? null;
  const eligible = id === null ? [] : [id];
  return {
    network_helper: networkHelper,
    default_route: {
      ipv4_interface_id: id,
      ipv4_eligible_interface_ids: eligible,
      ipv6_interface_id: id,
      ipv6_eligible_interface_ids: eligible,
    },
  };
}

/** Linode Interfaces: a Linode gets them by an upgrade, which nothing takes back. */
export const interfaceRoutes: Routes = (app, { store, jobs }) => {
  /** Throws 400 for a Linode whose configurations have the interfaces. */
  const upgraded = (id: number): LinodeRecord & { interfaces: InterfaceRecord[] } => {
    const linode = store.linode(id);
    const { interfaces } = linode;
    if (interfaces === null) throw badRequest("This Linode does not use Linode Interfaces.");
    return Object.assign(linode, { interfaces });
  };
  app.post("/linode/instances/:id/upgrade-interfaces", async (c) => {
    const linode = store.linode(pathId(c, "id"));
    const asked = await readBody(c, upgrade);
    if (linode.interfaces !== null) throw badRequest("This Linode uses Linode Interfaces already.");
    const configs = store.configsOf(linode.id);
    const config = configs.find(({ id }) => id === (asked.config_id ?? linode.bootedConfig)) ?? configs[0];
    if (config === undefined) throw badRequest("There are no configs for this Linode.");
    const open = { purpose: "public", label: null, ipamAddress: null, primary: true } as const;
    const interfaces = config.interfaces.length > 0 ? config.interfaces : [{ id: store.nextId("interface"), ...open }];
    const isTrial = asked.dry_run ?? true;
    if (!isTrial) {
      linode.interfaces = interfaces;
      for (const one of configs) one.interfaces = [];
      jobs.note("linode_config_update", linodeEntity(linode));
    }
    const views = interfaces.map((entry) => interfaceView(store, linode, entry));
    return c.json({ config_id: config.id, dry_run: isTrial, interfaces: views });
  });
  app.get("/linode/instances/:id/interfaces", (c) => {
    const linode = upgraded(pathId(c, "id"));
    return c.json({ interfaces: linode.interfaces.map((entry) => interfaceView(store, linode, entry)) });
  });
  app.get("/linode/instances/:id/interfaces/settings", (c) => c.json(settingsOf(upgraded(pathId(c, "id")))));
  app.put("/linode/instances/:id/interfaces/settings", async (c) => {
    const linode = upgraded(pathId(c, "id"));
    linode.networkHelper = (await readBody(c, settings)).network_helper;
    return c.json(settingsOf(linode));
  });
};
