import { type AlertTrait } from "#core/monitoring/alerts/definition.ts";
import type { Node, Role } from "#core/cluster/cluster.ts";
import { alertKinds, findScope, hasTrait, type AlertKind, type AlertSubject } from "#core/monitoring/alert-kinds.ts";

/**
 * How closely an alert is tied to its cause, the closest tie first. Each tie also has the effects of the ties after it.
 */
const ties = [
  /** The alert only restates its cause, and is dropped. */
  "repeats",
  /** The alert lasts as long as its cause. It is muted with the cause, and does not block an unattended recovery. */
  "follows",
  /**
   * The alert comes and goes while the role recovers, and pages nobody until the time allowed for the recovery is over.
   */
  "passes",
  /** The alert is listed on the chat card of its cause. */
  "results",
] as const;
type Tie = (typeof ties)[number];

/** Something that can cause alerts: another alert, or the drain of a node. */
export interface Cause extends Pick<AlertSubject, "role" | "node"> {
  readonly kind: AlertKind | "drained";
}

export const causeOfLoss = ({ name, role }: Pick<Node, "name" | "role">): Cause => ({
  kind: "node gone",
  node: name,
  role,
});
export const causeOfDrain = ({ name, role }: Node): Cause => ({ kind: "drained", node: name, role });

/**
 * Tests of where a consequence appears, relative to its cause. Web servers form no pair, so for them `pair` means the
 * same node.
 */
const places = {
  node: (cause, effect) => effect.node === cause.node,
  peer: (cause, effect) => effect.role === cause.role && effect.node !== cause.node,
  pair: (cause, effect) => effect.role === cause.role && (cause.role !== "web" || effect.node === cause.node),
  role: (cause, effect) => effect.role === cause.role,
  anywhere: () => true,
} satisfies Record<string, (cause: Cause, effect: AlertSubject) => boolean>;

type Effect = readonly [tie: Tie, place: keyof typeof places, kinds: readonly AlertKind[], detail?: RegExp];

interface Consequences {
  readonly of: readonly Cause["kind"][];
  readonly role?: Role;
  readonly effects: readonly Effect[];
}

const listKinds = (trait: AlertTrait): AlertKind[] => alertKinds.filter((kind) => hasTrait({ kind }, trait));
const roleKinds = alertKinds.filter((kind) => findScope({ kind }) === "role");
/** Nothing explains a split brain. */
const listRoleKinds = (...except: readonly AlertKind[]): AlertKind[] =>
  roleKinds.filter((kind) => !hasTrait({ kind }, "splitBrain") && !except.includes(kind));
const takeoverKinds = listRoleKinds("node gone", "handed over", "sync waits", "fencing failed", "outage");
const nagiosKinds = listKinds("fromNagios");
const nagiosPairChecks = /^(Pair|Quorum device|Database and replication|Replicated disk)$/;
const nagiosPageChecks = /^(Site|Status page|Content)/;

/** For each kind of cause, the alerts that it brings about, where, and how closely they are tied to it. */
const table: readonly Consequences[] = [
  {
    of: ["node gone", "drained"],
    effects: [
      ["repeats", "node", ["node gone", "node machine", "pair unseen", "sync fenced"]],
      ["repeats", "peer", ["pair votes", "database replication", "storage disk"]],
      [
        "follows",
        "node",
        [...nagiosKinds, "action failed", "database replication", "storage disk", "sync copy", "pages"],
      ],
      ["follows", "peer", ["nagios service"], nagiosPairChecks],
    ],
  },
  {
    of: ["node gone"],
    effects: [
      ["follows", "role", ["moved"]],
      ["passes", "pair", [...takeoverKinds, ...nagiosKinds]],
      ["results", "role", ["sync waits", "fencing failed", "outage"]],
      ["results", "node", ["units", "clock skew"]],
    ],
  },
  {
    of: ["node gone"],
    role: "admin",
    effects: [
      ["repeats", "anywhere", ["sync record"]],
      ["follows", "anywhere", ["pair votes", "fencing no device", "nagios down"]],
      ["follows", "anywhere", ["nagios service"], /^(Pair|Quorum device)$/],
      ["follows", "anywhere", ["action failed", "resource broken"], /fence/],
      ["results", "anywhere", ["sync undecided"]],
    ],
  },
  {
    of: ["node service"],
    role: "admin",
    effects: [["results", "anywhere", ["sync record", "pair votes", "fencing no device"]]],
  },
  {
    // Maintenance on a node does not explain a full disk, an open firewall or two active nodes, so those are not
    // listed.
    of: ["drained"],
    effects: [
      ["follows", "node", ["node service", "node out", "units", "variables unsafe", "sync guard", "handed over"]],
      ["follows", "node", ["pair banned", "pair aside", "pair corosync", "pair votes", "pair quorum", "pair unscored"]],
      [
        "follows",
        "node",
        ["database server", "database lag", "database delayed", "database filtered", "database settings"],
      ],
      ["follows", "role", ["pair unseen", "fencing no device", "variables differ"]],
      // These checks leave a drained node out.
      ["results", "node", ["drift", "settings invalid"]],
      ["results", "role", ["settings differ"]],
    ],
  },
  {
    of: listKinds("diskTrouble"),
    effects: [
      ["results", "node", ["handed over", "database server", "node service", "units", "nagios service", "pages"]],
    ],
  },
  {
    of: ["handed over"],
    effects: [
      ["results", "role", listRoleKinds("node gone", "handed over")],
      ["results", "node", ["node gone"]],
    ],
  },
  {
    of: ["database server", "node service", "pair corosync"],
    effects: [
      [
        "results",
        "role",
        listRoleKinds("node gone", "node out", "handed over", "database server", "node service", "pair corosync"),
      ],
      ["results", "node", ["units", "nagios service", "pages"]],
    ],
  },
  {
    of: ["sync waits", "pair quorum"],
    effects: [["results", "role", ["database none", "storage none", "address none", "address silent"]]],
  },
  { of: ["database none", "storage none"], effects: [["results", "role", ["address none", "address silent"]]] },
  {
    of: ["database replication", "database lag", "database delayed", "storage disk"],
    effects: [["results", "role", ["sync copy"]]],
  },
  { of: ["database filtered"], effects: [["repeats", "role", ["sync copy"]]] },
  { of: ["storage apart"], effects: [["repeats", "role", ["storage disk", "sync copy", "pair unscored"]]] },
  { of: ["node out"], effects: [["repeats", "node", ["pair aside"]]] },
  { of: roleKinds, effects: [["results", "role", ["nagios service"], nagiosPairChecks]] },
  { of: ["site down", "pages"], effects: [["results", "anywhere", ["nagios service"], nagiosPageChecks]] },
  { of: ["site overloaded"], effects: [["results", "anywhere", ["nagios service"], /^(Site|Status page)/]] },
  { of: ["load"], effects: [["results", "anywhere", ["site overloaded"]]] },
  // A build repairs the files that Nonet writes, and the file that a service rejects is usually the one that has
  // drifted.
  { of: ["drift"], effects: [["follows", "anywhere", ["settings invalid"]]] },
  { of: ["settings invalid"], effects: [["follows", "role", ["settings differ"]]] },
];

/** Whether an alert is tied to a cause at least this closely. */
export function isConsequence(alert: AlertSubject, cause: Cause, least: Tie = "results"): boolean {
  const matches = ([tie, place, kinds, detail]: Effect) =>
    kinds.includes(alert.kind) &&
    ties.indexOf(tie) <= ties.indexOf(least) &&
    places[place](cause, alert) &&
    detail?.test(alert.detail ?? "") !== false;
  return table.some(
    ({ of, role = cause.role, effects }) => of.includes(cause.kind) && role === cause.role && effects.some(matches),
  );
}

/** The alerts among `others` that are causes of `alert`, with a tie at least as close as `least`. */
export const listCauses = <T extends AlertSubject>(alert: AlertSubject, others: readonly T[], least?: Tie): T[] =>
  others.filter((other) => other.kind !== alert.kind && isConsequence(alert, other, least));

/** Whether an alert is about failing pages. Any role can cause that, so only its timing ties it to a cause. */
export const isAboutPages = ({ kind, detail = "" }: AlertSubject): boolean =>
  findScope({ kind }) === "visitors" || (kind === "nagios service" && nagiosPageChecks.test(detail));

/** Milliseconds for which pages may fail after a fault: a takeover, and a minute until Nagios has asked again. */
export const aftermathMs = 150_000;
