import type { z } from "zod";
import { cleanWord, maxWordLength, removeInvisible } from "./words.ts";
import type { Command } from "./command.ts";
import { OpsError } from "../util/errors.ts";
import { endSentence, joinWithAnd, joinWithOr, toSingleLine } from "../util/format.ts";
import {
  endsWithDuration,
  exampleValueOf,
  freeText,
  isListable,
  optionsOf,
  takesSeveralEntries,
  takesSeveralWords,
  unwrapOptional,
  type Option,
} from "./option.ts";
import { isProgramLine, normalizeProgramLine } from "./program-line.ts";
import { findProgramLine, findProgramOption, ProgramLine, SecretText } from "./program-option.ts";

/** Options as text, by name. */
export type OptionValues = Readonly<Record<string, string>>;

/** `/inspect logs [cluster] NODE [unit]`: what may be left out is in brackets; `REASON…` takes the rest of the line. */
export function usage(command: Command): string {
  const declared = optionsOf(command).toSorted((a, b) => Number(a.about === "program") - Number(b.about === "program"));
  const options = declared.map(({ name, required, choices, about }) => {
    if (about === "secret") return `[${name}=VALUE]`;
    if (isKeyword(name, name) && choices !== null) return `[to ${choices.join("|")}]`;
    if (name === "for" && endsWithDuration(command.input)) return "[for DURATION]";
    const schema = command.input.shape[name];
    const takesRest = about === "prose" || about === "program";
    const more = takesRest || (schema !== undefined && takesSeveralWords(schema)) ? "…" : "";
    return required ? `${name.toUpperCase()}${more}` : `[${name}${more}]`;
  });
  return [`/${command.name}`, ...options].join(" ");
}

/** Whether a word only names the next option, as in `to lb2` and `since 10:00`. */
export const isKeyword = (word: string, next: string | undefined): boolean =>
  ["to", "since"].includes(word) && word === next;

/** Why a command cannot be used as it was typed. */
export const inputError = (command: Command, message: string): OpsError =>
  new OpsError({ code: "bad_input", message, hint: `Usage: ${usage(command)}` });

/** Whether an option takes a word, as it was typed or cleaned. */
export const acceptsWord = (command: Command, option: string, word: string): boolean =>
  acceptedWord(command, option, word) !== undefined;

/** Prose, a program's words and a secret are never cleaned. */
function isVerbatim(schema: z.ZodType, value: string): boolean {
  const declared = unwrapOptional(schema);
  return declared === freeText || declared === SecretText || (declared === ProgramLine && isProgramLine(value));
}

/** Prose and long texts are taken as they are or not at all: cleaning would shorten them and lower their case. */
function acceptedWord({ input }: Command, option: string, word: string): string | undefined {
  const schema = input.shape[option];
  if (schema === undefined) return undefined;
  const isWord = !isVerbatim(schema, word) && word.length <= maxWordLength;
  return (isWord ? [word, cleanWord(word)] : [word]).find((each) => schema.safeParse(each).success);
}

/** Leaves out the lines that are empty or comments, as in a crontab or php.ini. */
const joinLines = (text: string): string =>
  text
    .replaceAll("\t", " ")
    .split(/[\r\n]+/)
    .filter((line) => !/^\s*(?:[#;]|$)/.test(line))
    .join("; ");

/**
 * Options as the command takes them: by their names of today, without empty ones, and with words as they are meant: without
 * characters that nobody sees. Of prose, `freeText` says where one stands.
 * @throws OpsError `bad_input` on an option that does not exist.
 */
export function normalizeOptions(command: Command, values: OptionValues): OptionValues {
  const { shape } = command.input;
  const visible = Object.entries(values).map(([typed, value]) => {
    const schema = shape[typed];
    if (schema === ProgramLine && isProgramLine(value)) return [typed, normalizeProgramLine(value)] as const;
    if (schema !== undefined && isVerbatim(schema, value)) return [typed, value] as const;
    return [
      typed,
      removeInvisible(schema !== undefined && takesSeveralEntries(schema) ? joinLines(value) : value),
    ] as const;
  });
  const filled = visible.filter(([, value]) => value !== "");
  return Object.fromEntries(
    filled.map(([option, value]) => {
      if (!Object.hasOwn(shape, option)) throw inputError(command, `There is no option “${option}”.`);
      return [option, acceptedWord(command, option, value) ?? value];
    }),
  );
}

/** What is wrong with options, by name and in words for people. */
export function findOptionProblems(command: Command, values: OptionValues): Record<string, string> {
  const options = new Map(optionsOf(command).map((option) => [option.name, option]));
  // The words of zod itself are for programmers; those of a schema stay.
  const issues = command.input.safeParse(values, { error: () => "" }).error?.issues ?? [];
  return Object.fromEntries(
    issues.map(({ path: [name], message }) => {
      const option = options.get(String(name));
      const value = values[String(name)];
      if (option === undefined) return ["", message || "These options cannot be combined."];
      if (value === undefined) return [option.name, `${option.name} is missing: ${describeValue(option)}.`];
      if (message !== "") return [option.name, `${option.name}: ${message}.`];
      if (option.maxLength !== null && value.length > option.maxLength) {
        const [given, limit] = [value.length, option.maxLength].map((count) => count.toLocaleString("en-US"));
        return [option.name, `${option.name} has ${given} characters, and can have at most ${limit}.`];
      }
      return [option.name, describeWrongValue(option, value)];
    }),
  );
}

/** The description of a text option can be any phrase, so it stands apart from the sentence. */
function describeWrongValue(option: Option, value: string): string {
  const typed = `“${toSingleLine(value, 40)}”`;
  if (option.kind === "text" && option.choices === null)
    return `${option.name} cannot be ${typed}. ${endSentence(`Expected: ${option.description}`)}`;
  return `${option.name} must be ${describeValue(option)}, not ${typed}.`;
}

/** `a number from 2 to 9`, `“db” or “web”`, `name of a node, such as db1`. */
function describeValue({ kind, choices, min, max, description }: Option): string {
  if (choices !== null) return joinWithOr(choices.map((choice) => `“${choice}”`));
  if (kind === "boolean") return "true or false";
  if (kind === "text") return description;
  const bounds = [min === null ? "" : ` from ${min}`, max === null ? "" : ` to ${max}`];
  return `a number${bounds.join("")}`;
}

/** The input of a command. @throws OpsError `bad_input` with all problems. */
export function validateOptions(command: Command, values: OptionValues): object {
  const parsed = command.input.safeParse(values);
  if (parsed.success) return parsed.data;
  const problems = findOptionProblems(command, values);
  const missing = optionsOf(command).filter(({ name }) => name in problems && values[name] === undefined);
  const wrong = Object.entries(problems).filter(([name]) => missing.every((option) => option.name !== name));
  // An example with a wrong value in it would be none.
  const example = formatExample(
    command,
    Object.fromEntries(Object.entries(values).filter(([name]) => !(name in problems))),
  );
  const sentences = wrong.map(([, problem]) => problem);
  throw new OpsError({
    code: "bad_input",
    message: sentences.join(" ") || `/${command.name} is incomplete.`,
    hint: missing.length === 0 ? `Usage: ${usage(command)}` : `Add ${joinWithAnd(missing.map(nameOption))}: ${example}`,
    fields: Object.entries(problems).map(([name, problem]) => ({ name, problem })),
  });
}

/** For options whose names are no nouns. */
const optionNouns = new Map([
  ["about", "the alerts"],
  ["for", "a duration"],
  ["from", "a source"],
  ["to", "a destination"],
]);

/** `a reason`, `an id`. */
export const nameOption = ({ name }: Option): string =>
  optionNouns.get(name) ?? `${/^[aeio]/.test(name) ? "an" : "a"} ${name}`;

/**
 * The command with these options, and examples for the required others. Names are never made up, because people copy the
 * line: `/node reboot NODE`.
 */
export function formatExample(command: Command, values: OptionValues): string {
  const options = optionsOf(command);
  const examples = options
    .filter(({ required }) => required)
    .map((option) => {
      const { name } = option;
      const example = isListable(option) ? name : exampleValueOf(option);
      return [name, example === name ? name.toUpperCase() : example] as const;
    });
  const all: OptionValues = { ...Object.fromEntries(examples), ...values };
  // A cluster that is left out changes the place of no other option.
  const leftOut = options.find(({ name, about }) => about === "cluster" && !(name in all))?.name;
  const shape = Object.fromEntries(Object.entries(command.input.shape).filter(([name]) => name !== leftOut));
  return formatCommand({ name: command.name, input: { shape } }, all);
}

/** The command as one would type it: `/failover db prod to=db2`. */
export function formatCommand(
  { name, input }: { readonly name: string; readonly input: Pick<Command["input"], "shape"> },
  values: OptionValues,
): string {
  const program = findProgramLine({ input }, values) === undefined ? undefined : findProgramOption({ input });
  // A program takes the rest of the line, so it goes last.
  const ending: string[] = [];
  let isInOrder = true;
  const words = Object.entries(input.shape).flatMap(([option, schema]) => {
    const value = values[option];
    isInOrder &&= value !== undefined && unwrapOptional(schema) !== SecretText && !takesSeveralEntries(schema);
    if (value === undefined) return [];
    if (option === program) {
      ending.push(isInOrder ? value : `${option}=${value}`);
      isInOrder = false;
      return [];
    }
    if (isInOrder && option === "for" && endsWithDuration(input) && /^[\w ]+$/.test(value)) return `for ${value}`;
    const plain = takesSeveralWords(schema) ? /^[^"'\\=]+$/ : /^[^\s"'\\=]+$/;
    const isPlain = unwrapOptional(schema) === freeText || plain.test(value);
    return `${isInOrder ? "" : `${option}=`}${isPlain ? value : JSON.stringify(value)}`;
  });
  return [`/${name}`, ...words, ...ending].join(" ");
}
