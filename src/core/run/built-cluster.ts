import { joinInventory, type Cluster } from "../cluster/cluster.ts";
import type { Services } from "./services.ts";

/**
 * The cluster by its newest blueprint, or by the applied one while `nonet.yaml` asks for nodes that no build has created yet.
 * `undefined` while it is not completely built.
 */
export async function findBuiltCluster(
  { clusters }: Pick<Services, "clusters">,
  name: string,
): Promise<Cluster | undefined> {
  const [newest, inventory] = await Promise.all([clusters.blueprint(name), clusters.inventory(name)]);
  if (newest === undefined || inventory === undefined) return undefined;
  return joinInventory(newest, inventory) ?? joinInventory((await clusters.applied(name)) ?? newest, inventory);
}
