import { bookWebServer } from "./steps/maintenance.ts";
import { failOverLater } from "./steps/working-day.ts";
import type { Section } from "../scenario.ts";
import { requireOk } from "./steps/outcome.ts";

/** These come early: an open warning stops a booked run, and after an hour Nonet foresees that the lab's small disks will fill. */
export const booked: Section = {
  title: "Booked runs",
  scenarios: [
    {
      name: "sale",
      happens: "`/cluster scale` adds a web server for a time",
      holds: "it comes and goes; no request fails",
      minutes: 14,
      needs: "cluster",
      run: "on request",
      play: requireOk(bookWebServer),
    },
    {
      name: "later",
      groups: ["working-day"],
      happens: "a failover is booked",
      holds: "it runs at its time",
      minutes: 1,
      needs: "cluster",
      run: "on request",
      play: requireOk(failOverLater),
    },
  ],
};
