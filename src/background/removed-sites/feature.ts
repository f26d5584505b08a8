import type { Feature } from "../feature.ts";

/** Deletes the keys and settings of a removed site when its copy expires. */
export const removedSites: Feature = {
  createBackgroundJob: ({ services }) => ({
    failure: "The keys of removed sites could not be deleted.",
    visit: (cluster) => services.vault.removedSites.deleteExpired(cluster),
  }),
};
