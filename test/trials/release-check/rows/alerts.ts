import { addStrayRule, stopReplication } from "../../scenarios/alerts.ts";
import type { Section } from "../row.ts";
import { followProposal } from "../../scenarios/agents.ts";

/** These come early: after many faults, an alert counts as flapping, and makes no new card. */
export const alerts: Section = {
  title: "Alerts",
  lab: "updated",
  rows: [
    {
      name: "stray-rule",
      happens: "somebody opens the database to the internet",
      holds: "`/inspect iptables`, `/inspect all` and an alert find it; its button repairs it",
      minutes: 1,
      play: addStrayRule,
      trials: ["working-day"],
    },
    {
      name: "db-missing-rows",
      happens: "replication stops at a missing row",
      holds: "`/inspect replication` and an alert lead to `/repair standby`",
      minutes: 1.5,
      play: stopReplication,
      trials: ["busy-database"],
    },
    {
      name: "agent",
      happens: "replication stops, and an agent looks into it",
      holds: "it proposes `/repair standby`, which runs once a person has approved it in Slack",
      minutes: 1.5,
      play: followProposal,
      trials: ["working-day"],
    },
  ],
};
