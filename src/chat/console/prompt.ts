import { appendFile, readFile } from "node:fs/promises";
import { createInterface, type Interface } from "node:readline/promises";
import { Writable } from "node:stream";
import type { PlainCard } from "#core/cards/card.ts";
import { shortId } from "#core/cards/run-summary.ts";
import { listProgramStarts } from "#core/command/program-line.ts";
import { describeFailure, toFailure } from "#core/util/errors.ts";
import { wrap } from "#render/terminal.ts";
import { displayWidth, toTerminalText } from "#render/text-width.ts";
import { followNotices, request, submit, type ProgressHandler } from "./client.ts";
import type { ConsoleUser } from "./protocol.ts";
import { eraseLines, liveCard, type LiveCard, type Screen } from "./live-card.ts";

export interface PromptOptions {
  /** Path of the bot's socket. */
  readonly socket: string;
  /** User of this machine whose rights are used. */
  readonly user: string;
  /** Who logged in to it and types. */
  readonly login?: string;
  /** File with the command history. */
  readonly history: string;
}

/** A prompt that already takes what is typed, and runs it later. */
export interface Prompt {
  /** Reads and runs slash commands until `exit`, Ctrl-C or the end of the input. */
  run(): Promise<void>;
  close(): void;
}

const historySize = 500;

/** What readline shows. Typed text is hidden while a command runs, because it would tear the command's card. */
export class Echo extends Writable {
  isShown = false;

  get columns(): number {
    return terminal().columns;
  }

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    if (this.isShown) process.stdout.write(chunk);
    done();
  }
}

/** A prompt and the command that it runs. */
interface Session {
  readonly options: PromptOptions;
  readonly reader: Interface;
  readonly echo: Echo;
  /** Of the current command: aborted by Ctrl-C. */
  interrupt: AbortController | null;
}

/** Opens a prompt on the terminal of this process. */
export async function openPrompt(options: PromptOptions): Promise<Prompt> {
  const echo = new Echo();
  const reader = createInterface({
    input: process.stdin,
    output: echo,
    terminal: process.stdin.isTTY && process.stdout.isTTY,
    prompt: "nonet> ",
    history: await readHistory(options.history),
    historySize,
    completer: async (line: string): Promise<[string[], string]> => [await completions(options, line), line],
  });
  process.stdout.on("resize", () => echo.emit("resize"));
  const session: Session = { options, reader, echo, interrupt: null };
  let isOpen = true;
  reader.once("close", () => (isOpen = false));
  // A terminal that was closed is an input that has ended, also where no signal says so, as below `su`.
  const closeOnce = () => {
    if (!isOpen) return;
    // Closing resets the terminal, which is the next error.
    isOpen = false;
    reader.close();
  };
  for (const stream of [reader, process.stdin, process.stdout]) stream.on("error", closeOnce);
  /** Lines that were typed and not run yet. */
  let typed = 0;
  reader.on("line", () => (typed += 1));
  const lines = reader[Symbol.asyncIterator]();
  const stopProcess = () => {
    reader.close();
    process.kill(process.pid, "SIGINT");
  };
  reader.on("SIGINT", stopProcess);
  return {
    close: () => reader.close(),
    async run() {
      reader.off("SIGINT", stopProcess);
      reader.on("SIGINT", () => onInterrupt(session));
      const notices = createNoticePrinter(reader);
      const stop = await followNotices(options.socket, consoleUserOf(options), notices.show);
      for (;;) {
        const isEarly = typed > 0;
        if (isOpen && !isEarly) {
          echo.isShown = true;
          reader.prompt(true);
        }
        const line = await lines.next().catch(() => ({ done: true }) as const);
        const text = line.done === true ? "exit" : line.value.trim();
        if (text === "exit" || text === "quit") break;
        typed -= 1;
        if (isEarly) terminal().write(`${reader.getPrompt()}${text}\n`);
        if (text === "") continue;
        echo.isShown = false;
        // The words of a program may hold a password.
        if (listProgramStarts(text).length === 0 && !text.includes("secret="))
          await appendFile(options.history, `${text}\n`, { mode: 0o600 });
        await notices.holdDuring(() => runCommand(session, text));
      }
      stop();
      reader.close();
    },
  };
}

/** Ctrl-C leaves the command that runs, else clears the line, else ends the prompt. */
function onInterrupt({ reader, interrupt }: Session): void {
  if (interrupt !== null) return interrupt.abort();
  if (reader.line === "") return reader.close();
  reader.write(null, { ctrl: true, name: "e" });
  reader.write(null, { ctrl: true, name: "u" });
}

/** Prints notices above the prompt; those that arrive during a command are printed after it. */
function createNoticePrinter(reader: Interface) {
  let held: string[] | undefined;
  const print = (line: string) => terminal().write(`\r\u001B[K» ${toTerminalText(line)}\n`);
  return {
    show: (line: string) => {
      if (held !== undefined) return void held.push(line);
      print(line);
      reader.prompt(true);
    },
    holdDuring: async (work: () => Promise<void>) => {
      held = [];
      await work();
      held.forEach(print);
      held = undefined;
    },
  };
}

async function runCommand(session: Session, text: string): Promise<void> {
  const { socket } = session.options;
  const screen = terminal();
  const live = liveCard(screen);
  const { signal } = (session.interrupt = new AbortController());
  let latest: PlainCard | undefined;
  let problem = "";
  const onProgress: ProgressHandler = {
    card: (card) => live.show((latest = card)),
    ask: (card, closed) => askQuestion(session, live, card, { problem, signal: AbortSignal.any([closed, signal]) }),
    explain: (failure) => (problem = `${describeFailure(failure)} `),
  };
  try {
    const { card } = await submit(socket, text, consoleUserOf(session.options), onProgress, signal);
    live.end(card);
  } catch (error) {
    live.end(null);
    const message = signal.aborted ? describeLeftRun(latest) : `✗ ${describeFailure(toFailure(error))}`;
    const lines = message.split("\n").flatMap((line) => wrap(line, screen.columns - 2));
    screen.write(`${lines.join("\n  ")}\n`);
  } finally {
    session.interrupt = null;
  }
}

/** What becomes of a run that nobody follows any more. */
export function describeLeftRun(card: PlainCard | undefined): string {
  const run = card?.facts.find(([name]) => name === "run")?.[1];
  if (run === undefined) return "You left this command.";
  const id = shortId(run);
  return `${card?.question ? "The plan stays open" : "The run continues"}: /runs show ${id} returns to it, /runs cancel ${id} cancels it.`;
}

/** Returns the typed answer, or `null` when the question was answered elsewhere or left. */
async function askQuestion(
  { reader, echo, interrupt }: Session,
  live: LiveCard,
  { question }: PlainCard,
  { problem, signal }: { readonly problem: string; readonly signal: AbortSignal },
): Promise<string | null> {
  if (question === null) return null;
  const screen = terminal();
  const text = `  ${problem}Type ${question.approveWith} to approve, or no to refuse: `;
  const rows = () => reader.getCursorPos().rows;
  // The reader is aborted next. It moves to the end of the typed text and ends the line, which must be empty by then.
  const clearPrompt = () => {
    if (screen.isTTY) reader.write(null, { ctrl: true, name: "e" });
    screen.write(screen.isTTY ? eraseLines(rows()) : "\n");
    live.dropPrompt(1);
  };
  signal.addEventListener("abort", clearPrompt);
  live.keepPrompt({ rows, redraw: () => reader.prompt(true) });
  echo.isShown = true;
  try {
    const answer = await reader.question(text, { signal });
    live.dropPrompt(Math.floor(displayWidth(text + answer) / screen.columns) + 1);
    return answer.trim();
  } catch {
    // Unless somebody else has answered, the input has ended.
    if (!signal.aborted) interrupt?.abort();
    return null;
  } finally {
    echo.isShown = false;
    signal.removeEventListener("abort", clearPrompt);
  }
}

const consoleUserOf = ({ user, login }: PromptOptions): ConsoleUser => ({
  user,
  ...(login === undefined ? {} : { login }),
});

/** Completes a line with the commands the user has access to, up to their first option. */
async function completions(options: PromptOptions, line: string): Promise<string[]> {
  const response = await request(options.socket, { kind: "commands", ...consoleUserOf(options) });
  const usages = response.kind === "commands" ? response.usages : [];
  return usages.map((usage) => `${usage.split(/ [A-Z[]/)[0] ?? usage} `).filter((usage) => usage.startsWith(line));
}

async function readHistory(path: string): Promise<string[]> {
  const text = await readFile(path, "utf8").catch(() => "");
  return text.split("\n").filter(Boolean).toReversed().slice(0, historySize);
}

/** The terminal of this process. */
export function terminal(): Screen {
  const { stdout } = process;
  return {
    isTTY: stdout.isTTY && process.env["NO_COLOR"] === undefined,
    // Terminals without a known size report 0.
    columns: stdout.columns || 120,
    rows: stdout.rows || 40,
    write: (text) => void stdout.write(text),
  };
}
