import type { HealthState, RoleAssignment, TopologyDrawing, TopologyFlow, TopologyNode } from "#core/cards/drawing.ts";
import { joinWithAnd, pluralize } from "#core/util/format.ts";
import { utcMoment } from "./scale.ts";
import { nameCondition } from "./status-icons.ts";

/** `address 10.10.0.20: db1`. */
export function formatAssignment({ what, holders, condition }: RoleAssignment): string {
  if (holders.length === 0) return `${what}: ${condition === "unknown" ? "unknown" : "none"}`;
  return `${what}: ${joinWithAnd(holders)}${condition === "unknown" ? ", other nodes unknown" : ""}`;
}

const worst: readonly HealthState[] = ["split", "down", "critical", "degraded", "unknown"];

/** Describes a cluster as text, the worst problems first. */
export function topologyAltText(drawing: TopologyDrawing): string[] {
  const { cluster, at, verdict, nodes, duties: assignments, vlan, flows } = drawing;
  const problems = worst.flatMap((condition) => {
    const affected = nodes.filter((node) => node.condition === condition);
    const names = affected.map((node) => describeNode(node, verdict));
    return names.length === 0 ? [] : [`${nameCondition(condition)}: ${names.join(", ")}.`];
  });
  const fine = nodes.filter(({ condition }) => condition === "fine").length;
  const places = Map.groupBy(nodes, ({ place }) => place);
  const dataCentres = [...places].map(([place, local]) => `${place}: ${local.map(({ name }) => name).join(", ")}`);
  return [
    `Cluster ${cluster} at ${utcMoment(at)}: ${verdict}.`,
    ...problems,
    `fine: ${fine === nodes.length ? "all" : `${fine} of`} ${pluralize(nodes.length, "node")}.`,
    `${assignments.map(formatAssignment).join("; ")}.`,
    `Data centres: ${dataCentres.join("; ")}.`,
    `Allowed traffic, within the cluster over the VLAN ${vlan}: ${formatFlows(flows).join("; ")}.`,
  ];
}

/** `web2 (php8.2-fpm failed)`, without problems that the verdict already names. */
function describeNode({ name, says: problems }: TopologyNode, verdict: string): string {
  const more = problems.filter((problem) => !verdict.includes(problem));
  return more.length === 0 ? name : `${name} (${more.join("; ")})`;
}

/** Formats traffic between different roles, grouped: `admin → lb, web: 5666, ping`. */
export function formatFlows(flows: readonly TopologyFlow[]): string[] {
  const between = flows.filter(({ from, to }) => from !== to);
  const ways = Map.groupBy(between, ({ from, to }) => JSON.stringify([from, to]));
  const joined = [...ways.values()].flatMap(([first, ...more]) => {
    if (first === undefined) return [];
    return [{ from: first.from, to: first.to, ports: formatFlowPorts([first, ...more]) }];
  });
  const outward = Map.groupBy(joined, ({ from, ports }) => JSON.stringify([from, ports]));
  const gathered = [...outward.values()].map((all) => ({
    from: all[0]?.from,
    to: all.map(({ to }) => to).join(", "),
    ports: all[0]?.ports,
  }));
  const inward = Map.groupBy(gathered, ({ to, ports }) => JSON.stringify([to, ports]));
  return [...inward.values()].map(
    (all) => `${all.map(({ from }) => from).join(", ")} → ${all[0]?.to}: ${all[0]?.ports}`,
  );
}

/** The distinct ports of flows. */
export const formatFlowPorts = (flows: readonly TopologyFlow[]): string =>
  [...new Set(flows.map(({ ports }) => ports))].join(", ");
