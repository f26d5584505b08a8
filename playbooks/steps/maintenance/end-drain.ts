import { z } from "zod";
import { convergeNode, queryFact, slowQueryTimeouts } from "#cluster/observation/query-node.ts";
import { describeDrain } from "#cluster/health/drained-nodes.ts";
import { currentHolder } from "#cluster/pair/checks/readiness.ts";
import { rootKeysStage } from "#cluster/machine/desired/base.ts";
import { pairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import { standbyItem } from "#cluster/pair/ops/standby.ts";
import { unit } from "#cluster/machine/ops/systemd.ts";
import { replication } from "#cluster/database/ops/replication.ts";
import { peerOf, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { asProcedure, type Stage } from "#core/cluster/converge.ts";
import { procedureItem } from "#core/cluster/operation.ts";
import type { PlanDetails, PlannedChange } from "#core/run/plan.ts";
import { nodeStep, type PlanContext, type Run, type HelpfulResult } from "#core/run/playbook.ts";
import { pluralize, endSentence } from "#core/util/format.ts";
import { desiredState } from "#roles/desired-state.ts";
import { convergeStep } from "../converge-step.ts";
import { joinSentences } from "../join-text.ts";
import { findNode, findSilence, loadAppliedCluster, loadCurrentState } from "../load-cluster.ts";
import { withoutDisk } from "../rollout/change-in-turn.ts";
import { planRollout, unknownNodeChange, type StagesOf } from "../rollout/plan-rollout.ts";
import { hasPlannedChange } from "../rollout/roll-out.ts";
import { waitUntilTrue } from "../wait-until-true.ts";
import { bootNode, returnToService, type ReturnOptions } from "./return-to-service.ts";
import { setServiceState, backInService, enforceState, plannedState, resumeServices } from "./service-state.ts";
import { withStepSuffix } from "../steps-of-node.ts";
import { withServicesStopped } from "./with-node-in-maintenance.ts";
import { isPairRole } from "#core/cluster/roles.ts";

/**
 * The stages of a node's own configuration, without Pacemaker's, which the pair shares. Replication is left out too,
 * because it may start only after the data was compared.
 */
const stagesOf: StagesOf = (cluster, node, secrets) =>
  desiredState(cluster, node, secrets)
    .flatMap(({ name, stages }) => (name === "pair" ? [] : stages))
    .filter(({ items }) => items.every(({ operation }) => operation !== replication));

/**
 * Plans the return of a node that is out of service. The node first gets the configuration of the last build, unless
 * its pair needs it right now.
 * @param isOff whether its machine has to boot
 */
export async function planDrainEnd(
  context: PlanContext,
  name: string,
  nodeName: string,
  isOff: boolean,
): Promise<PlanDetails> {
  const cluster = await loadAppliedCluster(context.services, name);
  const node = findNode(cluster, nodeName);
  const state = plannedState(node, backInService);
  const start = `${isOff ? "Boots" : "Returns"} ${node.name}${isOff ? ", and returns it" : ""} to service.`;
  if (await isNeededNow(context, cluster, node)) {
    const summary = `${start} Its configuration is not compared first, because the cluster needs it now.`;
    return { summary, changes: [state] };
  }
  const rollout = isOff ? undefined : await planRollout(context, { cluster, nodes: [node], stagesOf });
  // Only this node's changes are listed: it is out of service, so none of them interrupts visitors.
  const own = rollout?.changes.filter((change) => change.node === node.name) ?? [plannedRestore(node, "off")];
  const compared =
    own.length === 0
      ? "Its configuration matches the last build."
      : `The configuration of the last build is restored on it first${isOff ? "" : `, which undoes ${pluralize(own.length, "difference")}`}.`;
  return { summary: joinSentences(start, compared), changes: [state, ...own] };
}

/**
 * The entry in a plan which says that a node out of service gets the configuration of the last build, with all restarts
 * that this needs.
 */
export const plannedRestore = (node: Node, have: string): PlannedChange => ({
  ...unknownNodeChange(node, have),
  disruption: "outage",
});

/** Whether a node is the only one of its pair that could serve, because its peer is unreachable or not active. */
async function isNeededNow(context: PlanContext, cluster: Cluster, node: Node): Promise<boolean> {
  const peer = peerOf(cluster, node);
  if (peer === undefined) return false;
  // Visitors may be waiting, so a quick test for an unreachable peer comes before the slow query that allows for a busy
  // peer.
  if ((await findSilence(context, cluster, peer)) !== null) return true;
  const status = await queryFact(context, cluster, peer, pairStatus, slowQueryTimeouts);
  return !status.known || currentHolder(status.value) !== peer.name;
}

/**
 * Carries out the plan of `planDrainEnd`. The node stays out of service unless it passes all checks, or its pair needs
 * it right now.
 */
export async function endDrain(
  outer: Run,
  cluster: Cluster,
  node: Node,
  options: ReturnOptions = {},
): Promise<HelpfulResult> {
  const run = withStepSuffix(outer, " to end the drain");
  await bringUpToDate(run, cluster, node);
  if (isPairRole(node.role)) await releaseIfNeeded(run, cluster, node);
  const result = await returnToService(outer, cluster, node, { ...options, endsDrain: true });
  if (!result.ok) await keepState(run, cluster, node);
  return result;
}

/** Boots a node that is out, starts its services, and gives it the configuration of the last build as far as the plan says so. */
export async function bringUpToDate(run: Run, cluster: Cluster, node: Node): Promise<void> {
  await bootNode(run, cluster, node);
  const stages = stagesOf(cluster, node, await run.services.vault.secrets(cluster.blueprint.name));
  const isPlanned = hasPlannedChange(run, node, stages);
  const step = { ...nodeStep(node, "look", "Check the configuration"), value: z.boolean() };
  const needsStandby = await run.step(step, async (context) => {
    // However urgent the node's return is, an SSH key of root that was revoked meanwhile must not come back with it.
    await convergeNode(context, cluster, node, asProcedure([rootKeysStage(cluster)]));
    const { changes } = await planRollout(context, { cluster, nodes: isPlanned ? [node] : [], stagesOf });
    const value = isPairRole(node.role) && changes.some(({ disruption }) => disruption === "outage");
    return { sentence: value ? "Its services have to restart." : "No restart needs Pacemaker.", value };
  });
  const restore = async (wanted: readonly Stage[]) =>
    void (await convergeStep(run, cluster, node, nodeStep(node, "restore", "Restore the configuration"), wanted));
  if (needsStandby)
    await withServicesStopped(run, cluster, node, () => restore(stages.map(allowStarts).map(withoutDisk)));
  else if (isPlanned) await restore(stages);
  if (!isPairRole(node.role)) return;
  await run.step(nodeStep(node, "manage", "Hand the services to Pacemaker"), async (context) => {
    await waitUntilTrue(
      run.services,
      context,
      async () => {
        const status = await queryFact(context, cluster, node, pairStatus);
        return { ok: status.known, sentence: "Pacemaker does not answer yet." };
      },
      60_000,
    );
    await resumeServices(context, cluster, node);
    return { sentence: `Pacemaker runs the services of ${node.name}.` };
  });
}

/**
 * Lets a stage start systemd units that the plan does not list. They still ran when the plan was made, and only
 * Pacemaker's standby mode has stopped them.
 */
const allowStarts = (stage: Stage): Stage => ({
  ...stage,
  items: stage.items.map((item) => (item.operation === unit ? procedureItem(item) : item)),
});

/**
 * Ends the drain at once if the node's peer is not active, because there is then no data to compare with. The sync
 * guard still keeps a node that lacks writes from taking over.
 */
function releaseIfNeeded(run: Run, cluster: Cluster, node: Node): Promise<void> {
  return run.step(
    { name: "needed", title: `Check if ${node.name} is needed now`, node: node.name },
    async (context) => {
      if (!(await isNeededNow(context, cluster, node)))
        return { sentence: "Its peer is active, so the two nodes are compared first." };
      await convergeNode(context, cluster, node, standbyItem(node.name, false));
      await setServiceState(context, cluster, node, undefined);
      return { sentence: `Its peer is not active, so ${node.name} may take over.`, changed: 1 };
    },
  );
}

/**
 * Applies a node's drain again after `bringUpToDate`, if it is still drained, so that Pacemaker leaves the node to
 * people.
 */
export function keepState(run: Run, cluster: Cluster, node: Node): Promise<void> {
  return run.step({ ...nodeStep(node, "keep state", "Keep any drain in place"), isCleanup: true }, async (context) => {
    await enforceState(context, cluster, node);
    return { sentence: endSentence(describeDrain(await loadCurrentState(context, cluster, node))) };
  });
}
