import { describeDrain } from "../drained-nodes.ts";
import { isLeftOut, type Cluster } from "#core/cluster/cluster.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import { problem, createFinding } from "#cluster/observation/finding.ts";
import {
  nodeRowKey,
  missingObservations,
  unknownCell,
  providerMachine,
  createRow,
  type NodeObservation,
  type ConsistencyRow,
  type ClusterObservation,
} from "#cluster/observation/observation.ts";

/** The row of a node: its machine, its services, and its active roles. */
export function nodeRow({ cluster, provider }: ClusterObservation, observation: NodeObservation): ConsistencyRow {
  const { node, units, interfaces, failure } = observation;
  const machine = providerMachine({ provider }, node);
  const findings = missingObservations([observation], () => (units.known ? interfaces : units));
  // A machine that answers is running, whatever Linode reports.
  if (provider.known && machine !== "running" && failure !== null) {
    findings.push(problem("node machine", { node: node.name }, `${node.name} is ${machine} at Linode`));
  }
  const inactive = Object.entries(valueIfKnown(units) ?? {}).filter(([, state]) => state !== "active");
  findings.push(
    ...inactive.map(([unit, state]) =>
      problem("node service", { node: node.name, detail: unit }, `${unit} is ${state} on ${node.name}`),
    ),
  );
  if (isLeftOut(node)) findings.push(problem("node out", { node: node.name }, describeDrain(node)));
  else if (node.drain !== undefined) findings.push(createFinding("note", describeDrain(node)));
  const problems = inactive.map(([unit, state]) => `${unit} ${state}`).join(", ");
  const services = units.known ? problems || "all services active" : `services ${unknownCell}`;
  return createRow({
    key: nodeRowKey(node.name),
    what: node.name,
    provider: machine,
    node: failure ?? ["up", services, ...describeRoles(cluster, observation)].join("; "),
    findings,
  });
}

/** Active roles of a node, and the state of its data. */
function describeRoles(cluster: Cluster, { node, interfaces, database, drbd }: NodeObservation): string[] {
  const addresses = valueIfKnown(interfaces)?.addresses ?? [];
  const found = Object.values(cluster.floating)
    .filter(({ address }) => addresses.some((one) => one.address === address))
    .map(({ address }) => `has ${address}`);
  const db = valueIfKnown(database);
  const disk = valueIfKnown(drbd);
  if (node.role === "db" && db) found.push(db.readOnly ? "standby database" : "active database");
  if (node.role === "nfs" && disk) found.push(`${disk.role}, ${disk.disk}`);
  return found;
}
