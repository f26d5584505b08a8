import { addStrayRule, stopReplication } from "./steps/alerts.ts";
import type { Section } from "../scenario.ts";
import { followProposal } from "./steps/agents.ts";
import { requireOk } from "./steps/outcome.ts";

/** These come early: after many faults, an alert counts as flapping, and makes no new card. */
export const alerts: Section = {
  title: "Alerts",
  scenarios: [
    {
      name: "stray-rule",
      groups: ["working-day"],
      happens: "somebody opens the database to the internet",
      holds: "`/inspect iptables`, `/inspect all` and an alert report the change; the alert's button repairs it",
      minutes: 1,
      needs: "cluster",
      run: "on request",
      judged: ["repair firewall"],
      play: requireOk(addStrayRule),
    },
    {
      name: "db-missing-rows",
      groups: ["busy-database"],
      happens: "replication stops at a missing row",
      holds: "`/inspect replication` and an alert lead to `/repair standby`",
      minutes: 1.5,
      needs: "cluster",
      run: "release",
      play: requireOk(stopReplication),
    },
    {
      name: "agent",
      groups: ["working-day"],
      happens: "replication stops, and an AI agent investigates",
      holds: "the agent proposes `/repair standby`, which runs once a person has approved it in Slack",
      minutes: 1.5,
      needs: "cluster",
      run: "release",
      play: requireOk(followProposal),
    },
  ],
};
