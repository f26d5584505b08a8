import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { identifyAlert } from "#core/monitoring/alert-kinds.ts";
import type { Observed } from "#core/cluster/fact.ts";
import { ipFamilies, type FirewallState, type FirewallTables } from "../ops/facts/firewall.ts";
import { formatHunks } from "#core/cards/diff-hunks.ts";
import { diffFirewall } from "./firewall-diff.ts";
import { listExposedPorts } from "./firewall-effects.ts";
import { firewallReport, suggestFirewallRepair } from "./firewall-report.ts";
import { completeAlert, type Alert, type CheckResult } from "#cluster/observation/alert.ts";

const maxFindings = 5;

/** Alerts when the firewall of a node differs from its declared rules. The key is `firewall NODE`. */
export function checkFirewall(cluster: Cluster, node: Node, observed: Observed<FirewallState>): CheckResult {
  const subject = identifyAlert("firewall", { node: node.name });
  if (!observed.known) return { alerts: [], unknown: [subject.key] };
  const { findings } = firewallReport(cluster, node, observed.value);
  const problems = findings.filter(({ level }) => level !== "note");
  const [worst, ...others] = problems;
  if (worst === undefined) return { alerts: [], unknown: [] };
  const isExposed = worst.rank === 0;
  const alert = completeAlert(subject, {
    severity: isExposed ? "critical" : "warning",
    title: isExposed ? worst.message : `the firewall of ${node.name} differs from the declared rules`,
    ...(isExposed && describeExposure(cluster, node, observed.value)),
    facts: (isExposed ? others : problems)
      .slice(0, maxFindings)
      .map(({ message }, at) => [at === 0 ? "difference" : "and", message] as const),
    diff: formatHunks(diffFirewall(cluster, node, observed.value)),
    next: suggestFirewallRepair(cluster, [observed.value]),
  });
  return { alerts: [alert], unknown: [] };
}

const databasePort = 3306;

function describeExposure(
  cluster: Cluster,
  node: Node,
  { declared, running, saved }: FirewallState,
): Pick<Alert, "headline"> {
  const listPorts = (real: FirewallTables) =>
    ipFamilies.flatMap((family) => listExposedPorts(cluster, node, family, declared[family], real[family]));
  const [port, ...others] = new Set(listPorts(running));
  if (port === undefined)
    return listPorts(saved).length === 0 ? {} : { headline: `a restart would open ${node.name} to the internet` };
  if (others.length > 0) return { headline: `${node.name} is open to the internet` };
  const what = node.role === "db" && port === databasePort ? "database" : `port ${port}`;
  return { headline: `${node.name}'s ${what} is open to the internet` };
}
