import { z } from "zod";
import { asProcedure } from "../../core/cluster/converge.ts";
import { readNodeProgram } from "../../core/cluster/node-program.ts";
import { includeScript, runScript, sh, type Script } from "../../core/cluster/shell.ts";
import { backupRequestFile } from "./database-copy.ts";
import type { TableName } from "./facts/table-sums.ts";
import { fileItem } from "./file.ts";
import { lineOperation } from "./operation-helpers.ts";
import { directoryItem } from "./paths.ts";
import { peerFile } from "./replication.ts";

const data = "/var/lib/mysql";
const programFolder = "/run/nonet-table-copy";
export const replacedRowsFolder = "/var/lib/nonet/replaced-rows";

const programs = ["send_table.py", "receive_table.py"].map((name) =>
  fileItem(`${programFolder}/${name}`, readNodeProgram(`cluster/programs/table_copy/${name}`)),
);

/** A repair brings its programs along, so that it needs no build, which might move the active database. */
export const tableCopyPrograms = asProcedure([
  { name: "programs", items: [directoryItem(programFolder), ...programs] },
]);

export interface TableCopy {
  readonly table: TableName;
  /** Hexadecimal, and new for each attempt. */
  readonly token: string;
}

const runProgram = (name: string, { table, token }: TableCopy, more: readonly string[]): Script =>
  sh`exec python3 -BES -X utf8 ${`${programFolder}/${name}.py`} ${table} ${token} ${more}`;

/** Prints a table of the active database, once the standby at this address is ready for it. */
export const sendTable = (copy: TableCopy, standby: string): Script =>
  runProgram("send_table", copy, [peerFile, standby]);

/** Where the standby keeps the rows that a copy replaces. */
export const locateReplacedRows = ({ table, token }: TableCopy): string =>
  `${replacedRowsFolder}/${table.join(".").replaceAll(/[^\w.-]/g, "_")}-${token}.sql.gz`;

/** Puts that stream in the place of the standby's table. */
export const receiveTable = (copy: TableCopy): Script => sh`umask 077
(${includeScript(runProgram("receive_table", copy, [data, "/run/nonet-sync-guard/role.lock", locateReplacedRows(copy)]))}) &&
  touch ${`${data}/${backupRequestFile}`}`;

const mark = `${data}/nonet-filtered`;

/** A standby that a repair does not keep from taking over. That may be wanted only after all tables have been found equal. */
export const finishedRepair = lineOperation({
  name: "finished repair",
  state: z.strictObject({ isFinished: z.boolean() }),
  key: () => mark,
  read: () => sh`echo "$(cat ${mark} 2>/dev/null)"`,
  parse: (_want, line) => ({ isFinished: line !== "repair" }),
  apply: () => [runScript(sh`mariadb -e 'SET GLOBAL slave_exec_mode = STRICT' && rm ${mark} && sync ${data}`)],
});
