import { describeProgram, type ProgramCall } from "#core/command/program-line.ts";
import { joinWithAnd, pluralize } from "#core/util/format.ts";
import { readOnlySeconds } from "#features/hosting/sites/ops/facts/site-command.ts";
import { mostOutputBytes, type ProgramEnd } from "#features/hosting/sites/ops/site-program.ts";
import { listSentences } from "#playbooks/steps/join-text.ts";

/** A verdict is one line; the plan and the head of the card have all words. */
const longestName = 60;

function nameCall(call: ProgramCall): string {
  const letters = Array.from(describeProgram(call));
  return `“${letters.slice(0, longestName).join("")}${letters.length > longestName ? "…" : ""}”`;
}

function describeFailure(status: number | null): string {
  if (status === null) return "did not finish";
  return status < 0 ? `was ended by signal ${-status}` : `failed with exit status ${status}`;
}

/** Whether a read-only command tried to change rows or files. */
export const triedToWrite = ({ refusedWrites, discardedFiles }: ProgramEnd): boolean =>
  refusedWrites + discardedFiles.count > 0;

function describeVerdict(site: string, call: ProgramCall, end: ProgramEnd): string {
  const name = nameCall(call);
  const { status } = end;
  if (call.mayWrite) return `The command ${name} ${status === 0 ? "succeeded" : describeFailure(status)} in ${site}`;
  if (triedToWrite(end)) return `Nothing was changed: ${name} tried to write, but ran read-only in ${site}`;
  if (status === 0) return `Ran ${name} read-only in ${site}; nothing was changed`;
  return `The command ${name} ${describeFailure(status)} in ${site}; it ran read-only, so nothing was changed`;
}

function describeDiscarded({ count, first }: ProgramEnd["discardedFiles"]): string {
  const names = [...first, ...(count > first.length ? [`${count - first.length} more`] : [])];
  return `Its changes to ${pluralize(count, "file")} were discarded: ${joinWithAnd(names)}.`;
}

/** What a card says about the end of a program. A refused write is a failure, whatever the program makes of it. */
export function describeProgramEnd(site: string, call: ProgramCall, end: ProgramEnd) {
  const { status, isCut, refusedWrites, discardedFiles } = end;
  const notes = listSentences(
    refusedWrites > 0 && `The database refused ${pluralize(refusedWrites, "write")}.`,
    discardedFiles.count > 0 && describeDiscarded(discardedFiles),
    status === null && !call.mayWrite && `A read-only command may run for at most ${readOnlySeconds / 60} minutes.`,
    status !== 0 && call.mayWrite && "Changes that the command made before it stopped are not undone.",
    isCut && `Its output was cut after ${mostOutputBytes / 1e6} MB.`,
  );
  // The output arrives apart from the card, and may say "Success".
  const warning = triedToWrite(end) ? "Nothing was changed: this command tried to write, but ran read-only.\n\n" : "";
  return {
    ok: status === 0 && !triedToWrite(end),
    verdict: describeVerdict(site, call, end),
    programOutput: warning + (call.program === "sql" ? end.output.replace(/\s*\bBye$/, "") : end.output),
    ...(notes.length > 0 && { text: notes.join(" ") }),
  };
}
