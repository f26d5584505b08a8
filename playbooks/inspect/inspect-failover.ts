import { z } from "zod";
import { NodeName } from "#core/command/option.ts";
import { nodesWith, pairRoles, peerOf, type PairRole, type Cluster } from "#core/cluster/cluster.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { findReplicaProblems, describeLag, isAboutLag } from "#cluster/database/checks/databases.ts";
import { databaseState } from "#cluster/database/ops/facts/database.ts";
import { pairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import { simulateNodeFailure, type Transition } from "#cluster/pair/ops/facts/simulated-failover.ts";
import { fenceDevice } from "#cluster/pair/desired/fencing.ts";
import { createFinding, type Finding, degraded } from "#cluster/observation/finding.ts";
import { vip } from "#cluster/pair/desired/floating.ts";
import { queryByName, slowQueryTimeouts, queryRole } from "#cluster/observation/query-node.ts";
import { inspection, clusterInput, reportUnknown, type InspectionReport } from "../steps/inspection/inspection.ts";
import { findNode } from "../steps/load-cluster.ts";
import { inspectTables } from "./steps/inspect-tables.ts";
import { syncState } from "#cluster/pair/ops/facts/sync-state.ts";
import { findSyncProblems } from "#cluster/pair/checks/sync/problems.ts";
import { openTransactions } from "#cluster/database/ops/facts/open-transactions.ts";
import { describeApplier } from "#cluster/database/checks/open-work.ts";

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
    node: NodeName.optional().describe(
      "the node whose failure is simulated; by default, the one with the floating address",
    ),
  }),
  otherwise: ({ cluster }) => `/inspect pacemaker ${cluster}`,
  async inspect(context, cluster, { role, node }) {
    if (node !== undefined) findNode(cluster, node);
    if (role !== "db") return failoverReport(context, cluster, role, node);
    const [report, tables, guards] = await Promise.all([
      failoverReport(context, cluster, role, node),
      inspectTables(context, cluster),
      queryRole(
        context,
        cluster,
        role,
        { sync: syncState, pair: pairStatus, database: databaseState },
        slowQueryTimeouts,
      ),
    ]);
    const waits = findSyncProblems(cluster.blueprint.name, role, guards);
    return { ...tables, ...report, findings: [...waits, ...report.findings, ...tables.findings] };
  },
});

/** @param chosen the node that dies; without it, the active one */
export async function failoverReport(
  context: PlanContext,
  cluster: Cluster,
  role: PairRole,
  chosen: string | undefined,
): Promise<InspectionReport> {
  // Each node simulates the death of its peer.
  const simulations = await Promise.all(
    nodesWith(cluster, role).map(async (node) => {
      const dead = peerOf(cluster, node)?.name ?? "";
      const facts = {
        pair: pairStatus,
        transition: simulateNodeFailure(dead, true),
        ...(role === "db" && { database: databaseState, work: openTransactions }),
      };
      return { dead, ...(await queryByName(context, cluster, node, facts, slowQueryTimeouts)) };
    }),
  );
  const views = simulations.flatMap(({ pair }) => valueIfKnown(pair) ?? []);
  const dead = chosen ?? views.flatMap(({ running }) => running[vip] ?? [])[0]?.node;
  if (dead === undefined) return reportUnknown(`neither ${role} node reports which one has the floating address`);
  const survivor = simulations.find((simulation) => simulation.dead === dead);
  if (survivor === undefined) return reportUnknown(`${dead} is not in the ${role} pair`);
  const { transition } = survivor;
  if (!transition.known) return reportUnknown(`${survivor.node.name}: ${transition.why}`);
  const report = toReport(role, dead, survivor.node.name, transition.value);
  // The scheduler does not know that a standby has to apply all writes first.
  const database = valueIfKnown(survivor.database);
  if (database?.readOnly !== true) return report;
  const lag = describeLag(survivor.node, database, describeApplier(valueIfKnown(survivor.work) ?? []));
  const obstacles = findReplicaProblems(cluster, survivor.node, database).map((finding) =>
    isAboutLag(finding) ? degraded(`a takeover would wait, because ${lag}`) : finding,
  );
  return { ...report, findings: [...obstacles, ...report.findings] };
}

function toReport(role: PairRole, dead: string, survivor: string, transition: Transition): InspectionReport {
  const { before, after, steps } = transition;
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
      keys: ["resource", "now", "afterFailure"],
      rows: ids.map((id) => [id, locations(before, id), locations(after, id)]),
    },
    lines:
      steps.length === 0
        ? ["Pacemaker would take no action."]
        : ["Pacemaker would take these actions, in this order:", ...steps.map((step) => `  ${step}`)],
  };
}
