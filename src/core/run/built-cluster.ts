import type { Blueprint } from "../cluster/blueprint.ts";
import { joinInventory, type Cluster } from "../cluster/cluster.ts";
import type { Services } from "./services.ts";

/**
 * The cluster by its newest blueprint, or by the applied one while `nonet.yaml` asks for nodes that no build has created yet.
 * Its firewalls and fencing are those of the last build, so that no check takes an edit for a fault.
 * `undefined` while it is not completely built.
 */
export async function findBuiltCluster(
  { clusters }: Pick<Services, "clusters">,
  name: string,
): Promise<Cluster | undefined> {
  const [newest, inventory] = await Promise.all([clusters.blueprint(name), clusters.inventory(name)]);
  if (newest === undefined || inventory === undefined) return undefined;
  const applied = (await clusters.applied(name)) ?? newest;
  return joinInventory(withAppliedRules(newest, applied), inventory) ?? joinInventory(applied, inventory);
}

function withAppliedRules(
  { firewall: _edited, ...newest }: Blueprint,
  { operators, files, firewall, fencing }: Blueprint,
): Blueprint {
  return { ...newest, operators, files, fencing, ...(firewall && { firewall }) };
}
