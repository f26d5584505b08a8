import { describeDrain, listDrained } from "#cluster/health/drained-nodes.ts";
import { splitSentence } from "#core/cards/run-question.ts";
import { planUpgrade } from "#playbooks/steps/maintenance/plan-upgrade.ts";
import { allNodes } from "#core/run/unattended-runs.ts";
import { isUpdateNight } from "#core/settings/nights.ts";
import { findNode } from "#playbooks/steps/load-cluster.ts";
import { nameSome, formatDuration } from "#core/util/format.ts";
import { planScaling } from "#playbooks/cluster/steps/plan-scale.ts";
import { observeValue } from "#cluster/observation/query-node.ts";
import { hourMs, minuteMs } from "#core/util/time-units.ts";
import { plainText } from "#core/util/text.ts";
import { inDoubt, proveHealthy, proven, proveOff, type TaskEvidence } from "#features/nights/checks/proofs.ts";
import { findReasonToKeep, spareMs } from "#features/nights/checks/spare-server.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import type { Task } from "#features/nights/records.ts";
import { matchesKeyPrefix, type CheckRound } from "#core/monitoring/monitoring.ts";
import type { Cluster } from "#core/cluster/cluster.ts";

/** An added server is removed when it was not needed for this long. */
export const quietMs = 6 * hourMs;

/** Tasks that the last round of monitoring calls for; none if it is older than two minutes. */
export function findTasks(cluster: Cluster, round: CheckRound | undefined, now: number): Task[] {
  if (round === undefined || now - round.at > 2 * minuteMs) return [];
  return [
    ...findRejoinTasks(round),
    ...findScalingTasks(cluster, round, now),
    ...findUpgradeTasks(cluster, round, now),
  ];
}

/** Security updates, or restarts for them, are the reason; all that is pending is installed with them. */
function findUpgradeTasks({ blueprint: { nights } }: Cluster, { open }: CheckRound, now: number): Task[] {
  const isPending = open.some(({ key }) => ["updates", "restart"].some((prefix) => matchesKeyPrefix(prefix, key)));
  return nights !== undefined && isPending && isUpdateNight(nights, now) ? [{ task: "upgrade", node: allNodes }] : [];
}

function findRejoinTasks({ losses, open }: CheckRound): Task[] {
  // A busy node misses a check now and then, which raises no alert.
  const hasAlert = (node: string) => open.some(({ key }) => key === `node ${node} gone`);
  return Object.entries(losses ?? {})
    .filter(([node, { backAt }]) => backAt === null && hasAlert(node))
    .map(([node]) => ({ task: "rejoin", node }));
}

function findScalingTasks({ blueprint }: Cluster, { load }: CheckRound, now: number): Task[] {
  if (load == null || now - load.at >= 5 * minuteMs) return [];

  const { count } = blueprint.nodes.web;
  const quietForMs = now - (load.quietSince ?? now);
  const tasks: Task[] = [];
  if (load.needsServer) tasks.push({ task: "grow", node: `web${count + 1}` });
  // The server with the highest number is the one to remove.
  if (quietForMs >= quietMs) tasks.push({ task: "shrink", node: `web${count}` });
  return tasks;
}

/** Proves that a task is needed and safe now. */
export async function proveTask(context: PlanContext, cluster: Cluster, { task, node }: Task): Promise<TaskEvidence> {
  const { monitor, clock } = context.services;
  const round = await monitor.round(cluster.blueprint.name);
  if (task === "scale-back") return proveScaleBack(context, cluster, node, round);

  const isNeeded = findTasks(cluster, round, clock.now()).some((one) => one.task === task && one.node === node);
  if (!isNeeded) return inDoubt("it is not needed any more");

  if (task === "rejoin") return proveOff(context, cluster, findNode(cluster, node));
  if (task === "grow") return proveGrow(context, cluster, node);
  return task === "upgrade" ? proveUpgrade(context, cluster) : proveShrink(context, cluster, node);
}

async function proveUpgrade(context: PlanContext, cluster: Cluster): Promise<TaskEvidence> {
  const [drained] = listDrained(cluster);
  if (drained !== undefined) return inDoubt(describeDrain(drained));
  const health = await proveHealthy(context, cluster);
  if (!health.isProven) return health;

  const plan = await observeValue(context, () => planUpgrade(context, cluster.blueprint.name));
  if (!plan.known) return inDoubt(plan.why);
  if (plan.value.changes?.length === 0) return inDoubt("it is not needed any more");
  return proven(...health.evidence, plainText(splitSentence(plan.value.summary)[0]));
}

async function proveGrow(context: PlanContext, cluster: Cluster, node: string): Promise<TaskEvidence> {
  const { nodes, nights } = cluster.blueprint;
  const count = nodes.web.count + 1;
  if (count > (nodes.web.max ?? 0)) return inDoubt(`nonet.yaml does not allow ${count} web servers`);

  const scaling = await proveScaling(context, cluster, node, count);
  if (!scaling.isProven) return scaling;
  if (scaling.monthlyUsd === null) return inDoubt("the price of a server is unknown");

  // Sums of cents are not exact.
  const usd = Math.round(scaling.monthlyUsd * 100) / 100;
  const budget = nights?.monthlyUsd ?? 0;
  if (usd > budget) return inDoubt(`the cluster would cost $${usd} a month, more than “nights.monthlyUsd”`);

  return proven(
    ...scaling.evidence,
    "The web servers were overloaded for eight out of ten minutes, and no single client caused it.",
    `The cluster will cost $${usd} a month.`,
  );
}

async function proveShrink(context: PlanContext, cluster: Cluster, node: string): Promise<TaskEvidence> {
  const { name, nodes } = cluster.blueprint;
  const count = nodes.web.count - 1;
  const configured = await context.services.clusters.configured(name);
  const minimum = configured?.nodes.web.count ?? Infinity;
  if (count < minimum) return inDoubt(`nonet.yaml does not allow ${count} web servers`);

  const scaling = await proveScaling(context, cluster, node, count);
  if (!scaling.isProven) return scaling;

  return proven(...scaling.evidence, `One web server fewer would have been enough for ${formatDuration(quietMs)}.`);
}

async function proveScaleBack(
  context: PlanContext,
  cluster: Cluster,
  node: string,
  round: CheckRound | undefined,
): Promise<TaskEvidence> {
  const reason = findReasonToKeep(cluster, node, round, context.services.clock.now());
  if (reason !== null) return inDoubt(reason.why);

  const scaling = await proveScaling(context, cluster, node, cluster.blueprint.nodes.web.count - 1);
  if (!scaling.isProven) return scaling;

  return proven(...scaling.evidence, `One web server fewer would have been enough for ${formatDuration(spareMs)}.`);
}

/** Proves that the cluster is healthy, and that scaling to `count` web servers creates or deletes only `node`. */
async function proveScaling(context: PlanContext, cluster: Cluster, node: string, count: number) {
  const health = await proveHealthy(context, cluster, count > cluster.blueprint.nodes.web.count);
  if (!health.isProven) return health;

  const plan = await observeValue(context, () => planScaling(context, cluster.blueprint.name, count));
  if (!plan.known) return inDoubt(plan.why);

  const { entangled } = plan.value;
  if (entangled.length > 0) {
    const build = `/cluster build ${cluster.blueprint.name}`;
    return inDoubt(
      `it would also apply changes in ${nameSome(entangled)} that nobody has approved; ${build} shows them`,
    );
  }

  const { creates = [], deletes = [], monthlyUsd = null } = plan.value.plan;
  const affected = [...creates, ...deletes].map((change) => change.node);
  if (affected.join() !== node) return inDoubt("an earlier scaling operation has not finished");

  return { ...health, monthlyUsd };
}
