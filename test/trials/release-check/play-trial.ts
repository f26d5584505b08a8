import { parseArgs } from "node:util";
import { buildWithRelease } from "../../harness/lab/built-by-release.ts";
import { openLabInUse, type LabInUse } from "../../harness/lab/in-use/lab-in-use.ts";
import { report } from "../../harness/lab/open-lab.ts";
import { labSettings } from "../scenarios/sites.ts";
import { findSuccessors } from "./deprecated-words.ts";
import { playRow } from "./play-row.ts";
import { selectRows, type Row } from "./row.ts";
import { setUp } from "./rows/set-up.ts";
import { rows } from "./table.ts";

/**
 * Plays rows with the bot of this checkout, in the lab that runs, and keeps no results. With `--from COMMIT`, that version builds the
 * cluster in an empty lab; with `--release COMMIT`, its bot plays the rows. `--unchecked` leaves the closing check out.
 */
export async function playTrial(name: string, args: string[]): Promise<void> {
  const options = { from: { type: "string" }, release: { type: "string" }, unchecked: { type: "boolean" } } as const;
  const { values, positionals } = parseArgs({ args, options, allowPositionals: true });
  const words = positionals.filter((word) => Number.isNaN(Number(word)));
  if (words.length < positionals.length) report("Rows have their own times and rates, so numbers are ignored.");
  for (const word of words) {
    const successors = findSuccessors(name, word);
    if (successors.length > 0) report(`“${name} ${word}” is deprecated; it plays ${successors.join(" and ")}.`);
  }
  const needsFrom = (row: Row) => setUp.rows.some((other) => other.name === row.name);
  const chosen = selectRows(rows, name, words).filter((row) => !needsFrom(row) || values.from !== undefined);
  if (chosen.length === 0) throw new RangeError(`${name} needs --from COMMIT.`);
  if (values.from !== undefined) buildWithRelease(values.from);

  let lab = undefined as LabInUse | undefined;
  const labOptions = { keepsCluster: true, recovers: true, settings: labSettings, release: values.release };
  const open = async () => (lab ??= await openLabInUse(labOptions));
  const close = async () => {
    await (values.unchecked === true ? lab?.close() : lab?.finish());
    lab = undefined;
  };
  for (const row of chosen) {
    if (row.lab === "own") await close();
    if (row.lab === "storage" && (await open()).harness.lab.isSmall) report(`${row.name} is skipped in the small lab.`);
    else if (!(await playRow(row, open)).ok) process.exitCode = 1;
  }
  await close();
}
