import { livenessPath } from "#cluster/nginx/desired/nginx.ts";
import { httpGet } from "#cluster/machine/ops/facts/http.ts";
import { isOnlyEntrance, lacksFloatingAddress, peerOf, type Cluster, type Node } from "#core/cluster/cluster.ts";
import type { PairSteps } from "../role-steps.ts";
import { checkMemberLeave, toDrainBan, toDrainMaintenance, applyPairDrain, checkQuorum } from "../pair/member.ts";
import { convergeNode, readFact } from "#cluster/observation/query-node.ts";
import { drainRulesItem } from "#cluster/firewall/desired/firewall.ts";
import { lbMove } from "./move.ts";
import { type HealthCheck, declareCheck } from "../health-checks.ts";
import { bgpSessionCount } from "#cluster/balancer/ops/facts/bgp-sessions.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import type { LeaveAssessment } from "#cluster/observation/leave-assessment.ts";
import { pairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";

/** The load balancers: a pair without data, whose floating address is the public one. */
export const balancerSteps: PairSteps = {
  checkLeave: checkBalancerLeave,
  applyServiceState(context, cluster, node, wasInRun) {
    const items = [toDrainBan(cluster, "lb"), toDrainMaintenance(cluster, "lb")];
    return applyPairDrain(context, cluster, node, wasInRun, items, async () => {
      // A returning load balancer may have been off while web servers left or returned.
      if (node.drain === undefined) await convergeNode(context, cluster, node, drainRulesItem(cluster), 60_000);
    });
  },
  computeAdmissionMs: () => 900_000,
  listHealthChecks: (cluster, node) => [
    checkQuorum(node),
    checkForwarding(node),
    ...(lacksFloatingAddress(cluster) ? [] : [checkBgp(node)]),
  ],
  listSiteChecks: (_cluster, node) => [checkForwarding(node)],
  // Linode's route servers take up to 20 s to open a BGP session.
  healthMs: 40_000,
  move: lbMove,
};

/** Without a floating address, lb1 leaves without a failover, and also when it serves nobody any more. */
async function checkBalancerLeave(context: PlanContext, cluster: Cluster, node: Node): Promise<LeaveAssessment> {
  const leave = await checkMemberLeave(context, cluster, node, []);
  const isRefused = leave.refusal !== undefined && leave.refusal.code !== "no_holder";
  if (isRefused || !isOnlyEntrance(cluster, node)) return leave;
  const { online } = await readFact(context, cluster, peerOf(cluster, node) ?? node, pairStatus);
  return { finding: `No node can take over from ${node.name}.`, stopsSites: true, member: online[node.name] === true };
}

const checkBgp = (node: Node): HealthCheck =>
  declareCheck("BGP", node, bgpSessionCount, (count) =>
    count > 0 ? null : "No BGP session with a route server can be established.",
  );

/**
 * Checks that a load balancer reaches a web server. The liveness path needs neither PHP nor the database, so their
 * slowness is not blamed on a change of the load balancer.
 */
const checkForwarding = (node: Node): HealthCheck =>
  declareCheck("page", node, httpGet(`http://${node.privateIp}${livenessPath}`, 1, 10), ([answer]) =>
    answer?.status === 200 ? null : `It cannot reach any web server (status ${answer?.status ?? 0}).`,
  );
