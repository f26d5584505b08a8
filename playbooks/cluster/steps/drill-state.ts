import { z } from "zod";
import { observePatiently } from "#cluster/health/observe-cluster.ts";
import { clusterConsistency } from "#cluster/health/consistency/rows.ts";
import { isFine, summarizeFindings } from "#cluster/observation/finding.ts";
import { activeRoleLabels } from "#cluster/pair/checks/movable-resources.ts";
import { nodesWith, pairRoles, type Cluster } from "#core/cluster/cluster.ts";
import { SuggestedCommand } from "#core/command/action.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import { activeNodes } from "#playbooks/steps/pair/active-nodes.ts";
import { findRepairs } from "#playbooks/steps/inspection/inspection.ts";
import { waitUntilTrue } from "#playbooks/steps/wait-until-true.ts";
import type { OriginalActives } from "./drill-plan.ts";

/** The state in which a drill leaves a cluster. */
const DrillState = z.object({
  /** Whether it is healthy, and each role is where it was before. */
  isRestored: z.boolean(),
  sentences: z.array(z.string()),
  /** What restores it, in this order: repairs, then failovers. */
  commands: z.array(SuggestedCommand),
});
export type DrillState = z.infer<typeof DrillState>;

/** Reads the state of a cluster after a drill has stopped, or was cancelled. */
export function readDrillState(run: Run, cluster: Cluster, originals: OriginalActives): Promise<DrillState> {
  const step = { name: "state", title: "Read the state of the cluster", isCleanup: true, value: DrillState };
  return run.step(step, async (context) => {
    const value = await observeState(context, cluster, originals);
    return { sentence: value.sentences.join(" "), value };
  });
}

/** Waits until the cluster is as the drill found it, and returns its last state. */
export function verifyRestored(run: Run, cluster: Cluster, originals: OriginalActives): Promise<DrillState> {
  const step = { name: "restored", title: "Verify that the cluster is as before", value: DrillState };
  return run.step(step, async (context) => {
    let value: DrillState | undefined;
    const { sentence } = await waitUntilTrue(run.services, context, async () => {
      value = await observeState(context, cluster, originals);
      return { ok: value.isRestored, sentence: value.sentences.join(" ") };
    });
    return { sentence, value: value ?? { isRestored: false, sentences: [sentence], commands: [] } };
  });
}

async function observeState(context: PlanContext, cluster: Cluster, originals: OriginalActives): Promise<DrillState> {
  const { name } = cluster.blueprint;
  const observation = await observePatiently(context, cluster);
  const findings = clusterConsistency(observation).flatMap((row) => row.findings);
  const active = activeNodes(observation);
  const sentences = [`The cluster is ${isFine(findings) ? "healthy" : summarizeFindings(findings)}.`];
  const commands = isFine(findings) ? [] : findRepairs(observation);
  const moved = pairRoles.filter((role) => !active.has(originals[role]));
  for (const role of moved) {
    const original = originals[role];
    const holder = nodesWith(cluster, role).find((node) => active.has(node.name));
    sentences.push(`${holder?.name ?? "No node"} is the active ${activeRoleLabels[role]}; it was ${original}.`);
    if (holder === undefined) continue;
    commands.push({ command: `/failover ${role} ${name} to ${original}`, label: `Move back to ${original}` });
  }
  if (moved.length === 0) sentences.push("The same nodes are active as before.");
  return { isRestored: isFine(findings) && moved.length === 0, sentences, commands };
}
