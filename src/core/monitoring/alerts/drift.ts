import type { AlertDefinition } from "./definition.ts";

/** Nodes that differ from what Nonet has built. */
export const driftAlerts = {
  firewall: {
    key: "firewall {node}",
    scope: "symptom",
    foundBy: "firewall",
    severity: "warning",
    headline: "the firewall of {node} was changed",
    advice: "The firewall was changed outside of Nonet.",
    allClear: "{node}'s firewall is right again",
    traits: ["followsUpdate", "repairedAlone"],
  },
  drift: {
    key: "drift",
    scope: "symptom",
    foundBy: "drift",
    severity: "warning",
    headline: "nodes differ from the last build",
    allClear: "the nodes match their build",
    traits: ["followsSiteRun", "followsUpdate", "endedByBuild"],
  },
  "settings invalid": {
    key: "settings invalid {node}",
    scope: "symptom",
    foundBy: "settings",
    severity: "warning",
    headline: "a program on {node} would not restart",
    advice:
      "Its configuration has an error. Rebuilding the node fixes the error, but deletes the node's local files; to keep them, correct the error by hand.",
    allClear: "{node}'s settings are valid",
  },
  "settings differ": {
    key: "settings {role} {detail}",
    scope: "symptom",
    foundBy: "settings",
    severity: "warning",
    headline: "the {role} nodes are not alike",
    allClear: "the {role} nodes are alike",
    traits: ["followsSiteRun"],
  },
  "root key": {
    key: "root-key {node}",
    scope: "finding",
    foundBy: "root keys",
    severity: "warning",
    headline: "an unknown key has root on {node}",
    advice: "Remove the key from /root/.ssh on the node, or add it to the cluster's “rootKeys” in nonet.yaml.",
    allClear: "{node} has only known keys",
  },
} as const satisfies Record<string, AlertDefinition>;
