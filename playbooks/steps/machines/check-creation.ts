import { interfaceSettingHint, type Cloud, type CloudContext } from "../../../src/core/cloud.ts";
import { plannedNodes, systemFor, type Blueprint } from "../../../src/core/cluster.ts";
import { OpsError } from "../../../src/core/errors.ts";
import type { Plan } from "../../../src/core/plan.ts";
import type { PlanContext } from "../../../src/core/playbook.ts";
import { systems } from "../../../src/desired/debian.ts";
import { checkStock, type Prices } from "./availability.ts";

/**
 * Checks that Linode will create these machines, as far as it says so before. Returns notes for the plan, mostly empty.
 * @throws OpsError `cloud_out_of_stock`, or one of `checkAccount`
 */
export async function checkCreation(
  context: PlanContext,
  blueprint: Blueprint,
  creates: Plan["creates"],
  prices: Prices,
): Promise<string[]> {
  checkStock(creates, prices);
  const { cloud, clusters } = context.services;
  const inventory = await clusters.inventory(blueprint.name);
  const created = plannedNodes(blueprint).filter(({ name }) => creates.some(({ node }) => node === name));
  const used = new Set(created.map((plan) => systemFor(blueprint, inventory, plan)));
  return Promise.all([...used].map((os) => checkAccount(cloud, systems[os].image, context)));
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
