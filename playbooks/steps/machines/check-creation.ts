import { interfaceSettingHint, type Cloud, type CloudContext } from "#core/cluster/cloud.ts";
import { plannedNodes, systemFor, type Blueprint } from "#core/cluster/cluster.ts";
import { describeCrossing } from "#core/cluster/nearest-regions.ts";
import { OpsError } from "#core/util/errors.ts";
import type { Plan } from "#core/run/plan.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { systems } from "#cluster/machine/desired/debian.ts";
import { checkStock, type Prices } from "./availability.ts";
import { checkAdmission, listOrders, readAccountRegions } from "./region-admission.ts";

/**
 * Checks that Linode will create these machines, as far as it says so before. Returns warnings for the plan.
 * @throws OpsError `cloud_out_of_stock`, or one of `checkAdmission`, `checkGrants` and `checkAccount`
 */
export async function checkCreation(
  context: PlanContext,
  blueprint: Blueprint,
  creates: Plan["creates"],
  prices: Prices,
): Promise<string[]> {
  if (creates.length === 0) return [];
  const { cloud, clusters } = context.services;
  const orders = listOrders(blueprint).filter((order) => creates.some(({ node }) => node === order.node));
  const [aboutUser, regions] = await Promise.all([checkGrants(cloud, context), readAccountRegions(cloud, context)]);
  const aboutRegions = await checkAdmission(cloud, regions, orders, context);
  checkStock(creates, prices);
  const inventory = await clusters.inventory(blueprint.name);
  const created = plannedNodes(blueprint).filter(({ name }) => creates.some(({ node }) => node === name));
  const used = new Set(created.map((plan) => systemFor(blueprint, inventory, plan)));
  const aboutImages = await Promise.all([...used].map((os) => checkAccount(cloud, systems[os].image, context)));
  const crossings = orders.flatMap(({ node, region }) =>
    describeCrossing(regions.all, blueprint.regions.cluster, region, node),
  );
  return [...crossings, aboutUser, ...aboutRegions, ...aboutImages].filter((note) => note !== "");
}

/**
 * Checks that the token's user may create machines. Returns a note about a restricted one, else nothing.
 * @throws OpsError `cloud_forbidden`
 */
export async function checkGrants(cloud: Cloud, context: CloudContext): Promise<string> {
  const grants = await cloud.readGrants(context);
  if (grants === null) return "";
  // Linode's API reference reserves tags for unrestricted users, while Cloud Manager lets some restricted ones set them.
  if (grants.mayCreateNodes !== false)
    return "The Linode token belongs to a restricted user, so Linode may refuse to set tags and placement groups for new machines.";
  throw new OpsError({
    code: "cloud_forbidden",
    message: "The Linode token belongs to a restricted user who may not create Linodes.",
    state: "Nothing was changed.",
    hint: "Give that user full account access in Cloud Manager, or set LINODE_TOKEN to the token of a user who has it.",
  });
}

/**
 * Checks that the account can create machines with an image and with the interfaces of nodes. Returns what will change about
 * that, mostly nothing.
 * @throws OpsError `cloud_unknown_image` or `cloud_interface_setting`
 */
export async function checkAccount(cloud: Cloud, image: string, context: CloudContext): Promise<string> {
  const [found, isAllowed] = await Promise.all([
    cloud.findImage(image, context),
    cloud.allowsConfigInterfaces(context),
  ]);
  const state = "Nothing was changed.";
  if (found === null) {
    const message = `Linode no longer has the image ${image}, which this version of Nonet creates nodes from.`;
    throw new OpsError({ code: "cloud_unknown_image", message, state, hint: "Update Nonet, then try again." });
  }
  if (isAllowed === false) {
    const message =
      "The Linode account allows no new machines with configuration profile interfaces, which nodes need.";
    throw new OpsError({ code: "cloud_interface_setting", message, state, hint: interfaceSettingHint });
  }
  return found.deprecated ? `Linode will remove the image ${image}: update Nonet soon.` : "";
}
