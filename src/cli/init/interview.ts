import { badUsage, formatCommandLine } from "#core/command/command-line.ts";
import { OpsError } from "#core/util/errors.ts";
import { toSingleLine } from "#core/util/format.ts";
import { wrap } from "#render/terminal.ts";
import { displayWidth, padToWidth } from "#render/text-width.ts";
import type { Terminal } from "./terminal.ts";
import { readText } from "#config/text.ts";

interface Question<T> {
  /** The option that answers it, such as `--region`; for a secret the variable, such as `LINODE_TOKEN`. */
  readonly name: string;
  readonly text: string;
  /** An answer that was given before; otherwise that of the option `name`. */
  readonly given?: string | undefined;
  /** Shown above the question. */
  readonly explanation?: string;
  /** Shown below it, in columns. */
  readonly table?: readonly (readonly string[])[];
  /** What Enter stands for. */
  readonly usual?: string | undefined;
  /** Whether `usual` is taken without asking, as long as it passes the check. */
  readonly isDerived?: boolean;
  /** Returns what the answer means. @throws OpsError that says why it cannot be; the question is then asked again. */
  readonly check: (answer: string) => T | Promise<T>;
  /** What the check has found, in a few words. */
  readonly describe?: (value: T) => string;
}

/** Asks, or takes the answers that were given as options and variables. */
export interface Interview {
  readonly isInteractive: boolean;
  isGiven(option: string): boolean;
  /** @throws OpsError `bad_usage` if nobody can be asked and the answer is missing or wrong. */
  ask<T>(question: Question<T>): Promise<T>;
  /** Shows a text to who is asked. */
  say(text: string): void;
  /** Shows a warning, also where nobody is asked. */
  warn(text: string): void;
}

/** No line is longer, so that paragraphs stay readable on wide terminals. */
const maxWidth = 80;

export function openInterview(
  terminal: Terminal | null,
  given: Readonly<Record<string, string | undefined>>,
): Interview {
  const say = (text: string, indent = "") => {
    if (terminal === null) return;
    const width = Math.min(process.stdout.columns || maxWidth, maxWidth) - indent.length;
    // A line of its own stays in one piece: it is a link.
    for (const line of text.split("\n").flatMap((part) => (part.includes(" ") ? wrap(part, width) : part)))
      console.log(`${line === "" ? "" : indent}${line}`);
  };
  return {
    isInteractive: terminal !== null,
    isGiven: (option) => given[option] !== undefined,
    say: (text) => say(text),
    warn: (text) => (terminal === null ? console.error(`Warning: ${text}`) : say(`! ${text}`, "  ")),
    async ask(question) {
      const { name, check, describe } = question;
      let answer =
        question.given ??
        given[name] ??
        (terminal === null || question.isDerived === true ? question.usual : undefined);
      if (answer === undefined && question.explanation !== undefined) say(question.explanation);
      if (answer === undefined && terminal !== null)
        for (const line of inColumns(question.table ?? [])) console.log(line);
      for (;;) {
        if (answer === undefined && terminal === null) throw missingAnswer(question);
        const text: string = answer ?? (await terminal?.ask(promptOf(question), isSecret(name))) ?? "";
        const chosen = cleanAnswer(text, name) || question.usual;
        answer = undefined;
        try {
          if (chosen === undefined) throw new OpsError({ code: "bad_answer", message: "This needs an answer." });
          const value = await check(chosen);
          if (describe !== undefined) say(`✓ ${toSingleLine(describe(value))}`, "  ");
          return value;
        } catch (error) {
          if (!(error instanceof OpsError)) throw error;
          if (terminal === null) throw wrongAnswer(name, error);
          say(`✗ ${reasonOf(error)}`, "  ");
        }
      }
    },
  };
}

/** An answer without what is pasted with it: invisible characters, quotes, and the name of its variable. */
const cleanAnswer = (text: string, name: string): string =>
  readText(Buffer.from(text))
    .trim()
    .replace(new RegExp(`^(export )?${name} ?[=:] ?`), "")
    .replace(/^(["'`])(.*)\1$/, "$2")
    .replace(/^[“„«‘‚](.*)[”“»’‘]$/, "$1")
    .trim();

function inColumns(rows: readonly (readonly string[])[]): string[] {
  const widths = (rows[0] ?? []).map((_, column) => Math.max(...rows.map((row) => displayWidth(row[column] ?? ""))));
  return rows.map((row) =>
    `  ${row.map((cell, column) => padToWidth(cell, widths[column] ?? 0)).join("  ")}`.trimEnd(),
  );
}

const isSecret = (name: string): boolean => !name.startsWith("--");

function promptOf({ name, text, usual }: Pick<Question<unknown>, "name" | "text" | "usual">): string {
  const note = isSecret(name)
    ? usual === undefined
      ? " (not shown)"
      : " (Enter keeps it)"
    : usual
      ? ` [${usual}]`
      : "";
  return `${text}${note}: `;
}

/** Without the hints for a running bot, which name variables to set and what to restart. */
const reasonOf = ({ code, message, hint }: OpsError): string =>
  toSingleLine(hint === undefined || /unauthorized|cloud_scope/.test(code) ? message : `${message} ${hint}`, 1000);

const missingAnswer = ({ name, text }: Pick<Question<unknown>, "name" | "text" | "usual">): OpsError =>
  new OpsError({
    code: badUsage,
    message: isSecret(name) ? `The variable ${name} is not set (${text}).` : `${name} is missing (${text}).`,
    state: "Nothing was changed.",
    hint: `Without a terminal, you must supply the answers in advance: ${formatCommandLine("init", "--help")} lists them.`,
  });

const wrongAnswer = (name: string, error: OpsError): OpsError =>
  new OpsError({ code: badUsage, message: `${name}: ${reasonOf(error)}`, state: "Nothing was changed.", cause: error });
