import { nodesWith } from "../src/core/cluster.ts";
import { valueIfKnown } from "../src/core/fact.ts";
import { drbdState } from "../src/ops/facts/drbd.ts";
import { pairStatus } from "../src/ops/facts/pacemaker-status.ts";
import { findDiskProblems } from "../src/checks/disks.ts";
import { findWayOut } from "../src/checks/ways-out.ts";
import { drbdTable } from "../src/checks/drbd-report.ts";
import { queryNode } from "../src/checks/collect/query-node.ts";
import { inspection, clusterInput, type InspectionContext, type InspectionReport } from "./steps/inspection.ts";

export const inspectDrbd = inspection({
  name: "inspect drbd",
  summary: "Check the replicated disk on both storage nodes",
  access: "viewer",
  title: "Query both storage nodes",
  input: clusterInput,
  inspect: drbdReport,
  otherwise: ({ cluster }) => `/inspect pacemaker ${cluster}`,
});

/** Connection, roles and disk states, as each node reports them. */
export async function drbdReport({ cluster, context }: InspectionContext): Promise<InspectionReport> {
  const replies = await Promise.all(
    nodesWith(cluster, "nfs").map((node) => queryNode(context, cluster, node, [drbdState, pairStatus])),
  );
  const observations = replies.map(({ node, observed: [drbd], failure }) => ({ node, drbd, failure }));
  const places = replies.flatMap(({ observed: [, pair] }) => valueIfKnown(pair)?.running["drbd"] ?? []);
  const promoted = [...new Set(places.flatMap(({ node, role }) => (role === "Promoted" ? [node] : [])))];
  const findings = findDiskProblems(observations, promoted);
  const standby = nodesWith(cluster, "nfs").find(({ name }) => !promoted.includes(name));
  // Disks that only differ are compared when they connect anew.
  const isOnlyDifferent = findings.length > 0 && findings.every(({ about = "" }) => about.startsWith("differs "));
  return {
    findings,
    table: drbdTable(observations),
    ...(isOnlyDifferent &&
      standby !== undefined && { next: [findWayOut("stray", cluster.blueprint.name, standby.name)] }),
  };
}
