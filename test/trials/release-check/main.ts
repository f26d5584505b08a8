import { execFileSync } from "node:child_process";
import { parseArgs } from "node:util";
import { describeHardware } from "../../harness/test-run/hardware.ts";
import { report } from "../../harness/lab/open-lab.ts";
import { findLabObstacle } from "../../../packages/lab/src/host-check.ts";
import { minuteMs } from "../../../src/core/util/time-units.ts";
import { enterLab, removeLab } from "./own-lab.ts";
import { playRow } from "./play-row.ts";
import { readRowResults, saveResult } from "./results.ts";
import { selectRows, type Outcome, type PlacedRow } from "./row.ts";
import { rows } from "./table.ts";

/** `npm run release-check [-- --list | --all | ROW…]`: plays the rows that have no result for this commit yet, or those that are named. */
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { list: { type: "boolean" }, all: { type: "boolean" } },
});

const code = ["--", ":/", ":!*.md", ":!docs", ":!bench/*.json", ":!bench/charts"];
const askGit = (...words: string[]) => execFileSync("git", [...words, ...code], { encoding: "utf8" }).trim();
const commit = askGit("log", "-1", "--format=%H").slice(0, 8);

function readState({ name }: PlacedRow): "passed" | "failed" | "open" {
  const result = readRowResults()[name];
  return result?.commit === commit ? (result.ok ? "passed" : "failed") : "open";
}

const sumMinutes = (some: readonly PlacedRow[]) => Math.round(some.reduce((sum, { minutes }) => sum + minutes, 0));

/** A row that hangs cannot be stopped, and would disturb the next. So it ends the process, and the next start goes on after it. */
async function playAndSave(row: PlacedRow, play: () => Promise<Outcome>): Promise<void> {
  const begun = Date.now();
  const save = ({ ok, figure }: Outcome) => {
    const seconds = Math.round((Date.now() - begun) / 1000);
    saveResult(row.name, { ok, commit, hardware: describeHardware(), at: new Date().toISOString(), seconds, figure });
    report(`${row.name} ${ok ? "passed" : "FAILED"} in ${seconds} s${figure === undefined ? "" : `: ${figure}`}`);
  };
  const giveUp = (why: unknown): never => {
    save({ ok: false });
    report(`${String(why)} The lab stays for a look. The same command goes on.`);
    return process.exit(1);
  };
  using _ = setTimeout(giveUp, (3 * row.minutes + 15) * minuteMs, `${row.name} does not end.`);
  save(await play().catch(giveUp));
}

async function playRows(due: readonly PlacedRow[]): Promise<void> {
  for (const group of Map.groupBy(due, (row) => (row.lab === "own" ? row : row.lab)).values()) {
    const kind = group[0]?.lab ?? "own";
    await using lab = await enterLab(kind, commit);
    const isWanted = (row: PlacedRow) =>
      row.isSetUp ? row.lab === kind && !lab.hasPlayed(row.name) : group.includes(row);
    for (const row of rows.filter(isWanted)) {
      const left = due.filter((other) => rows.indexOf(other) > rows.indexOf(row));
      const progress = `${due.length - left.length} of ${due.length}, about ${sumMinutes([row, ...left])} min left`;
      report(`[${progress}] ${row.name}: ${row.happens}`);
      await playAndSave(row, () => playRow(row, lab.open));
      lab.notePlayed(row.name);
    }
    // The next lab would take the journals of this one away.
    if (group.some((row) => readState(row) === "failed")) return;
  }
  await removeLab();
}

async function check(): Promise<number> {
  const named = positionals.flatMap((name) => selectRows(rows, name));
  const wanted = rows.filter((row) => (named.length > 0 ? named.includes(row) : values.all || !row.isOnRequest));
  if (askGit("status", "--porcelain") !== "")
    throw new RangeError("The check tries a commit. Commit your changes first.");
  const obstacle = await findLabObstacle();
  if (obstacle !== null) throw new RangeError(obstacle);
  await playRows(wanted.filter((row) => named.length > 0 || readState(row) === "open"));

  const { passed = [], failed = [], open = [] } = Object.groupBy(wanted, readState);
  report(`${commit}: ${passed.length} rows passed, ${failed.length} failed, ${open.length} are open.`);
  if (failed.length > 0) report(`Failed: ${failed.map(({ name }) => name).join(", ")}.`);
  if (open.length > 0) report("The lab stays for a look. The same command goes on.");
  return passed.length === wanted.length ? 0 : 1;
}

if (values.list === true) {
  for (const row of rows) {
    const mark = row.isOnRequest ? " (on request)" : "";
    console.log(
      `${readState(row).padEnd(7)}${row.name}, ${row.minutes} min${mark}: ${row.happens}\n       ${row.holds}`,
    );
  }
} else {
  const explain = (error: unknown) => {
    console.error(error instanceof RangeError ? error.message : error);
    return 2;
  };
  // A row that failed may have left visitors behind.
  process.exit(await check().catch(explain));
}
