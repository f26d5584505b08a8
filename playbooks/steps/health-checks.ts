import { queryNode, type QueryTimeouts } from "../../src/cluster/observation/query-node.ts";
import { requiredUnits } from "../../src/cluster/machine/desired/debian.ts";
import { unitStates } from "../../src/cluster/machine/ops/facts/units.ts";
import type { Cluster, Node } from "../../src/core/cluster/cluster.ts";
import { notObserved, type Fact, type Observed } from "../../src/core/cluster/fact.ts";
import type { PlanContext } from "../../src/core/run/playbook.ts";

/** One thing that a node does when it works. */
export interface HealthCheck {
  readonly name: string;
  /** Who is asked. */
  readonly from: Node;
  readonly fact: Fact<unknown>;
  /** Says what is wrong; `null` if nothing is. */
  readonly judge: (value: unknown) => string | null;
}

export const declareCheck = <T>(
  name: string,
  from: Node,
  fact: Fact<T>,
  judge: (value: T) => string | null,
): HealthCheck => ({
  name,
  from,
  fact,
  judge: (value) => judge(value as T),
});

const checkUnit = (node: Node, unit: string): HealthCheck =>
  declareCheck(unit, node, unitStates([unit]), (states) =>
    states[unit] === "active" ? null : `${unit} is ${states[unit]}.`,
  );

const timeouts: QueryTimeouts = { factSeconds: 20, deadlineMs: 120_000 };

/** After a restart, each site compiles its code anew. Fifty at once on one CPU would all be late. */
const checksPerRound = 8;

/** Reads the facts of a few checks at a time. A node that does not answer is not waited for again. */
async function observeInRounds(
  context: PlanContext,
  cluster: Cluster,
  node: Node,
  checks: readonly HealthCheck[],
): Promise<Observed<unknown>[]> {
  if (checks.length === 0) return [];
  const facts = checks.slice(0, checksPerRound).map(({ fact }) => fact);
  const { observed, failure } = await queryNode(context, cluster, node, facts, timeouts);
  if (failure !== null) return checks.map(() => notObserved(failure));
  return [...observed, ...(await observeInRounds(context, cluster, node, checks.slice(checksPerRound)))];
}

/** Checks the units of a node, and what its role adds. Returns the problems by the name of the check; a fact that cannot be read is one. */
export async function runHealthChecks(
  context: PlanContext,
  cluster: Cluster,
  node: Node,
  ofRole: readonly HealthCheck[],
): Promise<Record<string, string>> {
  const checks = [...requiredUnits(node).map((unit) => checkUnit(node, unit)), ...ofRole];
  const problems = await Promise.all(
    [...Map.groupBy(checks, ({ from }) => from.name).values()].map(async (own) => {
      const observed = await observeInRounds(context, cluster, own[0]?.from ?? node, own);
      return own.flatMap(({ name, judge }, at) => {
        const found = observed[at];
        const problem = found?.known === true ? judge(found.value) : `${name} is unknown: ${found?.why}`;
        return problem === null ? [] : [[name, problem] as const];
      });
    }),
  );
  return Object.fromEntries(problems.flat());
}

/** What a node is expected to do: the units of sites that run, and the checks that may fail. */
export type HealthBaseline = Readonly<Record<"running" | "failing", readonly string[]>>;
