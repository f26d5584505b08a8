import { retireReturnedMachines } from "../../../playbooks/region/retire-machines.ts";
import { listReachable, listUntold } from "../../../playbooks/region/steps/retire.ts";
import { joinRetired } from "../../core/cluster/generation.ts";
import type { Feature, FeatureContext } from "../feature.ts";
import { exportCheck } from "./export-check.ts";

/** Starts the retirement of old machines as soon as one of them answers. */
async function retireReturned({ services, engine, signal }: FeatureContext, name: string): Promise<void> {
  for (const generation of await services.clusters.generations.list(name)) {
    const cluster = joinRetired(generation);
    const untold = await listUntold(services, generation);
    if (cluster === undefined || (await listReachable({ services, signal }, cluster, untold)).length === 0) continue;
    await engine.start(retireReturnedMachines, { cluster: name }, "nonet");
  }
}

/** Looks after the machines that a cluster has left behind in another region. */
export const retirement: Feature = {
  checks: [exportCheck],
  createBackgroundJob: (context) => ({
    failure: "The old machines of a cluster could not be retired.",
    visit: (name) => retireReturned(context, name),
  }),
};
