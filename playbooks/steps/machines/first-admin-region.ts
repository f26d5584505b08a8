/** Gives admin1 of a new cluster its region, where nonet.yaml names none. A cluster that has machines keeps the region that it has. */
import { withRegions, type Blueprint } from "#core/cluster/cluster.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { OpsError } from "#core/util/errors.ts";
import { loadBlueprint } from "../load-cluster.ts";
import { checkRegion } from "./availability.ts";
import { rankAdminRegions } from "./choose-regions.ts";
import { listOwnMachines } from "./labels.ts";
import { readAccountRegions } from "./region-admission.ts";

/**
 * Loads the blueprint of a build, with the region that admin1 will have.
 * @throws OpsError `bad_region` if the cluster's continent has no region for admin1
 */
export async function loadPlacedBlueprint(context: PlanContext, name: string): Promise<Blueprint> {
  const { cloud, clusters, lacksAdminRegion } = context.services;
  const blueprint = await loadBlueprint(context, name);
  if (lacksAdminRegion?.(name) !== true) return blueprint;
  const hasNodes = Object.keys((await clusters.inventory(name))?.nodes ?? {}).length > 0;
  if (hasNodes || (await listOwnMachines(cloud, blueprint, context)).length > 0) return blueprint;

  const account = await readAccountRegions(cloud, context);
  checkRegion(account.all, blueprint, "cluster");
  // If all near regions are closed to the account, the plan is refused with the name of the nearest.
  const [admin] = [account, { ...account, closed: null }].flatMap((known) => rankAdminRegions(known, blueprint));
  if (admin !== undefined) return withRegions(blueprint, { ...blueprint.regions, admin });
  throw new OpsError({
    code: "bad_region",
    message: `Linode has no other region for admin1 on the continent of ${blueprint.regions.cluster}.`,
    state: "Nothing was changed.",
    hint: `Set a region as “regions.admin” of ${name} in nonet.yaml, and reload Nonet.`,
  });
}

/** Stores that region, which then stays until nonet.yaml names another. */
export async function storeAdminRegion(context: PlanContext, name: string): Promise<void> {
  const [stored, { regions }] = [await loadBlueprint(context, name), await loadPlacedBlueprint(context, name)];
  if (regions.admin !== stored.regions.admin)
    await context.services.clusters.setRegion(name, regions.cluster, regions.admin);
}
