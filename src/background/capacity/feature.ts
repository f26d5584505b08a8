import { minuteMs } from "#core/util/time-units.ts";
import { computeCapacity, defaultPeriodMs } from "#features/hosting/capacity/capacity.ts";
import { forBuiltClusters, type Feature } from "../feature.ts";
import { renewPlanList } from "#features/hosting/capacity/plan-list.ts";
import { listSiteNames } from "#core/settings/served-site.ts";

const renewEveryMs = 5 * minuteMs;
/** Between two clusters, so that chats and monitoring get their turn at the store. */
const pauseMs = 200;

/** Keeps the figures of `/cluster capacity` in the metrics. The check of the sites measures them. */
export const capacity: Feature = {
  createBackgroundJob(context) {
    const { services, publishCapacity } = context;
    const renewedAt = new Map<string, number>();
    let nextTurn = 0;
    return {
      failure: "The metrics of capacity could not be computed.",
      visit: forBuiltClusters(context, async (cluster) => {
        const { name } = cluster.blueprint;
        if (services.clock.monotonic() - (renewedAt.get(name) ?? -Infinity) < renewEveryMs) return;
        renewedAt.set(name, services.clock.monotonic());
        const now = services.clock.now();
        const turn = Math.max(now, nextTurn);
        nextTurn = turn + pauseMs;
        if (turn > now) await services.clock.sleep(turn - now, context.signal);
        if (listSiteNames(cluster.blueprint).length > 0)
          await renewPlanList(services, cluster.blueprint, context.signal);
        publishCapacity(name, await computeCapacity(services, cluster, { from: now - defaultPeriodMs, to: now }));
      }),
    };
  },
};
