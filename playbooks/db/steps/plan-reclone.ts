import { readNode } from "#cluster/observation/query-node.ts";
import { databaseFiles } from "#cluster/database/ops/facts/database-files.ts";
import { unprotectedTables } from "#cluster/database/ops/facts/unprotected-tables.ts";
import { memoryTables } from "#cluster/database/ops/memory-tables.ts";
import { replacedRowsFolder } from "#cluster/database/ops/replaced-rows.ts";
import { listDifferences, loadComparison } from "#cluster/database/checks/tables/comparison.ts";
import type { Node } from "#core/cluster/cluster.ts";
import type { PlannedChange } from "#core/run/plan.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import { formatDuration, formatSize, nameSome } from "#core/util/format.ts";
import { declareEmptiedTables } from "#playbooks/steps/machines/disk-losses.ts";
import type { ReturningNode } from "#playbooks/steps/pair/returning-node.ts";

/** The speed that plans assume for a copy with its preparation. `docs/reference/performance.md` has the measured one. */
const bytesPerSecond = 40 * 2 ** 20;
/** Stopping MariaDB, starting it with the copy, and catching up. */
const overheadMs = 60_000;

const operation = "database copy";

export const plannedReclone = ({ node, from }: ReturningNode): PlannedChange => ({
  node: node.name,
  operation,
  key: node.name,
  changes: [{ field: "data", have: "its own", want: `a copy of ${from.name}` }],
});

export const isRecloneApproved = (run: Run, { name }: Node): boolean =>
  run.coverage?.plan?.changes.some((change) => change.operation === operation && change.node === name) === true;

/** What people must know before they approve a re-clone, in a plan or in a question. @param reason a clause about the standby */
export async function describeReclone(context: PlanContext, { cluster, node, from }: ReturningNode, reason: string) {
  const facts = [databaseFiles, unprotectedTables, memoryTables] as const;
  const [{ copied }, unprotected, inMemory] = await readNode(context, cluster, from, facts, 120_000);
  const differences = listDifferences(await loadComparison(context.services, cluster.blueprint.name));
  const duration = formatDuration(overheadMs + (copied / bytesPerSecond) * 1000);
  const warnings = [
    differences.some(({ found }) => found.active !== from.name) &&
      `${node.name} was active when the difference was found, so its rows may be the right ones.`,
    inMemory.length > 0 &&
      `The rows of MEMORY tables cannot be copied, so these tables are emptied: ${nameSome(inMemory)}.`,
    unprotected.length > 0 &&
      `Writes to non-InnoDB tables wait while their files are copied: ${nameSome(unprotected)}.`,
  ];
  return {
    summary: `Gives ${node.name} a new copy of ${from.name}, because ${reason}. Data that exists only on ${node.name} is saved first, in ${replacedRowsFolder} on that node.`,
    impact: `No outage expected. For about ${duration}, ${from.name} has the only copy and no takeover is possible. This estimate includes copying ${formatSize(copied)} at ${formatSize(bytesPerSecond)} a second.`,
    losses: declareEmptiedTables(inMemory),
    warnings: warnings.filter((warning) => warning !== false),
  };
}
