import { pairRoles } from "#core/cluster/cluster.ts";
import type { RoleAssignment, Topology, TopologyFlow } from "#core/cards/drawing.ts";
import { findWorstLevel } from "#cluster/observation/finding.ts";
import { flowMatrix, isUsed, portWords, type Flow } from "#cluster/firewall/desired/flows.ts";
import {
  observationsOfRole,
  addressHolders,
  writableDatabases,
  primaryDisks,
  type ClusterObservation,
  type ConsistencyRow,
} from "#cluster/observation/observation.ts";

/** The nodes of a cluster and their duties. `drawHealth` makes a picture of it. */
export function describeTopology(
  observation: ClusterObservation,
  rows: readonly ConsistencyRow[],
  at: number,
): Topology {
  const { cluster, observations } = observation;
  return {
    kind: "topology",
    cluster: cluster.blueprint.name,
    vlan: `${cluster.blueprint.network.vlan}.0/24`,
    at,
    nodes: observations.map(({ node: { name, role, region } }) => ({ name, role, place: region })),
    duties: listAssignments(observation, rows),
    flows: toTopologyFlows(flowMatrix.filter((flow) => isUsed(observation.cluster, flow))),
  };
}

/** Who has each floating address, the active database and the primary disk. */
function listAssignments(observation: ClusterObservation, rows: readonly ConsistencyRow[]): RoleAssignment[] {
  const addresses = pairRoles.map((role) => {
    const { address } = observation.cluster.floating[role];
    const holders = addressHolders(observationsOfRole(observation, role), address);
    const what = `address ${address}`;
    return { role, what, badge: address, holders, ...assignmentHealth(rows, `${role} ${what}`) };
  });
  const writers = writableDatabases(observation.observations);
  const primaries = primaryDisks(observation.observations);
  const database = assignmentHealth(rows, "active database");
  const disk = assignmentHealth(rows, "active storage node");
  return [
    ...addresses,
    { role: "db", what: "active database", badge: "active", holders: writers, ...database },
    { role: "nfs", what: "DRBD primary", badge: "DRBD primary", holders: primaries, ...disk },
  ];
}

/** Health of a consistency row, and its worst finding. */
function assignmentHealth(rows: readonly ConsistencyRow[], what: string): Pick<RoleAssignment, "condition" | "says"> {
  const findings = rows.find((row) => row.what === what)?.findings ?? [];
  const condition = findWorstLevel(findings) ?? "fine";
  return { condition, says: findings.find(({ level }) => level === condition)?.message ?? "" };
}

/** The flow matrix between roles; traffic within a pair is a flow from its role to itself. */
function toTopologyFlows(flows: readonly Flow[]): TopologyFlow[] {
  return flows.flatMap((flow): TopologyFlow[] => {
    const { from, to, protocol } = flow;
    // Operators reach everything, so they are not drawn.
    if (from === "operators" || from === "people") return [];
    const ports = protocol === "icmp" ? "ping" : portWords(flow);
    return [{ from: from === "peer" ? to : from, to, ports, network: flow.interface === "eth0" ? "public" : "vlan" }];
  });
}
