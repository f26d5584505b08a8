import { findAdvice } from "./advice.ts";
import { maxLabelLength, type SuggestedCommand } from "./action.ts";
import type { Command } from "./command.ts";
import { formatCommand, formatExample } from "./options.ts";
import { guessCommands, type Guess } from "./guess.ts";
import { searchHelp } from "./help-search.ts";
import type { Vocabulary } from "./said-words.ts";
import { cleanWord } from "./words.ts";
import { MistakeError } from "./mistake-error.ts";
import { joinWithOr, toSingleLine } from "../util/format.ts";
import { compose, type Text } from "../util/text.ts";
import { asCommand } from "../util/spans.ts";

/** What answers a mistake. */
export interface MistakeContext extends Vocabulary {
  /** What people type for help: Slack keeps `/help` for itself. */
  readonly helpCommand: string;
}

const code = "unknown_command";

/** Says that there is no such command, with its correction or else with what a search of the help finds. */
export async function unknownCommandError(line: string, context: MistakeContext): Promise<MistakeError> {
  const { commands, names, helpCommand } = context;
  const words = line
    .split(/\s+/)
    .map(cleanWord)
    .filter((word, at) => word !== "" && !(at === 0 && word === "nonet"));
  const [first = "", ...others] = words;
  const further = commands.flatMap(({ name }) => (name.startsWith(`${first} `) ? [name.slice(first.length + 1)] : []));
  const hint =
    further.length > 0 ? `${helpCommand} ${first} explains its commands.` : `${helpCommand} lists all commands.`;
  const problem = `There is no command /${toSingleLine(words.slice(0, 2).join(" "), 60)}.`;

  const advice = findAdvice(line);
  const guesses = advice === undefined ? guessCommands(line, context) : [];
  if (guesses.length > 0) {
    const message = compose`${problem} ${describeGuesses(guesses)}`;
    return new MistakeError({ code, message, hint, next: suggestGuesses(guesses, context) });
  }
  if (further.length > 0 && others.every((word) => names.has(word))) {
    const message = `/${first} needs one more word: ${joinWithOr(further)}.`;
    return new MistakeError({ code, message, hint, next: suggestHelp({ name: first }, context) });
  }
  const isSentence = words.length > 2 && further.length === 0;
  const message = `${isSentence ? "There is no command like that." : problem} ${advice ?? ""}`.trim();
  // Where it is known that no command does it, all that a search finds would mislead.
  const found = advice === undefined ? await searchHelp(line, context) : [];
  if (found.length === 0) return new MistakeError({ code, message, hint, next: [] });
  const rows = found.map(({ name, summary }) => [name === "help" ? helpCommand : `/${name}`, summary]);
  return new MistakeError({
    code,
    message: `${message} A search of the help finds:`,
    hint: rows.map((row) => `\n${row.join(": ")}.`).join(""),
    table: { columns: ["command", "does"], rows },
    next: found.flatMap((command) => suggestHelp(command, context)),
  });
}

/** `Did you mean /cluster status prod?`, with an example where options are missing; empty for no guess. */
export function describeGuesses(guesses: readonly Guess[]): Text {
  const [first, ...others] = guesses;
  if (first === undefined) return "";
  const lines = guesses.map(({ command, options, isComplete }) => formatCommand(command, isComplete ? options : {}));
  const needsExample = !first.isComplete && others.length === 0;
  const example = needsExample ? compose` For example: ${asCommand(formatExample(first.command, first.options))}.` : "";
  return compose`Did you mean ${joinWithOr(lines.map(asCommand))}?${example}`;
}

/** A button for each guess. It explains the command instead of running it if that is incomplete, or deletes data. */
export const suggestGuesses = (guesses: readonly Guess[], vocabulary: Vocabulary): SuggestedCommand[] =>
  guesses.flatMap(({ command, options, isComplete }) =>
    isComplete && command.playbook?.risk !== "dataloss"
      ? [suggestLine(formatCommand(command, options))]
      : suggestHelp(command, vocabulary),
  );

/** The button that explains a command; none for somebody without `/help`. */
export const suggestHelp = ({ name }: Pick<Command, "name">, { commands }: Vocabulary): SuggestedCommand[] =>
  commands.some((each) => each.name === "help") ? [{ command: `/help ${name}`, label: `How to use /${name}` }] : [];

/** A button that says which command it runs. */
const suggestLine = (command: string): SuggestedCommand => ({
  command,
  label: command.length <= maxLabelLength ? command : `${command.slice(0, maxLabelLength - 1)}…`,
});
