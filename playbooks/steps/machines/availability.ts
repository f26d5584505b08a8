import { type Blueprint, plannedNodes, type Role } from "#core/cluster/cluster.ts";
import {
  missingScopeError,
  smallestRootMb,
  swapMb,
  type Cloud,
  type CloudContext,
  type CloudRegion,
  type NodePrice,
} from "#core/cluster/cloud.ts";
import { OpsError } from "#core/util/errors.ts";
import type { Plan } from "#core/run/plan.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { fencingAccess } from "#cluster/pair/desired/fencing.ts";
import { dataCentres, routeServers } from "#cluster/balancer/desired/route-servers.ts";

/** Monthly prices by `priceKey`. */
export type Prices = ReadonlyMap<string, NodePrice>;

/** Key of a price: plan and region. */
export const priceKey = (type: string, region: string): string => `${type}@${region}`;

/**
 * Checks that the token's scopes, regions and plans suffice for a blueprint, before anything is changed.
 * @throws OpsError `no_fencing`, one naming a scope that the token lacks, or one of `checkRegions`, `readPrices` and `checkStorage`.
 */
export async function checkAvailability(context: PlanContext, blueprint: Blueprint): Promise<Prices> {
  const { cloud, vault } = context.services;
  fencingAccess(vault.fencing());
  const { missing } = await cloud.whoAmI(context);
  if (missing.length > 0) throw missingScopeError(missing);
  checkRegions(await cloud.regions(context), blueprint);
  const prices = await readPrices(cloud, blueprint, context);
  checkStorage(blueprint, prices);
  return prices;
}

const hasVlans = ({ capabilities }: CloudRegion): boolean => capabilities.includes("Vlans");

/** Ids of the regions in which a cluster can be without further settings. */
export const usableRegions = (regions: readonly CloudRegion[]): string[] =>
  regions.filter((region) => hasVlans(region) && region.id in dataCentres).map(({ id }) => id);

/**
 * Checks one of the two regions of a cluster.
 * @param choices the regions to propose instead
 * @throws OpsError naming an unknown region, or one for the cluster without VLANs or without a known data centre
 */
export function checkRegion(
  regions: readonly CloudRegion[],
  blueprint: Blueprint,
  key: keyof Blueprint["regions"],
  choices: readonly string[] = usableRegions(regions),
): void {
  const id = blueprint.regions[key];
  const region = regions.find((candidate) => candidate.id === id);
  if (region === undefined || (key === "cluster" && !hasVlans(region))) {
    const message = region === undefined ? `Linode has no region ${id}.` : `The region ${id} has no VLANs.`;
    throw new OpsError({ code: "bad_region", message, hint: `Choose one of: ${choices.join(", ")}.` });
  }
  if (key === "cluster") routeServers(blueprint);
}

/** @throws OpsError of `checkRegion`, or `bad_region` if one region is for everything. */
export function checkRegions(regions: readonly CloudRegion[], blueprint: Blueprint, choices?: readonly string[]): void {
  checkRegion(regions, blueprint, "cluster", choices);
  checkRegion(regions, blueprint, "admin", choices);
  if (blueprint.regions.cluster === blueprint.regions.admin) {
    throw new OpsError({
      code: "bad_region",
      message: `The admin node must be in a different region from the cluster, but both are in ${blueprint.regions.admin}.`,
      hint: "It has the third quorum vote and runs Nagios, so it must survive an outage of the cluster's data centre: change regions.admin.",
    });
  }
}

/** @throws OpsError naming an unknown plan. */
export async function readPrices(
  cloud: Pick<Cloud, "prices">,
  blueprint: Blueprint,
  context: CloudContext,
): Promise<Prices> {
  const priced = [...new Set(Object.values(blueprint.regions))].map(async (region) => {
    const types = plannedNodes(blueprint).flatMap((node) => (node.region === region ? [node.type] : []));
    const found = await cloud.prices([...new Set(types)], region, context);
    return [...found].map(([type, price]) => [priceKey(type, region), price] as const);
  });
  return new Map((await Promise.all(priced)).flat());
}

/** MB for the root disk of a node, beside swap and the disk with the site's files. */
export function rootDiskMb({ storageMb }: Blueprint, role: Role, { diskMb }: Pick<NodePrice, "diskMb">): number {
  return diskMb - swapMb - (role === "nfs" ? storageMb : 0);
}

/** @throws OpsError `cloud_disk_too_small` when the disk with the site's files leaves no room for the system */
function checkStorage(blueprint: Blueprint, prices: Prices): void {
  const { type } = blueprint.nodes.nfs;
  const price = prices.get(priceKey(type, blueprint.regions.cluster));
  if (price === undefined || rootDiskMb(blueprint, "nfs", price) >= smallestRootMb) return;
  throw new OpsError({
    code: "cloud_disk_too_small",
    message: `${type} has a disk of ${price.diskMb} MB, too small for ${blueprint.storageMb} MB of storage and ${smallestRootMb + swapMb} MB for the system.`,
    state: "Nothing was changed.",
    hint: "Choose a larger plan for nfs, or less storage.",
  });
}

/**
 * Checks that Linode has the machines to create in stock.
 * @throws OpsError `cloud_out_of_stock`
 */
export function checkStock(
  creates: readonly Pick<Plan["creates"][number], "node" | "type" | "region">[],
  prices: Prices,
): void {
  const missing = creates.filter(({ type, region }) => prices.get(priceKey(type, region))?.inStock === false);
  const [first] = missing;
  if (first === undefined) return;
  throw new OpsError({
    code: "cloud_out_of_stock",
    message: `${first.type} is out of stock at Linode in ${first.region}; needed for ${joinWithAnd(missing.map(({ node }) => node))}.`,
    state: "Nothing was changed.",
    hint: "Retry later, or choose another type in the blueprint. Before the first build you can also choose another region.",
  });
}

/** Monthly cost of all nodes and the extra address in US dollars; `null` when a price is unknown. */
export function monthlyTotal(blueprint: Blueprint, prices: Prices, extraIpv4: number | null): number | null {
  if (extraIpv4 === null) return null;
  let total = extraIpv4;
  for (const { type, region } of plannedNodes(blueprint)) {
    const usd = prices.get(priceKey(type, region))?.monthlyUsd ?? null;
    if (usd === null) return null;
    total += usd;
  }
  return total;
}

/** A note for a plan without a total; else nothing. */
export function describeUnknownPrices(blueprint: Blueprint, prices: Prices): string {
  const unpriced = plannedNodes(blueprint).filter(
    ({ type, region }) => prices.get(priceKey(type, region))?.monthlyUsd === null,
  );
  const types = [...new Set(unpriced.map(({ type }) => type))];
  return types.length === 0 ? "" : `The price of ${joinWithAnd(types)} is unknown: Linode does not list a price.`;
}
