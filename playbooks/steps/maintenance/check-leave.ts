import { requireInService } from "../../../src/cluster/health/drained-nodes.ts";
import { bootId } from "../../../src/cluster/machine/ops/reboot.ts";
import {
  isInService,
  nodesWith,
  pairRoles,
  peerOf,
  listInService,
  type Cluster,
  type Node,
} from "../../../src/core/cluster/cluster.ts";
import { OpsError } from "../../../src/core/util/errors.ts";
import type { Fact } from "../../../src/core/cluster/fact.ts";
import type { PlannedChange } from "../../../src/core/run/plan.ts";
import { runInParallel, type PlanContext, type Run } from "../../../src/core/run/playbook.ts";
import { queryByName, queryFact, slowQueryTimeouts } from "../../../src/cluster/observation/query-node.ts";
import { drbdState } from "../../../src/cluster/storage/ops/facts/drbd.ts";
import { activeUpstreams } from "../../../src/cluster/balancer/ops/facts/nginx-upstreams.ts";
import { httpGet } from "../../../src/cluster/machine/ops/facts/http.ts";
import { pairStatus } from "../../../src/cluster/pair/ops/facts/pacemaker-status.ts";
import { quorumState } from "../../../src/cluster/pair/ops/facts/quorum.ts";
import {
  checkAdminLeave,
  checkPairLeave,
  checkWebLeave,
  LeaveAssessment,
  type StandIn,
} from "../../../src/cluster/health/leave-preconditions.ts";
import { planMove, moveToNode } from "../pair/check-move.ts";
import { findWayBack, isPairRole, findNode, loadCurrentStates } from "../load-cluster.ts";
import { plannedDrain, plannedFailover } from "../rollout/assess-rollout.ts";
import { findMissing } from "../status-page.ts";
import { roleMoves } from "./switch-over.ts";
import { syncState } from "../../../src/cluster/pair/ops/facts/sync-state.ts";
import { isDataRole } from "../../../src/cluster/pair/checks/sync/record.ts";
import { failoverImpact } from "../pair/failover-impact.ts";
import { listAvoiding } from "../web/balancing.ts";
import { joinSentences } from "../join-text.ts";
import { describeDatabaseMove } from "../database/prepare-move.ts";

/**
 * Checks for a plan that a node can be taken out of service; for an active node, also that its peer can take over.
 * @throws OpsError the first check that fails
 */
export async function planLeave(context: PlanContext, cluster: Cluster, node: Node): Promise<LeaveAssessment> {
  const leave = await assess(context, cluster, node);
  const peer = peerOf(cluster, node);
  if (leave.active === true && peer !== undefined && isPairRole(peer.role)) {
    const move = moveToNode(cluster, peer.role, peer.name);
    await planMove(context, cluster, move, roleMoves[peer.role].checks);
    if (peer.role === "db") return { ...leave, waits: await describeDatabaseMove(context, cluster) };
  }
  return leave;
}

/** The drain of a web server, or the failover that comes first when the node is active in its pair, as part of a plan. */
export function plannedRoleChange(cluster: Cluster, node: Node, { active }: LeaveAssessment): PlannedChange[] {
  if (node.role === "web") return [plannedDrain(node.name)];
  const peer = peerOf(cluster, node);
  return active !== true || peer === undefined ? [] : [plannedFailover(node.role, node.name, peer.name)];
}

/** What visitors notice while a node is out of service. */
export function describeLeaveImpact({ name, role }: Node, { active, waits }: LeaveAssessment): string {
  if (active === true && isPairRole(role)) return joinSentences("One failover.", failoverImpact[role], waits);
  // Only called once the checks have shown that the cluster runs without it.
  return `No outage expected, but less redundancy while ${name} is out of service.`;
}

/** The same check as a step of a run. @throws OpsError the first check that fails */
export async function checkLeave(run: Run, cluster: Cluster, node: Node): Promise<LeaveAssessment> {
  const title = `Check if ${node.name} can be taken down`;
  return run.step({ name: `leave ${node.name}`, title, node: node.name, value: LeaveAssessment }, async (context) => {
    const value = await assess(context, cluster, node);
    return { sentence: value.finding, value };
  });
}

/** The check for a short pause of a web server, as a step: one stand-in is enough, and a refusal is a result. */
export function checkPause(run: Run, cluster: Cluster, web: Node): Promise<LeaveAssessment> {
  const step = { name: `leave ${web.name}`, title: `Find a stand-in for ${web.name}`, node: web.name };
  return run.step({ ...step, value: LeaveAssessment }, async (context) => {
    const current = await loadCurrentStates(context, cluster);
    const working = (await listStandIns(context, current, web)).filter(({ missing }) => missing === null);
    const value = { ...checkWebLeave(current, web, working), isOut: !isInService(findNode(current, web.name)) };
    return { sentence: value.finding, value };
  });
}

async function listStandIns(context: PlanContext, cluster: Cluster, node: Node): Promise<StandIn[]> {
  const query = <T>(of: Node, fact: Fact<T>) => queryFact(context, cluster, of, fact, slowQueryTimeouts);
  const balancers = await runInParallel(listInService(cluster, "lb"), (lb) => query(lb, activeUpstreams));
  const others = listInService(cluster, "web").filter(({ name }) => name !== node.name);
  return runInParallel(others, async (web) => {
    const replies = await query(web, httpGet(`http://${web.privateIp}/?json`, 1, 5));
    const [missing = null] = replies.known ? findMissing(replies.value) : [replies.why];
    const isUsed = balancers.some((used) => !used.known || used.value.includes(web.privateIp ?? ""));
    return { name: web.name, missing, isUsed, avoidedBy: await listAvoiding(context, cluster, web) };
  });
}

async function assess(context: PlanContext, cluster: Cluster, node: Node): Promise<LeaveAssessment> {
  const current = await loadCurrentStates(context, cluster);
  const { refusal, ...leave } = await checkRole(context, current, node);
  if (refusal === undefined) return { ...leave, isOut: !isInService(findNode(current, node.name)) };
  throw new OpsError({ ...refusal, node: node.name, message: leave.finding, state: `${node.name} was not changed.` });
}

async function checkRole(context: PlanContext, cluster: Cluster, node: Node): Promise<LeaveAssessment> {
  if (node.role === "admin") {
    const pairs = pairRoles.flatMap((role) => nodesWith(cluster, role));
    const facts = { pair: pairStatus, quorum: quorumState };
    const [own, views] = await Promise.all([
      queryByName(context, cluster, node, { boot: bootId }),
      Promise.all(pairs.map((one) => queryByName(context, cluster, one, facts, slowQueryTimeouts))),
    ]);
    return checkAdminLeave(cluster, node, views, own.failure !== null);
  }
  if (node.role === "web") return checkWebLeave(cluster, node, await listStandIns(context, cluster, node));
  const peer = peerOf(cluster, node);
  if (peer === undefined) throw new TypeError(`${node.name} has no other node`);
  requireInService(cluster, [peer], `Taking ${node.name} out of service`);
  const facts = { status: pairStatus, quorum: quorumState, disk: drbdState, sync: syncState };
  const { status, quorum, disk, sync, failure } = await queryByName(context, cluster, peer, facts, slowQueryTimeouts);
  const back = failure === null ? undefined : (await findWayBack(context, cluster, peer)).command;
  return checkPairLeave(cluster, node, peer, {
    status,
    quorum,
    ...(node.role === "nfs" && { disk }),
    ...(isDataRole(node.role) && { sync }),
    ...(back !== undefined && { back }),
  });
}
