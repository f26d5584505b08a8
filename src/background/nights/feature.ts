import { isWithin } from "#core/util/hours.ts";
import { nightHoursOf, readPermit } from "#features/nights/records.ts";
import { createNightJob } from "./job.ts";
import { forBuiltClusters, type Feature } from "../feature.ts";

const hint = "With “nights” in nonet.yaml, Nonet could have booted the node without waking you.";

/** Unattended recovery: Nonet boots lost nodes and adds web servers, within limits that people have allowed. */
export const nights: Feature = {
  async readRecovery({ snapshots }, { blueprint }, now, activeRun) {
    const permit = await readPermit(snapshots, blueprint, now);
    // A boot that began in the night is waited for; if it fails, that calls people.
    const isBooting = activeRun?.startsWith("/nights rejoin ") === true;
    const isAllowedNow = permit.isValid && isWithin(permit.settings.hours, now);
    const wouldHelp = blueprint.nights === undefined && isWithin(nightHoursOf(blueprint), now);
    return {
      isActive: isBooting || isAllowedNow,
      hasUnwatchedRun: activeRun?.startsWith("/nights ") === true,
      takesNodesOut: activeRun?.startsWith("/nights upgrade ") === true,
      hint: wouldHelp ? hint : null,
    };
  },

  createBackgroundJob: (context) => ({
    failure: "The night of a cluster could not be looked after.",
    visit: forBuiltClusters(context, createNightJob(context)),
  }),
};
