import { leaveMachine, isLeavingMachine, planLeavingMachine } from "./steps/leave-machine.ts";
import { tryCopy } from "../steps/database/reseed.ts";
import { z } from "zod";
import { peerOf, isDrained, type Cluster, type Node } from "#core/cluster/cluster.ts";
import type { PlanDetails } from "#core/run/plan.ts";
import { playbook, type PlanContext } from "#core/run/playbook.ts";
import { loadAppliedCluster, findNode } from "../steps/load-cluster.ts";
import { changeCluster } from "../steps/inspection/change-cluster.ts";
import { NodeName } from "#core/command/option.ts";
import {
  describeRekey,
  planExchange,
  renewHostKey,
  rotateSecrets,
  loadClusterToRotate,
  planSiteKeys,
} from "./steps/exchange-secrets.ts";
import { verifyRotation } from "./steps/verify-rotation.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { checkRebuild } from "../steps/machines/check-rebuild.ts";
import { describeLeaveImpact, plannedRoleChange, planLeave } from "../steps/maintenance/check-leave.ts";
import { withNodeInMaintenance } from "../steps/maintenance/with-node-in-maintenance.ts";
import { replaceMachine } from "../steps/machines/replace-machine.ts";
import { planPreparation, prepareServers } from "../steps/machines/prepare-servers.ts";
import { joinSentences, listSentences } from "../steps/join-text.ts";
import { addOutage } from "../steps/rollout/assess-rollout.ts";
import { describePendingEdits } from "../steps/rollout/pending-edits.ts";
import { withPeerSystem } from "./steps/upgrade-system.ts";
import { OpsError } from "#core/util/errors.ts";
import { compose } from "#core/util/text.ts";
import { declareLostWrites } from "#cluster/pair/checks/sync/lost-writes.ts";
import { listDiskLosses } from "../steps/machines/disk-losses.ts";
import { noLoss, type DataLoss } from "#cluster/observation/data-loss.ts";
import { docsPath } from "#core/command/command-line.ts";
import { firstUpdatesNote } from "../steps/machines/update-new-machine.ts";
import { declareCachesOfNewBalancer } from "../steps/balancer/lost-caches.ts";
import { roleSteps } from "../steps/roles.ts";
import type { LeaveAssessment } from "#cluster/observation/leave-assessment.ts";

const reason = z
  .enum(["compromised"])
  .optional()
  .describe("compromised: somebody broke in, so all keys and passwords of the cluster are rotated, too");

/** Takes a node out of service, rebuilds its machine with the same identity, and verifies that it is back. */
export const nodeReplace = playbook({
  name: "node replace",
  summary: "Rebuild a node, keeping its name and addresses, and copy its data from its peer",
  access: "operator",
  version: 2,
  input: clusterInput.extend({ node: NodeName, reason }),
  risk: "outage",
  needsBuild: ({ reason: why }) => why === "compromised",

  async plan(context, { cluster: name, node, reason: why }) {
    const cluster = await (why === undefined ? loadAppliedCluster : loadClusterToRotate)(context.services, name);
    const wanted = withPeerSystem(cluster, findNode(cluster, node));
    const leaving = await planLeavingMachine(context, cluster, wanted);
    if (leaving !== undefined) return leaving;
    if (why === undefined) return planReplace(context, cluster, wanted);
    return withNewSecrets(context, cluster, wanted, await planReplace(context, cluster, wanted, "name and addresses"));
  },

  async run(run, { cluster: name, node: wanted, reason: why }) {
    const cluster = await (why === undefined ? loadAppliedCluster : loadClusterToRotate)(run.services, name);
    const node = withPeerSystem(cluster, findNode(cluster, wanted));
    if (isLeavingMachine(run)) return leaveMachine(run, cluster, node);
    const replace = async () => {
      if (why === "compromised") await renewHostKey(run, cluster, node);
      await replaceMachine(run, cluster, node);
    };
    const result = await changeCluster(run, cluster, async (measure) => {
      await tryCopy(run, cluster, node);
      await prepareServers(run, cluster, measure);
      await measure(node, () => withNodeInMaintenance(run, cluster, node, replace, "/node replace"));
      if (why === "compromised") await rotateSecrets(run, cluster, true);
      const done = `${node.name} was rebuilt and ${isDrained(node) ? "stays drained" : "is back in service"}`;
      return { done, fresh: [node], data: { node: node.name } };
    });
    if (why === "compromised") await verifyRotation(run, cluster);
    return result;
  },
});

/** The same plan with all that `/cluster rekey` changes. */
async function withNewSecrets(
  context: PlanContext,
  cluster: Cluster,
  node: Node,
  { summary, changes = [], ...plan }: PlanDetails,
): Promise<PlanDetails> {
  const hasToken = node.role === "admin";
  const siteKeys = await planSiteKeys(context, cluster, true);
  return {
    ...plan,
    summary: joinSentences(
      compose`${summary} Afterwards the keys and passwords of all nodes are rotated.`,
      describeRekey(cluster),
      siteKeys.note,
    ),
    losses: [...(plan.losses ?? []), ...siteKeys.losses],
    warnings: listSentences(
      hasToken &&
        `Anyone who had root access to this node has the fencing token: revoke it at Linode first, and give Nonet a new token (see ${docsPath("reference/security.md")}).`,
    ),
    explanation: listSentences(
      ...(plan.explanation ?? []),
      siteKeys.unrotated,
      !hasToken && "The fencing token is only on admin1, and is not rotated.",
    ),
    changes: [...changes, ...(await planExchange(context, cluster)).changes],
  };
}

/**
 * Checks that a node can be rebuilt: its machine exists and is not locked at Linode, which still has the image, the cluster
 * runs without the node, and no data exists only there. The disk ids are part of the plan, so a machine that was rebuilt
 * meanwhile needs a new approval.
 * @throws OpsError the first check that fails
 */
async function planReplace(
  context: PlanContext,
  cluster: Cluster,
  node: Node,
  kept = "name, addresses and keys",
): Promise<PlanDetails> {
  await checkRebuild(context, cluster, node);
  const leave = await planLeave(context, cluster, node, { mayStopSites: true });
  const loss = await assessLoss(context, cluster, node, leave);
  if (loss.refusal !== undefined) {
    throw new OpsError({
      ...loss.refusal,
      node: node.name,
      message: loss.finding,
      state: `${node.name} was not changed.`,
    });
  }
  const disks = await context.services.cloud.diskIds(node.linodeId, context);
  const what = `Rebuilds ${node.name} of ${cluster.blueprint.name} and deletes everything on its disks, including logs.`;
  const change = { field: "disks", have: disks.join(", "), want: "new disks" };
  const rebuild = { node: node.name, operation: "machine", key: node.name, changes: [change] };
  const preparation = await planPreparation(context, cluster, [node]);
  const impact = describeLeaveImpact(node, leave);
  return {
    summary: joinSentences(
      what,
      leave.finding,
      loss.finding,
      await describePendingEdits(context.services, cluster, cluster.blueprint),
    ),
    explanation: [`The node keeps its ${kept}.`, firstUpdatesNote],
    risk: loss.risk,
    impact: addOutage(preparation, impact).impact,
    losses: [
      ...(loss.risk === "dataloss" ? [declareLostWrites("unknown", node)] : []),
      ...(await listDiskLosses(context, cluster, [node])),
    ],
    changes: [
      ...plannedRoleChange(cluster, node, leave),
      node.role === "lb" ? await declareCachesOfNewBalancer(context, cluster, rebuild) : rebuild,
      ...preparation.changes,
    ],
  };
}

async function assessLoss(
  context: PlanContext,
  cluster: Cluster,
  node: Node,
  { active }: LeaveAssessment,
): Promise<DataLoss> {
  const peer = peerOf(cluster, node);
  const { data } = roleSteps[node.role];
  if (peer === undefined || data === undefined) return noLoss("It holds no site data.");
  return data.assessLoss(context, { cluster, node, from: peer }, active === true);
}
