import { z } from "zod";
import { observePatiently } from "#cluster/health/observe-cluster.ts";
import { clusterConsistency } from "#cluster/health/consistency/rows.ts";
import type { DrillMove } from "#cluster/health/drills/drill-results.ts";
import { isFine, summarizeFindings } from "#cluster/observation/finding.ts";
import { movableResources, activeRoleLabels } from "#cluster/pair/checks/movable-resources.ts";
import type { PlannedRoleMove } from "#cluster/pair/checks/move-preconditions.ts";
import { pairRoles, type Cluster } from "#core/cluster/cluster.ts";
import type { PlanDetails, PlannedChange } from "#core/run/plan.ts";
import { runInParallel, type PlanContext } from "#core/run/playbook.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { endSentence } from "#core/util/format.ts";
import { findMove, moveToNode, planMove } from "#playbooks/steps/pair/check-move.ts";
import { failoverReport } from "#playbooks/inspect/inspect-failover.ts";
import { roleSteps } from "#playbooks/steps/roles.ts";

/** The node of each pair that is active before a drill, and after it. */
export const OriginalActives = z.record(z.enum(pairRoles), z.string());
export type OriginalActives = z.infer<typeof OriginalActives>;

/** One failover of a drill. */
export type PlannedDrillMove = PlannedRoleMove & Pick<DrillMove, "direction" | "hard">;

/** @throws OpsError `no_holder` when it is unknown which node of a pair is active */
export async function findOriginalActives(context: PlanContext, cluster: Cluster): Promise<OriginalActives> {
  const moves = await runInParallel(pairRoles, (role) => findMove(context, cluster, role, undefined));
  return OriginalActives.parse(Object.fromEntries(moves.map(({ role, from }) => [role, from.name])));
}

/** The failovers of a drill, in their order. The way back is always a planned failover. */
export function listMoves(cluster: Cluster, originals: OriginalActives, hard: boolean): PlannedDrillMove[] {
  return pairRoles.flatMap((role): PlannedDrillMove[] => {
    const { from: standby, to: original } = moveToNode(cluster, role, originals[role]);
    return [
      { role, from: original, to: standby, direction: "over", hard },
      { role, from: standby, to: original, direction: "back", hard: false },
    ];
  });
}

/** @throws OpsError why a standby cannot take over, or `not_whole` when the cluster has another problem */
export async function planDrill(context: PlanContext, cluster: Cluster, hard: boolean): Promise<PlanDetails> {
  const { name } = cluster.blueprint;
  const moves = listMoves(cluster, await findOriginalActives(context, cluster), hard);
  const takeovers = moves.filter(({ direction }) => direction === "over");
  await runInParallel(takeovers, (move) => requireTakeover(context, cluster, move));
  await requireHealth(context, cluster);
  const action = hard
    ? `Cuts the power of each pair's active node in ${name}, and then brings the node back.`
    : `Fails each pair of ${name} over and back, one after the other.`;
  return {
    summary: `${action} All checks passed. The drill stops at the first problem.`,
    impact: hard
      ? "Web requests, the database and file access each stop until the standby has taken over."
      : "Visitors wait at each failover: up to 2 s for load balancer and database, up to about half a minute for storage. Open connections close, so some visitors may get errors.",
    changes: moves.map(toPlannedChange),
  };
}

function toPlannedChange({ role, from, to, hard }: PlannedDrillMove): PlannedChange {
  if (hard) {
    const change = { field: "takeover", have: from.name, want: to.name };
    return { node: from.name, operation: "machine", key: from.name, changes: [change] };
  }
  const change = { field: "runs on", have: from.name, want: to.name };
  return { node: to.name, operation: "placement", key: movableResources[role].resource, changes: [change] };
}

/**
 * Checks all that a failover checks, and has Pacemaker's scheduler simulate the loss of the active node.
 * @throws OpsError why the standby cannot take over
 */
export async function requireTakeover(context: PlanContext, cluster: Cluster, move: PlannedRoleMove): Promise<void> {
  const { role, from, to } = move;
  const refusal = `${to.name} cannot take over from ${from.name}.`;
  const { checks, describeDifferences, describeWaits } = roleSteps[role].move;
  await planMove(context, cluster, move, checks).catch((error: unknown) => {
    context.signal.throwIfAborted();
    if (!(error instanceof OpsError)) throw error;
    throw new OpsError({ ...toFailure(error), message: `${refusal} ${error.message}` });
  });
  const different = (await describeDifferences?.(context, cluster)) ?? "";
  if (different !== "")
    throw new OpsError({
      code: "no_takeover",
      message: different,
      hint: "Repair the differences, then run the drill again.",
    });
  const waits = (await describeWaits?.(context, cluster)) ?? "";
  if (waits !== "") {
    const message = `The ${activeRoleLabels[role]} is too busy for a drill. A failover plan would warn: ${waits}`;
    throw new OpsError({ code: "busy", message, hint: "Run the drill again at a quieter time." });
  }
  const { findings } = await failoverReport(context, cluster, role, from.name);
  if (isFine(findings)) return;
  const { name } = cluster.blueprint;
  const causes = endSentence(findings.map(({ message }) => message).join("; "));
  if (findings.some(({ level }) => level === "unknown")) {
    throw new OpsError({
      code: "not_known",
      message: `Nonet cannot tell whether ${to.name} can take over from ${from.name}: ${causes}`,
      hint: "Run the command again. If this repeats, check the load of that node.",
    });
  }
  throw new OpsError({
    code: "no_takeover",
    message: `${refusal} In Pacemaker's simulation, ${causes}`,
    hint: `See /inspect failover ${name} ${role}; /cluster build ${name} restores the configuration of Pacemaker.`,
  });
}

/** A drill takes redundancy away, and its probes need admin1 and a web server. */
async function requireHealth(context: PlanContext, cluster: Cluster): Promise<void> {
  const findings = clusterConsistency(await observePatiently(context, cluster)).flatMap((row) => row.findings);
  if (isFine(findings)) return;
  throw new OpsError({
    code: "not_whole",
    message: `A drill needs a healthy cluster, but it is ${summarizeFindings(findings)}.`,
    hint: `See /cluster status ${cluster.blueprint.name}; run the drill again once it is healthy.`,
  });
}
