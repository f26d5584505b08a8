import type { Node } from "../src/core/cluster.ts";
import { NodeName } from "../src/core/option.ts";
import { interfaces } from "../src/ops/facts/address.ts";
import { certificates } from "../src/ops/facts/certificates.ts";
import { clockState } from "../src/ops/facts/clock.ts";
import { fileSystems } from "../src/ops/facts/file-systems.ts";
import { hostState } from "../src/ops/facts/host.ts";
import { listeningPorts } from "../src/ops/facts/listening-ports.ts";
import { rootKeysFact } from "../src/ops/facts/root-keys.ts";
import { restarts } from "../src/ops/facts/restarts.ts";
import { unitStates } from "../src/ops/facts/units.ts";
import { updates } from "../src/ops/facts/updates.ts";
import { hostFindings, hostLines } from "../src/checks/host-report.ts";
import { toFindings } from "../src/checks/alerts/alert.ts";
import { checkRootKeys } from "../src/checks/alerts/root-keys.ts";
import { checkUpdates } from "../src/checks/alerts/updates.ts";
import { watchedCertificates } from "../src/checks/alerts/certificates.ts";
import type { ClockObservation } from "../src/checks/alerts/clocks.ts";
import { requiredUnits } from "../src/desired/debian.ts";
import { queryNode, slowQueryTimeouts } from "../src/checks/collect/query-node.ts";
import { inspection, clusterInput, type InspectionContext, type InspectionReport } from "./steps/inspection.ts";
import { findNode } from "./steps/load-cluster.ts";

/** Shows load, memory, clock, disks, updates, certificates, services, addresses and ports of a node. */
export const inspectNode = inspection({
  name: "inspect node",
  summary: "Check one machine: clock, load, memory, disks, services, addresses and ports",
  access: "viewer",
  title: "Query the node",
  input: clusterInput.extend({ node: NodeName }),
  inspect: (context, { node }) => nodeReport(context, findNode(context.cluster, node)),
  otherwise: ({ cluster, node }) => `/inspect logs ${cluster} ${node}`,
});

export async function nodeReport({ cluster, context }: InspectionContext, node: Node): Promise<InspectionReport> {
  const { role, name } = node;
  const facts = [
    hostState,
    interfaces,
    unitStates(requiredUnits(node)),
    listeningPorts,
    fileSystems,
    updates,
    restarts,
    certificates(watchedCertificates(cluster, role)),
    rootKeysFact,
  ] as const;
  const [botKeys, clock, { observed, failure }] = await Promise.all([
    context.services.vault.botPublicKeys(cluster.blueprint.name),
    queryClock({ cluster, context }, node),
    queryNode(context, cluster, node, facts, slowQueryTimeouts),
  ]);
  if (failure !== null) {
    return { findings: [{ level: "unknown", message: `${name} is unreachable` }], lines: [failure] };
  }
  const [host, nics, units, ports, disks, pendingUpdates, findDueRestarts, found, keys] = observed;
  const observation = {
    ...{ host, nics, units, ports, disks, clock },
    ...{ updates: pendingUpdates, restarts: findDueRestarts, certificates: found },
  };
  const foreignKeys = toFindings(checkRootKeys(name, keys, botKeys, cluster.blueprint));
  const upgrade = { command: `/cluster upgrade ${cluster.blueprint.name}`, label: "Install updates" };
  return {
    findings: [...foreignKeys, ...hostFindings(node, observation)],
    lines: hostLines(observation),
    next: toFindings(checkUpdates(name, pendingUpdates)).length === 0 ? [] : [upgrade],
  };
}

/** A round trip of its own: the shorter it is, the more exactly the clock is known. */
async function queryClock({ cluster, context }: InspectionContext, node: Node): Promise<ClockObservation> {
  const { clock } = context.services;
  const asked = clock.now();
  const { observed } = await queryNode(context, cluster, node, [clockState]);
  return { name: node.name, observed: observed[0], asked, answered: clock.now() };
}
