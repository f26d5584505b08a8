import type { Cluster } from "#core/cluster/cluster.ts";
import { notObserved } from "#core/cluster/fact.ts";
import { formatAgo } from "#core/util/format.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { checkName, nagiosState, type NagiosCheck } from "#cluster/admin/ops/facts/nagios.ts";
import type { Finding } from "#cluster/observation/finding.ts";
import { toFindings } from "#cluster/observation/alert.ts";
import { checkNagios } from "#cluster/admin/checks/nagios.ts";
import { queryByName } from "#cluster/observation/query-node.ts";
import { inspection, clusterInput, type InspectionReport } from "../steps/inspection/inspection.ts";
import { adminOf } from "../steps/load-cluster.ts";

export const inspectNagios = inspection({
  name: "inspect nagios",
  summary: "Show the problems that Nagios reports, and when each began",
  access: "viewer",
  title: "Query Nagios",
  input: clusterInput,
  inspect: nagiosReport,
  otherwise: ({ cluster }) => `/cluster status ${cluster}`,
});

/** Nodes that it offers to inspect. */
const maxNodes = 2;

/** Hosts and services that are not OK, and since when. */
export async function nagiosReport(context: PlanContext, cluster: Cluster): Promise<InspectionReport> {
  const admin = adminOf(cluster);
  const { state, failure } = await queryByName(context, cluster, admin, { state: nagiosState });
  const result = checkNagios(admin, cluster.nodes, failure === null ? state : notObserved("unreachable"));
  if (!state.known) return { findings: toFindings(result) };
  const { checks, now } = state.value;
  const since = (seconds: number) => (seconds === 0 ? "–" : formatAgo((now - seconds) * 1000));
  const problems = checks.filter((one) => one.state !== "ok" || !one.checked);
  const rows = problems.map((one) => [
    checkName(one),
    one.checked ? formatState(one) : "never checked",
    one.message,
    since(one.since),
  ]);
  const ill = cluster.nodes.filter(({ name }) => problems.some(({ host, silenced }) => host === name && !silenced));
  return {
    findings: [...toFindings(result), ...unreportedFindings(checks)],
    next: ill.slice(0, maxNodes).map(({ name }) => ({
      command: `/inspect node ${cluster.blueprint.name} ${name}`,
      label: `Inspect ${name}`,
    })),
    lines: [`${checks.length - problems.length} of ${checks.length} hosts and services are OK.`],
    ...(rows.length === 0 ? {} : { table: { columns: ["check", "state", "message", "since"], rows } }),
  };
}

/** `critical`, `warning, retrying`, `critical, acknowledged or in downtime`. */
const formatState = ({ state, hard, silenced }: NagiosCheck): string =>
  [state, ...(hard ? [] : ["retrying"]), ...(silenced ? ["acknowledged or in downtime"] : [])].join(", ");

/** Problems that monitoring does not report: those that Nagios still retries, and those acknowledged or in downtime. */
const unreportedFindings = (checks: readonly NagiosCheck[]): Finding[] =>
  checks.flatMap((one) => {
    if (!one.checked || one.state === "ok" || (one.hard && !one.silenced)) return [];
    return [
      { level: one.silenced ? "note" : "degraded", message: `${checkName(one)}: ${one.message}, ${formatState(one)}` },
    ];
  });
