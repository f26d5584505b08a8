import { toFindings } from "#cluster/observation/alert.ts";
import { checkTables } from "#cluster/database/checks/table-risks.ts";
import { queryRole, slowQueryTimeouts } from "#cluster/observation/query-node.ts";
import { tableRisks } from "#cluster/database/ops/facts/table-risks.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import type { InspectionReport } from "#playbooks/steps/inspection/inspection.ts";
import { toPlain } from "#core/util/text.ts";

/** Names the tables without a key, and those whose ids run out. */
export async function inspectTables(context: PlanContext, cluster: Cluster): Promise<InspectionReport> {
  const replies = await queryRole(context, cluster, "db", { tables: tableRisks }, slowQueryTimeouts);
  const result = checkTables(
    cluster.blueprint.name,
    replies.map(({ tables }) => tables),
  );
  const explained = result.alerts.flatMap((alert) => {
    const { facts, text } = toPlain(alert);
    const reason = `${facts?.map(([table, fact]) => `${table} has ${fact}`).join("; ")}. ${text}`;
    return toFindings({ alerts: [alert], unknown: [], unknownReasons: [] }).map((one) => ({
      ...one,
      reason,
    }));
  });
  return {
    findings: [...explained, ...toFindings({ ...result, alerts: [] })],
    next: result.alerts.flatMap(({ next }) => next ?? []),
  };
}
