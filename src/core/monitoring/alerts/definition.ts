import type { Role } from "#core/cluster/cluster.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import type { Severity } from "../notice.ts";

/**
 * All that holds for every alert of one kind. Its check adds what it has seen: a title, and facts.
 *
 * Keys and texts may have the placeholders `{node}`, `{site}`, `{role}` and `{detail}`, and commands also `{cluster}`.
 */
export interface AlertDefinition {
  /** Keys are public: people mute alerts by their first words. */
  readonly key: string;
  readonly scope: AlertScope;
  /** Only needed if the key names neither a role nor a node. */
  readonly role?: Role;
  /** The periodic check that looks for it. Without one, every round of monitoring does. */
  readonly foundBy?: CheckName;

  /** A check may choose another severity by what it has measured. */
  readonly severity: Severity;
  /**
   * The consecutive rounds that must find it before it is reported, and miss it before it is resolved; 1 by default. The state of a
   * pair needs 2: Pacemaker stops a resource before it starts it on the other node, and ARP replies can get lost.
   */
  readonly confirmations?: number;
  /** No run explains it, so it is also reported while a run changes the cluster. */
  readonly always?: true;

  /** The title of its card, short enough for a phone. */
  readonly headline: string;
  /** The impact and the next step, in one or two sentences. Without it, the check writes them. */
  readonly advice?: string;
  /** The title of its card once it has ended. */
  readonly allClear: string;
  /** A sentence that explains the end, where `allClear` is ambiguous. */
  readonly outcome?: string;
  /** `measured` by default. */
  readonly visitors?: VisitorEffect;
  /** Follows the node's name in a report for a customer, who may not read the title. */
  readonly forCustomers?: string;
  /** The columns of its row in `/cluster status` that its card quotes. */
  readonly evidence?: readonly EvidenceSource[];

  /** The button of its card, unless its check chooses one. */
  readonly repair?: WayOut | SuggestedCommand;
  /** What a role with this alert waits for. The text follows “waiting for”. */
  readonly waitsFor?: { readonly code: WaitCode; readonly text: string };
  /** Of equally severe causes, a card names the one with the lowest number, because it explains the most; 50 by default. */
  readonly precedence?: number;
  readonly traits?: readonly AlertTrait[];
}

/** Which alerts share a card. */
export type AlertScope =
  /** A role does not work as it should: all such alerts of the role. */
  | "role"
  /** It may be the cause or a result of that: with the incident of its role if there is one, else like `finding`. */
  | "symptom"
  /** Visitors notice it: with the incident that interrupts them if there is one, else like `finding`. */
  | "visitors"
  /** The same finding on all nodes or sites. */
  | "finding";

/** The periodic checks that raise alerts, as `watch.every` in nonet.yaml names them. */
type CheckName =
  | "API tokens"
  | "backups"
  | "certificates"
  | "clocks"
  | "comparison"
  | "disks"
  | "drift"
  | "firewall"
  | "machines"
  | "maintenance"
  | "nagios"
  | "retired"
  | "room"
  | "root keys"
  | "settings"
  | "site certificate"
  | "sites"
  | "tables"
  | "updates";

/** What an alert means for visitors. */
export type VisitorEffect =
  /** The problem cannot affect visitors. */
  | "none"
  /** The sites' health checks show whether visitors are affected. */
  | "measured"
  /** What a site's health check may miss; follows “The site is up, but”. */
  | { readonly but: string };

export const mayLoseWrites = { but: "what visitors save now may be lost" };
export const mayFailRequests = { but: "some requests of visitors may fail" };

/** Linode, Pacemaker, the nodes themselves, and probes of the network. */
export const allSources = ["provider", "pacemaker", "node", "wire"] as const;
type EvidenceSource = (typeof allSources)[number];

/** A repair whose command depends on the state of the cluster; see `ways-out.ts`. */
interface WayOut {
  readonly trouble: "different" | "silent" | "stray" | "unequal" | "unused";
  /** A conflict between the two nodes of a pair is resolved on the standby. */
  readonly of?: "standby";
}

/** What a failing role can wait for. If several apply, the first one counts. */
export const waitCodes = [
  "drain",
  "backlog",
  "good-copy",
  "fencing",
  "quorum",
  "takeover",
  "return",
  "catch-up",
] as const;
export type WaitCode = (typeof waitCodes)[number];

/** What several kinds of alerts have in common. Code asks for a trait, and keeps no list of kinds. */
export type AlertTrait =
  /** Two nodes are or were active at once, or the wrong one is. */
  | "splitBrain"
  /** No node serves the role. */
  | "roleUnserved"
  /** The pair can only resynchronize with both nodes, so the repair first brings back one that is absent. */
  | "needsBothNodes"
  /** It goes wrong on a node by itself, and not because the peer is lost. */
  | "nodeFault"
  /** A pair shows by it that it has lost a node, before Nonet has confirmed that. */
  | "signOfLoss"
  /** It is an event in its own right, so the thread of a lost node lists it. Other effects of the loss are left out. */
  | "milestone"
  /** A disk takes no more writes, or soon will not. */
  | "diskTrouble"
  /** Its repair also works while another node is down, so its button need not wait for that node. */
  | "repairedAlone"
  /** What has stopped may stay so after its cause is repaired, so it keeps its button on the card of that cause. */
  | "outlastsCause"
  /** A full disk often causes it, so the disks are checked as soon as it begins or ends. */
  | "signOfFullDisk"
  /** Nagios has found it, and Nonet only passes it on. */
  | "fromNagios"
  /** Its source lags by up to two minutes, so it can arrive after its cause has ended. */
  | "reportedLate"
  /** It lasts for some minutes after an outage, until a job has caught up. */
  | "catchesUp"
  /** It is about the account or the bot, and so holds in any region. */
  | "independentOfRegion"
  /** A run for one site can cause it for a while: an import makes the standby lag, and nodes differ until each has a release. */
  | "followsSiteRun"
  /** It appears after an update of Nonet, which wants other files and rules than the nodes have, until the next build. */
  | "followsUpdate"
  /** A build ends it, so it does not stop a scheduled build. */
  | "endedByBuild"
  /** `/cluster upgrade` ends it, so it does not stop a scheduled upgrade. */
  | "endedByUpgrade"
  /** More machines end it, so it does not stop a scheduled run that adds some. */
  | "endedByScaling"
  /** Too few web servers can cause it. */
  | "signOfOverload"
  /** A node is short of memory. */
  | "lacksMemory"
  /** It does not keep Nonet from acting unattended: it is due some day, has nothing to do with the nodes, or comes with overload. */
  | "allowsUnattended"
  /** It keeps Nonet from acting unattended even while it is only informational. */
  | "forbidsUnattended";
