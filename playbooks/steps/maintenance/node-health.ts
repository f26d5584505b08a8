import { type Condition, waitUntilTrue } from "../wait-until-true.ts";
import type { Cluster, Node } from "../../../src/core/cluster/cluster.ts";
import type { PlanContext } from "../../../src/core/run/playbook.ts";
import { runHealthChecks, type HealthBaseline } from "../health-checks.ts";
import { roleSteps } from "../roles.ts";

/**
 * Runs the health checks of a node. Returns its problems, keyed by the name of the check.
 * @param running the systemd units of the sites that ran before a change
 */
export const findHealthProblems = (
  context: PlanContext,
  cluster: Cluster,
  node: Node,
  running: readonly string[],
): Promise<Record<string, string>> =>
  runHealthChecks(context, cluster, node, roleSteps[node.role].listHealthChecks(cluster, node, running));

/** Waits until a node passes all health checks, except those that the baseline `turn` lists as failing. */
export function waitUntilHealthy(
  context: PlanContext,
  cluster: Cluster,
  node: Node,
  turn: HealthBaseline,
  timeoutMs = roleSteps[node.role].healthMs,
): Promise<Condition> {
  const look = async (): Promise<Condition> => {
    const problems = Object.entries(await findHealthProblems(context, cluster, node, turn.running));
    const fresh = problems.flatMap(([check, problem]) => (turn.failing.includes(check) ? [] : [problem]));
    if (fresh.length > 0) return { ok: false, sentence: fresh.join(" ") };
    const old = problems.map(([, problem]) => problem).join(" ");
    return { ok: true, sentence: old === "" ? "Its services work." : `No new problems. As before: ${old}` };
  };
  return waitUntilTrue(context.services, context, look, timeoutMs);
}
