import type { Fact } from "../../../../core/cluster/fact.ts";
import { sh, type Script } from "../../../../core/cluster/shell.ts";

/** Where nodes have `src/cluster/database/programs/exact_dump`, which dumps databases exactly, loads and compares them. */
export const exactDumpFolder = "/usr/lib/nonet/exact_dump";
export const exactDump: Script = sh`python3 -B ${exactDumpFolder}`;

/** Whether a node has the program. One that an earlier version built gets it with the next `/cluster build`. */
export const hasExactDump: Fact<boolean> = {
  name: "exact dump",
  script: sh`[ -e ${`${exactDumpFolder}/__main__.py`} ] && echo yes || echo no`,
  parse: (output) => output.trim() === "yes",
};
