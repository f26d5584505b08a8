import { mayFailRequests, type AlertDefinition } from "./definition.ts";

/** The sync record, which says whether a standby has all writes. */
export const syncAlerts = {
  "sync waits": {
    key: "sync {role} waits {node}",
    scope: "role",
    severity: "critical",
    confirmations: 2,
    headline: "the {role} waits for {node}",
    advice: "No node is active, because a takeover could lose acknowledged writes.",
    allClear: "the {role} is back",
    visitors: mayFailRequests,
    repair: { trouble: "unused" },
    waitsFor: {
      code: "good-copy",
      text: "{node} to become active, because it is the only node known to have all writes",
    },
    traits: ["roleUnserved", "needsBothNodes"],
  },
  "sync copy": {
    key: "sync {role} copy {node}",
    scope: "role",
    severity: "warning",
    confirmations: 2,
    headline: "the {role} has only one good copy",
    advice:
      "If the node with the good copy fails, its peer will not take over. The button makes sure that the peer catches up.",
    allClear: "there are two good copies again",
    repair: { trouble: "unused" },
    waitsFor: { code: "catch-up", text: "{node} to catch up" },
    traits: ["needsBothNodes"],
  },
  "sync record": {
    key: "sync {role} record",
    scope: "role",
    severity: "warning",
    confirmations: 2,
    headline: "the {role} cannot fail over",
    advice:
      "No takeover is possible, and writes would wait if the standby failed. A repair starts nonet-fencing.service on admin1, which keeps the record of the node that has all writes.",
    allClear: "the sync record is readable",
    repair: { trouble: "different" },
  },
  "sync undecided": {
    key: "sync {role} undecided",
    scope: "role",
    severity: "warning",
    confirmations: 2,
    headline: "the {role} cannot fail over",
    advice:
      "No takeover is possible, and writes would wait if the standby failed. Rejoining the standby brings both nodes in sync, which resolves the sync record.",
    allClear: "the sync record is clear again",
    repair: { trouble: "unused", of: "standby" },
    traits: ["needsBothNodes"],
  },
  "sync fenced": {
    key: "sync {role} fenced {node}",
    scope: "role",
    severity: "warning",
    confirmations: 2,
    headline: "{node} is shut out until it restarts",
    advice:
      "The node cannot take over. You can rejoin it now: the rejoin waits for Linode to carry out admin1's fencing request, then returns the node to service.",
    allClear: "{node} is no longer shut out",
    repair: { trouble: "unused" },
    traits: ["needsBothNodes", "signOfLoss"],
  },
  "sync guard": {
    key: "sync {role} guard {node}",
    scope: "role",
    severity: "warning",
    confirmations: 2,
    headline: "the sync guard of {node} is stopped",
    advice: "The node can neither take over nor continue alone: writes would wait if its peer failed.",
    allClear: "the sync guard of {node} runs",
    repair: { trouble: "different" },
  },
} as const satisfies Record<string, AlertDefinition>;
