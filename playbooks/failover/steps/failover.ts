import { z } from "zod";
import { ClusterName, type Cluster, type Node, type PairRole } from "#core/cluster/cluster.ts";
import type { PlanDetails } from "#core/run/plan.ts";
import { compose, type Text } from "#core/util/text.ts";
import { asTime } from "#core/util/spans.ts";
import { stateMetrics } from "#core/monitoring/metric-history.ts";
import { playbook, type PlanContext, type HelpfulResult, type Run } from "#core/run/playbook.ts";
import { movableResources, activeRoleLabels } from "#cluster/pair/checks/movable-resources.ts";
import { loadCluster } from "#playbooks/steps/load-cluster.ts";
import { formatChecked, inspectAfter, inspectBefore } from "#playbooks/steps/inspection/compare-inspections.ts";
import { isActive } from "#playbooks/steps/pair/active-nodes.ts";
import { findMove, planMove, moveToNode } from "#playbooks/steps/pair/check-move.ts";
import { withOutageMeasurement } from "#playbooks/steps/measure-outage.ts";
import { switchRole } from "#playbooks/steps/maintenance/switch-over.ts";
import { joinLines, joinSentences, listSentences } from "#playbooks/steps/join-text.ts";
import { roleSteps } from "#playbooks/steps/roles.ts";

/** Declares the failover of a pair. */
export const failover = (role: PairRole, summary: string) =>
  playbook({
    name: `failover ${role}`,
    summary,
    access: "operator",
    input: z.object({
      cluster: ClusterName,
      to: z
        .enum([`${role}1`, `${role}2`], `the nodes of the ${role} pair are ${role}1 and ${role}2`)
        .optional()
        .describe("the node that takes over; by default, the standby node"),
    }),
    risk: "outage",
    plan: (context, { cluster, to }) => planFailover(context, { name: cluster, role, to }),
    run: (run, { cluster, to }) => runFailover(run, { name: cluster, role, to }),
  });

interface FailoverOptions {
  readonly name: string;
  readonly role: PairRole;
  readonly to: string | undefined;
}

/** Which node takes over is settled when somebody asks. If it has become active by itself since, nothing is left to do. */
async function planFailover(context: PlanContext, { name, role, to }: FailoverOptions): Promise<PlanDetails> {
  const cluster = await loadCluster(context.services, name);
  const move = await findMove(context, cluster, role, to);
  if (context.isAgain === true && (await isActive(context, cluster, move.to))) {
    return { summary: describeActive(role, move.to) };
  }
  const { checks, impact, describeDoubts, describeSettings, describeWaits } = roleSteps[role].move;
  await planMove(context, cluster, move, checks);
  const differences = listSentences(
    await describeDoubts?.(context, cluster),
    await describeSettings?.(context, cluster),
  );
  const change = { field: "runs on", have: move.from.name, want: move.to.name };
  return {
    // A plan that is made again keeps the input with which it was approved.
    ...(context.isAgain !== true && { input: { cluster: name, to: move.to.name } }),
    summary: `Makes ${move.to.name} the active ${activeRoleLabels[role]} of ${name}, instead of ${move.from.name}.${differences.length === 0 ? " All checks passed." : ""}`,
    warnings: listSentences(...differences, await describeLastMove(context, name, role)),
    impact: joinSentences(impact, await describeWaits?.(context, cluster)),
    changes: [{ node: move.to.name, operation: "placement", key: movableResources[role].resource, changes: [change] }],
  };
}

/** Milliseconds after a failover in which another one may lead back to the node that had failed. */
const recentMs = 3_600_000;

/** When the role last moved, if that was a short while ago: somebody may have moved it away from a node in trouble. */
async function describeLastMove({ services }: PlanContext, name: string, role: PairRole): Promise<Text> {
  const now = services.clock.now();
  const holders = await services.metricHistory.states(name, stateMetrics.holder(role), now - recentMs, now);
  const [before, last] = holders.slice(-2);
  if (before === undefined || last === undefined) return "";
  return compose`The active node was ${before.text} until ${asTime(last.at)}: make sure that the cause of the move to ${last.text} is fixed.`;
}

const describeActive = (role: PairRole, { name }: Node): string =>
  `${name} is already the active ${activeRoleLabels[role]}; nothing is left to do.`;

async function runFailover(run: Run, { name, role, to }: FailoverOptions): Promise<HelpfulResult> {
  const cluster = await loadCluster(run.services, name);
  const target = await chooseTarget(run, cluster, { name, role, to });
  if (target === null) return { ok: true, verdict: describeActive(role, moveToNode(cluster, role, to ?? "").to) };
  const before = await inspectBefore(run, cluster.blueprint);
  const done = `${target.name} is now the active ${activeRoleLabels[role]}`;
  // Measures only the move, because an inspection is work for the nodes, too.
  const moved = await withOutageMeasurement(run, cluster, async () => {
    await switchRole(run, cluster, role, target);
    return { ok: true, verdict: done, data: { role, to: target.name } };
  });
  const after = await inspectAfter(run, cluster, before);
  return { ...moved, ...after, verdict: formatChecked(done, after), text: joinLines(after.text, moved.text) };
}

/** `null` when the wanted node is active already. Chosen in a step of its own: after the move, the standby is the other node. */
async function chooseTarget(run: Run, cluster: Cluster, { role, to }: FailoverOptions): Promise<Node | null> {
  const title = "Find the standby node";
  const name = await run.step({ name: "find", title, value: z.string().nullable() }, async (context) => {
    const move = await findMove(context, cluster, role, to);
    if (await isActive(context, cluster, move.to)) return { sentence: describeActive(role, move.to), value: null };
    return { sentence: `${move.to.name} will take over from ${move.from.name}.`, value: move.to.name };
  });
  return name === null ? null : moveToNode(cluster, role, name).to;
}
