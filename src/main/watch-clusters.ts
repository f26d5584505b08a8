import type { Cluster } from "../core/cluster.ts";
import { joinInventory } from "../core/cluster.ts";
import type { MonitorStore } from "../core/monitoring.ts";
import type { Services } from "../core/services.ts";

const everyMs = 30_000;

export interface WatchOptions {
  readonly signal: AbortSignal;
  readonly onError: (error: unknown) => void;
}

/**
 * Has each cluster of this instance looked at twice a minute, until `signal` is aborted. A visit may take hours: the next one begins
 * meanwhile, and others do not wait for it.
 */
export async function watchClusters(
  { clusters, clock }: Pick<Services, "clusters" | "clock">,
  { isOwn }: Pick<MonitorStore, "isOwn">,
  visit: (cluster: string) => Promise<void>,
  { signal, onError }: WatchOptions,
): Promise<void> {
  const report = (error: unknown): void => {
    if (!signal.aborted) onError(error);
  };
  const visitOwn = async (name: string): Promise<void> => {
    if (await isOwn(name)) void visit(name).catch(report);
  };
  while (!signal.aborted) {
    await clusters
      .list()
      .then((names) => Promise.all(names.map((name) => visitOwn(name).catch(report))))
      .catch(report);
    await clock.sleep(everyMs, signal).catch(() => undefined);
  }
}

/** The same for clusters that are completely built. */
export function watchBuiltClusters(
  services: Pick<Services, "clusters" | "clock">,
  monitorStore: Pick<MonitorStore, "isOwn" | "isBuilt">,
  keep: (cluster: Cluster) => Promise<void>,
  options: WatchOptions,
): Promise<void> {
  const { clusters } = services;
  const visit = async (name: string): Promise<void> => {
    const [blueprint, inventory] = await Promise.all([clusters.blueprint(name), clusters.inventory(name)]);
    const cluster = blueprint && inventory && joinInventory(blueprint, inventory);
    if (cluster !== undefined && (await monitorStore.isBuilt(name))) await keep(cluster);
  };
  return watchClusters(services, monitorStore, visit, options);
}
