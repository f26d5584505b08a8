import { cleanWord, removeInvisible } from "./command-words.ts";
import type { Command } from "./command.ts";
import { OpsError } from "./errors.ts";
import { joinWithOr, toSingleLine } from "./format.ts";
import {
  currentOptionName,
  freeText,
  optionsOf,
  takesSeveralEntries,
  takesSeveralWords,
  unwrapOptional,
  type Option,
} from "./option.ts";

/** Options as text, by name. */
export type OptionValues = Readonly<Record<string, string>>;

/** `/inspect logs [cluster] NODE [unit]`: what may be left out is in brackets; `REASON…` takes the rest of the line. */
export function usage(command: Command): string {
  const options = optionsOf(command).map(({ name, required, choices, about }) => {
    if (isKeyword(name, name) && choices !== null) return `[to ${choices.join("|")}]`;
    const schema = command.input.shape[name];
    const more = about === "prose" || (schema !== undefined && takesSeveralWords(schema)) ? "…" : "";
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

function acceptedWord({ input }: Command, option: string, word: string): string | undefined {
  return [word, cleanWord(word)].find((each) => input.shape[option]?.safeParse(each).success);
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
    const schema = shape[currentOptionName(typed, shape)];
    if (schema !== undefined && unwrapOptional(schema) === freeText) return [typed, value] as const;
    return [
      typed,
      removeInvisible(schema !== undefined && takesSeveralEntries(schema) ? joinLines(value) : value),
    ] as const;
  });
  const filled = visible.filter(([, value]) => value !== "");
  return Object.fromEntries(
    filled.map(([typed, value]) => {
      const option = currentOptionName(typed, shape);
      if (!Object.hasOwn(shape, option)) throw inputError(command, `There is no option “${typed}”.`);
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
      return [option.name, `${option.name} is ${describeValue(option)}, not “${toSingleLine(value, 40)}”.`];
    }),
  );
}

/** `a number from 2 to 9`, `db or web`, `name of a node, such as db1`. */
function describeValue({ kind, choices, min, max, description }: Option): string {
  if (choices !== null) return joinWithOr(choices);
  if (kind === "boolean") return "true or false";
  if (kind === "text") return description;
  const bounds = [min === null ? "" : ` from ${min}`, max === null ? "" : ` to ${max}`];
  return `a number${bounds.join("")}`;
}

/** The input of a command. @throws OpsError `bad_input` with all problems. */
export function validateOptions(command: Command, values: OptionValues): object {
  const parsed = command.input.safeParse(values);
  if (parsed.success) return parsed.data;
  throw inputError(command, Object.values(findOptionProblems(command, values)).join(" "));
}

/** The command as one would type it: `/failover db prod to=db2`. */
export function formatCommand({ name, input }: Pick<Command, "name" | "input">, values: OptionValues): string {
  let isInOrder = true;
  const words = Object.entries(input.shape).flatMap(([option, schema]) => {
    const value = values[option];
    isInOrder &&= value !== undefined;
    if (value === undefined) return [];
    const plain = takesSeveralWords(schema) ? /^[^"'\\=]+$/ : /^[^\s"'\\=]+$/;
    const isPlain = unwrapOptional(schema) === freeText || plain.test(value);
    return `${isInOrder ? "" : `${option}=`}${isPlain ? value : JSON.stringify(value)}`;
  });
  return [`/${name}`, ...words].join(" ");
}
