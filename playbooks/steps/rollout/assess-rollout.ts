import { pacemaker } from "#cluster/pair/ops/pacemaker.ts";
import { isOnlyEntrance, type Cluster, type Role } from "#core/cluster/cluster.ts";
import type { PlannedChange } from "#core/run/plan.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { joinSentences } from "../join-text.ts";
import type { ServingNodes } from "./serving-nodes.ts";
import { roleSteps } from "../roles.ts";
import { isPairRole } from "#core/cluster/roles.ts";
import { entranceOutage } from "../balancer/no-floating-address.ts";

/** Changes of nodes, and what they cost. */
export interface Rollout {
  readonly changes: readonly PlannedChange[];
  readonly risk: "reversible" | "outage";
  readonly impact: string;
  /** The sentences of the impact that say what happens. */
  readonly effects: readonly string[];
}

/** What the changes of one role need, and what people notice of them. */
interface RoleImpact {
  readonly steps: readonly PlannedChange[];
  readonly sentence: string;
  readonly isNoticed: boolean;
}

/** That the load balancers stop using a web server for a while, as part of a plan. */
export const plannedDrain = (node: string): PlannedChange => ({
  node,
  operation: "drain",
  key: node,
  changes: [{ field: "requests", have: "served", want: "sent to the other web servers" }],
});

export const plannedFailover = (role: Role, from: string, to: string): PlannedChange => ({
  node: to,
  operation: "placement",
  key: role,
  changes: [{ field: "runs on", have: from, want: to }],
});

/**
 * Computes risk and impact from what each change costs.
 * @param serving of all roles that have a change with a cost
 */
export function assessRollout(
  cluster: Cluster,
  changes: readonly PlannedChange[],
  serving: ReadonlyMap<Role, ServingNodes>,
): Rollout {
  const impacts = [...serving].flatMap(([role, nodes]) => {
    const costly = changes.filter(({ node, disruption }) => disruption !== undefined && nodes.names.includes(node));
    return costly.length === 0 ? [] : assessRole(cluster, role, nodes, costly);
  });
  const isNoticed = impacts.some((impact) => impact.isNoticed);
  const ordered = impacts.toSorted((a, b) => Number(b.isNoticed) - Number(a.isNoticed));
  const effects = [...new Set(ordered.map(({ sentence }) => sentence))];
  return {
    changes: [...impacts.flatMap(({ steps }) => steps), ...changes],
    risk: isNoticed ? "outage" : "reversible",
    impact: joinSentences(!isNoticed && "No outage expected.", ...effects),
    effects,
  };
}

/** Risk and impact of a rollout in a plan that also interrupts something else. */
export const addOutage = ({ effects }: Rollout, sentence: string): Pick<Rollout, "risk" | "impact"> => ({
  risk: "outage",
  impact: joinSentences(sentence, ...effects),
});

function assessRole(
  cluster: Cluster,
  role: Role,
  { names, active }: ServingNodes,
  costly: readonly PlannedChange[],
): RoleImpact[] {
  const touched = names.filter((name) => costly.some(({ node }) => node === name));
  if (role === "web") {
    const sentence = `Requests wait while PHP restarts on ${joinWithAnd(touched)}, because no other web server is serving.`;
    if (names.length === 1) return [{ steps: [], sentence, isNoticed: true }];
    return [{ steps: touched.map(plannedDrain), sentence: "Web servers are drained in turn.", isNoticed: false }];
  }
  const shared = costly.filter(({ operation }) => operation === pacemaker.name);
  const out = names.filter((name) =>
    costly.some((one) => one.node === name && one.disruption === "outage" && !shared.includes(one)),
  );
  const impacts: RoleImpact[] = [];
  if (shared.length > 0)
    impacts.push({
      steps: [],
      sentence: `Pacemaker restarts services of the ${role} pair, which do not answer meanwhile.`,
      isNoticed: true,
    });
  if (out.length === 0)
    return [...impacts, { steps: [], sentence: "Pairs have less redundancy for a few seconds.", isNoticed: false }];
  if (out.some((name) => isOnlyEntrance(cluster, { name })))
    return [...impacts, { steps: [], sentence: `lb1 is taken out of service. ${entranceOutage}`, isNoticed: true }];
  const standby = names.find((name) => name !== active);
  const sentence = `${joinWithAnd(out.toSorted())} ${out.length === 1 ? "is out of service" : "are out of service in turn"}`;
  if (!isPairRole(role) || active === null || standby === undefined || !out.includes(active))
    return [...impacts, { steps: [], sentence: `${sentence}, so there is less redundancy.`, isNoticed: true }];
  const steps = [plannedFailover(role, active, standby)];
  return [
    ...impacts,
    { steps, sentence: `${sentence}, with one failover. ${roleSteps[role].move.impact}`, isNoticed: true },
  ];
}
