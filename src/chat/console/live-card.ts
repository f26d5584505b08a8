import type { PlainCard } from "#core/cards/card.ts";
import { cardLines, questionLines, stepLine } from "#render/terminal.ts";
import { toTerminalText } from "#render/text-width.ts";

/** The terminal a console writes to. */
export interface Screen {
  readonly isTTY: boolean;
  readonly columns: number;
  readonly rows: number;
  write(text: string): void;
}

/** A prompt below a card, with the text typed so far. */
interface PromptLine {
  /** Lines between the start of the prompt and the cursor. */
  rows(): number;
  /** Draws the prompt again at the cursor, which is so many lines below its start. */
  redraw(): void;
}

/** A card that is updated in place. */
export interface LiveCard {
  show(card: PlainCard): void;
  /** Keeps a prompt below the card. */
  keepPrompt(prompt: PromptLine): void;
  /** Removes the prompt. The next update erases the `lines` it has left on the screen. */
  dropPrompt(lines: number): void;
  /** Draws the final state; with `null`, the screen stays as it is. */
  end(card: PlainCard | null): void;
}

/** Redraws the card in place on a terminal; otherwise prints one line for each finished step. */
export function liveCard(screen: Screen): LiveCard {
  return screen.isTTY ? terminalCard(screen) : plainCard(screen);
}

function terminalCard(screen: Screen): LiveCard {
  let shownLines = 0;
  let current: PlainCard | undefined;
  let prompt: PromptLine | undefined;
  const draw = (card: PlainCard, isFinal: boolean) => {
    const rows = prompt?.rows() ?? 0;
    const lines = cardLines(card, { width: screen.columns, color: true, now: Date.now() });
    // Lines that have scrolled off the screen cannot be redrawn, so only the end is shown.
    const visible = isFinal ? lines : lines.slice(-Math.max(1, screen.rows - 2 - rows));
    screen.write(`${shownLines === 0 ? "" : eraseLines(shownLines + rows)}${visible.join("\n")}\n${"\n".repeat(rows)}`);
    shownLines = visible.length;
    prompt?.redraw();
  };
  const clock = setInterval(() => current !== undefined && draw(current, false), 1000);
  clock.unref();
  return {
    show(card) {
      current = card;
      draw(card, false);
    },
    keepPrompt(line) {
      prompt = line;
    },
    dropPrompt(lines) {
      prompt = undefined;
      shownLines += lines;
    },
    end(card) {
      clearInterval(clock);
      if (card !== null) draw(card, true);
    },
  };
}

/** Erases this line, so many above it, and all below. */
export const eraseLines = (above: number): string => `\r${above === 0 ? "" : `\u001B[${above}A`}\u001B[J`;

function plainCard(screen: Screen): LiveCard {
  const style = () => ({ width: 120, color: false, now: Date.now() });
  const printedSteps = new Set<string>();
  let hasTitle = false;
  let question: string | null = null;
  let queuePosition = "";
  const show = (card: PlainCard) => {
    if (!hasTitle) screen.write(`${toTerminalText(card.title)}\n`);
    hasTitle = true;
    for (const step of card.checklist) {
      if (step.endedAt === null || printedSteps.has(step.title)) continue;
      printedSteps.add(step.title);
      screen.write(`${stepLine(step, style())}\n`);
    }
    if (card.state === "waiting" && card.verdict !== queuePosition) screen.write(`  ${toTerminalText(card.verdict)}\n`);
    queuePosition = card.state === "waiting" ? card.verdict : "";
    if (card.question !== null && card.question.text !== question) {
      const evidence = { ...card, checklist: [], question: null };
      screen.write(`${[...cardLines(evidence, style()), ...questionLines(card.question, style())].join("\n")}\n`);
    }
    question = card.question?.text ?? null;
  };
  return {
    show,
    keepPrompt: () => undefined,
    dropPrompt: () => undefined,
    end(card) {
      if (card === null) return;
      show(card);
      const rest = { ...card, checklist: [], question: null };
      screen.write(`${cardLines(rest, style()).join("\n")}\n`);
    },
  };
}
