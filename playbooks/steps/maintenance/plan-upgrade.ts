import { nodesWith, pairRoles, peerOf, isDrained, isLeftOut, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import type { PlannedChange, PlanDetails } from "#core/run/plan.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { joinWithAnd, pluralize } from "#core/util/format.ts";
import { observePatiently } from "#cluster/health/observe-cluster.ts";
import { isFine, summarizeFindings } from "#cluster/observation/finding.ts";
import { nodeConsistency } from "#cluster/health/consistency/rows.ts";
import type { ClusterObservation } from "#cluster/observation/observation.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import { joinSentences } from "../join-text.ts";
import { findNode, loadCluster } from "../load-cluster.ts";
import { activeNodes } from "../pair/active-nodes.ts";
import {
  findPendingUpdates,
  hasPendingUpdates,
  selectApproved,
  listUpgradable,
  describeSkipped,
  type PendingUpdates,
} from "./pending-updates.ts";
import { planLeave } from "./check-leave.ts";
import { backInService, plannedState } from "./service-state.ts";
import { isAboutLag } from "#cluster/database/checks/databases.ts";
import { describeMoves } from "./switch-over.ts";

/**
 * The plan of an upgrade, by the current package lists of the nodes.
 * @throws OpsError `not_whole` when a pair has problems, or why a node cannot be taken out of service
 */
export async function planUpgrade(context: PlanContext, name: string): Promise<PlanDetails> {
  const cluster = await loadCluster(context.services, name);
  const [observation, found] = await Promise.all([
    observePatiently(context, cluster),
    findPendingUpdates(context, cluster, listUpgradable(cluster)),
  ]);
  const pending = sortForUpgrade(observation, listUpgradable(cluster)).flatMap((node) =>
    found.filter((one) => one.node === node.name && hasPendingUpdates(one)),
  );
  // The package lists change every day. A scheduled run keeps its approved plan, and installs those of its updates that
  // are still pending.
  const approved = context.scheduledPlan?.changes;
  const due = approved === undefined ? pending : selectApproved(pending, approved).due;
  for (const { node } of due) await requireHealthyPair(context, observation, findNode(cluster, node));
  // If an earlier upgrade stopped and left a node out of service, this upgrade first returns that node.
  const returning = cluster.nodes.filter(
    (one) => isLeftOut(one) && due.length > 0 && due.every(({ node }) => node !== one.name),
  );
  const changes = [...returning.map((node) => plannedState(node, backInService)), ...due.flatMap(toPlannedChanges)];
  const moved = due
    .filter(({ node }) => activeNodes(observation).has(node))
    .map(({ node }) => findNode(cluster, node).role);
  const isSecurity = ({ operation }: PlannedChange) => operation === "security update";
  return {
    summary: joinSentences(formatSummary(cluster, found, due), describeSkipped(cluster)),
    impact: joinSentences(
      "One node at a time is out of service; an active node fails over to its peer first.",
      await describeMoves(context, cluster, moved),
    ),
    changes: approved ?? [...changes.filter(isSecurity), ...changes.filter((one) => !isSecurity(one))],
  };
}

/**
 * Nodes in the order in which they are upgraded: nodes with data last, and the standby of a pair before the active node.
 */
export function sortForUpgrade(observation: ClusterObservation, nodes: readonly Node[]): Node[] {
  const active = activeNodes(observation);
  return (["web", "admin", "lb", "nfs", "db"] as const).flatMap((role) => {
    const ofRole = nodes.filter((node) => node.role === role);
    return ofRole.toSorted(
      (a, b) => Number(active.has(a.name)) - Number(active.has(b.name)) || Number(isLeftOut(b)) - Number(isLeftOut(a)),
    );
  });
}

/**
 * Checks that a node can be taken out of service, and that its pair has no problems. A node in Pacemaker's standby mode
 * is allowed, because an interrupted node-by-node run leaves a node in that mode, and must be able to continue.
 * @throws OpsError `not_whole`, or the first check that fails
 */
export async function requireHealthyPair(
  context: PlanContext,
  observation: ClusterObservation,
  node: Node,
): Promise<void> {
  const { cluster } = observation;
  const peer = peerOf(cluster, node);
  const isInStandby = (name: string) =>
    observation.observations.some(({ pair }) => valueIfKnown(pair)?.aside.includes(name) === true);
  // This node is upgraded once its peer is back, and is checked again then.
  if (peer !== undefined && !isDrained(peer) && isInStandby(peer.name)) return;
  if (nodesWith(cluster, node.role).some((other) => other.name !== node.name && isLeftOut(other))) return;
  await planLeave(context, cluster, node);
  if (peer === undefined || isInStandby(node.name) || isLeftOut(node)) return;
  const findings = nodeConsistency(observation, node).flatMap((row) => row.findings.filter((one) => !isAboutLag(one)));
  if (isFine(findings)) return;
  throw new OpsError({
    code: "not_whole",
    node: node.name,
    message: `Its pair has problems: ${summarizeFindings(findings)}.`,
    hint: `See /inspect all ${cluster.blueprint.name}; run the command again once the pair is healthy.`,
  });
}

function toPlannedChanges({ node, packages, restarts: { machine, services } }: PendingUpdates): PlannedChange[] {
  const versions = packages.map(({ name, installed, candidate, security }) => ({
    node,
    operation: security ? "security update" : "update",
    key: name,
    changes: [{ field: "version", have: installed, want: candidate }],
  }));
  const outdated = (operation: string, key: string, have: string) => {
    return { node, operation, key, changes: [{ field: "runs", have, want: "the installed version" }] };
  };
  return [
    ...versions,
    ...(machine.length === 0 ? [] : [outdated("machine", node, `${joinWithAnd(machine)} from before an update`)]),
    ...services.map((unit) => outdated("restart", unit, "a replaced version")),
  ];
}

function formatSummary(cluster: Cluster, found: readonly PendingUpdates[], due: readonly PendingUpdates[]): string {
  const { name } = cluster.blueprint;
  const held = found.filter((one) => one.held.length > 0).map((one) => `${joinWithAnd(one.held)} on ${one.node}`);
  const keptBack = found.reduce((sum, one) => sum + one.keptBack, 0);
  const notes = joinSentences(
    "The run updates the package lists first, and asks again if there are newer updates; a scheduled run skips the newer updates.",
    held.length > 0 && `Held packages stay as they are: ${held.join("; ")}.`,
    keptBack > 0 && `apt keeps back ${pluralize(keptBack, "package")}.`,
  );
  if (due.length === 0) return `No pending updates for ${name} in the current package lists. ${notes}`;
  const all = due.flatMap(({ packages }) => packages);
  const security = all.filter((one) => one.security).length;
  const order = due.map(({ node }) => node).join(", ");
  const moves = pairRoles.filter((role) =>
    nodesWith(cluster, role).every((node) => due.some((one) => one.node === node.name)),
  );
  const roles = moves.length === 0 ? "" : ` Each of these pairs fails over once: ${joinWithAnd(moves)}.`;
  return `Installs ${pluralize(all.length, "update")} (${security} security) on ${pluralize(due.length, "node")}, one at a time: ${order}. Each node is out of service meanwhile, and keeps only one kernel that is older than the running one.${roles} ${notes}`;
}
