import { bookWebServer } from "./steps/maintenance.ts";
import { failOverLater } from "./steps/working-day.ts";
import type { Section } from "../scenario.ts";
import { requireOk } from "./steps/outcome.ts";

/** These come early: an open warning stops a booked run, and after an hour Nonet foresees that the lab's small disks will fill. */
export const booked: Section = {
  title: "Scheduled runs",
  scenarios: [
    {
      name: "sale",
      happens: "`/cluster scale` adds a temporary web server",
      holds: "the server is added and later removed; no request fails",
      minutes: 14,
      needs: "cluster",
      run: "on request",
      play: requireOk(bookWebServer),
    },
    {
      name: "later",
      groups: ["working-day"],
      happens: "a scheduled failover runs",
      holds: "the failover starts at the scheduled time",
      minutes: 1,
      needs: "cluster",
      run: "on request",
      play: requireOk(failOverLater),
    },
  ],
};
