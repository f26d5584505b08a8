import { retireReturnedMachines } from "#playbooks/region/retire-machines.ts";
import { listReachable, listUnretired } from "#playbooks/region/steps/retire.ts";
import { joinRetired } from "#core/cluster/generation.ts";
import { minuteMs } from "#core/util/time-units.ts";
import type { BackgroundJob, Feature, FeatureContext } from "../feature.ts";
import { exportCheck } from "./export-check.ts";

/** A machine that has just booted may fail once. One that keeps failing must not fill the list of runs. */
const longestRetryMs = 10 * minuteMs;
/** Leaves the first attempt time to end. */
const shortestRetryMs = minuteMs / 2;

/** Starts the retirement of old machines as soon as one of them answers. */
function createRetirementJob({ services, engine, signal }: FeatureContext): BackgroundJob["visit"] {
  /** By the id of a machine. */
  const attempts = new Map<number, { readonly count: number; readonly retryAt: number }>();
  return async (name) => {
    for (const generation of await services.clusters.generations.list(name)) {
      const cluster = joinRetired(generation);
      const now = services.clock.monotonic();
      const unretired = await listUnretired(services, generation);
      const due = unretired.filter(({ linodeId }) => now >= (attempts.get(linodeId)?.retryAt ?? 0));
      const returned = cluster === undefined ? [] : await listReachable({ services, signal }, cluster, due);
      for (const { linodeId } of returned) {
        const count = attempts.get(linodeId)?.count ?? 0;
        const pauseMs = Math.min(Math.max(count * minuteMs, shortestRetryMs), longestRetryMs);
        attempts.set(linodeId, { count: count + 1, retryAt: now + pauseMs });
      }
      if (returned.length > 0) await engine.start(retireReturnedMachines, { cluster: name }, "nonet");
    }
  };
}

/** Looks after the machines that a cluster has left behind in another region. */
export const retirement: Feature = {
  checks: [exportCheck],
  createBackgroundJob: (context) => ({
    failure: "The old machines of a cluster could not be retired.",
    isWatching: true,
    visit: createRetirementJob(context),
  }),
};
