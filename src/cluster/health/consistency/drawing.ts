import { pairRoles } from "#core/cluster/cluster.ts";
import type { HealthState, RoleAssignment, TopologyDrawing, TopologyFlow, TopologyNode } from "#core/cards/drawing.ts";
import { isFine, summarizeFindings, type Finding } from "#cluster/observation/finding.ts";
import { flowMatrix, isUsed, portWords, type Flow } from "#cluster/firewall/desired/flows.ts";
import {
  observationsOfRole,
  providerMachine,
  addressHolders,
  writableDatabases,
  primaryDisks,
  type NodeObservation,
  type ClusterObservation,
  type ConsistencyRow,
} from "#cluster/observation/observation.ts";

export function topologyDrawing(
  observation: ClusterObservation,
  rows: readonly ConsistencyRow[],
  at: number,
): TopologyDrawing {
  const { cluster, observations } = observation;
  const findings = rows.flatMap((row) => row.findings);
  return {
    kind: "topology",
    cluster: cluster.blueprint.name,
    vlan: `${cluster.blueprint.network.vlan}.0/24`,
    at,
    verdict: summarizeFindings(findings),
    condition: toHealthState(findings),
    nodes: observations.map((one) => toTopologyNode(one, observation, rows)),
    duties: listAssignments(observation, rows),
    flows: toTopologyFlows(flowMatrix.filter((flow) => isUsed(observation.cluster, flow))),
  };
}

function toHealthState(findings: readonly Finding[]): HealthState {
  if (isFine(findings)) return "fine";
  return (["split", "degraded"] as const).find((level) => findings.some((one) => one.level === level)) ?? "unknown";
}

/** A node with the worst health of all findings about it. */
function toTopologyNode(
  { node, failure }: NodeObservation,
  observation: ClusterObservation,
  rows: readonly ConsistencyRow[],
): TopologyNode {
  const { name, role, region } = node;
  const ofNode = rows
    .flatMap(({ findings }) => findings)
    .filter(({ subject, nodes = [] }) => subject?.node === name || nodes.includes(name));
  const problems = ofNode.filter(({ level }) => level !== "note").map(({ message }) => message);
  const isOff = observation.provider.known && providerMachine(observation, node) !== "running";
  const condition = failure === null ? toHealthState(ofNode) : isOff ? "down" : "unknown";
  return { name, role, place: region, condition, says: [...new Set(problems)] };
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
  const condition = toHealthState(findings);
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
