import { identifyAlert } from "#core/monitoring/alert-kinds.ts";
import { lacksFloatingAddress, type PairRole } from "#core/cluster/cluster.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { problem, createFinding, type Finding } from "#cluster/observation/finding.ts";
import { isBgpRouted, vip } from "#cluster/pair/desired/floating.ts";
import {
  nodeNamesCell,
  kernelCell,
  missingObservations,
  emptyCell,
  observationsOfRole,
  resourceLocations,
  unknownCell,
  addressHolders,
  type NodeObservation,
  type ClusterObservation,
  type ConsistencyRow,
} from "#cluster/observation/observation.ts";

/** Which node has a floating address, according to Linode, Pacemaker, the kernels and ARP replies. */
export function addressRow(observation: ClusterObservation, role: PairRole): ConsistencyRow {
  const { address } = observation.cluster.floating[role];
  const observations = observationsOfRole(observation, role);
  const holders = addressHolders(observations, address);
  const resource = resourceLocations(observations, vip);
  const wire = checkReplies(observation, role, holders);
  // Linode does not know addresses on the VLAN.
  const route = role === "lb" ? checkRouting(observation, holders) : { text: emptyCell, findings: [] };
  const findings = missingObservations(observations, ({ interfaces }) => interfaces);
  const isComplete = findings.length === 0;
  if (holders.length > 1)
    findings.push(
      problem("address two", { role }, `${joinWithAnd(holders)} both have ${address}`, {
        level: "split",
        nodes: holders,
      }),
    );
  if (holders.length === 0 && isComplete)
    findings.push(problem("address none", { role }, `no ${role} node has ${address}`));
  if (resource.names.length === 1 && isComplete && holders.length < 2 && holders.join() !== resource.names.join()) {
    const message = `Pacemaker has ${address} on ${nodeNamesCell(resource.names)}, but it is on ${nodeNamesCell(holders)}`;
    findings.push(problem("address pacemaker", { role }, message, { nodes: holders }));
  }
  return {
    key: `address ${role}`,
    what: `${role} address ${address}`,
    provider: route.text,
    pacemaker: resource.text,
    node: kernelCell(observations, ({ interfaces }) => interfaces, holders),
    wire: wire.text,
    findings: [
      ...findings,
      ...resource.findDisagreement(identifyAlert("address views", { role, detail: vip })),
      ...missingObservations(observations, ({ pair }) => pair),
      ...wire.findings,
      ...route.findings,
    ],
  };
}

/** Which nodes answer for an address, according to all nodes that asked: by ARP, or by HTTP if it is routed. */
function checkReplies({ cluster, observations }: ClusterObservation, role: PairRole, holders: readonly string[]) {
  const { address } = cluster.floating[role];
  const isRouted = isBgpRouted(cluster.floating[role]);
  const requests = isRouted ? "HTTP requests" : "ARP requests";
  const replies = observations.flatMap(({ wire }) => {
    const who = valueIfKnown(wire)?.[address];
    return who === undefined ? [] : [who];
  });
  if (replies.length === 0)
    return {
      text: unknownCell,
      findings: [createFinding("unknown", `no node could send ${requests} for ${address}`)],
    };
  const owners = replies.flat().map((who) => findOwner(observations, who) ?? `an unknown device (${who})`);
  const names = [...new Set(owners)].toSorted();
  const findings: Finding[] = [];
  if (names.length > 1) {
    const message = `${joinWithAnd(names)} both answer ${requests} for ${address}`;
    findings.push(problem("address answers", { role }, message, { level: "split", nodes: names }));
  } else if (names.length === 0) {
    const needs = isRouted ? ", which needs nginx and a BGP session on the active load balancer" : "";
    findings.push(problem("address silent", { role }, `no device answers ${requests} for ${address}${needs}`));
  } else if (holders.length === 1 && names[0] !== holders[0]) {
    const message = `${address} is on ${holders[0]}, but ${names[0]} answers ${requests} for it`;
    findings.push(problem("address stranger", { role }, message, { level: "split", nodes: names }));
  }
  return { text: nodeNamesCell(names), findings };
}

/** The node that answered, by its name or MAC address. */
const findOwner = (observations: readonly NodeObservation[], who: string): string | undefined =>
  observations.find(({ node, interfaces }) => node.name === who || valueIfKnown(interfaces)?.macs.includes(who))?.node
    .name;

function checkRouting({ cluster, provider }: ClusterObservation, holders: readonly string[]) {
  const { address } = cluster.floating.lb;
  if (lacksFloatingAddress(cluster)) {
    const note = `there is no floating address, so the sites are served at lb1's own address and lb2 cannot take over; /cluster build ${cluster.blueprint.name} asks Linode for one`;
    return { text: "lb1, not floating", findings: [createFinding("note", note)] };
  }
  if (!provider.known) return { text: unknownCell, findings: [] };
  const all = Object.entries(provider.value.addresses);
  const own = all.flatMap(([name, has]) => (has.own.includes(address) ? [name] : []));
  const shared = all.flatMap(([name, has]) => (has.shared.includes(address) ? [name] : []));
  const findings = holders
    .filter((name) => !own.includes(name) && !shared.includes(name))
    .map((node) =>
      problem("address route", { role: "lb", node }, `${node} has ${address}, but Linode does not route it there`),
    );
  if (own.length === 0)
    findings.push(
      problem("address unrouted", { role: "lb" }, `Linode has assigned ${address} to neither load balancer`),
    );
  const sharing = shared.length === 0 ? "" : `, shared with ${joinWithAnd(shared)}`;
  return { text: `${nodeNamesCell(own)}${sharing}`, findings };
}
