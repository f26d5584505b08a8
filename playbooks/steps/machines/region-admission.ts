import type { Cloud, CloudContext, CloudRegion } from "#core/cluster/cloud.ts";
import { pairRoles, plannedNodes, type Blueprint } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinWithAnd, pluralize } from "#core/util/format.ts";
import { usableRegions } from "./availability.ts";
import { groupLabel, vlanLabel } from "./labels.ts";

/** What a new machine needs of its region. VLAN and placement group are labels, and need not exist yet. */
export interface MachineOrder {
  readonly node: string;
  readonly region: string;
  readonly type: string;
  readonly vlan: string | null;
  readonly placementGroup: string | null;
}

/** Linode's regions, and the ids of those that are closed to the account: `null` when the token may not ask. */
export interface AccountRegions {
  readonly all: readonly CloudRegion[];
  readonly closed: readonly string[] | null;
}

/** For each account and region, by Linode's API reference; the API itself does not tell it. */
const usualMaxVlans = 10;
const state = "Nothing was changed.";
const notAskedNote =
  "Nonet did not check whether the regions are open to this Linode account: the token is not allowed to read the account (account:read_only).";

/** The orders for all machines of a cluster. */
export const listOrders = (blueprint: Blueprint): MachineOrder[] =>
  plannedNodes(blueprint).map(({ name, role, region, type, privateIp }) => ({
    node: name,
    region,
    type,
    vlan: privateIp === null ? null : vlanLabel(blueprint),
    placementGroup: pairRoles.some((pair) => pair === role) ? groupLabel(blueprint, role) : null,
  }));

export async function readAccountRegions(cloud: Cloud, context: CloudContext): Promise<AccountRegions> {
  const [all, closed] = await Promise.all([cloud.regions(context), cloud.listClosedRegions(context)]);
  return { all, closed };
}

/** Ids of the regions that would take these machines, and a cluster without further settings. */
export const listOpenRegions = ({ all, closed }: AccountRegions, orders: readonly MachineOrder[]): string[] =>
  usableRegions(all.filter((region) => findObstacle(region, closed, orders) === null)).toSorted();

/** Why a region does not take these machines, to follow its name; `null` if nothing speaks against it. */
export function findObstacle(
  { id, capabilities }: CloudRegion,
  closed: AccountRegions["closed"],
  orders: readonly Omit<MachineOrder, "node" | "region">[],
): string | null {
  const has = (capability: string) => capabilities.includes(capability);
  if (closed?.includes(id) === true) return "is closed to this Linode account";
  if (!has("Linodes")) return "has no Linodes";
  if (!has("Metadata")) return "has no Metadata service, which gives a new machine its keys";
  if (!has("Vlans") && orders.some(({ vlan }) => vlan !== null)) return "has no VLANs";
  if (!has("Placement Group") && orders.some(({ placementGroup }) => placementGroup !== null))
    return "has no placement groups, which keep the nodes of a pair on different hosts";
  // Cloud Manager, too, tells these plans by their ids.
  if (has("Distributed Plans") && orders.some(({ type }) => !type.includes("-edge")))
    return "is a distributed region, which has edge plans only";
  return null;
}

/**
 * Checks that their regions take these new machines. Returns notes about what may go wrong all the same.
 * @throws OpsError `bad_region`, or `cloud_quota` for placement groups
 */
export async function checkAdmission(
  cloud: Cloud,
  regions: AccountRegions,
  orders: readonly MachineOrder[],
  context: CloudContext,
): Promise<string[]> {
  const notes = regions.closed === null ? [notAskedNote] : [];
  for (const [id, local] of Map.groupBy(orders, ({ region }) => region)) {
    const region = requireOpenRegion(regions, id, local);
    await checkPlacementGroups(cloud, region, local, context);
    notes.push(describeStatus(region), await describeVlanLimit(cloud, region, local, context));
  }
  return notes.filter((note) => note !== "");
}

function requireOpenRegion(regions: AccountRegions, id: string, orders: readonly MachineOrder[]): CloudRegion {
  const region = regions.all.find((candidate) => candidate.id === id);
  const obstacle = region === undefined ? "does not exist" : findObstacle(region, regions.closed, orders);
  if (region !== undefined && obstacle === null) return region;
  const open = listOpenRegions(regions, orders);
  const ways = [
    ...(regions.closed?.includes(id) === true ? ["Ask Linode's support to open the region to this account."] : []),
    ...(open.length > 0 ? [`A new or restored cluster can use: ${open.join(", ")}.`] : []),
  ];
  throw new OpsError({
    code: "bad_region",
    message: `Cannot create ${joinWithAnd(orders.map(({ node }) => node))}: the region ${id} ${obstacle}.`,
    state,
    hint: ways.join(" ") || "Ask Linode's support for a suitable region.",
  });
}

async function checkPlacementGroups(
  cloud: Cloud,
  { id, maxPlacementGroups, maxGroupMembers }: CloudRegion,
  orders: readonly MachineOrder[],
  context: CloudContext,
): Promise<void> {
  const wanted = Map.groupBy(orders, ({ placementGroup }) => placementGroup);
  wanted.delete(null);
  if (wanted.size === 0) return;
  const existing = (await cloud.listPlacementGroups("", context)).filter(({ region }) => region === id);
  const missing = [...wanted.keys()].filter((label) => existing.every((group) => group.label !== label)).length;
  if (maxPlacementGroups !== null && missing > 0 && existing.length + missing > maxPlacementGroups) {
    throw new OpsError({
      code: "cloud_quota",
      message: `The Linode account is limited to ${pluralize(maxPlacementGroups, "placement group")} in ${id}. It has ${existing.length}, and the cluster needs ${missing} more.`,
      state,
      hint: "Delete groups that are not needed in Cloud Manager, or ask Linode's support for a higher limit.",
    });
  }
  for (const [label, joining] of wanted) {
    const members = existing.find((group) => group.label === label)?.members.length ?? 0;
    if (maxGroupMembers === null || members + joining.length <= maxGroupMembers) continue;
    throw new OpsError({
      code: "cloud_quota",
      message: `The placement group ${label} has no room for ${joinWithAnd(joining.map(({ node }) => node))}: it has ${members} of at most ${pluralize(maxGroupMembers, "machine")}.`,
      state,
      hint: "In Cloud Manager, unassign the machines that do not belong to the cluster.",
    });
  }
}

/** No refusal: an outage may be partial, and is when machines have to be replaced. */
const describeStatus = ({ id, status }: CloudRegion): string =>
  status === "ok"
    ? ""
    : `Linode reports the status “${status}” for ${id}, so new machines may fail there: see status.linode.com.`;

/** No refusal: this account's own limit cannot be read. */
async function describeVlanLimit(
  cloud: Cloud,
  { id }: CloudRegion,
  orders: readonly MachineOrder[],
  context: CloudContext,
): Promise<string> {
  const wanted = orders.flatMap(({ vlan }) => vlan ?? []);
  if (wanted.length === 0) return "";
  const existing = (await cloud.listVlans(id, context)) ?? [];
  if (existing.length < usualMaxVlans || wanted.every((label) => existing.includes(label))) return "";
  return `Linode will probably refuse another VLAN in ${id}: the account has ${existing.length} there, and the usual limit is ${usualMaxVlans}.`;
}
