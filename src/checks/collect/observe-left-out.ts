import { nodesWith, type Cluster } from "../../core/cluster.ts";
import type { PlanContext } from "../../core/playbook.ts";
import { leftOut } from "../../ops/facts/left-out.ts";
import { createRow, type ConsistencyRow } from "../consistency/observation.ts";
import { degraded } from "../finding.ts";
import { queryNode } from "./query-node.ts";

/** Web servers that load balancers leave out, and why; a row for each. */
export async function findLeftOut(
  context: PlanContext,
  cluster: Cluster,
): Promise<(ConsistencyRow & { readonly web: string })[]> {
  const replies = await Promise.all(
    nodesWith(cluster, "web").map((web) => queryNode(context, cluster, web, [leftOut])),
  );
  return replies.flatMap(({ node: { name }, observed: [why] }) => {
    if (!why.known || why.value === null) return [];
    const findings = [degraded(`the load balancers took ${name} out of rotation: ${why.value}`)];
    return { web: name, ...createRow({ key: `use ${name}`, what: `use of ${name}`, node: why.value, findings }) };
  });
}
