import { z } from "zod";
import type { Cluster } from "#core/cluster/cluster.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { explainReplication } from "#cluster/database/checks/replication-report.ts";
import { compareTables, recallTables } from "../steps/database/compare-tables.ts";
import { inspection, clusterInput, type InspectionReport } from "../steps/inspection/inspection.ts";
import { drawLag } from "./steps/lag-chart.ts";
import { replicationReport } from "../steps/inspection/replication-report.ts";

/** Shows replication in both directions, and what has changed since the last inspection. */
export const inspectReplication = inspection({
  name: "inspect replication",
  summary: "Show which database is active, whether both replicate, and what is new since the last inspection",
  access: "viewer",
  title: "Query both databases",
  healthy: () => "Replication works in both directions.",
  input: clusterInput.extend({
    checksums: z.enum(["no", "yes"]).default("no").describe("set to yes to compare every row of all tables"),
  }),
  otherwise: ({ cluster }) => `/inspect pacemaker ${cluster}`,
  async inspect(context, cluster, { checksums }) {
    const report = await reportWithTables(context, cluster, checksums === "yes" ? compareTables : recallTables);
    const drawn = await drawLag(context, cluster.blueprint.name);
    const explanation = explainReplication(report.findings, report.explanation?.verdict);
    return { ...report, ...drawn, ...(explanation && { explanation }) };
  },
});

/** `replicationReport` with the tables that differ, by the last comparison or a new one. */
export async function reportWithTables(
  context: PlanContext,
  cluster: Cluster,
  findTables = recallTables,
): Promise<InspectionReport> {
  // First, because it may take hours.
  const tables = await findTables(context, cluster);
  const { findings, diff = [], next = [], ...rest } = await replicationReport(context, cluster);
  return {
    ...rest,
    findings: [...findings, ...tables.findings],
    diff: [...diff, ...tables.diff],
    next: [...tables.next, ...next],
  };
}
