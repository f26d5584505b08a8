import { convergeNode, queryFact, slowQueryTimeouts } from "../../../src/cluster/observation/query-node.ts";
import { movableResources } from "../../../src/cluster/pair/checks/movable-resources.ts";
import { drainRulesItem } from "../../../src/cluster/firewall/desired/firewall.ts";
import { drainBan, drainMaintenance, drainMarkItem } from "../../../src/cluster/pair/ops/drain.ts";
import { pairStatus } from "../../../src/cluster/pair/ops/facts/pacemaker-status.ts";
import {
  isDrained,
  isInService,
  nodesWith,
  peerOf,
  type Cluster,
  type Node,
} from "../../../src/core/cluster/cluster.ts";
import { desiredItem, type DesiredItem } from "../../../src/core/cluster/operation.ts";
import type { PairRole } from "../../../src/core/cluster/roles.ts";
import { withoutDrainRule, type Drain } from "../../../src/core/cluster/temporary-rules.ts";
import type { PlannedChange } from "../../../src/core/run/plan.ts";
import type { PlanContext, Run } from "../../../src/core/run/playbook.ts";
import { findNode, findSilence, isPairRole, loadCurrentState, loadCurrentStates } from "../load-cluster.ts";
import { updateInventory } from "../machines/create.ts";
import { updateBalancers } from "../web/balancing.ts";

// The inventory says whether a node is out. Load balancers and Pacemaker are made to follow it, and end a drain in time without the bot.

const stateOperation = "service state";

/** A new state of a node, as part of a plan. @param want completes “web1 is …” */
export const plannedState = (node: Node, want: string): PlannedChange => ({
  node: node.name,
  operation: stateOperation,
  key: node.name,
  changes: [
    { field: "state", have: isInService(node) ? "in service" : isDrained(node) ? "drained" : "left out", want },
  ],
});

export const backInService = "back in service";

/** The nodes that the plan of a run gives this state. Unlike their stored state, that is the same when the run is resumed. */
export const listPlannedAs = (run: Run, { nodes }: Cluster, want: string): Node[] =>
  nodes.filter(({ name }) =>
    run.coverage?.plan?.changes.some(
      ({ node, operation, changes }) => node === name && operation === stateOperation && changes[0]?.want === want,
    ),
  );

/**
 * Takes a node that is not active out or, without `drain`, returns it. It is stored as out for as long as any part of that may be in
 * place. Returns the load balancers in service that did not answer.
 */
export async function setServiceState(
  context: PlanContext,
  cluster: Cluster,
  node: Node,
  drain: Drain | undefined,
): Promise<string[]> {
  if (drain !== undefined) {
    await saveState(context, cluster, node, drain);
    return enforceState(context, cluster, node);
  }
  const { nodes, temporaryRules = [] } = await loadCurrentStates(context, cluster);
  const wasInRun = nodes.some((one) => one.name === node.name && one.drain?.run !== undefined);
  const wanted = {
    ...cluster,
    nodes: nodes.map((one) => (one.name === node.name ? { ...one, drain } : one)),
    temporaryRules: withoutDrainRule(temporaryRules, node.name),
  };
  const silent = await applyState(context, wanted, node, wasInRun);
  await saveState(context, cluster, node, drain);
  return silent;
}

/** Makes the cluster follow the stored state of a node. Returns the load balancers in service that did not answer. */
export const enforceState = async (context: PlanContext, cluster: Cluster, node: Node): Promise<string[]> =>
  applyState(context, await loadCurrentStates(context, cluster), node);

/** Has Pacemaker run the services of a drained node, until its state is enforced again. It still cannot become active. */
export async function resumeServices(context: PlanContext, cluster: Cluster, node: Node): Promise<void> {
  if (!isPairRole(node.role) || !isDrained(await loadCurrentState(context, cluster, node))) return;
  await configurePair(context, cluster, node, [desiredItem(drainMaintenance, { node: null, until: null })]);
}

const saveState = ({ services }: PlanContext, { blueprint }: Cluster, { name }: Node, drain: Drain | undefined) =>
  updateInventory(services, blueprint.name, (inventory) => {
    const { nodes, temporaryRules } = inventory;
    if (nodes[name] === undefined) return inventory;
    const { drain: _before, ...machine } = nodes[name];
    return {
      ...inventory,
      nodes: { ...nodes, [name]: { ...machine, ...(drain && { drain }) } },
      ...(temporaryRules && { temporaryRules: withoutDrainRule(temporaryRules, name) }),
    };
  });

async function applyState(
  context: PlanContext,
  cluster: Cluster,
  { name, role }: Node,
  wasInRun = false,
): Promise<string[]> {
  const node = findNode(cluster, name);
  if (role === "web") return updateBalancers(context, cluster, node);
  if (!isPairRole(role)) return [];
  const isAnswering = (await findSilence(context, cluster, node)) === null;
  // It may have been off while web servers left or returned.
  if (role === "lb" && isAnswering && node.drain === undefined)
    await convergeNode(context, cluster, node, drainRulesItem(cluster), 60_000);
  // A run uses standby, which ends with a boot: its node must take over if the peer fails meanwhile.
  if (wasInRun || node.drain?.run !== undefined) return [];
  await configurePair(context, cluster, node, listPairItems(cluster, role));
  if (isAnswering) await convergeNode(context, cluster, node, drainMarkItem(node.drain), 60_000);
  return [];
}

function listPairItems(cluster: Cluster, role: PairRole): DesiredItem[] {
  const { resource, promoted } = movableResources[role];
  const drained = nodesWith(cluster, role).find(isDrained);
  const who = { node: drained?.name ?? null, until: drained?.drain?.until ?? null };
  const ban = desiredItem(drainBan, { resource, promoted, ...who });
  // DRBD's agent has to watch both disks, to tell which one may become active.
  return role === "nfs" ? [ban] : [ban, desiredItem(drainMaintenance, who)];
}

/** Through the peer where that works, because the node itself may be off. */
async function configurePair(context: PlanContext, cluster: Cluster, node: Node, items: readonly DesiredItem[]) {
  const peer = peerOf(cluster, node) ?? node;
  const isAnswering = (await findSilence(context, cluster, peer)) === null;
  const member =
    isAnswering && (await queryFact(context, cluster, peer, pairStatus, slowQueryTimeouts)).known ? peer : node;
  await convergeNode(context, cluster, member, [{ name: "drain", items }], 120_000);
}
