import { createFinding, type Finding } from "#cluster/observation/finding.ts";
import {
  compareDatabases,
  fullPace,
  type ComparisonContext,
} from "#cluster/database/checks/tables/compare-databases.ts";
import {
  diffTables,
  explainFailure,
  listComparisonFindings,
  nameTables,
} from "#cluster/database/checks/tables/comparison-report.ts";
import { listDifferences, loadComparison, type TableComparison } from "#cluster/database/checks/tables/comparison.ts";
import { readChanges } from "#cluster/database/checks/tables/migrations.ts";
import { findWayOut } from "#cluster/observation/ways-out.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import type { Run, PlanContext } from "#core/run/playbook.ts";
import { formatAgo, nameSome } from "#core/util/format.ts";
import { joinSentences } from "../join-text.ts";
import { findNode } from "../load-cluster.ts";
import { isActive } from "../pair/active-nodes.ts";
import { RejoinOutcome } from "../pair/returning-node.ts";

/** Minimum milliseconds between two table comparisons that people ask for. */
const minIntervalMs = 10 * 60_000;
/** Name of the stored snapshot whose timestamp says when a requested table comparison last made progress. */
const progressSnapshot = "checksums";

interface TablesReport {
  readonly findings: Finding[];
  readonly diff: string[];
  readonly next: SuggestedCommand[];
}

const reportFindings = (...findings: Finding[]): TablesReport => ({ findings, diff: [], next: [] });

/**
 * Turns a table comparison into findings, a diff and suggested commands. If the active role may have moved since a
 * difference was found, sites have used the rows of both databases, and the report warns of that.
 */
async function reportComparison(
  context: PlanContext,
  cluster: Cluster,
  comparison: TableComparison,
): Promise<TablesReport> {
  const { active, different } = comparison;
  const findings = listComparisonFindings(comparison, context.services.clock.now());
  const diff = diffTables(comparison);
  const wasActive = listDifferences(comparison).find(({ found }) => found.active !== active)?.found.active ?? active;
  if (different.length === 0) return { findings, diff, next: [] };
  const next = [findWayOut("unequal", cluster.blueprint.name, comparison.standby)];
  if (wasActive === active && (await isActive(context, cluster, findNode(cluster, active))))
    return { findings, diff, next };
  const doubt = `${wasActive} was active when the difference was found, and the roles may have changed; either database may have rows that you need, so check both before you run /repair standby`;
  return { findings: [...findings, createFinding("note", doubt)], diff, next };
}

/** Warns of the tables that differed between the databases in the last comparison; empty if none did. */
export async function describeDifferentTables(
  { services }: PlanContext,
  { blueprint: { name } }: Cluster,
): Promise<string> {
  const { different = [] } = (await loadComparison(services, name)) ?? {};
  if (different.length === 0) return "";
  return `Tables differ between the databases, so a failover changes what sites read: ${nameTables(different)}. See /inspect replication ${name}.`;
}

/**
 * Warns, for the plan of a failover, of tables that differ between the databases, and of new or altered tables that
 * have not been compared yet.
 */
export async function describeDoubtfulTables(context: PlanContext, cluster: Cluster): Promise<string> {
  const { open = [] } = (await readChanges(context, cluster)) ?? {};
  return joinSentences(
    await describeDifferentTables(context, cluster),
    open.length > 0 &&
      `These tables are new or altered, and have not been compared yet: ${nameSome(open.map(({ name }) => name))}. A failover may change values that a migration has filled in.`,
  );
}

/** Reports the stored result of the last table comparison, without comparing again. */
export async function recallTables(context: PlanContext, cluster: Cluster): Promise<TablesReport> {
  const last = await loadComparison(context.services, cluster.blueprint.name);
  return last === undefined ? reportFindings() : reportComparison(context, cluster, last);
}

/**
 * Compares all rows of all tables between the two databases. If a requested comparison was at work within
 * `minIntervalMs`, reports the last stored result instead.
 */
export async function compareTables(context: PlanContext, cluster: Cluster): Promise<TablesReport> {
  const { snapshots, clock } = context.services;
  const { name } = cluster.blueprint;
  const progress = await snapshots.last(name, progressSnapshot);
  const age = clock.now() - Date.parse(progress?.at ?? "1970-01-01");
  if (age < minIntervalMs) {
    const last = await recallTables(context, cluster);
    const limit =
      progress?.facts === "ended"
        ? createFinding("note", "tables are compared at most once in 10 minutes")
        : createFinding("unknown", `a comparison of the tables was running ${formatAgo(age)} and has no result yet`);
    return { ...last, findings: [limit, ...last.findings] };
  }
  const noteProgress = () => snapshots.keep(name, progressSnapshot, null);
  await noteProgress();
  const report = (sentence: string) => {
    context.report(sentence);
    return noteProgress();
  };
  const compared = await tryComparison({ ...context, report }, cluster);
  if (typeof compared === "string") return reportFindings(createFinding("unknown", compared));
  await snapshots.keep(name, progressSnapshot, "ended");
  return reportComparison(context, cluster, compared);
}

/** Compares the tables of both databases. Returns the result, or a message that says why the comparison failed. */
function tryComparison(context: ComparisonContext, cluster: Cluster): Promise<TableComparison | string> {
  return compareDatabases(context, cluster, fullPace).catch((error: unknown) => {
    context.signal.throwIfAborted();
    return explainFailure(error);
  });
}

/**
 * Compares the tables of both databases, as one step. Tables that are too busy to compare are reported, but do not fail
 * the rejoin, which would leave the pair without a standby.
 */
export async function compareContent(run: Run, cluster: Cluster): Promise<RejoinOutcome> {
  return run.step({ name: "tables", title: "Compare the tables", value: RejoinOutcome }, async (context) => {
    const compared = await tryComparison(context, cluster);
    if (typeof compared === "string") return { sentence: `${compared}.`, value: { ok: false, said: compared } };
    const { findings, diff, next } = await reportComparison(context, cluster, compared);
    const sentence = findings.map(({ message }) => message).join("; ");
    const differs = compared.different.length > 0;
    const ok = !differs && compared.uncompared.every(({ verdict }) => verdict === "busy");
    return { sentence: `${sentence}.`, value: { ok, said: sentence, ...(differs && { diff, next }) } };
  });
}
