import { z } from "zod";
import { observeValue, pipeNodes, readFact } from "#cluster/observation/query-node.ts";
import {
  compareDatabases,
  formatName,
  fullPace,
  listTables,
} from "#cluster/database/checks/tables/compare-databases.ts";
import {
  locateReplacedFiles,
  printRowHashes,
  replacedRowsFolder,
  savedRowFiles,
  saveOwnRows,
} from "#cluster/database/ops/replaced-rows.ts";
import { nodeStep, type PlanContext, type Run } from "#core/run/playbook.ts";
import { nameSome } from "#core/util/format.ts";
import { backUpBinaryLogs } from "#playbooks/steps/backups/last-backup.ts";
import type { ReturningNode } from "#playbooks/steps/pair/returning-node.ts";

/** What a repair has saved. `said` is a sentence for its result; empty if the standby had nothing of its own. */
const SavedData = z.object({ said: z.string(), keptIn: z.string().exactOptional() });
export type SavedData = z.infer<typeof SavedData>;

/** Each table takes a program on both nodes and about a second, while the cluster may lack its standby. */
const mostSavedTables = 500;

/**
 * Saves the rows and definitions that only the standby has, as a step. If they cannot all be read, or too many tables differ, the
 * result names a folder instead, in which the re-clone has to keep all files of the standby.
 */
export function saveOwnData(run: Run, pair: ReturningNode): Promise<SavedData> {
  const { cluster, node } = pair;
  return run.step(
    { ...nodeStep(node, "save rows", "Save data that exists only"), value: SavedData },
    async (context) => {
      await backUpBinaryLogs(context, cluster, `${run.id}-${node.name}`);
      const files = await observeValue(context, () => saveTables(context, pair, run.id));
      const keepFiles = (cause: string, detail = `${cause}.`) => {
        const keptIn = locateReplacedFiles(run.id);
        const said = `${cause}, so its files stay in ${keptIn} on that node until you delete them.`;
        return { sentence: `All its files are kept instead: ${detail}`, value: { said, keptIn } };
      };
      if (!files.known) return keepFiles(`Not all of the former data of ${node.name} could be read`, files.why);
      if (files.value === null) return keepFiles(`More than ${mostSavedTables} tables of ${node.name} differ`);
      if (files.value.length === 0) return { sentence: "No rows exist only on this node.", value: { said: "" } };
      const said = `Data that existed only on ${node.name} is saved in ${replacedRowsFolder} on that node: ${nameSome(files.value)}.`;
      return { sentence: said, value: { said }, changed: files.value.length };
    },
  );
}

/**
 * Compares all tables anew, because an earlier comparison would miss what was written by hand since. Returns the names of the files,
 * or `null` if there are too many tables to save one by one.
 */
async function saveTables(context: PlanContext, { cluster, node, from }: ReturningNode, runId: string) {
  const { different, uncompared } = await compareDatabases(context, cluster, fullPace);
  const doubtful = new Set([...different, ...uncompared].map(({ name }) => name));
  const { ofStandby } = await listTables(context, cluster);
  const tables = ofStandby.filter((one) => doubtful.has(formatName(one)));
  if (tables.length > mostSavedTables) return null;
  for (const table of tables) {
    context.report(`Looking for rows of ${formatName(table)} that exist only on this node.`);
    const send = [from, printRowHashes(table)] as const;
    await pipeNodes(context, cluster, send, [node, saveOwnRows(table, runId)], { beginsLate: true });
  }
  return readFact(context, cluster, node, savedRowFiles(runId));
}
