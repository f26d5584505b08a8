import { z } from "zod";
import { nodesWith, type Cluster } from "../../../src/core/cluster.ts";
import { formatAgo, pluralize } from "../../../src/core/format.ts";
import { tableChecksums, type Checksums } from "../../../src/ops/facts/checksums.ts";
import { createFinding, type Finding, isFine, summarizeFindings } from "../../../src/checks/finding.ts";
import { queryNode } from "../../../src/checks/collect/query-node.ts";
import type { InspectionContext } from "../inspection.ts";
import type { Run } from "../../../src/core/playbook.ts";
import { waitUntilTrue } from "../wait-until-true.ts";

/** Minimum milliseconds between two comparisons of all rows. */
const minIntervalMs = 10 * 60_000;

/** Result of a comparison; stored until the next one. */
const Comparison = z.object({ tables: z.int(), different: z.array(z.string()) });

/** Whether a node is in sync with its peer. `said` explains it, without a full stop. */
export const RejoinOutcome = z.object({ ok: z.boolean(), said: z.string() });
export type RejoinOutcome = z.infer<typeof RejoinOutcome>;

/** Compares all rows of all tables, or returns the result of a recent comparison. */
export async function compareTables(context: InspectionContext): Promise<Finding[]> {
  const { services } = context.context;
  const { name } = context.cluster.blueprint;
  const last = await services.snapshots.last(name, "checksums");
  const age = services.clock.now() - Date.parse(last?.at ?? "1970-01-01");
  if (last !== undefined && age < minIntervalMs) {
    const known = Comparison.safeParse(last.facts);
    const when = `compared ${formatAgo(age)}; the minimum interval is 10 minutes`;
    if (known.success) return comparisonFindings(known.data, when);
    return [createFinding("unknown", `a comparison of the tables began ${formatAgo(age)} and has no result yet`)];
  }
  return compareNow(context);
}

async function compareNow(context: InspectionContext): Promise<Finding[]> {
  const { snapshots } = context.context.services;
  const { name } = context.cluster.blueprint;
  await snapshots.keep(name, "checksums", null);
  const compared = await queryChecksums(context);
  if ("level" in compared) return [compared];
  await snapshots.keep(name, "checksums", compared);
  return comparisonFindings(compared, "compared just now");
}

async function queryChecksums({ cluster, context }: InspectionContext): Promise<z.infer<typeof Comparison> | Finding> {
  const { site } = cluster.blueprint;
  const timeouts = { factSeconds: 240, deadlineMs: 270_000 };
  const replies = await Promise.all(
    nodesWith(cluster, "db").map((node) =>
      queryNode(context, cluster, node, [tableChecksums(site.database.name)], timeouts),
    ),
  );
  const sums: Checksums[] = [];
  for (const { node, observed } of replies) {
    if (!observed[0].known) return { level: "unknown", message: `${node.name}: ${observed[0].why}` };
    sums.push(observed[0].value);
  }
  const tables = [...new Set(sums.flatMap((checksums) => Object.keys(checksums)))].toSorted();
  const different = tables.filter((table) => new Set(sums.map((checksums) => checksums[table])).size > 1);
  return { tables: tables.length, different };
}

function comparisonFindings({ tables, different }: z.infer<typeof Comparison>, when: string): Finding[] {
  if (different.length > 0) {
    return [
      createFinding(
        "degraded",
        `tables differ between the databases, or were written to during the comparison: ${different.join(", ")} (${when})`,
      ),
    ];
  }
  return [{ level: "note", message: `${pluralize(tables, "table")} identical on both databases (${when})` }];
}

/** Milliseconds in which a comparison is repeated, because tables may be written to meanwhile. */
const compareMs = 30_000;

/** Waits until both databases have the same tables, as one step. */
export async function compareContent(run: Run, cluster: Cluster): Promise<RejoinOutcome> {
  return run.step({ name: "tables", title: "Compare the tables", value: RejoinOutcome }, async (context) => {
    const inspection = { services: run.services, cluster, context };
    const look = async () => {
      const findings = await compareNow(inspection);
      return { ok: isFine(findings), sentence: findings[0]?.message ?? summarizeFindings(findings) };
    };
    const { ok, sentence } = await waitUntilTrue(run.services, context, look, compareMs);
    return {
      sentence: `${sentence}.`,
      value: { ok, said: ok ? sentence : `replication runs in both directions, but ${sentence}` },
    };
  });
}
