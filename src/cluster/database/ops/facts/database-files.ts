import type { Fact } from "#core/cluster/fact.ts";
import { sendPython } from "#core/cluster/node-program.ts";
import { sh } from "#core/cluster/shell.ts";
import { completeLines, unreadableFactError } from "#core/cluster/unreadable-fact.ts";

/** The sizes of a database server's files, and its free disk space, in bytes. */
export interface DatabaseFiles {
  /** The size of a physical copy: tables and undo logs, but no binary, relay or slow query log. */
  readonly copied: number;
  /** The size of each database, by the name of its folder. */
  readonly databases: Readonly<Record<string, number>>;
  readonly redoLog: number;
  readonly free: number;
  /** Bytes that an interrupted re-clone or restore has left behind; the next run of the same kind deletes them first. */
  readonly leftovers: { readonly reclone: number; readonly restore: number };
}

/** Measures the files in MariaDB's data directory. This also works while the server is stopped. */
export const databaseFiles: Fact<DatabaseFiles> = {
  name: "database files",
  // The exit status of du is ignored, because it also fails when a table is dropped while it runs.
  script: sh`(cd /var/lib/mysql && df -B1 --output=avail . | tail -n 1 && {
  du -sB1 -- */ ibdata* undo* aria_log* ib_logfile0 /var/lib/mysql.nonet /var/lib/mysql.before /var/lib/mysql*.restored 2>/dev/null
  echo complete
})`,
  parse(output) {
    const [free, ...lines] = completeLines(output, "du");
    const entries = lines.map((line) => ({ bytes: Number.parseInt(line, 10), path: line.split("\t")[1] ?? "" }));
    const list = (pattern: RegExp) => entries.filter(({ path }) => pattern.test(path));
    const sum = (pattern: RegExp) => list(pattern).reduce((total, { bytes }) => total + bytes, 0);
    if (Number.isNaN(Number(free) + sum(/^/)))
      throw unreadableFactError("The node did not report the size of the database.");
    return {
      copied: sum(/^(?!\/|ib_logfile0$)/),
      databases: Object.fromEntries(list(/\/$/).map(({ path, bytes }) => [path.slice(0, -1), bytes])),
      redoLog: sum(/^ib_logfile0$/),
      free: Number(free),
      leftovers: { reclone: sum(/^\/.*\.(?:nonet|before)$/), restore: sum(/^\/.*\.restored$/) },
    };
  },
  simulate: () => "20000000000\n20000000\tibdata1\n100000000\tib_logfile0\ncomplete\n",
};

/** Estimates, from samples, the compressed size of the table files as a fraction of their size. */
export const packedShare: Fact<number> = {
  name: "packed share",
  script: sh`${sendPython("cluster/database/programs/sample_packing.py")} /var/lib/mysql`,
  parse(output) {
    if (!(Number(output) > 0)) throw unreadableFactError("The node did not report how well the database compresses.");
    return Number(output);
  },
  simulate: () => "0.3\n",
};

/**
 * Lists the Aria tables with a backtick in their name, or in that of their database. mariadb-backup 10.11 and 11.8 do
 * not quote the backtick, and fail.
 */
export const uncopyableTables: Fact<readonly string[]> = {
  name: "uncopyable tables",
  script: sh`cd /var/lib/mysql && find . -mindepth 2 -maxdepth 2 -path '*@0060*.MAI' -printf '%P\n' && echo complete`,
  parse: (output) =>
    completeLines(output, "find").map((file) =>
      file.slice(0, -4).replace("/", ".").replaceAll("@0060", "`").replaceAll("@0020", " "),
    ),
  simulate: () => "complete\n",
};
