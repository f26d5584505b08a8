import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { blockingFinding } from "#cluster/observation/precondition.ts";
import { wayOutCommand } from "#cluster/observation/ways-out.ts";
import type { LeaveAssessment } from "#cluster/observation/leave-assessment.ts";

/** Another web server in service. */
export interface StandIn {
  readonly name: string;
  /** What is missing from its status page; `null` when the page is complete. */
  readonly missing: string | null;
  /** Whether any load balancer may list it. */
  readonly isUsed: boolean;
  /** The load balancers that answer, and do not use it. */
  readonly avoidedBy: readonly string[];
}

/** Checks that the other web servers serve the page, and that every load balancer uses one of them. */
export function checkWebLeave({ blueprint }: Cluster, node: Node, pages: readonly StandIn[]): LeaveAssessment {
  const working = pages.filter(({ missing }) => missing === null);
  const serving = working.flatMap(({ name, avoidedBy }) => (avoidedBy.length === 0 ? [name] : []));
  const [unused] = working;
  if (serving.length === 0 && unused !== undefined) {
    const finding = `${unused.name} cannot take over, because it gets no requests from ${joinWithAnd(unused.avoidedBy)}.`;
    return blockingFinding(
      "others_ill",
      finding,
      `Return it to service first: ${wayOutCommand({ blueprint }, "unused", unused.name)}.`,
    );
  }
  const [first] = pages.flatMap(({ name, missing, isUsed }) =>
    missing === null || !isUsed ? [] : [`${name}: ${missing}`],
  );
  if (first === undefined && serving.length > 0) {
    const finding = `${joinWithAnd(serving)} serve${serving.length === 1 ? "s" : ""} the site meanwhile.`;
    const unfinished = pages.flatMap(({ name, isUsed }) => (isUsed ? [] : [name]));
    if (unfinished.length === 0) return { finding };
    return { finding: `${finding} ${joinWithAnd(unfinished)} never served visitors and will not be used.`, unfinished };
  }
  return blockingFinding(
    "others_ill",
    first === undefined
      ? `No other web server is in service to replace ${node.name}.`
      : `Not all other web servers work: ${first}`,
    `See /cluster status ${blueprint.name}; run the command again once they are healthy.`,
  );
}
