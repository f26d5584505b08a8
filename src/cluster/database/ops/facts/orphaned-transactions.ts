import { z } from "zod";
import type { Fact } from "../../../../core/cluster/fact.ts";
import { includeScript, sh, type Script } from "../../../../core/cluster/shell.ts";
import { readShellFunctions } from "../../../../core/cluster/node-program.ts";
import { watchProgress } from "../../../machine/ops/watch-progress.ts";

const decodeFunction = readShellFunctions("cluster/database/programs/decode_binlog.sh");

/** How many tables are listed; the file has the rest. */
const maxTables = 30;

/** What transactions did, without what is in them. */
export const AffectedTables = z.object({
  /** Changed rows: `site.orders`, `INSERT INTO`, how many. */
  rows: z.array(z.object({ table: z.string(), verb: z.string(), count: z.int() })).readonly(),
  /** Statements that changed tables themselves. */
  statements: z.int(),
});
export type AffectedTables = Readonly<z.infer<typeof AffectedTables>>;

/**
 * Prints transactions of a server's binary logs: as statements that could be run again, and row by row in words.
 * @param start the position right before them; empty for the beginning
 * @param domains the domains they are in: `1,2`
 */
export const decodeBinlog = (start: string, domains: string): Script => sh`${includeScript(decodeFunction)}
decode_binlog ${start} ${domains}`;

/** Keeps what comes in a file of root, whole or not at all. */
export const writePrivateFile = (path: string): Script => sh`set -e
umask 077
mkdir -p -m 0700 ${path.slice(0, path.lastIndexOf("/"))}
cat >${`${path}.part`}
sync ${`${path}.part`}
mv -fT ${`${path}.part`} ${path}`;

/** Which tables such a file changes and how often; the rows themselves stay on the node. */
export const affectedTables = (path: string): Fact<AffectedTables> => ({
  name: "orphans",
  script:
    watchProgress(sh`grep -aoE ${"^### (INSERT INTO|UPDATE|DELETE FROM) `[^`]+`\\.`[^`]+`"} ${path} | sort | uniq -c | sort -rn | head -n ${maxTables}
echo "statements $(grep -acE ${"^#[0-9]{6} .*GTID [0-9-]+ ddl"} ${path})"`),
  parse: (output) => ({
    rows: [...output.matchAll(/^ *(\d+) ### (INSERT INTO|UPDATE|DELETE FROM) `([^`]+)`\.`([^`]+)`$/gm)].map(
      ([, count, verb = "", database = "", table = ""]) => ({
        table: `${database}.${table}`,
        verb,
        count: Number(count),
      }),
    ),
    statements: Number(/^statements (\d+)$/m.exec(output)?.[1] ?? 0),
  }),
  query: path,
});
