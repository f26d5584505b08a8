import { z } from "zod";
import type { Cluster, Node } from "../../../src/core/cluster.ts";
import { formatAgo, pluralize } from "../../../src/core/format.ts";
import { tableChecksums, type Checksums } from "../../../src/ops/facts/checksums.ts";
import { createFinding, type Finding, isFine, summarizeFindings } from "../../../src/checks/finding.ts";
import { queryRole } from "../../../src/checks/collect/query-node.ts";
import type { Run, PlanContext } from "../../../src/core/playbook.ts";
import { waitUntilTrue } from "../wait-until-true.ts";

/** Minimum milliseconds between two comparisons of all rows. */
const minIntervalMs = 10 * 60_000;

/** Result of a comparison; stored until the next one. */
const Comparison = z.object({ tables: z.int(), different: z.array(z.string()) });

/** Whether a node is in sync with its peer. `said` explains it, without a full stop. */
export const RejoinOutcome = z.object({ ok: z.boolean(), said: z.string() });
export type RejoinOutcome = z.infer<typeof RejoinOutcome>;

/** A node that returns to its pair, and the active one from which it gets its data. */
export interface ReturningNode {
  readonly cluster: Cluster;
  readonly node: Node;
  readonly from: Node;
}

/** Compares all rows of all tables, or returns the result of a recent comparison. */
export async function compareTables(context: PlanContext, cluster: Cluster): Promise<Finding[]> {
  const { services } = context;
  const last = await services.snapshots.last(cluster.blueprint.name, "checksums");
  const age = services.clock.now() - Date.parse(last?.at ?? "1970-01-01");
  if (last !== undefined && age < minIntervalMs) {
    const known = Comparison.safeParse(last.facts);
    const when = `compared ${formatAgo(age)}; the minimum interval is 10 minutes`;
    if (known.success) return comparisonFindings(known.data, when);
    return [createFinding("unknown", `a comparison of the tables began ${formatAgo(age)} and has no result yet`)];
  }
  return compareNow(context, cluster);
}

async function compareNow(context: PlanContext, cluster: Cluster): Promise<Finding[]> {
  const { snapshots } = context.services;
  const { name } = cluster.blueprint;
  await snapshots.keep(name, "checksums", null);
  const compared = await queryChecksums(context, cluster);
  if ("level" in compared) return [compared];
  await snapshots.keep(name, "checksums", compared);
  return comparisonFindings(compared, "compared just now");
}

async function queryChecksums(context: PlanContext, cluster: Cluster): Promise<z.infer<typeof Comparison> | Finding> {
  const facts = { checksums: tableChecksums(cluster.blueprint.site.database.name) };
  const replies = await queryRole(context, cluster, "db", facts, { factSeconds: 240, deadlineMs: 270_000 });
  const sums: Checksums[] = [];
  for (const { node, checksums } of replies) {
    if (!checksums.known) return { level: "unknown", message: `${node.name}: ${checksums.why}` };
    sums.push(checksums.value);
  }
  const tables = [...new Set(sums.flatMap((checksums) => Object.keys(checksums)))].toSorted();
  const different = tables.filter((table) => new Set(sums.map((checksums) => checksums[table])).size > 1);
  return { tables: tables.length, different };
}

function comparisonFindings({ tables, different }: z.infer<typeof Comparison>, when: string): Finding[] {
  if (different.length > 0) {
    const message = `tables differ between the databases, or were written to during the comparison: ${different.join(", ")} (${when})`;
    return [createFinding("degraded", message)];
  }
  return [{ level: "note", message: `${pluralize(tables, "table")} identical on both databases (${when})` }];
}

/** Milliseconds in which a comparison is repeated, because tables may be written to meanwhile. */
const compareMs = 30_000;

/** Waits until both databases have the same tables, as one step. */
export async function compareContent(run: Run, cluster: Cluster): Promise<RejoinOutcome> {
  return run.step({ name: "tables", title: "Compare the tables", value: RejoinOutcome }, async (context) => {
    const look = async () => {
      const findings = await compareNow(context, cluster);
      return { ok: isFine(findings), sentence: findings[0]?.message ?? summarizeFindings(findings) };
    };
    const { ok, sentence } = await waitUntilTrue(run.services, context, look, compareMs);
    const said = ok ? sentence : `replication runs in both directions, but ${sentence}`;
    return { sentence: `${sentence}.`, value: { ok, said } };
  });
}
