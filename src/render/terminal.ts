import { styleText } from "node:util";
import type { Card, CardQuestion, CardState, CardStep } from "#core/cards/card.ts";
import { shortId } from "#core/cards/run-summary.ts";
import type { Table } from "#core/cards/table.ts";
import { parseActionId } from "#core/command/action.ts";
import { layoutTable } from "./table-layout.ts";
import { formatElapsed } from "#core/util/format.ts";
import { plainText, toPlain } from "#core/util/text.ts";
import { displayWidth, padToWidth, toTerminalText, truncateToWidth } from "./text-width.ts";

/** Properties of a terminal. */
export interface TerminalStyle {
  /** Columns. */
  readonly width: number;
  readonly color: boolean;
  /** Milliseconds since 1970; the end of running durations. */
  readonly now: number;
}

/** Symbol and colour of each state. Symbols differ, because not everyone can distinguish the colours. */
export const stateSymbols: Record<
  CardState,
  readonly [mark: string, color: "green" | "red" | "yellow" | "cyan" | "gray"]
> = {
  waiting: ["·", "gray"],
  running: ["▸", "cyan"],
  asking: ["?", "yellow"],
  done: ["✓", "green"],
  failed: ["✗", "red"],
  dropped: ["–", "gray"],
};

function chooseMark({ state, sign, question }: Card): (typeof stateSymbols)[CardState] {
  if (sign === "information") return ["i", "cyan"];
  return state === "asking" && question === null ? ["!", "yellow"] : stateSymbols[state];
}

/**
 * Renders a card as lines that fit the terminal: what it is about, the result and the next step come first, a question comes
 * last, above its prompt. Pictures add no facts, so they are left out, as are the steps of a success.
 */
export function cardLines(shown: Card, style: TerminalStyle): string[] {
  const card = toPlain(shown);
  const paint = painter(style);
  const hasSucceeded = card.state === "done" || (card.state === "asking" && card.endedAt !== null);
  const steps = card.checklist.filter(({ state }) => !hasSucceeded || state === "failed");
  const details = card.actions.flatMap(({ id }) => parseActionId(id) ?? []).find(({ action }) => action === "details");
  const facts = [
    ...card.facts,
    ...(details === undefined ? [] : [["details", `/runs details ${shortId(details.target)}`] as const]),
  ];
  // A terminal has no button that opens a long plan.
  const run = shortId(card.facts.find(([name]) => name === "run")?.[1] ?? "");
  const nextStep =
    card.nextStep?.replace(/^Open the full plan before you approve/, `/runs details ${run} has the full plan`) ?? null;
  const [mark, color] = chooseMark(card);
  const verdict = [card.impact, card.verdict].filter(Boolean).join(" ");
  const elapsed = card.startedAt === null ? "" : formatElapsed((card.endedAt ?? style.now) - card.startedAt);
  return [
    `${paint(color, mark)} ${paint("bold", truncateToWidth(card.title, style.width - 12))}  ${paint("gray", elapsed)}`,
    ...(verdict === "" ? [] : wrap(verdict, style.width - 2).map((line) => paint(color, `  ${line}`))),
    ...(nextStep === null ? [] : wrap(nextStep, style.width - 2).map((line) => `  ${line}`)),
    ...facts.flatMap(([name, value]) =>
      wrap(value, style.width - 14).map(
        (line, index) =>
          `  ${paint("gray", padToWidth(index === 0 ? toTerminalText(name) : "", 10))} ${truncateToWidth(line, style.width - 14)}`,
      ),
    ),
    ...steps.map((step) => stepLine(step, style)),
    ...(card.table === null ? [] : tableLines(card.table, style)),
    ...card.diff.map((line) => paint(diffColor(line), `  ${truncateToWidth(line, style.width - 2)}`)),
    ...(card.text === null ? [] : card.text.split("\n").map((line) => `  ${toTerminalText(line)}`)),
    ...(card.question === null ? [] : questionLines(card.question, style).map((line) => paint("yellow", line))),
  ];
}

const diffColors = { "+": "green", "-": "red", "~": "yellow" } as const;
const diffColor = (line: string) => Object.entries(diffColors).find(([sign]) => line.startsWith(sign))?.[1] ?? "gray";

/** Renders a question, never truncated: people must see all of what they approve. */
export function questionLines(question: CardQuestion, { width }: TerminalStyle): string[] {
  const { effect, fields, notes, changes, details, explanation = [] } = toPlain(question);
  const hang = (label: string, text: string) =>
    wrap(text, width - 4 - label.length).map((line, at) => (at === 0 ? label : " ".repeat(label.length)) + line);
  const lines = [
    ...explanation.flatMap((line) => hang("", line)),
    ...(explanation.length === 0 ? [] : [""]),
    ...details.map((line) => `  ${line}`),
    ...hang("", effect),
    ...changes.flatMap((change) => hang("• ", change)),
    ...(notes === "" ? [] : hang("", notes)),
    ...fields.flatMap(([label, value]) => hang(padToWidth(label, 12), value)),
  ];
  return lines.map((line) => `  ${truncateToWidth(line, width - 2)}`);
}

/** Renders a step: symbol, title, progress or outcome, duration. */
export function stepLine(step: CardStep, style: TerminalStyle): string {
  const paint = painter(style);
  const [mark, color] = stateSymbols[step.state];
  const time = step.startedAt === null ? "" : formatElapsed((step.endedAt ?? style.now) - step.startedAt);
  const usual = step.state === "running" && step.usualMs !== null ? ` of about ${formatElapsed(step.usualMs)}` : "";
  const title = padToWidth(truncateToWidth(step.title, 34), 34);
  const room = style.width - 34 - displayWidth(time + usual) - 7;
  return `  ${paint(color, mark)} ${title} ${padToWidth(truncateToWidth(plainText(step.sentence), room), room)} ${paint("gray", time + usual)}`.trimEnd();
}

/** Lines per cell in a table that is shown row by row. */
const maxCellLines = 3;

/** Renders a table in columns, or row by row if it is wider than the terminal. */
export function tableLines(table: Table, style: TerminalStyle): string[] {
  const paint = painter(style);
  const layout = layoutTable(table, style.width - 2);
  if (layout.kind === "columns") return [paint("gray", `  ${layout.head}`), ...layout.lines.map((line) => `  ${line}`)];
  const wrapCell = (text: string, indent: number) => {
    const room = style.width - indent;
    const lines = wrap(truncateToWidth(text, maxCellLines * room), room);
    return lines.map((line) => " ".repeat(indent) + truncateToWidth(line, room));
  };
  return layout.rows.flatMap(({ heading, values }) => [
    ...wrapCell(heading, 2).map((line) => paint("bold", line)),
    ...values.flatMap((value) => wrapCell(value, 4)),
  ]);
}

/** Wraps text at spaces. */
export function wrap(text: string, width: number): string[] {
  const lines: string[] = [];
  let line = "";
  for (const word of toTerminalText(text).split(/\s+/)) {
    if (line !== "" && displayWidth(line) + displayWidth(word) + 1 > width) {
      lines.push(line);
      line = "";
    }
    line = line === "" ? word : `${line} ${word}`;
  }
  return [...lines, line];
}

function painter({ color }: TerminalStyle) {
  return (format: "bold" | "green" | "red" | "yellow" | "cyan" | "gray", text: string): string =>
    color && text !== "" ? styleText(format, text, { validateStream: false }) : text;
}
