import { formatDuration } from "../../../core/util/format.ts";
import { identifyAlert } from "../../../core/monitoring/alert-kinds.ts";
import type { Alert } from "./alert.ts";
import { isConfirmedDown } from "./unreachable.ts";
import { isRoleServed } from "../serving.ts";
import { type ClusterObservation, observationsOfRole } from "../consistency/observation.ts";
import type { Role } from "../../../core/cluster/blueprint.ts";
import type { Cluster, Node } from "../../../core/cluster/cluster.ts";
import { peerOf } from "../../../core/cluster/cluster.ts";
import { healingMs, type NodeLoss } from "../../../core/monitoring/monitoring.ts";

const minuteMs = 60_000;
/** For the peer to take over. With the check that follows, an outage rings within two minutes. */
const takeoverMs = 90_000;
/** For a node that does the work of two to answer again: it misses a check now and then. */
const doubtMs = minuteMs;
/** For a node that is back to catch up, and for Nagios to see that. */
const settlingMs = 5 * minuteMs;

export type NodeLosses = Readonly<Record<string, NodeLoss>>;

/** Patterns of the keys of alerts that a node causes merely by being off. */
function listConsequences(cluster: Cluster, node: Node): string[] {
  const { name, role } = node;
  const peer = peerOf(cluster, node)?.name;
  const own = [`node ${name} (gone|machine)`, `nagios ${name}( .*)?`];
  if (role === "admin")
    return [
      ...own,
      "pair \\w+ votes .*",
      "nagios \\w+ (Quorum device|Pair)",
      "monitoring",
      "sync \\w+ record",
      "fencing no device .*",
      "actions .*fence.*",
    ];
  if (peer === undefined) return own;
  return [
    ...[...own, `moved ${role}`, `pair ${role} (votes ${peer}|unseen ${peer} ${name})`, `actions \\S+ \\S+ ${name}`],
    `(database replication|storage disk) (${peer}|${name})`,
    `sync ${role} (copy|fenced) ${name}`,
    `nagios ${peer} (Pair|Database and replication|Replicated disk|Quorum device)`,
  ];
}

/** Whether an alert says no more than that a node is off. */
export const followsFromLoss = (cluster: Cluster, node: Node, key: string): boolean =>
  new RegExp(`^(?:${listConsequences(cluster, node).join("|")})$`).test(key);

/** Two active nodes, data that have gone apart, a refused takeover and a fencing that has failed cannot wait. */
const neverHeals = /^\S+( \S+)? (two|stray|stranger|answers|apart|waits)\b|^fencing failed|^reach$/;
const subjects: Partial<Record<Role, string>> = { db: "database", nfs: "storage" };

/** Whether an alert may come and go while a node is taken over from, boots and catches up. */
function passesWithLoss(cluster: Cluster, node: Node, key: string): boolean {
  const [first = "", ...words] = key.split(" ");
  const names = [node.name, node.role, peerOf(cluster, node)?.name];
  const isNamed =
    ["address", "pair", "fencing", "actions", "node", "nagios"].includes(first) &&
    names.includes(words.find((word) => /^(?:lb|web|db|nfs|admin)\d*$/.test(word)) ?? "");
  return !neverHeals.test(key) && (followsFromLoss(cluster, node, key) || first === subjects[node.role] || isNamed);
}

/** Nagios asks for pages, which fail while another node takes over, and says so for a minute longer. */
const failedPages = /^nagios (?:web|lb)\d+ (?:Site|Status page|Content)/;

interface Circumstances {
  /** Milliseconds since 1970. */
  readonly now: number;
  /** Whether people have allowed Nonet to look after the cluster now. */
  readonly isNight: boolean;
  /** Keys of the alerts that were open before. */
  readonly open: readonly string[];
  /** Whether the alert with this key is muted. */
  readonly muted: (key: string) => boolean;
}

/** Notes which nodes have gone or come back, and forgets those that have been well for a while. */
export function trackLosses(
  observation: ClusterObservation,
  before: NodeLosses,
  circumstances: Circumstances,
  asked: readonly string[],
): NodeLosses {
  const [{ cluster, observations }, { now, open }] = [observation, circumstances];
  // Where no node answers, it is the bot that is cut off, or everything that is down.
  if (observations.every(({ failure }) => failure !== null)) return before;
  const losses = observations.flatMap((one): [string, NodeLoss][] => {
    const { node, failure } = one;
    const known = before[node.name];
    const isInDoubt = !(isRoleServed(observation, node.role) ?? known?.backAt != null);
    const unservedSince = isInDoubt ? (known?.unservedSince ?? now) : null;
    if (failure !== null) {
      const offSince = known?.backAt === null ? known.offSince : now;
      const loss = { ...known, since: known?.since ?? now, offSince, backAt: null, unservedSince };
      const isOutage =
        isInDoubt && isConfirmedDown(observation, one) && !canWait(observation, node, loss, circumstances);
      return [[node.name, isOutage ? { ...loss, outageAt: now } : loss]];
    }
    if (known === undefined) return [];
    const backAt = known.backAt ?? (asked.includes(node.name) ? now : null);
    const lingers = open.some((key) => !key.startsWith("moved ") && passesWithLoss(cluster, node, key));
    const isOver = backAt !== null && now - backAt >= settlingMs && !lingers;
    return isOver ? [] : [[node.name, { ...known, backAt, unservedSince }]];
  });
  return Object.fromEntries(losses);
}

/** Whether nobody has to be woken for a lost node yet. */
function canWait(
  observation: ClusterObservation,
  node: Node,
  { since, offSince, backAt, unservedSince }: NodeLoss,
  { now, isNight }: Circumstances,
): boolean {
  const isInTime = isNight || now < Math.max(since + healingMs, (backAt ?? 0) + settlingMs);
  if (unservedSince == null) return isInTime;
  const all = observationsOfRole(observation, node.role);
  if (all.every((one) => one.failure !== null && isConfirmedDown(observation, one))) return false;
  // Web servers take nothing over.
  return isInTime && now < Math.max(unservedSince + doubtMs, node.role === "web" ? 0 : offSince + takeoverMs);
}

/** The alert about the node itself, which says when it rings. */
function weighOwnAlert(
  alert: Alert,
  observation: ClusterObservation,
  node: Node,
  waits: boolean,
  { isNight }: Circumstances,
): Alert {
  const isServed = isRoleServed(observation, node.role);
  if (waits) {
    const until = isNight ? "in the morning" : `after ${formatDuration(healingMs)}`;
    return {
      ...alert,
      severity: "warning",
      text: `${alert.text} Nobody is called unless the site is down, or ${node.name} is still away ${until}.`,
    };
  }
  const isSeen = alert.facts?.some(([, value]) => value === "sees it") === true;
  // A peer that sees it serves with it, although Nonet cannot tell.
  if (isSeen) return alert;
  if (isServed !== true)
    return {
      ...alert,
      severity: "critical",
      text: "No other node can replace it.",
    };
  return { ...alert, severity: "critical", text: `${alert.text} Nobody has brought it back.` };
}

/** Without a web server that runs, nothing but Nagios would say that the site is down. */
function checkWebServers(observation: ClusterObservation): Alert[] {
  const answer = observationsOfRole(observation, "web").some(({ failure }) => failure === null);
  if (!answer || isRoleServed(observation, "web") !== false) return [];
  const next = { command: `/cluster status ${observation.cluster.blueprint.name}`, label: "Show status" };
  return [
    {
      ...identifyAlert("outage", { role: "web" }),
      severity: "critical",
      title: "no web server works",
      text: "The site is down.",
      next,
      confirmations: 2,
    },
  ];
}

/** Whether Nagios only repeats, up to two minutes late, that a node is lost or was taken over from. */
export const isEcho = (key: string, cluster: Cluster, losses: NodeLosses, now: number): boolean =>
  key.startsWith("nagios ") &&
  cluster.nodes.some((node) => {
    const loss = losses[node.name];
    if (loss === undefined) return false;
    const isTakingOver = peerOf(cluster, node) !== undefined && now - loss.offSince < takeoverMs + minuteMs;
    if (isTakingOver && failedPages.test(key)) return true;
    return now - (loss.backAt ?? now) < 2 * minuteMs && followsFromLoss(cluster, node, key);
  });

/** Gives alerts the severity that wakes people only for what does not heal by itself. */
export function weighAlerts(
  alerts: readonly Alert[],
  observation: ClusterObservation,
  losses: NodeLosses,
  circumstances: Circumstances,
): Alert[] {
  const { cluster } = observation;
  const lost = cluster.nodes.flatMap((node) => {
    const loss = losses[node.name];
    return loss === undefined ? [] : [{ node, loss, waits: canWait(observation, node, loss, circumstances) }];
  });
  const waiting = lost.filter(({ waits }) => waits);
  // People have been called for the node, and every balancer and web server would call them again for its pages.
  const isOutageTold = lost.some(
    ({ node, loss }) =>
      circumstances.now - (loss.outageAt ?? -Infinity) < takeoverMs + minuteMs &&
      !circumstances.muted(`node ${node.name} gone`),
  );
  const weighed = alerts.map((alert): Alert => {
    const own = lost.find(({ node }) => alert.key === `node ${node.name} gone`);
    if (own !== undefined) return weighOwnAlert(alert, observation, own.node, own.waits, circumstances);
    const passes =
      waiting.some(({ node }) => passesWithLoss(cluster, node, alert.key)) ||
      (isOutageTold && failedPages.test(alert.key));
    // One call is enough for one node.
    const repeats = lost.some(({ node, loss }) => loss.backAt === null && followsFromLoss(cluster, node, alert.key));
    return alert.severity === "critical" && (passes || repeats) ? { ...alert, severity: "warning" } : alert;
  });
  return [...weighed, ...checkWebServers(observation)];
}
