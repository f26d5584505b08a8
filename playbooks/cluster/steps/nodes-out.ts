import { rootKeysStage } from "#cluster/machine/desired/base.ts";
import { teamKeys } from "#cluster/machine/ops/team-keys.ts";
import { isDrained, isLeftOut, type Blueprint, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { deepEqual } from "#core/cluster/operation.ts";
import type { PlannedChange } from "#core/run/plan.ts";
import { nodeStep, type PlanContext, type Run } from "#core/run/playbook.ts";
import { desiredState } from "#roles/desired-state.ts";
import { backInService, plannedState } from "#playbooks/steps/maintenance/service-state.ts";
import { convergeStep } from "#playbooks/steps/converge-step.ts";
import { joinSentences } from "#playbooks/steps/join-text.ts";
import { isLeftAlone, loadAppliedBlueprint } from "#playbooks/steps/load-cluster.ts";
import { describeMiss, plannedMisses, recordMisses } from "#playbooks/steps/rollout/missed-changes.ts";
import { planRollout } from "#playbooks/steps/rollout/plan-rollout.ts";
import type { PlannedCluster } from "./plan-changes.ts";

/** What a build does about nodes that are out of service. Drained ones get people's keys only, and those that a run left out return. */
export async function planNodesOut(
  context: PlanContext,
  { cluster, known }: PlannedCluster,
): Promise<{ changes: PlannedChange[]; note: string }> {
  const drained = cluster.nodes.filter((node) => isLeftAlone(node) && known.has(node.name));
  const keys = await planRollout(context, {
    cluster,
    nodes: drained,
    stagesOf: () => [rootKeysStage(cluster)],
    unread: "skip",
  });
  const missing: Node[] = [];
  for (const node of drained) {
    const getsKeys = keys.changes.some((change) => change.node === node.name);
    if (known.size < cluster.nodes.length || (await missesEdits(context, cluster, node, getsKeys))) missing.push(node);
  }
  const describe = (node: Node) =>
    missing.includes(node)
      ? describeMiss(node)
      : `Changes nothing on ${node.name} except “rootKeys”, because it is drained; /node rejoin compares it with the blueprint.`;
  const returns = cluster.nodes.filter(isLeftOut).map((node) => plannedState(node, backInService));
  return {
    changes: [...plannedMisses(missing), ...keys.changes, ...returns],
    note: joinSentences(...drained.map(describe)),
  };
}

async function missesEdits(
  { services }: PlanContext,
  cluster: Cluster,
  node: Node,
  getsKeys: boolean,
): Promise<boolean> {
  const { name } = cluster.blueprint;
  const [applied, secrets] = await Promise.all([loadAppliedBlueprint(services, name), services.vault.secrets(name)]);
  const listWants = (blueprint: Blueprint) =>
    desiredState({ ...cluster, blueprint }, node, secrets)
      .flatMap(({ stages }) => stages.flatMap(({ items }) => items))
      .flatMap(({ operation, want }) => (getsKeys && operation === teamKeys ? [] : [want]));
  return !deepEqual(listWants(applied), listWants(cluster.blueprint));
}

/** The part of that plan for drained nodes, before all other changes. Returns the number of changes. */
export async function updateDrained(run: Run, cluster: Cluster): Promise<number> {
  await recordMisses(run, cluster);
  const stages = [rootKeysStage(cluster)];
  const isDue = (node: Node) =>
    isDrained(node) &&
    run.coverage?.plan?.changes.some((one) => one.node === node.name && one.operation === teamKeys.name);
  const done = await run.parallel(cluster.nodes.filter(isDue), (node) =>
    convergeStep(run, cluster, node, nodeStep(node, "root keys", "Update the SSH keys"), stages),
  );
  return done.length;
}
