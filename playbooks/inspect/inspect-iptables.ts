import type { Cluster } from "#core/cluster/cluster.ts";
import { NodeName } from "#core/command/option.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { suggestFirewallRepair } from "#cluster/firewall/checks/firewall-report.ts";
import { inspection, clusterInput, type InspectionReport } from "../steps/inspection/inspection.ts";
import { findNode } from "../steps/load-cluster.ts";
import { formatHunks } from "#core/cards/diff-hunks.ts";
import { diffFirewall } from "#cluster/firewall/checks/firewall-diff.ts";
import { readFirewalls, checkFirewalls } from "../steps/inspection/read-firewalls.ts";

/** Compares the firewall rules of nodes, running and saved for boot, with the declared ones, and explains each difference. */
export const inspectIptables = inspection({
  name: "inspect iptables",
  summary: "Compare the running and the boot-time firewall rules with the declared rules",
  access: "viewer",
  title: "Compare with the declared rules",
  healthy: ({ node }) =>
    `${node === undefined ? "All firewalls match" : `The firewall of ${node} matches`} the declared rules, both now and at boot.`,
  input: clusterInput.extend({ node: NodeName.optional() }),
  otherwise: ({ cluster }) => `/cluster status ${cluster}`,
  inspect: (context, cluster, { node }) =>
    inspectFirewall(context, cluster, node === undefined ? cluster.nodes : [findNode(cluster, node)]),
});

/** Reads and checks firewall rules, and offers to restore the declared ones. */
export async function inspectFirewall(
  context: PlanContext,
  cluster: Cluster,
  nodes = cluster.nodes,
): Promise<InspectionReport> {
  const observations = await readFirewalls(context, cluster, nodes);
  const { findings } = checkFirewalls(cluster, observations);
  const diff = formatHunks(
    observations.flatMap(({ node, observed }) => (observed.known ? diffFirewall(cluster, node, observed.value) : [])),
  );
  const states = observations.flatMap(({ observed }) => valueIfKnown(observed) ?? []);
  const isRepairable = diff.length > 0 || states.some(({ lacksLoader }) => lacksLoader);
  return {
    findings: findings.map(({ level, message }) => ({ level, message })),
    diff,
    ...(isRepairable && { next: [suggestFirewallRepair(cluster, states)] }),
    data: { findings: findings.map(({ level, message, rank }) => ({ level, message, rank })) },
  };
}
