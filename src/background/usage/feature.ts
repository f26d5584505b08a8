import { hourMs, minuteMs } from "#core/util/time-units.ts";
import { withAppliedSites } from "#features/hosting/availability/measured-sites.ts";
import { copyRequestCounts, recordStorage } from "#features/hosting/usage/record-usage.ts";
import { forBuiltClusters, type Feature } from "../feature.ts";

/** A balancer that is lost for good takes the counts of this long with it. */
const copyEveryMs = 5 * minuteMs;

/** Records the requests, bytes and storage of each site for `/site report`. */
export const usage: Feature = {
  createBackgroundJob(context) {
    const { services } = context;
    const doneAt = new Map<string, number>();
    const isDue = (task: string, everyMs: number): boolean => {
      const now = services.clock.monotonic();
      if (now - (doneAt.get(task) ?? -Infinity) < everyMs) return false;
      doneAt.set(task, now);
      return true;
    };
    return {
      failure: "The usage of sites could not be recorded.",
      visit: forBuiltClusters(context, async (cluster) => {
        const { name } = cluster.blueprint;
        if (isDue(`requests ${name}`, copyEveryMs)) await copyRequestCounts(context, cluster);
        if (isDue(`storage ${name}`, hourMs)) await recordStorage(context, await withAppliedSites(services, cluster));
      }),
    };
  },
};
