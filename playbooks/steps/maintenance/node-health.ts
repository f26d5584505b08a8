import { type Condition, waitUntilTrue } from "../wait-until-true.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { runHealthChecks, type HealthBaseline, type HealthScope } from "../health-checks.ts";
import { roleSteps } from "../roles.ts";

/** Runs the health checks of a node. Returns its problems, keyed by the name of the check. */
export function findHealthProblems(
  context: PlanContext,
  cluster: Cluster,
  node: Node,
  { running, site }: HealthScope,
): Promise<Record<string, string>> {
  const { listHealthChecks, listSiteChecks } = roleSteps[node.role];
  const checks =
    site === undefined ? listHealthChecks(cluster, node, running) : listSiteChecks?.(cluster, node, running, site);
  return runHealthChecks(context, cluster, node, checks ?? []);
}

/** A node serves while one site changes on it, so a check that fails is repeated only once. */
const siteHealthMs = 1000;

/** Waits until a node passes all health checks, except those that the baseline `turn` lists as failing. */
export function waitUntilHealthy(
  context: PlanContext,
  cluster: Cluster,
  node: Node,
  turn: HealthBaseline,
  timeoutMs = turn.site === undefined ? roleSteps[node.role].healthMs : siteHealthMs,
): Promise<Condition> {
  const look = async (): Promise<Condition> => {
    const problems = Object.entries(await findHealthProblems(context, cluster, node, turn));
    const fresh = problems.flatMap(([check, problem]) => (turn.failing.includes(check) ? [] : [problem]));
    if (fresh.length > 0) return { ok: false, sentence: fresh.join(" ") };
    const old = problems.map(([, problem]) => problem).join(" ");
    return { ok: true, sentence: old === "" ? "Its services work." : `No new problems. Existing problems: ${old}` };
  };
  return waitUntilTrue(context.services, context, look, timeoutMs);
}
