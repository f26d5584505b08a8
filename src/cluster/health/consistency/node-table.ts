import type { HealthState, TopologyDrawing, TopologyNode } from "#core/cards/drawing.ts";
import type { Table } from "#core/cards/table.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import { emptyCell, type NodeObservation } from "#cluster/observation/observation.ts";

const marks: Readonly<Record<HealthState, string>> = {
  fine: "✓",
  unknown: "?",
  degraded: "!",
  critical: "✗",
  split: "✗",
  down: "✗",
};

/**
 * The cluster at a glance: a row for each pair, its active node beside its standby, and one for each other node. A pair without
 * exactly one active node has a row for each of its nodes. Load is the average of a minute.
 */
export function nodeTable({ nodes, duties }: TopologyDrawing, observations: readonly NodeObservation[]): Table {
  const find = (name: string) => observations.find(({ node }) => node.name === name);
  const toCells = ({ name, condition }: TopologyNode): string[] => [
    find(name)?.node.drain === undefined ? `${marks[condition]} ${name}` : `${name} drained`,
    valueIfKnown(find(name)?.host)?.load.toFixed(1) ?? "?",
  ];
  const formatLag = ({ name, role }: TopologyNode): string => {
    if (role !== "db") return emptyCell;
    const lag = valueIfKnown(find(name)?.database)?.source?.lag;
    return typeof lag === "number" ? `${lag} s` : "?";
  };
  const rows = [...Map.groupBy(nodes, ({ role }) => role)].flatMap(([role, group]) => {
    const ofRole = duties.filter((duty) => duty.role === role);
    const isActive = ({ name }: TopologyNode) =>
      ofRole.length === 0 ? find(name)?.node.drain === undefined : ofRole.some(({ holders }) => holders.includes(name));
    const active = group.filter(isActive).map(toCells);
    const standby = group.filter((node) => !isActive(node)).map((node) => [...toCells(node), formatLag(node)]);
    return Array.from({ length: Math.max(active.length, standby.length) }, (_, at) => [
      ...(active[at] ?? ["none", emptyCell]),
      ...(standby[at] ?? [emptyCell, emptyCell, emptyCell]),
    ]);
  });
  return { columns: ["active", "load", "standby", "load", "lag"], rows };
}
