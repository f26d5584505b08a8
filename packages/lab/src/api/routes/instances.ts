import { z } from "zod";
import { checkInterfaces, interfacesSchema } from "../interfaces.ts";
import { labelSchema, pathId, readBody, tagsSchema } from "../body.ts";
import { regionById } from "../catalog.ts";
import type { ApiContext, Routes } from "../context.ts";
import { checkDeploy, deployImage, loginFields, metadata, planById, writeDisks } from "../deploy.ts";
import { ApiError, badRequest, forbidden, notFound } from "../errors.ts";
import { linodeEntity } from "../jobs.ts";
import type { Progress } from "../jobs.ts";
import { allocateIpv4, chooseHost } from "../network.ts";
import { paginate } from "../paging.ts";
import { checkRoom } from "./placement.ts";
import type { LinodeRecord } from "../state.ts";
import { now } from "../store.ts";
import { imageEntity } from "../catalog-views.ts";
import { linodeView } from "../views.ts";
import { newFirewall } from "./firewalls.ts";
import { requireUnlocked } from "./locks.ts";
import { requireHost } from "./power.ts";
import { removeLinode } from "./remove.ts";

const filterable = [
  "id",
  "label",
  "tags",
  "region",
  "image",
  "type",
  "status",
  "group",
  "ipv4",
  "host_uuid",
  "created",
];

const maintenancePolicy = z
  .string()
  .refine(
    (slug): slug is "linode/migrate" | "linode/power_off_on" =>
      slug === "linode/migrate" || slug === "linode/power_off_on",
    "Unsupported maintenance policy slug format.",
  );

const createBody = z.strictObject({
  ...loginFields,
  region: z.string(),
  type: z.string(),
  label: labelSchema.optional(),
  image: z.string().nullish(),
  booted: z.boolean().optional(),
  tags: tagsSchema.optional(),
  group: z.string().optional(),
  private_ip: z.literal(false, { error: "The lab has no private addresses" }).optional(),
  // Newer than the specification; recorded in TestInstance_TestCreateLinodeWithKernelAndBootSizeThenAddDiskAndRebuild.
  boot_size: z.number().int().positive().optional(),
  swap_size: z.number().int().min(0).optional(),
  backups_enabled: z.literal(false, { error: "The lab has no backups" }).optional(),
  metadata,
  interfaces: interfacesSchema,
  interface_generation: z.literal("legacy_config", { error: "The lab has no Linode interfaces" }).optional(),
  firewall_id: newFirewall,
  placement_group: z.strictObject({ id: z.number().int(), compliant_only: z.boolean().optional() }).optional(),
  disk_encryption: z.enum(["enabled", "disabled"]).optional(),
  maintenance_policy: maintenancePolicy.optional(),
});

const updateBody = z.strictObject({
  label: labelSchema.optional(),
  tags: tagsSchema.optional(),
  group: z.string().optional(),
  watchdog_enabled: z.boolean().optional(),
  alerts: z.record(z.enum(["cpu", "io", "network_in", "network_out", "transfer_quota"]), z.number()).optional(),
  maintenance_policy: maintenancePolicy.optional(),
});

function requireFreeLabel(context: ApiContext, label: string, except?: LinodeRecord): void {
  if (context.store.state.linodes.some((linode) => linode !== except && linode.label === label))
    throw badRequest("Label must be unique among your linodes", "label");
}

function rememberTags(context: ApiContext, tags: readonly string[]): void {
  const known = context.store.state.tags;
  for (const tag of tags) if (!known.includes(tag)) known.push(tag);
}

function newLinode(context: ApiContext, body: z.infer<typeof createBody>): LinodeRecord {
  const { store } = context;
  const id = store.nextId("linode");
  const time = now();
  const placementGroup = body.placement_group?.id ?? null;
  rememberTags(context, body.tags ?? []);
  return {
    id,
    label: body.label ?? `linode${String(id)}`,
    region: body.region,
    type: body.type,
    image: null,
    group: body.group ?? "",
    tags: body.tags ?? [],
    status: "provisioning",
    wanted: false,
    hostUuid: chooseHost(store, body.region, placementGroup),
    userData: body.metadata,
    watchdogEnabled: true,
    placementGroup,
    firewall: body.firewall_id,
    interfaces: null,
    networkHelper: true,
    maintenancePolicy: body.maintenance_policy ?? "linode/migrate",
    alerts: { cpu: planById(body.type).vcpus * 90, network_in: 10, network_out: 10, transfer_quota: 80, io: 10_000 },
    bootedConfig: null,
    lassieBoots: [],
    created: time,
    updated: time,
  };
}

/** Throws when the region has none left of any plan, as public issues of 2024 and 2026 quote it. */
export function requireStock({ faults }: ApiContext): void {
  if (!faults().soldOut) return;
  const reason =
    "The Linode plan you chose is not currently available in the selected region. Please select another region or plan type, or contact Support for assistance.";
  throw new ApiError(403, [{ reason }]);
}

/** Throws where the account gets no further Linode. */
function requireSupply(context: ApiContext, region: string): void {
  const { faults, store } = context;
  const { maxLinodes, linodeInterfacesOnly, closedRegions, restrictedUser, outages } = faults();
  if (restrictedUser === "may-not-create") throw forbidden();
  // In the lab's own words, because nobody has published Linode's.
  if (closedRegions.includes(region)) throw badRequest(`${region} is unavailable to your account.`, "region");
  if (region in outages) throw badRequest(`${region} has an outage.`, "region");
  if (linodeInterfacesOnly)
    throw badRequest("Only Linode Interfaces are allowed for new Linodes.", "interface_generation");
  requireStock(context);
  if (maxLinodes !== null && store.state.linodes.length >= maxLinodes) {
    throw badRequest(
      "You've reached a limit for the number of active services on your account. Please contact Support to request an increase and provide the total number of services you may need.",
    );
  }
}

function create(context: ApiContext, body: z.infer<typeof createBody>): LinodeRecord {
  const region = regionById(context.regions, body.region);
  const plan = planById(body.type);
  const image = body.image ?? null;
  if (body.label !== undefined) requireFreeLabel(context, body.label);
  requireSupply(context, region.id);
  if (image !== null) checkDeploy(context, image, body);
  if (image === null && body.booted === true) throw badRequest("Linode cannot be booted without a disk.", "booted");
  if (body.placement_group !== undefined) checkRoom(context, body.placement_group.id, region.id, plan.id);
  const swapMb = body.swap_size ?? 512;
  if (swapMb >= plan.disk) throw badRequest("Insufficient storage space for the swap disk.", "swap_size");
  const rootMb = body.boot_size ?? plan.disk - swapMb;
  // In the lab's own words, because nobody has published Linode's.
  if (rootMb + swapMb > plan.disk) throw badRequest("Insufficient storage space for the boot disk.", "boot_size");
  checkInterfaces(context, region.id, body.interfaces);
  const linode = newLinode(context, body);
  allocateIpv4(context.store, region, linode.id);
  context.store.state.linodes.push(linode);
  if (image === null) {
    context.jobs.note("linode_create", linodeEntity(linode));
    linode.status = "offline";
    return linode;
  }
  const config = deployImage(context, linode, { ...body, image, rootMb, swapMb, interfaces: body.interfaces });
  const deploy = {
    action: "linode_create",
    secondary: imageEntity(image),
    work: (progress: Progress) => writeDisks(context, linode, progress),
  };
  const boot = context.power.bootJob(linode, config);
  context.jobs.start(linode, deploy, ...(body.booted === false ? [] : [boot]));
  return linode;
}

/** Linodes: create, list, get, update, delete. */
export const instanceRoutes: Routes = (app, context) => {
  const view = (linode: LinodeRecord) => {
    const shown = linodeView(context.store, regionById(context.regions, linode.region), linode);
    return context.faults().stopped.includes(linode.id) ? { ...shown, status: "stopped" } : shown;
  };
  app.get("/linode/instances", async (c) => {
    await Promise.all(context.store.state.linodes.map((linode) => context.power.refresh(linode)));
    const all = context.store.state.linodes.map(view);
    return c.json(paginate(all, c.req.query(), c.req.header("X-Filter"), filterable));
  });
  app.post("/linode/instances", async (c) => {
    const linode = create(context, await readBody(c, createBody));
    return c.json({ ...view(linode), status: "provisioning" });
  });
  app.get("/linode/instances/:id", async (c) => {
    const linode = context.store.linode(pathId(c, "id"));
    await context.power.refresh(linode);
    return c.json(view(linode));
  });
  app.put("/linode/instances/:id", async (c) => {
    const linode = context.store.linode(pathId(c, "id"));
    const body = await readBody(c, updateBody);
    if (body.label !== undefined) requireFreeLabel(context, body.label, linode);
    linode.label = body.label ?? linode.label;
    linode.tags = body.tags ?? linode.tags;
    linode.group = body.group ?? linode.group;
    linode.watchdogEnabled = body.watchdog_enabled ?? linode.watchdogEnabled;
    linode.alerts = { ...linode.alerts, ...body.alerts };
    linode.maintenancePolicy = body.maintenance_policy ?? linode.maintenancePolicy;
    linode.updated = now();
    rememberTags(context, linode.tags);
    context.jobs.note("linode_update", linodeEntity(linode));
    return c.json(view(linode));
  });
  app.delete("/linode/instances/:id", (c) => {
    const linode = context.store.linode(pathId(c, "id"));
    if (linode.status === "deleting") throw notFound();
    requireUnlocked(context, linode);
    if (context.faults().outages[linode.region] === "power") requireHost(context, linode.id);
    removeLinode(context, linode);
    return c.json({});
  });
};
