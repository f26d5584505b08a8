/** When each site of a cluster was added. Measurements are stored by name, and a later site may have the name of a removed one. */
import { z } from "zod";
import type { Services } from "../run/services.ts";

/** The kind of a snapshot, so the dates are forgotten when the cluster is destroyed. */
export const siteDatesKind = "site dates";

/** By the key of a site, in milliseconds since 1970. A site that an earlier version has added has no dates. */
export const SiteDates = z.record(
  z.string(),
  z.object({
    addedAt: z.number().optional(),
    /** When a site of this name was last removed. */
    removedAt: z.number().optional(),
  }),
);
export type SiteDates = z.infer<typeof SiteDates>;

export const loadSiteDates = async ({ snapshots }: Pick<Services, "snapshots">, cluster: string): Promise<SiteDates> =>
  SiteDates.parse((await snapshots.last(cluster, siteDatesKind))?.facts ?? {});

/** The time of a backup or a restore test of the cluster, if the site existed by then; otherwise `null`. */
export const ifSiteExisted = (dates: SiteDates, key: string, at: number | null): number | null =>
  at !== null && at >= (dates[key]?.addedAt ?? 0) ? at : null;
