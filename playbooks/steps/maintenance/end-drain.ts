import { z } from "zod";
import { convergeNode, queryFact, slowQueryTimeouts } from "../../../src/cluster/observation/query-node.ts";
import { describeDrain } from "../../../src/cluster/health/drained-nodes.ts";
import { currentHolder } from "../../../src/cluster/pair/checks/readiness.ts";
import { rootKeysStage } from "../../../src/cluster/machine/desired/base.ts";
import { pairStatus } from "../../../src/cluster/pair/ops/facts/pacemaker-status.ts";
import { standbyItem } from "../../../src/cluster/pair/ops/standby.ts";
import { unit } from "../../../src/cluster/machine/ops/systemd.ts";
import { replication } from "../../../src/cluster/database/ops/replication.ts";
import { peerOf, type Cluster, type Node } from "../../../src/core/cluster/cluster.ts";
import { asProcedure, type Stage } from "../../../src/core/cluster/converge.ts";
import { procedureItem } from "../../../src/core/cluster/operation.ts";
import type { PlanDetails, PlannedChange } from "../../../src/core/run/plan.ts";
import { nodeStep, type PlanContext, type Run, type HelpfulResult } from "../../../src/core/run/playbook.ts";
import { pluralize, endSentence } from "../../../src/core/util/format.ts";
import { desiredState } from "../../../src/roles/desired-state.ts";
import { convergeStep } from "../converge-step.ts";
import { joinSentences } from "../join-text.ts";
import { findNode, findSilence, loadAppliedCluster, isPairRole, loadCurrentState } from "../load-cluster.ts";
import { withoutDisk } from "../rollout/change-in-turn.ts";
import { planRollout, unknownNodeChange, type StagesOf } from "../rollout/plan-rollout.ts";
import { hasPlannedChange } from "../rollout/roll-out.ts";
import { waitUntilTrue } from "../wait-until-true.ts";
import { bootNode, returnToService, type ReturnOptions } from "./return-to-service.ts";
import { setServiceState, backInService, enforceState, plannedState, resumeServices } from "./service-state.ts";
import { withStepSuffix } from "../steps-of-node.ts";
import { withServicesStopped } from "./with-node-in-maintenance.ts";

/** The node's own configuration. Replication starts only after the data was compared. */
const stagesOf: StagesOf = (cluster, node, secrets) =>
  desiredState(cluster, node, secrets)
    .flatMap(({ name, stages }) => (name === "pair" ? [] : stages))
    .filter(({ items }) => items.every(({ operation }) => operation !== replication));

/**
 * The plan that returns a node that is out: it gets the configuration of the last build first, unless the cluster needs it now.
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
  // Nothing that it does there interrupts visitors.
  const own = rollout?.changes.filter((change) => change.node === node.name) ?? [plannedRestore(node, "off")];
  const compared =
    own.length === 0
      ? "Its configuration matches the last build."
      : `It gets the configuration of the last build first${isOff ? "" : `, which undoes ${pluralize(own.length, "difference")}`}.`;
  return { summary: joinSentences(start, compared), changes: [state, ...own] };
}

/** That a node which is out gets the configuration of the last build, with all restarts that this needs. */
export const plannedRestore = (node: Node, have: string): PlannedChange => ({
  ...unknownNodeChange(node, have),
  disruption: "outage",
});

/** Whether it is the only node of its pair that could serve. */
async function isNeededNow(context: PlanContext, cluster: Cluster, node: Node): Promise<boolean> {
  const peer = peerOf(cluster, node);
  if (peer === undefined) return false;
  // Visitors may be waiting, so a silent peer does not get the time of a busy one.
  if ((await findSilence(context, cluster, peer)) !== null) return true;
  const status = await queryFact(context, cluster, peer, pairStatus, slowQueryTimeouts);
  return !status.known || currentHolder(status.value) !== peer.name;
}

/** Does what that plan says. The node stays out unless it passes all checks, or its pair needs it now. */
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
  const step = { ...nodeStep(node, "look", "Look at the configuration"), value: z.boolean() };
  const needsStandby = await run.step(step, async (context) => {
    // However urgent its return is, a key that was taken away must not come back with it.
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

/** No plan names the start of a service that ran until the standby. */
const allowStarts = (stage: Stage): Stage => ({
  ...stage,
  items: stage.items.map((item) => (item.operation === unit ? procedureItem(item) : item)),
});

/** Without an active peer there is nothing to compare with. The sync guard still keeps a node that lacks writes from taking over. */
function releaseIfNeeded(run: Run, cluster: Cluster, node: Node): Promise<void> {
  return run.step(
    { name: "needed", title: `Check if ${node.name} is needed now`, node: node.name },
    async (context) => {
      if (!(await isNeededNow(context, cluster, node)))
        return { sentence: "Its peer is active, so it is compared first." };
      await convergeNode(context, cluster, node, standbyItem(node.name, false));
      await setServiceState(context, cluster, node, undefined);
      return { sentence: `Its peer is not active, so ${node.name} may take over.`, changed: 1 };
    },
  );
}

/** Leaves a node to people again after `bringUpToDate`, if it is still drained. */
export function keepState(run: Run, cluster: Cluster, node: Node): Promise<void> {
  return run.step({ ...nodeStep(node, "keep state", "Keep the state"), isCleanup: true }, async (context) => {
    await enforceState(context, cluster, node);
    return { sentence: endSentence(describeDrain(await loadCurrentState(context, cluster, node))) };
  });
}
