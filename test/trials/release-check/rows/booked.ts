import { bookWebServer } from "../../scenarios/maintenance.ts";
import { failOverLater } from "../../scenarios/working-day.ts";
import type { Section } from "../row.ts";

/** These come early: an open warning stops a booked run, and after an hour Nonet foresees that the lab's small disks will fill. */
export const booked: Section = {
  title: "Booked runs",
  lab: "updated",
  rows: [
    {
      name: "sale",
      happens: "`/cluster scale` adds a web server for a time",
      holds: "it comes and goes; no request fails",
      minutes: 14,
      play: bookWebServer,
      isOnRequest: true,
    },
    {
      name: "later",
      happens: "a failover is booked",
      holds: "it runs at its time",
      minutes: 1,
      play: failOverLater,
      trials: ["working-day"],
    },
  ],
};
