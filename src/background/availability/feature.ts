import { forBuiltClusters, type Feature } from "../feature.ts";
import { createAvailabilityJob } from "./job.ts";

/** The history of the sites' availability, its metrics, and the monthly report. */
export const availability: Feature = {
  createBackgroundJob: (context) => ({
    failure: "The availability of sites could not be recorded.",
    visit: forBuiltClusters(context, createAvailabilityJob(context)),
  }),
};
