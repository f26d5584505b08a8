import { listSiteRows } from "#cluster/health/consistency/visitors.ts";
import { observeWithSites } from "#features/hosting/availability/checks/survey-sites.ts";
import { addSubject, hasTrait, type AlertSubject } from "#core/monitoring/alert-kinds.ts";
import { causeOfLoss, isConsequence } from "#cluster/health/alerts/consequences.ts";
import { reachableCorosyncPeers } from "#cluster/pair/ops/facts/corosync-peers.ts";
import { arpReplies } from "#cluster/pair/ops/facts/arp.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import { openTerminals } from "#cluster/machine/ops/facts/load.ts";
import { observeValue, queryFact, queryByName, connectNode } from "#cluster/observation/query-node.ts";
import { isRoleServed } from "#cluster/observation/serving.ts";
import { roles } from "#core/cluster/blueprint.ts";
import { checkConsistency } from "#cluster/health/alerts/consistency.ts";
import { isConcern } from "#features/hosting/traffic/checks/load.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { nodesWith, peerOf, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { type ClusterObservation, providerMachine, observationsOfRole } from "#cluster/observation/observation.ts";
import type { PlanContext } from "#core/run/playbook.ts";

/** Reason why a task is not known to be safe. */
export interface Unproven {
  readonly isProven: false;
  /** `not_offline`: Linode does not show the node as offline, so booting it would not help. */
  readonly code: "in_doubt" | "not_offline";
  readonly why: string;
}

/** Sentences that say why a task is safe, or the reason why that is not known. */
export type TaskEvidence = { readonly isProven: true; readonly evidence: readonly string[] } | Unproven;

export const proven = (...evidence: string[]): TaskEvidence => ({ isProven: true, evidence });
export const inDoubt = (why: string): Unproven => ({ isProven: false, code: "in_doubt", why });

/** A ping takes a few milliseconds, and less than this even from the other side of the world. */
const slowPingMs = 450;
/** Fencing ends within this time after Linode was asked to shut the node down. */
const fencingMs = 5 * minuteMs;
/** Linode's jobs that take a node offline on purpose, other than a shutdown. */
const disruptiveJob = /^(?:linode_(?:migrate|resize|rebuild|mutate|delete)|disk_|backups_restore)/;

/** Proves from fresh observations that a node is off, that nobody wanted that, and that nothing else is wrong. */
export async function proveOff(context: PlanContext, cluster: Cluster, node: Node): Promise<TaskEvidence> {
  const observation = await observeWithSites(context, cluster);
  const machine = providerMachine(observation, node);
  if (observation.provider.known && machine !== "offline") {
    const why = `it is ${machine} at Linode, and Nonet only boots nodes that are offline`;
    return { isProven: false, code: "not_offline", why };
  }

  const answers = observation.observations.some((one) => one.node === node && one.failure === null);
  if (answers) return inDoubt("it answers");

  const doubt =
    (await findDoubt(context, observation, { lost: node, addsNode: true })) ??
    (await findIntendedShutdown(context, observation, node)) ??
    (await findSignOfLife(context, observation, node));
  if (doubt !== null) return inDoubt(doubt);

  return proven(
    `Linode says that ${node.name} is offline.`,
    "Linode's events show no shutdown other than fencing.",
    describeSilence(cluster, node),
    "All other nodes answer, and every role is served.",
  );
}

/** Proves that nothing is wrong, and that the network is not slow, which would make servers seem idle or full. */
export async function proveHealthy(context: PlanContext, cluster: Cluster, addsNode = false): Promise<TaskEvidence> {
  const doubt = await findDoubt(context, await observeWithSites(context, cluster), { addsNode });
  if (doubt !== null) return inDoubt(doubt);

  for (const node of cluster.nodes) {
    if (!(await answersQuickly(context, cluster, node))) return inDoubt(`${node.name} answers slowly`);
  }
  return proven("All nodes answer promptly, and none of them has a fault.");
}

async function answersQuickly(context: PlanContext, cluster: Cluster, node: Node): Promise<boolean> {
  const { clock } = context.services;
  const startedAt = clock.monotonic();
  const ping = await observeValue(context, () =>
    connectNode(context, cluster, node).ping({ signal: context.signal, deadlineMs: 5000 }),
  );
  return ping.known && clock.monotonic() - startedAt <= slowPingMs;
}

interface TaskScope {
  readonly lost?: Node;
  /** Errors of some visitors do not stop such a task: too few nodes may be their cause, and a bug in one page is no reason to lack one. */
  readonly addsNode: boolean;
}

/** Reason to doubt that all nodes but the lost one are healthy and that nobody works on them; `null` without one. */
async function findDoubt(
  context: PlanContext,
  observation: ClusterObservation,
  scope: TaskScope,
): Promise<string | null> {
  const { cluster } = observation;
  const { lost } = scope;
  const others = observation.observations.map(({ node }) => node).filter((node) => node !== lost);
  return (
    findBlindSpot(observation, lost) ??
    (await findOtherProblem(context, observation, scope)) ??
    (await findMaintenance(context, cluster)) ??
    (await findLogin(context, cluster, others))
  );
}

/** What could not be observed, apart from the lost node. */
function findBlindSpot(observation: ClusterObservation, lost?: Node): string | null {
  const { provider, observations } = observation;
  if (!provider.known) return `Linode does not answer: ${provider.why}`;

  const others = observations.filter(({ node }) => node !== lost);
  const away = others.filter(
    ({ node, failure }) => failure !== null || providerMachine(observation, node) !== "running",
  );
  if (away.length > 0) {
    const names = joinWithAnd(away.map(({ node }) => node.name));
    return `${names} cannot be confirmed as running${lost ? ", either" : ""}`;
  }

  for (const { node, units, interfaces, pair, quorum, database, drbd, sync } of others) {
    for (const fact of [units, interfaces, pair, quorum, database, drbd, sync]) {
      if (fact?.known === false) return `part of the cluster's state is unknown (${node.name}: ${fact.why})`;
    }
  }
  return null;
}

/** An alert that the lost node does not explain, a role that no node serves, or a site that is not known to work. */
async function findOtherProblem(
  context: PlanContext,
  observation: ClusterObservation,
  { lost, addsNode }: TaskScope,
): Promise<string | null> {
  const { cluster } = observation;
  const round = await context.services.monitor.round(cluster.blueprint.name);
  const alerts = [...checkConsistency(observation).alerts, ...(round?.open ?? []).map(addSubject)].filter(isConcern);
  const isOverloaded = alerts.some(({ kind }) => kind === "site overloaded");
  const unexplained = alerts.find((alert) => {
    if (addsNode && mayLackNodes(alert, isOverloaded)) return false;
    return lost === undefined || !isConsequence(alert, causeOfLoss(lost), "follows");
  });
  if (unexplained !== undefined) return `something else is wrong: ${unexplained.title}`;

  const unserved = roles.find((role) => isRoleServed(observation, role) !== true);
  if (unserved !== undefined) return `no ${unserved} node is serving`;
  const sites = (observation.sites ?? []).filter(({ state }) => !addsNode || state === "down" || state === "unknown");
  return listSiteRows({ sites })[0]?.findings[0]?.message ?? null;
}

/** Whether too few nodes may be the cause of an alert. */
export function mayLackNodes(alert: AlertSubject, isOverloaded: boolean): boolean {
  if (hasTrait(alert, "signOfOverload")) return true;
  const lacksMemory = alert.role === "web" && hasTrait(alert, "lacksMemory");
  return isOverloaded && (lacksMemory || isConsequence(alert, { kind: "site overloaded" }));
}

async function findMaintenance(context: PlanContext, cluster: Cluster): Promise<string | null> {
  const announced = await observeValue(context, () => context.services.cloud.maintenance(context));
  if (!announced.known) return `Linode's announcements cannot be read: ${announced.why}`;

  const isAffected = announced.value.maintenance.some(({ nodeId }) =>
    cluster.nodes.some(({ linodeId }) => linodeId === nodeId),
  );
  return isAffected ? "Linode has announced maintenance" : null;
}

async function findLogin(context: PlanContext, cluster: Cluster, nodes: readonly Node[]): Promise<string | null> {
  const replies = await Promise.all(
    nodes.map(async (node) => ({ node, terminals: await queryFact(context, cluster, node, openTerminals) })),
  );
  for (const { node, terminals } of replies) {
    if (!terminals.known) return `Nonet cannot tell who is logged in on ${node.name}`;
    if (terminals.value.length > 0) return `somebody may be logged in on ${node.name}`;
  }
  return null;
}

/** Sign that a person or Linode switched a node off; `null` if at most its peer did, by fencing. */
async function findIntendedShutdown(
  context: PlanContext,
  observation: ClusterObservation,
  node: Node,
): Promise<string | null> {
  const jobs = await observeValue(context, () => context.services.cloud.listJobsSinceBoot(node.linodeId, context));
  if (!jobs.known) return `Linode's events cannot be read: ${jobs.why}`;

  const shutdowns = jobs.value.filter(({ action }) => action === "linode_shutdown");
  const isManual = shutdowns.length > 1 || shutdowns.some(({ at }) => !wasFencedAt(observation, node, at));
  if (isManual) return "somebody has shut it down at Linode";

  const job = jobs.value.find(({ action }) => disruptiveJob.test(action));
  return job === undefined ? null : `Linode's events show the job ${job.action} for the node`;
}

/** Whether Pacemaker reports a successful fencing that matches the time of a shutdown at Linode. */
function wasFencedAt(observation: ClusterObservation, node: Node, shutdownAt: number): boolean {
  const delays = observationsOfRole(observation, node.role)
    .flatMap(({ pair }) => valueIfKnown(pair)?.fenced ?? [])
    .filter(({ target, status }) => target === node.name && status === "success")
    .map(({ at }) => Date.parse(at) - shutdownAt);
  return delays.some((delayMs) => delayMs > -minuteMs && delayMs < fencingMs);
}

/** A neighbour that still hears a node, or cannot tell; `null` when all of them miss it. */
async function findSignOfLife(
  context: PlanContext,
  observation: ClusterObservation,
  node: Node,
): Promise<string | null> {
  const { cluster } = observation;
  const { privateIp } = node;
  if (privateIp === null) return findCountedVote(observation);

  const peer = peerOf(cluster, node);
  const neighbours = peer === undefined ? nodesWith(cluster, "lb") : [peer];
  for (const neighbour of neighbours) {
    const { arp, heard } = await queryByName(context, cluster, neighbour, {
      arp: arpReplies([{ address: privateIp, nic: "eth1" }]),
      heard: reachableCorosyncPeers,
    });
    const isSilentOnArp = valueIfKnown(arp)?.[privateIp]?.length === 0;
    const isSilentOnCorosync = peer === undefined || valueIfKnown(heard)?.includes(node.index) === false;
    if (isSilentOnArp && isSilentOnCorosync) continue;

    if (arp.known && heard.known) return `${neighbour.name} can still reach the node`;
    return `${neighbour.name} cannot tell whether the node is reachable`;
  }
  return null;
}

/** A node outside the private network shows only by its vote in the quorum of each pair. */
function findCountedVote({ observations }: ClusterObservation): string | null {
  const withAllVotes = observations.find(({ quorum }) => {
    if (quorum?.known !== true) return false;
    return (quorum.value?.votes ?? Infinity) >= (quorum.value?.expected ?? 0);
  });
  return withAllVotes === undefined ? null : `${withAllVotes.node.name} still counts the node's quorum vote`;
}

function describeSilence(cluster: Cluster, node: Node): string {
  if (node.privateIp === null) return "The node's quorum vote is missing in every pair.";

  const neighbour = peerOf(cluster, node)?.name ?? "Neither load balancer";
  return node.role === "web"
    ? `${neighbour} can reach the node.`
    : `${neighbour} cannot reach the node by Corosync or by ARP.`;
}
