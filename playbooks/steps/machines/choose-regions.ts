/** Chooses the regions of machines: of admin1, and of a cluster that leaves its region. */
import { z } from "zod";
import { withRegions, type Blueprint } from "#core/cluster/cluster.ts";
import { describeCrossing, preferRegion, rankRegions } from "#core/cluster/nearest-regions.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinSentences, listSentences } from "../join-text.ts";
import {
  findObstacle,
  listOpenRegions,
  listOrders,
  readAccountRegions,
  type AccountRegions,
} from "./region-admission.ts";

/** The id of a region, as the option of a command. */
export const regionOption = (mistake = "a region is named like us-ord") =>
  z.string().regex(/^[a-z]{2,3}(?:-[a-z]+)+(?:-\d+)?$/, mistake);

/**
 * The regions that would take admin1 of a blueprint, the best first. Its present region wins among those that are equally near.
 * @param allowsOverseas whether regions on other continents follow
 */
export function rankAdminRegions(
  { all, closed }: AccountRegions,
  blueprint: Blueprint,
  allowsOverseas = false,
): string[] {
  const { cluster, admin } = blueprint.regions;
  const orders = listOrders(blueprint);
  // admin1 needs less than a cluster, so it may be in a region that Nonet would not offer.
  const adminOrders = orders.filter(({ region }) => region === admin);
  const present = all.filter((region) => region.id === admin && findObstacle(region, closed, adminOrders) === null);
  const candidates = [...listOpenRegions({ all, closed }, orders), ...present.map(({ id }) => id)];
  const others = candidates.filter((id) => id !== cluster);
  return rankRegions(all, cluster, others, { compare: preferRegion(all, admin), allowsOverseas });
}

/** Whether a region has the plans in stock that a blueprint needs there. */
async function isInStock(context: PlanContext, blueprint: Blueprint, region: string): Promise<boolean> {
  const types = listOrders(blueprint).flatMap((order) => (order.region === region ? [order.type] : []));
  const prices = await context.services.cloud.prices([...new Set(types)], region, context);
  return prices.values().every(({ inStock }) => inStock);
}

/** The blueprint with admin1 in the first of these regions that has its plan in stock. */
async function placeAdmin(
  context: PlanContext,
  blueprint: Blueprint,
  candidates: readonly string[],
): Promise<Blueprint | undefined> {
  for (const admin of candidates) {
    const placed = withRegions(blueprint, { ...blueprint.regions, admin });
    if (await isInStock(context, placed, admin)) return placed;
  }
  return undefined;
}

/**
 * Returns the blueprint in another region: the wanted one, else the nearest that has its plans. Of equally near ones, that is one
 * without admin1 and the backups. admin1 goes near the new region, and nothing is put into the region that is left.
 * @param backups region of the backups; `null` for buckets elsewhere
 * @throws OpsError `bad_region` if no region is left for the cluster or for admin1
 */
export async function chooseRegions(
  context: PlanContext,
  blueprint: Blueprint,
  backups: string | null,
  wanted?: string,
): Promise<Blueprint> {
  const { regions } = blueprint;
  if (wanted === regions.cluster) return blueprint;
  const account = await readAccountRegions(context.services.cloud, context);
  const isUsable = (id: string) =>
    id !== regions.cluster && account.all.some((region) => region.id === id && region.status === "ok");
  const countShared = (id: string) => [backups, regions.admin].filter((other) => other === id).length;
  const open = listOpenRegions(account, listOrders(blueprint)).filter(isUsable);
  const nearest = rankRegions(account.all, regions.cluster, open, {
    compare: (a, b) => countShared(a) - countShared(b),
  });
  for (const cluster of wanted === undefined ? nearest : [wanted]) {
    const moved = withRegions(blueprint, { ...regions, cluster });
    // No option names the region of admin1, so a move to a named region must not fail for want of a near one.
    const admins = rankAdminRegions(account, moved, wanted !== undefined).filter(isUsable);
    const placed = await placeAdmin(context, moved, admins);
    if (placed !== undefined && (wanted !== undefined || (await isInStock(context, placed, cluster)))) return placed;
  }
  throw noRegionError(account, blueprint, open, wanted);
}

function noRegionError(
  { all, closed }: AccountRegions,
  { name, regions: { cluster } }: Blueprint,
  open: readonly string[],
  wanted: string | undefined,
): OpsError {
  const near = rankRegions(all, cluster, closed ?? []).filter((id) => id !== cluster);
  const others = rankRegions(all, cluster, open, { allowsOverseas: true });
  return new OpsError({
    code: "bad_region",
    message:
      wanted === undefined
        ? `The continent of ${cluster} does not currently have two other regions that can host the machines of ${name} and its admin1.`
        : `No region besides ${wanted} and ${cluster} is open to this account, is working, and has the Linode plan for admin1 of ${name} in stock.`,
    state: "Nothing was changed.",
    hint: joinSentences(
      near.length > 0 && `Ask Linode's support to open these regions to this account: ${near.join(", ")}.`,
      wanted === undefined &&
        others.length > 0 &&
        `Or add a region to the command, which lets data leave the continent: ${others.join(", ")}.`,
      "status.linode.com shows which regions work.",
    ),
  });
}

/**
 * Warnings for sites that are restored from their backups: the borders that their data crosses, and backups in the sites' own region.
 * @param from the cluster's region so far
 * @param backups region of the backups; `null` for buckets elsewhere
 */
export async function describeMove(
  context: PlanContext,
  from: string,
  { regions: { cluster: to } }: Blueprint,
  backups: string | null,
): Promise<string[]> {
  const map = await context.services.cloud.regions(context);
  return listSentences(
    ...describeCrossing(map, from, to, "the sites"),
    ...(backups === null ? [] : describeCrossing(map, to, backups, "the backups, which stay where they are")),
    backups === to &&
      `The backups are in ${backups}, too. While that region is down, the sites cannot be restored anywhere.`,
  );
}
