import { excuseFindings, listDrained } from "#cluster/health/drained-nodes.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { z } from "zod";
import { isInService, joinInventory, type Blueprint, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import { formatHunks, type DiffHunk } from "#core/cards/diff-hunks.ts";
import type { Result, Run, PlanContext } from "#core/run/playbook.ts";
import { ipFamilies } from "#cluster/firewall/ops/facts/firewall.ts";
import { diffRules } from "#cluster/firewall/checks/firewall-diff.ts";
import { isFine, summarizeFindings, Finding } from "#cluster/observation/finding.ts";
import { findDifferences } from "#cluster/database/checks/tables/comparison-report.ts";
import { loadComparison } from "#cluster/database/checks/tables/comparison.ts";
import { loadCurrentStates } from "../load-cluster.ts";
import { compareFindings } from "./compare-findings.ts";
import { readFirewalls, checkFirewalls } from "./read-firewalls.ts";
import { replicationReport } from "./replication-report.ts";

/** Firewall and replication at one moment; `rules` of a node are `null` when they could not be read. */
const InspectionSnapshot = z.object({
  rules: z.record(z.string(), z.record(z.enum(ipFamilies), z.string()).nullable()),
  firewall: z.array(Finding).readonly(),
  replication: z.array(Finding).readonly(),
});
export type InspectionSnapshot = z.infer<typeof InspectionSnapshot>;

const inspection = {
  name: "inspect before",
  title: "Inspect firewall and replication",
  value: InspectionSnapshot.nullable(),
};
const comparison = {
  name: "inspect after",
  title: "Compare with the first inspection",
  value: z.object({
    text: z.string(),
    diff: z.array(z.string()).readonly(),
    /** The subjects that have a problem or could not be read, such as `the firewall`. */
    doubts: z.array(z.string()).default([]),
  }),
};

/**
 * Inspects firewall and replication before a run changes anything; `null` when the cluster is not completely built. Hand the
 * result to `inspectAfter`, and its text to the result of the run.
 */
export async function inspectBefore(run: Run, blueprint: Blueprint): Promise<InspectionSnapshot | null> {
  const { services } = run;
  return run.step(inspection, async (context) => {
    // Read within the step, so that machines created by this run do not change a replay.
    const inventory = await services.clusters.inventory(blueprint.name);
    const cluster = inventory && joinInventory(blueprint, inventory);
    if (cluster === undefined) return { sentence: "The cluster is not built yet.", value: null };
    const { snapshot } = await takeSnapshot(context, cluster);
    return { sentence: formatSnapshot(snapshot), value: snapshot };
  });
}

/**
 * The fields that the last inspection of a run adds to the run's result. `manualStep` is set unless the inspection
 * passed.
 */
export type LastInspection = Required<Pick<Result, "text" | "diff">> & Pick<Result, "manualStep">;

/** Formats the verdict of a run whose own checks have passed. @param done says what the run did, without a full stop */
export const formatChecked = (done: string, { manualStep }: LastInspection): string =>
  manualStep === undefined ? `${done}; all checks passed.` : `${done}, but its last inspection did not pass.`;

/** Inspects again, and describes what the run has changed in firewall and replication. */
export async function inspectAfter(
  run: Run,
  cluster: Cluster,
  before: InspectionSnapshot | null,
): Promise<LastInspection> {
  const { doubts, ...details } = await run.step(comparison, async (context) => {
    const { snapshot, changes } = await takeSnapshot(context, await loadCurrentStates(context, cluster));
    const hunks = before === null ? [] : cluster.nodes.flatMap((node) => compareRules(cluster, node, before, snapshot));
    const lines = [
      ...compareFindings("Firewall", before?.firewall, snapshot.firewall),
      ...compareFindings("Replication", before?.replication, snapshot.replication),
    ];
    const diff = [...formatHunks(hunks), ...(before === null ? [] : changes)];
    const subjects = { "the firewall": snapshot.firewall, replication: snapshot.replication };
    const unconfirmed = Object.entries(subjects).flatMap(([subject, findings]) => (isFine(findings) ? [] : subject));
    return { sentence: formatSnapshot(snapshot), value: { text: lines.join("\n"), diff, doubts: unconfirmed } };
  });
  if (doubts.length === 0) return details;
  return { ...details, manualStep: `check ${joinWithAnd(doubts)} with /inspect all ${cluster.blueprint.name}` };
}

async function takeSnapshot(
  context: PlanContext,
  cluster: Cluster,
): Promise<{ readonly snapshot: InspectionSnapshot; readonly changes: readonly string[] }> {
  const [firewalls, replication, compared] = await Promise.all([
    readFirewalls(context, cluster, cluster.nodes.filter(isInService)),
    replicationReport(context, cluster),
    loadComparison(context.services, cluster.blueprint.name),
  ]);
  const rules = firewalls.map(({ node, observed }) => [node.name, valueIfKnown(observed)?.running ?? null] as const);
  const { findings: firewall } = checkFirewalls(cluster, firewalls);
  const findings = excuseFindings(listDrained(cluster), replication.findings);
  const snapshot = {
    rules: Object.fromEntries(rules),
    firewall,
    replication: [...findings, ...findDifferences(compared?.different)],
  };
  return { snapshot, changes: replication.diff ?? [] };
}

const formatSnapshot = ({ firewall, replication }: InspectionSnapshot): string =>
  `Firewall: ${summarizeFindings(firewall)}. Replication: ${summarizeFindings(replication)}.`;

function compareRules(cluster: Cluster, node: Node, before: InspectionSnapshot, after: InspectionSnapshot): DiffHunk[] {
  const old = before.rules[node.name];
  const fresh = after.rules[node.name];
  if (!old || !fresh) return [];
  return ipFamilies.map((family) => diffRules({ cluster, node, family }, old[family], fresh[family]));
}
