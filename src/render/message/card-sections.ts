import { formatCommandLine } from "#core/command/command-line.ts";
import { parseActionId } from "#core/command/action.ts";
import type { Card } from "#core/cards/card.ts";
import { isHeading } from "#core/cards/diff-hunks.ts";
import { shortId } from "#core/cards/run-summary.ts";
import type { Table } from "#core/cards/table.ts";
import { pluralize } from "#core/util/format.ts";
import { compose, plainText, type Text } from "#core/util/text.ts";
import { layoutTable, type ListedRow } from "../table-layout.ts";
import { fitLinesWithOverflow, type OverflowText } from "./fit-lines.ts";
import type { MessageLimits } from "./message-limits.ts";
import { checklistItems, type TextLine } from "./checklist.ts";
import { truncateLine, sanitizeLine, sanitizeText, type MeasureText } from "./text.ts";

/** A part of a card: `fit` formats it for a length, `share` is the fraction of the message reserved for it. */
export interface Section {
  readonly share: number;
  readonly fit: (room: number) => readonly TextLine[];
  readonly size: (line: TextLine) => number;
}

type Name = "question" | "changes" | "notes" | "diff" | "verdict" | "steps" | "facts" | "table" | "rows" | "text";

/** Facts that the footer of a message shows. */
const footerFacts: ReadonlySet<string> = new Set(["run", "audit"]);
/** The maximum length of a line, except for questions and verdicts. */
const longestLine = (room: number): number => Math.min(400, Math.floor(room * 0.6));
/** Limits of a table; the console shows larger ones. */
const usualRows = 40;
const maxColumns = 10;
const maxInCell = 160;
/** Characters of the values of a row that stand beside its heading; on a phone, two lines. */
const longestRow = 50;

/** The sections of a card. */
export function cardSections(card: Card, limits: MessageLimits): Readonly<Record<Name, Section>> {
  const prose = ({ strong, plain }: TextLine) => limits.prose(strong) + limits.prose(plain) + limits.markup;
  const code = ({ plain }: TextLine) => limits.code(plainText(plain)) + 1;
  const listed = (line: TextLine) => (line.strong === "" ? limits.prose(line.plain) + 1 : prose(line));
  const table = card.table === null ? null : limitTable(card.table, limits);
  return {
    question: { share: 0.2, size: prose, fit: fitQuestion(card, limits, prose) },
    changes: { share: 0.2, size: listed, fit: fitChanges(card, limits, listed) },
    notes: { share: 0.04, size: prose, fit: fitNotes(card, limits) },
    diff: { share: 0.1, size: code, fit: fitLines(deletionsFirst(card.diff), limits.code, code) },
    verdict: { share: 0.12, size: prose, fit: fitVerdict(card, limits, prose) },
    steps: { share: 0.1, size: prose, fit: fitSteps(card, limits, prose) },
    facts: { share: 0.08, size: prose, fit: fitFacts(card, limits, prose) },
    // A table is shown in columns or by rows, so one of these is empty.
    table: { share: 0.08, size: code, fit: fitColumns(table, code) },
    rows: { share: 0.08, size: listed, fit: fitRows(table, limits, listed) },
    text: { share: 0.08, size: code, fit: fitText(card, limits, code) },
  };
}

/** Where to find the complete text of a truncated card. */
export function truncationHint({ actions, facts }: Card): string {
  const whole = actions.find(({ id }) => ["plan", "details"].includes(parseActionId(id)?.action ?? ""));
  if (whole !== undefined) return `✂ Truncated. “${sanitizeLine(whole.label, 40)}” opens all of it.`;
  const id = /^[0-9a-f-]{8,36}/.exec(plainText(facts.find(([name]) => name === "run")?.[1] ?? ""))?.[0];
  const command = id === undefined ? "run the command there" : formatCommandLine("run", `'/runs show ${shortId(id)}'`);
  return `✂ Truncated. The console shows all of it: ${command}`;
}

type Fit = Section["fit"];
type Sized = Section["size"];

/** The effect, then the fields. */
function fitQuestion({ question }: Card, limits: MessageLimits, size: Sized): Fit {
  if (question === null) return () => [];
  return (room) => {
    const effect = truncateLine(question.effect, Math.floor(room * 0.4) - limits.markup, limits.prose);
    const head = { strong: effect.line, plain: "", isCut: effect.isCut };
    const fieldRoom = { most: Math.floor(room * 0.6), size };
    const toLine = toLabelledLine(fieldRoom.most, limits);
    const fields = fitLinesWithOverflow(question.fields, toLine, fieldRoom, (left) => `… ${left} more`);
    return [head, ...fields];
  };
}

function fitNotes({ question }: Card, limits: MessageLimits): Fit {
  return (room) => {
    const { line, isCut } = truncateLine(question?.notes ?? "", room - limits.markup, limits.prose);
    return line === "" ? [] : [{ strong: "", plain: line, isCut }];
  };
}

/** How the plan differs from the one that was approved before, then what it does. */
function fitChanges({ question }: Card, limits: MessageLimits, size: Sized): Fit {
  if (question === null) return () => [];
  // More than any line shows, so that huge texts are not copied.
  const bullets = question.changes.map((change) => `• ${change.slice(0, 2000)}`);
  return fitLines([...deletionsFirst(question.details), ...bullets], limits.prose, size);
}

const toLabelledLine =
  (room: number, limits: MessageLimits) =>
  ([label, value]: readonly [string, Text]): TextLine => {
    const { line, isCut } = truncateLine(value, longestLine(room), limits.prose);
    return { strong: `${sanitizeLine(label, 40)}:`, plain: compose` ${line}`, isCut };
  };

/** The impact, the result and the next step. The result gets what the others leave, at least half. */
function fitVerdict({ impact = "", verdict, nextStep }: Card, limits: MessageLimits, size: Sized): Fit {
  const fit = (text: Text, room: number, style: "strong" | "plain"): TextLine[] => {
    const { line, isCut } = truncateLine(text, Math.floor(room) - limits.markup, limits.prose);
    return text === "" || line === "" ? [] : [{ strong: "", plain: "", [style]: line, isCut }];
  };
  return (room) => {
    const head = fit(impact, room / 6, "strong");
    const step = fit(nextStep ?? "", room / 3, "plain");
    const used = [...head, ...step].reduce((sum, line) => sum + size(line), 0);
    return [...head, ...fit(verdict, room - used, impact === "" ? "strong" : "plain"), ...step];
  };
}

function fitSteps(card: Card, { now }: MessageLimits, size: Sized): Fit {
  const items = checklistItems(card);
  const rest: OverflowText = (left) => `… ${pluralize(left, "more line")} of the checklist`;
  return (most) => fitLinesWithOverflow(items, (item) => item(now), { most, size }, rest);
}

function fitFacts({ facts }: Card, limits: MessageLimits, size: Sized): Fit {
  const others = facts.filter(([name]) => !footerFacts.has(name));
  const rest: OverflowText = (left) => `… ${pluralize(left, "fact")} more`;
  return (most) => fitLinesWithOverflow(others, toLabelledLine(most, limits), { most, size }, rest);
}

/** Shows the end of the text while a run is in progress or if it failed, otherwise the beginning. */
function fitText({ text, state }: Card, limits: MessageLimits, size: Sized): Fit {
  const fromEnd = state === "failed" || state === "running";
  const whole = (text ?? "").trimEnd();
  const lines = whole === "" ? [] : whole.split(/\r\n?|\n/);
  if (fromEnd) lines.reverse();
  const rest: OverflowText = (left) => `… ${pluralize(left, "more line")} ${fromEnd ? "above" : "below"}`;
  return (most) => {
    const shown = fitLinesWithOverflow(lines, plainLine(most, limits.code), { most, size }, rest);
    return fromEnd ? shown.toReversed() : shown;
  };
}

/** Lays out a table within the limits and counts the hidden rows and columns. */
function limitTable(table: Table, { columns, rows: maxRows = usualRows }: MessageLimits) {
  let isCut = table.rows.length > maxRows || table.columns.length > maxColumns;
  const cells = (row: readonly string[]) =>
    row.slice(0, maxColumns).map((cell) => {
      const cut = truncateLine(cell, maxInCell);
      isCut ||= cut.isCut;
      return cut.line;
    });
  const part = { columns: cells(table.columns), rows: table.rows.slice(0, maxRows).map(cells) };
  const hiddenRows = Math.max(0, table.rows.length - maxRows);
  const hiddenColumns = Math.max(0, table.columns.length - maxColumns);
  const beyond = [
    ...(hiddenRows === 0 ? [] : [`… ${pluralize(hiddenRows, "row")} more`]),
    ...(hiddenColumns === 0 ? [] : [`… ${pluralize(hiddenColumns, "column")} more`]),
  ];
  return { laid: layoutTable(part, columns), hiddenRows, beyond, isCut };
}

type LimitedTable = ReturnType<typeof limitTable> | null;

function fitColumns(table: LimitedTable, size: Sized): Fit {
  if (table?.laid.kind !== "columns") return () => [];
  const { laid, beyond, hiddenRows, isCut } = table;
  const lines = [laid.head, ...laid.lines, ...beyond];
  const word = (plain: string): TextLine => ({ strong: "", plain, isCut });
  const rest: OverflowText = (left) => `… ${pluralize(Math.max(0, left - beyond.length) + hiddenRows, "row")} more`;
  return (most) => fitLinesWithOverflow(lines, word, { most, size }, rest);
}

/** Rows that are only partly shown count as hidden. */
function fitRows(table: LimitedTable, { prose }: MessageLimits, size: Sized): Fit {
  if (table?.laid.kind !== "list") return () => [];
  const { beyond, hiddenRows, isCut } = table;
  const { rows } = table.laid;
  const linesOf = ({ heading, values }: ListedRow) => {
    const joined = values.join(" · ") || "–";
    return joined.length <= longestRow
      ? [{ strong: heading, plain: `  ${joined}` }]
      : [{ strong: heading, plain: "" }, ...values.map((plain) => ({ strong: "", plain }))];
  };
  const lines = rows.flatMap(linesOf);
  const ends = rows.map((_, at) => rows.slice(0, at + 1).flatMap(linesOf).length);
  const all = [...lines, ...beyond.map((plain) => ({ strong: "", plain }))];
  const rest: OverflowText = (_, shown) => {
    const whole = ends.filter((end) => end <= shown).length;
    return `… ${pluralize(rows.length - whole + hiddenRows, "row")} more`;
  };
  return (most) => {
    const word = ({ strong, plain }: TextLine): TextLine => {
      const name = truncateLine(strong, longestLine(most), prose);
      const value = truncateLine(plain, longestLine(most), prose);
      return { strong: name.line, plain: value.line, isCut: isCut || name.isCut || value.isCut };
    };
    return fitLinesWithOverflow(all, word, { most, size }, rest);
  };
}

const plainLine =
  (room: number, size: MeasureText) =>
  (text: string): TextLine => {
    const { line, isCut } = truncateLine(text, longestLine(room), size);
    return { strong: "", plain: line, isCut };
  };

/** Fits lines that are sorted by `deletionsFirst`. */
function fitLines(lines: readonly string[], count: MeasureText, size: Sized): Fit {
  const describeRest = restOf(lines);
  return (most) => fitLinesWithOverflow(lines, plainLine(most, count), { most, size }, describeRest);
}

/** Whether a line begins with a minus when it is shown. */
function isDeletion(line: string): boolean {
  // Sanitizing is slow, and can change the beginning of a line only if that is a control character.
  const shown = /^\p{Cc}/u.test(line) ? sanitizeText(line.slice(0, 600)) : line;
  return shown.startsWith("-");
}

/** Moves deletions to the beginning, so that truncation cannot hide them. Lines under headings keep their places. */
const deletionsFirst = (lines: readonly string[]): readonly string[] =>
  lines.some(isHeading) ? lines : [...lines.filter(isDeletion), ...lines.filter((line) => !isDeletion(line))];

/** Creates the note about hidden lines, with the number of deletions among them. */
function restOf(lines: readonly string[]): OverflowText {
  const deletions = lines.map(isDeletion);
  return (left, shown) => {
    const hidden = deletions.slice(shown).filter(Boolean).length;
    return `… ${pluralize(left, "more line")}${hidden === 0 ? "" : `, ${hidden} of them deletions`}`;
  };
}
