/** Chooses where a cluster and its admin node go when the cluster leaves its region. Nothing is put into the region that is left. */
import { z } from "zod";
import { withRegions, type Blueprint } from "../../../src/core/cluster/cluster.ts";
import type { PlanContext } from "../../../src/core/run/playbook.ts";
import { OpsError } from "../../../src/core/util/errors.ts";
import { joinSentences, listSentences } from "../join-text.ts";
import { readPrices } from "./availability.ts";
import { listOpenRegions, listOrders, readAccountRegions } from "./region-admission.ts";

/** The id of a region, as the option of a command. */
export const regionOption = (mistake = "a region is named like us-ord") =>
  z.string().regex(/^[a-z]{2,3}(?:-[a-z]+)+(?:-\d+)?$/, mistake);

/** us-iad-2 is in the same city as us-iad. */
export const cityOf = (region: string): string => region.replace(/-\d+$/, "");

export const countryOf = (region: string): string | undefined => region.split("-")[0];

/** The regions that take new machines, outside the cluster's city, and in a country that its data is in already: its own first. */
async function listCandidates(context: PlanContext, blueprint: Blueprint): Promise<string[]> {
  const regions = await readAccountRegions(context.services.cloud, context);
  const { cluster, admin } = blueprint.regions;
  const open = listOpenRegions(regions, listOrders(blueprint)).filter(
    (id) => cityOf(id) !== cityOf(cluster) && regions.all.some((region) => region.id === id && region.status === "ok"),
  );
  return [...new Set([cluster, admin].flatMap((known) => open.filter((id) => countryOf(id) === countryOf(known))))];
}

/** Whether Linode has all plans of a blueprint in stock. */
async function isInStock(context: PlanContext, blueprint: Blueprint): Promise<boolean> {
  const prices = await readPrices(context.services.cloud, blueprint, context);
  return [...prices.values()].every(({ inStock }) => inStock);
}

/**
 * Returns the blueprint in another region: the wanted one, else one that has its plans and holds neither admin1 nor the backups,
 * if there is such a one. admin1 stays in its region unless the cluster goes there.
 * @param backups region of the backups; `null` for buckets elsewhere
 * @throws OpsError `bad_region` if no region is left for the cluster or for admin1
 */
export async function chooseRegions(
  context: PlanContext,
  blueprint: Blueprint,
  backups: string | null,
  wanted?: string,
): Promise<Blueprint> {
  const { name, regions } = blueprint;
  if (wanted === regions.cluster) return blueprint;
  const candidates = await listCandidates(context, blueprint);
  const place = (cluster: string): Blueprint | undefined => {
    const admin = [regions.admin, ...candidates].find((id) => id !== cluster && id !== regions.cluster);
    return admin === undefined ? undefined : withRegions(blueprint, { cluster, admin });
  };
  const countShared = (id: string) => [backups, regions.admin].filter((other) => other === id).length;
  for (const region of wanted === undefined
    ? candidates.toSorted((a, b) => countShared(a) - countShared(b))
    : [wanted]) {
    const placed = place(region);
    if (placed !== undefined && (wanted !== undefined || (await isInStock(context, placed)))) return placed;
  }
  const closed = (await context.services.cloud.listClosedRegions(context)) ?? [];
  const near = closed.filter(
    (id) => id !== regions.cluster && Object.values(regions).map(countryOf).includes(countryOf(id)),
  );
  throw new OpsError({
    code: "bad_region",
    message:
      wanted === undefined
        ? `No other region near ${regions.cluster} takes the machines of ${name} now.`
        : `No region is left for admin1 of ${name}, which must be neither in ${wanted} nor in ${regions.cluster}.`,
    state: "Nothing was changed.",
    hint: joinSentences(
      near.length > 0 && `Ask Linode's support to open what is closed to this account: ${near.join(", ")}.`,
      "A failover or a restore can be given a region, also in another country; status.linode.com shows which work.",
    ),
  });
}

/** A warning for a cluster that would be in the region of its backups. */
export const describeSharedRegion = ({ regions }: Blueprint, backups: string | null): string[] =>
  listSentences(
    backups === regions.cluster &&
      `The backups are in ${backups}, too. While that region is down, the sites can be restored nowhere.`,
  );
