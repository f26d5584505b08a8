import { readFileSync } from "node:fs";
import { badUsage } from "#core/command/command-line.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinWithAnd } from "#core/util/format.ts";
import {
  readSheet,
  readSheetLine,
  sheetLines,
  toRecoverySheet,
  type RecoverySheet,
} from "#core/cluster/recovery-sheet.ts";
import type { Interview } from "../init/interview.ts";
import { decodeText } from "#config/text.ts";

/** Reads a sheet from a file, and asks for the lines that are missing there or have a mistake. */
export async function askSheet(interview: Interview, file: string | undefined): Promise<RecoverySheet> {
  const lines = new Map(
    file === undefined ? [] : readSheet(decodeText(readFile(file), file === "-" ? "Standard input" : file)),
  );
  // Only sheets of buckets outside of Linode have the last two.
  const isOutside = lines.has("key") || lines.has("secret");
  const needed = sheetLines.filter((line) => isOutside || !["key", "secret"].includes(line));
  const missing = needed.filter((line) => !lines.has(line));
  if (missing.length > 0 && !interview.isInteractive) {
    throw new OpsError({
      code: badUsage,
      message: `${file ?? "Standard input"} has no valid line for ${joinWithAnd(missing)}.`,
      state: "Nothing was changed.",
      hint: "Compare it with the sheet: 1 and l look alike, and so do 0 and o. In a terminal, Nonet asks for each line.",
    });
  }
  if (missing.length > 0)
    interview.say(
      "Type these lines of the recovery sheet, including the four letters at the end of each line. You can also paste them.",
    );
  const ask = async (line: (typeof sheetLines)[number]) =>
    lines.set(line, await interview.ask({ name: `--${line}`, text: line, check: (answer) => checkLine(line, answer) }));
  for (const line of missing) await ask(line);
  if (missing.length > 0 && !isOutside && !/linodeobjects\.com/.test(lines.get("storage") ?? "")) {
    const has = await interview.ask({
      name: "--has-key",
      text: "Does the sheet also have lines for key and secret?",
      usual: "no",
      check: (answer) => /^y/i.test(answer),
    });
    if (has) for (const line of ["key", "secret"] as const) await ask(line);
  }
  const sheet = toRecoverySheet(lines);
  if (sheet === null) throw new TypeError("a line of the sheet is missing");
  return sheet;
}

function checkLine(line: (typeof sheetLines)[number], answer: string): string {
  const value = readSheetLine(line, answer);
  if (value !== null) return value;
  throw new OpsError({
    code: "bad_answer",
    message: "This line has a mistake.",
    hint: "Compare it letter by letter: 1 and l look alike, and so do 0 and o.",
  });
}

/** A file, or what is piped in as `-`. */
function readFile(file: string): Uint8Array {
  try {
    return readFileSync(file === "-" ? 0 : file);
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    throw new OpsError({
      code: badUsage,
      message: `The sheet cannot be read: ${why}.`,
      state: "Nothing was changed.",
      cause,
    });
  }
}
