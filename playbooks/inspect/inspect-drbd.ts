import { isOfKind } from "#cluster/observation/finding.ts";
import { nodesWith, type Cluster } from "#core/cluster/cluster.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { drbdState } from "#cluster/storage/ops/facts/drbd.ts";
import { pairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import { findDiskProblems } from "#cluster/storage/checks/disks.ts";
import { findWayOut } from "#cluster/observation/ways-out.ts";
import { drbdTable } from "#cluster/storage/checks/drbd-report.ts";
import { queryRole } from "#cluster/observation/query-node.ts";
import { inspection, clusterInput, type InspectionReport } from "../steps/inspection/inspection.ts";
import { syncState } from "#cluster/pair/ops/facts/sync-state.ts";
import { findSyncProblems } from "#cluster/pair/checks/sync/problems.ts";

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
export async function drbdReport(context: PlanContext, cluster: Cluster): Promise<InspectionReport> {
  const observations = await queryRole(context, cluster, "nfs", { drbd: drbdState, pair: pairStatus, sync: syncState });
  const places = observations.flatMap(({ pair }) => valueIfKnown(pair)?.running["drbd"] ?? []);
  const promoted = [...new Set(places.flatMap(({ node, role }) => (role === "Promoted" ? [node] : [])))];
  const ofDisks = findDiskProblems(observations, promoted);
  const findings = [...findSyncProblems(cluster.blueprint.name, "nfs", observations), ...ofDisks];
  const standby = nodesWith(cluster, "nfs").find(({ name }) => !promoted.includes(name));
  // Disks that only differ are compared when they connect anew.
  const isOnlyDifferent = ofDisks.length > 0 && ofDisks.every((finding) => isOfKind(finding, "storage differs"));
  const report = { findings, table: drbdTable(observations) };
  if (!isOnlyDifferent || standby === undefined) return report;
  return { ...report, next: [findWayOut("stray", cluster.blueprint.name, standby.name)] };
}
