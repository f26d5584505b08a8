import { drillRegion, loseRegion, moveBack, raceRestore } from "../../scenarios/lost-region.ts";
import type { Section } from "../row.ts";

export const regions: Section = {
  title: "Regions",
  lab: "updated",
  rows: [
    {
      name: "region-drill",
      happens: "`/cluster drill` of the region",
      holds: "the copy answers and is deleted; no request fails",
      minutes: 3,
      play: drillRegion,
      trials: ["region"],
      isOnRequest: true,
    },
    {
      name: "region-power",
      happens: "the region loses power, the bot is lost, and Linode wants a ticket; `/failover region`",
      holds: "each write is in the new cluster or in the export",
      minutes: 10,
      play: loseRegion("power", { losesBot: true, wantsTicket: true }),
      trials: ["region"],
      isOnRequest: true,
    },
    {
      name: "region-cut",
      happens: "the region is cut off and goes on taking orders; `/failover region`",
      holds: "each write is in the new cluster or in the export",
      minutes: 8,
      play: loseRegion("cut"),
      trials: ["region"],
    },
    {
      name: "region-back",
      happens: "`/failover region` of the healthy cluster, under visitors",
      holds: "no write is lost",
      minutes: 5,
      play: moveBack,
      trials: ["region"],
      isOnRequest: true,
    },
    {
      name: "region-speed",
      happens: "`/failover region` and `/cluster restore` of the same backups",
      holds: "the failover takes at most 1.25 times as long",
      minutes: 6,
      play: raceRestore,
      trials: ["region"],
      isOnRequest: true,
    },
  ],
};
