import { activeRoleLabels } from "#cluster/pair/checks/movable-resources.ts";
import { isFine, summarizeFindings, type Finding } from "#cluster/observation/finding.ts";
import { findWayOut } from "#cluster/observation/ways-out.ts";
import { observeCluster } from "#cluster/health/observe-cluster.ts";
import { describeSite } from "#cluster/health/consistency/incident.ts";
import { isRoleServed } from "#cluster/observation/serving.ts";
import type { PlanDetails } from "#core/run/plan.ts";
import { peerOf, roles, type Cluster, type Node } from "#core/cluster/cluster.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import { NodeName } from "#core/command/option.ts";
import { playbook, type PlanContext } from "#core/run/playbook.ts";
import { OpsError } from "#core/util/errors.ts";
import { compose } from "#core/util/text.ts";
import { isActive } from "../steps/pair/active-nodes.ts";
import { inspectAfter, inspectBefore } from "../steps/inspection/compare-inspections.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { loadNode, findNode, loadAppliedCluster } from "../steps/load-cluster.ts";
import { findNodeProblems } from "../steps/maintenance/admit-node.ts";
import { endDrain } from "../steps/maintenance/end-drain.ts";
import { plannedRejoin, planReturn } from "../steps/maintenance/plan-return.ts";
import { returnToService } from "../steps/maintenance/return-to-service.ts";
import { backInService, listPlannedAs } from "../steps/maintenance/service-state.ts";
import { isDataRole } from "#cluster/pair/checks/sync/record.ts";

/** What follows once the node runs; its data can only be compared then. */
const nextSteps: Record<Node["role"], string> = {
  db: "Then compares both databases and applies missing transactions. If the node has transactions that its peer lacks, they are saved, and its data is replaced only after another approval.",
  nfs: "Then synchronizes its disk. If both disks have changed, nothing is discarded without two more approvals.",
  lb: "Then it joins its pair as the standby load balancer.",
  web: "Nonet waits until it serves pages.",
  admin: "Then it provides the third quorum vote for all pairs again, and runs Nagios.",
};

/**
 * Returns a node to the cluster after it was off, isolated or set aside: boots it, has Pacemaker use it, synchronizes its data and
 * verifies its pair.
 */
export const nodeRejoin = playbook({
  name: "node rejoin",
  summary: "Bring a stopped or drained node back into service, after comparing it with its peer",
  access: "operator",
  version: 2,
  input: clusterInput.extend({ node: NodeName }),
  risk: "reversible",
  impact: "Interrupts nothing: the active nodes keep serving.",

  async plan(context, input) {
    const { cluster, node } = await loadNode(context.services, input);
    const comeback = await planReturn(context, cluster, node);
    if (comeback !== null) {
      const summary = compose`${comeback.summary} ${nextSteps[node.role]}`;
      return { ...comeback, ...(await describeOutage(context, cluster)), summary };
    }
    const { findings, next } = await findNodeProblems(context, cluster, node);
    if (isFine(findings)) {
      await requireStandby(context, cluster, node);
      return { summary: `No changes: ${node.name} is running and healthy.` };
    }
    requireThisWay(input.cluster, node, findings, next);
    return {
      summary: `Returns ${node.name} to service. ${nextSteps[node.role]}`,
      changes: [plannedRejoin(node, "running, with problems")],
      ...(await describeOutage(context, cluster)),
    };
  },

  async run(run, input) {
    const before = await inspectBefore(run, (await loadNode(run.services, input)).cluster.blueprint);
    const cluster = await loadAppliedCluster(run.services, input.cluster);
    const isOut = listPlannedAs(run, cluster, backInService).length > 0;
    const result = await (isOut ? endDrain : returnToService)(run, cluster, findNode(cluster, input.node));
    // Its comparison of the firewalls finds a load balancer that did not answer.
    return { ...(await inspectAfter(run, cluster, before)), ...result };
  },
});

/** The impact of a plan while a role has no node that does its work: then no active nodes keep serving. */
async function describeOutage(context: PlanContext, cluster: Cluster): Promise<Pick<PlanDetails, "impact">> {
  const observation = await observeCluster(context, cluster);
  if (roles.every((role) => isRoleServed(observation, role) !== false)) return {};
  return { impact: `${describeSite(observation)} now. This run interrupts nothing else.` };
}

/** @throws OpsError `other_way` when another command ends what is wrong */
function requireThisWay(
  cluster: string,
  node: Node,
  findings: readonly Finding[],
  next: readonly SuggestedCommand[],
): void {
  const [way] = next;
  // A rejoin starts replication, too, and leads on to the repair of the standby where that is not enough.
  const own = (["unused", "unequal"] as const).map((trouble) => findWayOut(trouble, cluster, node.name).command);
  if (way === undefined || next.some(({ command }) => own.includes(command))) return;
  throw new OpsError({
    code: "other_way",
    node: node.name,
    message: `It is already part of the cluster. The problem is elsewhere: ${summarizeFindings(findings)}.`,
    hint: `${way.label}: ${way.command}.`,
    next: [way],
  });
}

/** @throws OpsError `is_active`: what is wrong with the data of a pair is put right on its other node */
async function requireStandby(context: PlanContext, cluster: Cluster, node: Node): Promise<void> {
  const peer = peerOf(cluster, node);
  if (peer === undefined || !isDataRole(node.role)) return;
  if (!(await isActive(context, cluster, node))) return;
  throw new OpsError({
    code: "is_active",
    node: node.name,
    message: `It is already the active ${activeRoleLabels[node.role]}, so there is nothing to rejoin.`,
    hint: `To rejoin ${peer.name}: ${findWayOut("unused", cluster.blueprint.name, peer.name).command}.`,
  });
}
