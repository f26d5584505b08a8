import { drillRegion, loseRegion, moveBack, raceRestore } from "./steps/lost-region.ts";
import type { Section } from "../scenario.ts";
import { requireOk } from "./steps/outcome.ts";

export const regions: Section = {
  title: "Regions",
  scenarios: [
    {
      name: "region-drill",
      groups: ["region"],
      happens: "`/cluster drill` of the region",
      holds: "the copy answers and is deleted; no request fails",
      minutes: 3,
      needs: "cluster",
      run: "on request",
      play: requireOk(drillRegion),
    },
    {
      name: "region-power",
      groups: ["region"],
      happens:
        "`/failover region` runs after the region loses power and the bot is lost; Linode requires a support ticket",
      holds: "each write is in the new cluster or in the export",
      minutes: 10,
      needs: "cluster",
      run: "on request",
      play: requireOk(loseRegion("power", { losesBot: true, wantsTicket: true })),
    },
    {
      name: "region-cut",
      groups: ["region"],
      happens: "`/failover region` runs while the region is cut off but still takes orders",
      holds: "each write is in the new cluster or in the export",
      minutes: 8,
      needs: "cluster",
      run: "release",
      judged: ["failover region", "cluster export-retired", "cluster delete-retired"],
      play: requireOk(loseRegion("cut")),
    },
    {
      name: "region-back",
      groups: ["region"],
      happens: "`/failover region` moves a healthy cluster while visitors use it",
      holds: "no write is lost",
      minutes: 5,
      needs: "cluster",
      run: "on request",
      judged: ["failover region"],
      play: requireOk(moveBack),
    },
    {
      name: "region-speed",
      groups: ["region"],
      happens: "`/failover region` and `/cluster restore` of the same backups",
      holds: "the failover takes at most 1.25 times as long",
      minutes: 6,
      needs: "cluster",
      run: "on request",
      play: requireOk(raceRestore),
    },
  ],
};
