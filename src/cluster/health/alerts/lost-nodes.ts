import { formatDuration } from "#core/util/format.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { compose } from "#core/util/text.ts";
import { causeOfLoss, isAboutPages, isConsequence } from "./consequences.ts";
import type { AlertSubject } from "#core/monitoring/alert-kinds.ts";
import { createAlert, type Alert } from "#cluster/observation/alert.ts";
import { isConfirmedDown, queryWitnesses } from "./witnesses.ts";
import { mayPass } from "../takeover/obstacles.ts";
import { findTakeover } from "../takeover/takeover.ts";
import { isRoleServed } from "#cluster/observation/serving.ts";
import { type ClusterObservation, observationsOfRole } from "#cluster/observation/observation.ts";
import { type Node, isDrained, peerOf } from "#core/cluster/cluster.ts";
import { healingMs, type NodeLoss } from "#core/monitoring/monitoring.ts";

/**
 * The time that the peer gets to take over. Including the next check round, an outage pages people within two minutes.
 */
const takeoverMs = 90_000;
/**
 * The time that the surviving node gets to answer again. It carries the load of two, and misses a check now and then.
 */
const doubtMs = minuteMs;
/** The time that a returned node gets to catch up, and Nagios to notice that. */
const settlingMs = 5 * minuteMs;

export type NodeLosses = Readonly<Record<string, NodeLoss>>;

interface Circumstances {
  /** Milliseconds since 1970. */
  readonly now: number;
  /** Whether Nonet is currently allowed to recover the cluster unattended. */
  readonly isNight: boolean;
  /** The alerts that were open before. */
  readonly open: readonly AlertSubject[];
}

/** Records which nodes have gone down or come back, and forgets those that have been healthy for `settlingMs`. */
export function trackLosses(
  observation: ClusterObservation,
  before: NodeLosses,
  circumstances: Circumstances,
  asked: readonly string[],
): NodeLosses {
  const { observations } = observation;
  const { now, open } = circumstances;
  // If no node answers, either the bot is cut off or the whole cluster is down; neither is the loss of a single node.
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
    const lingers = open.some((alert) => alert.kind !== "moved" && isConsequence(alert, causeOfLoss(node), "passes"));
    const isOver = backAt !== null && now - backAt >= settlingMs && !lingers;
    return isOver ? [] : [[node.name, { ...known, backAt, unservedSince }]];
  });
  return Object.fromEntries(losses);
}

/** Whether paging people for a lost node can still wait. */
function canWait(
  observation: ClusterObservation,
  node: Node,
  { since, offSince, backAt, unservedSince }: NodeLoss,
  { now, isNight }: Circumstances,
): boolean {
  const isInTime = isNight || now < Math.max(since + healingMs, (backAt ?? 0) + settlingMs);
  if (unservedSince == null) return isInTime;
  const all = observationsOfRole(observation, node.role);
  if (all.every((one) => isDrained(one.node) || (one.failure !== null && isConfirmedDown(observation, one))))
    return false;
  const obstacle = findTakeover(observation, node.role)?.obstacle;
  if (obstacle !== undefined && !mayPass(obstacle)) return false;
  // Web servers have no takeover to wait for.
  return isInTime && now < Math.max(unservedSince + doubtMs, node.role === "web" ? 0 : offSince + takeoverMs);
}

/** Sets the severity of a lost node's own alert. While paging can wait, it says when people will be paged. */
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
      paging: `Nonet pages people if an outage persists, or if ${node.name} is still not back ${until}.`,
    };
  }
  const isSeen = queryWitnesses(observation, { node }).isSeen === true;
  // The peer still sees the node, so the pair works, although Nonet cannot reach that node.
  if (isSeen) return alert;
  if (isServed !== true) return { ...alert, severity: "critical" };
  return { ...alert, severity: "critical", text: compose`${alert.text} Nobody has brought ${node.name} back.` };
}

/**
 * Raises an outage alert if web servers answer but none of them serves. Otherwise only Nagios would report that the
 * site is down.
 */
function checkWebServers(observation: ClusterObservation): Alert[] {
  const answer = observationsOfRole(observation, "web").some(({ failure }) => failure === null);
  if (!answer || isRoleServed(observation, "web") !== false) return [];
  const next = { command: `/cluster status ${observation.cluster.blueprint.name}`, label: "Show status" };
  return [
    createAlert(
      "outage",
      { role: "web" },
      {
        title: "no web server works",
        next,
      },
    ),
  ];
}

/** Adjusts the severity of alerts, so that people are paged only for problems that do not heal by themselves. */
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
  const isTakingOver = waiting.some(
    ({ node, loss }) => peerOf(cluster, node) !== undefined && circumstances.now - loss.offSince < takeoverMs,
  );
  const weighed = alerts.map((alert): Alert => {
    const own = lost.find(({ node }) => alert.kind === "node gone" && alert.node === node.name);
    // If the peer cannot take over without this node, its “sync waits” alert already pages people at once.
    const isAwaited = alerts.some(({ kind, node }) => kind === "sync waits" && node === alert.node);
    if (own?.waits === true && isAwaited) return { ...alert, severity: "warning" };
    if (own !== undefined) return weighOwnAlert(alert, observation, own.node, own.waits, circumstances);
    const passes =
      waiting.some(({ node }) => isConsequence(alert, causeOfLoss(node), "passes")) ||
      (isTakingOver && isAboutPages(alert));
    // The lost node's own alert pages people; its consequences need not page them again.
    const repeats = lost.some(
      ({ node, loss }) => loss.backAt === null && isConsequence(alert, causeOfLoss(node), "follows"),
    );
    return alert.severity === "critical" && (passes || repeats) ? { ...alert, severity: "warning" } : alert;
  });
  return [...weighed, ...checkWebServers(observation)];
}
