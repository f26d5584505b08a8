import type { AlertDefinition } from "./definition.ts";

/** Linode's tokens, maintenance and announcements. */
export const linodeAlerts = {
  token: {
    key: "token {detail}",
    scope: "finding",
    foundBy: "API tokens",
    severity: "warning",
    headline: "a Linode token expires soon",
    allClear: "the Linode token is replaced",
    visitors: "none",
    traits: ["independentOfRegion", "allowsUnattended"],
  },
  "maintenance pair": {
    key: "maintenance pair {role}",
    scope: "finding",
    foundBy: "maintenance",
    severity: "critical",
    headline: "Linode will stop both {role} nodes",
    advice: "No node could take over. Ask Linode support for another time, or migrate one of the nodes beforehand.",
    allClear: "the maintenance overlap is gone",
    traits: ["forbidsUnattended"],
  },
  maintenance: {
    key: "maintenance {node}",
    scope: "finding",
    foundBy: "maintenance",
    severity: "warning",
    headline: "Linode has maintenance for {node}",
    allClear: "{node} has no maintenance due",
    traits: ["forbidsUnattended"],
  },
  provider: {
    key: "provider {detail}",
    scope: "finding",
    foundBy: "maintenance",
    severity: "warning",
    headline: "Linode has an announcement",
    advice: "See details in Linode's Cloud Manager.",
    allClear: "Linode's announcement is over",
  },
} as const satisfies Record<string, AlertDefinition>;
