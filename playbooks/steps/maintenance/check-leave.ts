import { isInService, peerOf, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import type { PlannedChange } from "#core/run/plan.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import { planMove, moveToNode } from "../pair/check-move.ts";
import { findNode, loadCurrentStates } from "../load-cluster.ts";
import { plannedDrain, plannedFailover } from "../rollout/assess-rollout.ts";
import { joinSentences } from "../join-text.ts";
import { roleSteps } from "../roles.ts";
import { describeMoves } from "./switch-over.ts";
import { listStandIns } from "../web/balancing.ts";
import { LeaveAssessment } from "#cluster/observation/leave-assessment.ts";
import { checkWebLeave } from "#cluster/web/checks/leave.ts";
import { isPairRole } from "#core/cluster/roles.ts";
import { entranceOutage, noFloatingAddressError } from "../balancer/no-floating-address.ts";

/**
 * Checks for a plan that a node can be taken out of service; for an active node, also that its peer can take over.
 * @param mayStopSites the plan shows `describeLeaveImpact`, and its run brings the node back
 * @throws OpsError the first check that fails
 */
export async function planLeave(
  context: PlanContext,
  cluster: Cluster,
  node: Node,
  { mayStopSites = false } = {},
): Promise<LeaveAssessment> {
  const leave = await assess(context, cluster, node);
  if (leave.stopsSites === true && !mayStopSites)
    throw noFloatingAddressError(
      cluster,
      "A new size for the load balancers in nonet.yaml must wait for a later build.",
    );
  const peer = peerOf(cluster, node);
  if (leave.active === true && peer !== undefined && isPairRole(peer.role)) {
    const move = moveToNode(cluster, peer.role, peer.name);
    await planMove(context, cluster, move, roleSteps[peer.role].move.checks);
    return { ...leave, waits: await describeMoves(context, cluster, [peer.role]) };
  }
  return leave;
}

/**
 * The entry in a plan for taking a node out: the drain of a web server, or the failover of a node that is active in its
 * pair. Empty for other nodes.
 */
export function plannedRoleChange(cluster: Cluster, node: Node, { active }: LeaveAssessment): PlannedChange[] {
  if (node.role === "web") return [plannedDrain(node.name)];
  const peer = peerOf(cluster, node);
  return active !== true || peer === undefined ? [] : [plannedFailover(node.role, node.name, peer.name)];
}

/** What visitors notice while a node is out of service. */
export function describeLeaveImpact({ name, role }: Node, { active, waits, stopsSites }: LeaveAssessment): string {
  if (stopsSites === true) return entranceOutage;
  if (active === true && isPairRole(role)) return joinSentences("One failover.", roleSteps[role].move.impact, waits);
  // This is only called once the checks have shown that the cluster runs without the node.
  return `No outage expected, but less redundancy while ${name} is out of service.`;
}

/** Checks, as a step of a run, that a node can be taken out of service. @throws OpsError the first check that fails */
export async function checkLeave(run: Run, cluster: Cluster, node: Node): Promise<LeaveAssessment> {
  const title = `Check if ${node.name} can be taken down`;
  return run.step({ name: `leave ${node.name}`, title, node: node.name, value: LeaveAssessment }, async (context) => {
    const value = await assess(context, cluster, node);
    return { sentence: value.finding, value };
  });
}

/**
 * Checks, as a step, that a web server can pause briefly. A single other working web server is enough, and a refusal is
 * returned instead of thrown.
 */
export function checkPause(run: Run, cluster: Cluster, web: Node): Promise<LeaveAssessment> {
  const step = { name: `leave ${web.name}`, title: `Find a web server to cover for ${web.name}`, node: web.name };
  return run.step({ ...step, value: LeaveAssessment }, async (context) => {
    const current = await loadCurrentStates(context, cluster);
    const working = (await listStandIns(context, current, web)).filter(({ missing }) => missing === null);
    const value = { ...checkWebLeave(current, web, working), isOut: !isInService(findNode(current, web.name)) };
    return { sentence: value.finding, value };
  });
}

async function assess(context: PlanContext, cluster: Cluster, node: Node): Promise<LeaveAssessment> {
  const current = await loadCurrentStates(context, cluster);
  const { refusal, ...leave } = await roleSteps[node.role].checkLeave(context, current, node);
  if (refusal === undefined) return { ...leave, isOut: !isInService(findNode(current, node.name)) };
  throw new OpsError({ ...refusal, node: node.name, message: leave.finding, state: `${node.name} was not changed.` });
}
