import { moveBalancer, moveDatabase } from "../../scenarios/failovers.ts";
import { pauseNodes, withstand } from "../../scenarios/faults.ts";
import { failOverWithKills } from "../../scenarios/maintenance.ts";
import { cutActive } from "../../scenarios/power-cuts.ts";
import { cutAllPower } from "../../scenarios/region.ts";
import { withSlowPage } from "../../scenarios/visitors.ts";
import type { Section } from "../row.ts";

export const failovers: Section = {
  title: "Failovers",
  lab: "updated",
  rows: [
    {
      name: "db-planned-move",
      happens: "`/failover db` under 20 orders a second",
      holds: "none fails, or waits over 2 s for the database",
      minutes: 0.5,
      play: withSlowPage(moveDatabase),
      trials: ["failover", "busy-site", "busy-database"],
    },
    {
      name: "lb-planned-move",
      happens: "`/failover lb` at a peak",
      holds: "a visitor who asks again is served; a cached page is computed once",
      minutes: 0.5,
      play: withSlowPage(moveBalancer),
      trials: ["failover", "busy-site"],
    },
    {
      name: "bot-killed",
      happens: "the bot is killed in each step of a failover",
      holds: "the run ends well",
      minutes: 2,
      play: failOverWithKills,
      trials: ["failover", "backups"],
    },
    {
      name: "active-db-power-cut",
      happens: "the active database loses power under 16 writers",
      holds: "writes go on in 15 s; it returns by itself",
      minutes: 1,
      play: cutActive,
      trials: ["failover", "takeovers", "busy-database", "bad-day"],
    },
    {
      name: "active-db-host-down",
      happens: "the active database's host fails, and Linode's API is down",
      holds: "service in 30 s",
      minutes: 1,
      play: withstand(30, "api:down", "active-db:host-down"),
      trials: ["failover", "takeovers", "faults"],
    },
    {
      name: "active-db-network-slow",
      happens: "the active database loses its network, and the API is slow",
      holds: "service in 30 s",
      minutes: 1.5,
      play: withstand(30, "api:slow", "active-db:isolate"),
      trials: ["failover", "takeovers"],
    },
    {
      name: "active-db-vlan",
      happens: "the active database loses its VLAN",
      holds: "service in 20 s",
      minutes: 0.5,
      play: withstand(20, "active-db:no-vlan"),
      trials: ["takeovers", "faults"],
    },
    {
      name: "standby-db-power",
      happens: "the standby database loses power",
      holds: "service in 15 s",
      minutes: 0.5,
      play: withstand(15, "standby-db:power"),
      trials: ["takeovers"],
    },
    {
      name: "active-lb-power-cut",
      happens: "the active load balancer loses power",
      holds: "service in 15 s",
      minutes: 0.5,
      play: withstand(15, "active-lb:power"),
      trials: ["failover", "takeovers", "faults"],
    },
    {
      name: "active-lb-vlan",
      happens: "the active load balancer loses its VLAN",
      holds: "service in 15 s",
      minutes: 0.5,
      play: withstand(15, "active-lb:no-vlan"),
      trials: ["takeovers", "faults"],
    },
    {
      name: "admin-host-down",
      happens: "admin1 fails",
      holds: "the sites go on",
      minutes: 1,
      play: withstand(3, "admin1:host-down"),
      trials: ["faults"],
    },
    {
      name: "pauses",
      happens: "nodes stand still for 4 s",
      holds: "no role moves",
      minutes: 1,
      play: pauseNodes,
    },
    {
      name: "region",
      happens: "all nine nodes lose power",
      holds: "they serve again by themselves, with their addresses",
      minutes: 1,
      play: cutAllPower,
      trials: ["faults", "addresses"],
    },
  ],
};
