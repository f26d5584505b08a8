import type { Fact } from "../../../core/cluster/fact.ts";
import { sendPython } from "../../../core/cluster/node-program.ts";
import { sh, type Script } from "../../../core/cluster/shell.ts";
import { sha256 } from "../../../core/util/hash.ts";
import type { TableName } from "./facts/table-sums.ts";
import { completeLines } from "../../../core/cluster/unreadable-fact.ts";

/** Where a repair keeps what only the standby had, until people delete it. */
export const replacedRowsFolder = "/var/lib/nonet/replaced-rows";

/** Where a run keeps all files of a standby whose rows could not be read. */
export const locateReplacedFiles = (runId: string): string => `${replacedRowsFolder}/files-${runId}`;

/** A name with other characters gets a hash, so that `a b` and `a?b` do not share a file. */
function toFileName(table: TableName): string {
  const name = table.join(".");
  if (table.every((part) => /^[\w-]+$/.test(part))) return name;
  return `${name.replaceAll(/[^\w.-]/g, "_")}.${sha256(JSON.stringify(table)).slice(0, 8)}`;
}

/** On the active database: prints hashes of the definition and the rows of a table. */
export const printRowHashes = (table: TableName): Script =>
  sh`${sendPython("cluster/database/programs/comparison/print_row_hashes.py")} ${table}`;

/** On the standby: saves the rows that are not among those hashes, with the definition. */
export const saveOwnRows = (table: TableName, runId: string): Script => sh`umask 077
${sendPython("cluster/database/programs/comparison/save_own_rows.py")} ${`${replacedRowsFolder}/${toFileName(table)}-${runId}.sql.gz`} ${table}`;

/** The names of the files that a run has saved. */
export const savedRowFiles = (runId: string): Fact<readonly string[]> => ({
  name: "saved row files",
  script: sh`find ${replacedRowsFolder} -maxdepth 1 -name ${`*-${runId}.sql.gz`} -printf '%f\n' 2>/dev/null | sort
echo complete`,
  parse: (output) => completeLines(output, "The list of saved rows"),
  simulate: () => "complete\n",
});
