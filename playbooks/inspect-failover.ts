import { z } from "zod";
import { NodeName } from "../src/core/option.ts";
import { nodesWith, pairRoles, type PairRole } from "../src/core/cluster.ts";
import { valueIfKnown } from "../src/core/fact.ts";
import { pairStatus } from "../src/ops/facts/pacemaker-status.ts";
import { simulateNodeFailure, type Transition } from "../src/ops/facts/simulated-failover.ts";
import { fenceDevice } from "../src/desired/fencing.ts";
import { createFinding, type Finding } from "../src/checks/finding.ts";
import { vip } from "../src/desired/floating.ts";
import { queryNode, slowQueryTimeouts } from "../src/checks/collect/query-node.ts";
import { inspection, clusterInput, type InspectionContext, type InspectionReport } from "./steps/inspection.ts";
import { findNode } from "./steps/load-cluster.ts";

/** Simulates the death of a node in Pacemaker's scheduler; changes nothing. */
export const inspectFailover = inspection({
  name: "inspect failover",
  summary: "Simulate the failure of a node with Pacemaker's scheduler; nothing is changed",
  access: "viewer",
  title: "Simulate in Pacemaker",
  input: clusterInput.extend({
    role: z
      .enum(pairRoles)
      .describe("the pair")
      .meta({ examples: ["db"] }),
    node: NodeName.optional().describe("the node that dies; without it, the one that has the floating address"),
  }),
  otherwise: ({ cluster }) => `/inspect pacemaker ${cluster}`,
  async inspect(context, { role, node }) {
    if (node !== undefined) findNode(context.cluster, node);
    return failoverReport(context, role, node);
  },
});

async function failoverReport(
  { cluster, context }: InspectionContext,
  role: PairRole,
  chosen: string | undefined,
): Promise<InspectionReport> {
  const nodes = nodesWith(cluster, role);
  // Each node simulates the death of its peer.
  const simulations = await Promise.all(
    nodes.map(async (node) => {
      const [dead] = nodes.filter((other) => other !== node);
      const facts = [pairStatus, simulateNodeFailure(dead?.name ?? "", true)] as const;
      return {
        dead: dead?.name ?? "",
        ...(await queryNode(context, cluster, node, facts, slowQueryTimeouts)),
      };
    }),
  );
  const views = simulations.flatMap(({ observed: [pair] }) => valueIfKnown(pair) ?? []);
  const dead = chosen ?? views.flatMap(({ running }) => running[vip] ?? [])[0]?.node;
  if (dead === undefined)
    return {
      findings: [{ level: "unknown", message: `neither ${role} node reports which one has the floating address` }],
    };
  const survivor = simulations.find((simulation) => simulation.dead === dead);
  if (survivor === undefined)
    return { findings: [{ level: "unknown", message: `${dead} is not in the ${role} pair` }] };
  const [, transition] = survivor.observed;
  if (!transition.known)
    return { findings: [{ level: "unknown", message: `${survivor.node.name}: ${transition.why}` }] };
  return toReport(role, dead, survivor.node.name, transition.value);
}

function toReport(
  role: PairRole,
  dead: string,
  survivor: string,
  { before, after, steps }: Transition,
): InspectionReport {
  const locations = (all: Transition["before"], id: string) =>
    (all[id] ?? []).map(({ node }) => node).join(", ") || "stopped";
  const ids = [...new Set([...Object.keys(before), ...Object.keys(after)])];
  // The survivor's fence device runs on the dead node only, so it is no loss.
  const lost = ids.filter(
    (id) => (before[id] ?? []).length > 0 && (after[id] ?? []).length === 0 && id !== fenceDevice({ name: survivor }),
  );
  const takesOver = (after[vip] ?? []).some(({ node }) => node === survivor);
  const findings: Finding[] = [
    ...(lost.length === 0
      ? []
      : [{ level: "degraded", message: `if ${dead} died, ${lost.join(", ")} would not run on any node` } as const]),
    takesOver
      ? createFinding("note", `if ${dead} died, ${survivor} would take over ${role}, with the quorum server's vote`)
      : { level: "degraded", message: `if ${dead} died, no node would have the ${role} address` },
  ];
  return {
    findings,
    table: {
      columns: ["resource", "now", `if ${dead} dies`],
      rows: ids.map((id) => [id, locations(before, id), locations(after, id)]),
    },
    lines:
      steps.length === 0
        ? ["Pacemaker would take no action."]
        : ["Pacemaker would take these actions, in this order:", ...steps.map((step) => `  ${step}`)],
  };
}
