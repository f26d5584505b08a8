import { ClusterName } from "./cluster.ts";
import { acceptsWord, inputError, isKeyword, normalizeOptions, type OptionValues } from "./command-options.ts";
import { cleanWord, findNearest } from "./command-words.ts";
import type { Command } from "./command.ts";
import { OpsError } from "./errors.ts";
import { currentOptionName, freeText, optionsOf, takesSeveralWords, unwrapOptional } from "./option.ts";
import { joinWithOr } from "./format.ts";
import { qualifyName } from "./built-in-names.ts";

/**
 * Splits what a person typed into words: blanks separate, quotes group.
 * @throws OpsError `bad_input` on a quote that is not closed.
 */
export function splitWords(text: string): string[] {
  const words: string[] = [];
  for (let next = firstWord(text); next !== undefined; next = firstWord(next.rest)) words.push(next.word);
  return words;
}

/** `undefined` if there is none. @throws OpsError `bad_input` on a quote that is not closed. */
function firstWord(text: string): { readonly word: string; readonly rest: string } | undefined {
  const typed = text.trimStart();
  if (typed === "") return undefined;
  const match = /^((?:--)?[a-zA-Z]+=)?(?:"((?:[^"\\]|\\.)*)"|'([^']*)'|([^\s"']\S*))/s.exec(typed);
  const value = match?.[2]?.replaceAll(/\\(.)/g, "$1") ?? match?.[3] ?? match?.[4];
  const word = value === undefined ? undefined : `${match?.[1] ?? ""}${value}`;
  if (match === null || word === undefined) {
    throw new OpsError({ code: "bad_input", message: "A quote is not closed.", hint: "Close it and try again." });
  }
  return { word, rest: typed.slice(match[0].length) };
}

/** A command, and the text after its name. */
export interface ParsedCommand {
  readonly command: Command;
  readonly rest: string;
}

/**
 * Finds the command in `/cluster build demo`. `/cluster help`, `/cluster build --help` and the like are `/help`.
 * @throws OpsError `unknown_command`, with the nearest name among the `usable` ones.
 */
export function findCommand(
  text: string,
  commands: readonly Command[],
  usable: () => readonly Command[],
): ParsedCommand {
  const words = [...text.matchAll(/\S+/g)].filter(([word]) => cleanWord(word) !== "");
  // In Slack, all commands can follow /nonet; people type that elsewhere, too.
  const [first, second] = words;
  if (cleanWord(first?.[0] ?? "") === "nonet")
    return findCommand(second ? text.slice(second.index) : "help", commands, usable);
  const typed = words.map(([word]) => cleanWord(word));
  const help = commands.find(({ name }) => name === "help");
  if (help !== undefined && asksForHelp(typed, commands)) return { command: help, rest: typed.slice(0, -1).join(" ") };
  const byName = commands.map((command) => ({ command, parts: command.name.split(" ") }));
  const byQualifiedName = commands.map((command) => ({ command, parts: qualifyName(command.name).split(" ") }));
  const [found] = [...byName, ...byQualifiedName]
    .filter(({ parts }) => parts.every((part, at) => part === typed[at]))
    .toSorted((a, b) => b.parts.length - a.parts.length);
  if (found === undefined) throw unknownCommand(typed, usable());
  const last = words[found.parts.length - 1];
  return { command: found.command, rest: last === undefined ? "" : text.slice(last.index + last[0].length) };
}

/** Whether the last word asks for help; after options, only `--help` does. */
function asksForHelp(typed: readonly string[], commands: readonly Command[]): boolean {
  const last = typed.at(-1) ?? "";
  const before = typed.slice(0, -1).join(" ");
  if (last === "--help") return true;
  return ["help", "-h"].includes(last) && commands.some(({ name }) => name === before || name.startsWith(`${before} `));
}

/** A word that changes nothing: `please`, `:fire:`, `!`. */
const politeness = /^(please|pls|thanks|:[\w+-]+:|[^\p{L}\p{N}]+)$/iu;

/**
 * Reads the options that follow the name of a command. Of `clusters`, the existing ones, none needs to be named: then the
 * first word belongs to the next option, unless all words only fit with it as a cluster, which is a mistyped one then.
 * @throws OpsError `bad_input`
 */
export function readOptions(parsed: ParsedCommand, clusters: readonly string[]): OptionValues {
  const [word = ""] = parsed.rest.trimStart().split(/\s/, 1);
  const withWord = [...clusters, cleanWord(word)];
  return readInOrder(parsed, !fitsWith(parsed, clusters) && fitsWith(parsed, withWord) ? withWord : clusters);
}

/** Whether a command can be used as it was typed, if these are the clusters. */
function fitsWith(parsed: ParsedCommand, clusters: readonly string[]): boolean {
  const { command } = parsed;
  const option = Object.entries(command.input.shape).find(([, schema]) => unwrapOptional(schema) === ClusterName)?.[0];
  if (option === undefined) return true;
  try {
    const options = normalizeOptions(command, readInOrder(parsed, clusters));
    const { [option]: cluster = clusters[0] ?? "" } = options;
    return clusters.includes(cluster) && command.input.safeParse({ ...options, [option]: cluster }).success;
  } catch (error) {
    if (error instanceof OpsError) return false;
    throw error;
  }
}

function readInOrder({ command, rest: typed }: ParsedCommand, clusters: readonly string[]): OptionValues {
  const options: Record<string, string> = {};
  const { shape } = command.input;
  const isOpen = (key: string | undefined): key is string =>
    key !== undefined && Object.hasOwn(shape, key) && !(key in options);
  const problem = (message: string) => inputError(command, message);
  let left = typed.trim();
  while (left !== "") {
    const isBegun = Object.keys(options).length > 0;
    const next = findNextOption(command, Object.keys(shape).filter(isOpen), left, clusters, isBegun);
    const spelled = /^(?:--)?([a-z][a-zA-Z]*)=|^--([a-z][a-zA-Z]*)(?:\s+|$)/.exec(left);
    const name = spelled?.[1] ?? spelled?.[2];
    const free = isOpen(name) ? name : next;
    if (free !== undefined && shape[free] !== undefined && unwrapOptional(shape[free]) === freeText) {
      return { ...options, [free]: isOpen(name) ? left.slice(spelled?.[0].length) : left };
    }
    const { word, rest } = firstWord(left) ?? { word: "", rest: "" };
    const named = /^(?:--)?([a-z][a-zA-Z]*)=(.*)$/s.exec(word) ?? /^--([a-z][a-zA-Z]*)$/.exec(word);
    const key = named?.[1] === undefined ? next : currentOptionName(named[1], shape);
    if (named === null && ((isKeyword(cleanWord(word), next) && rest.trim() !== "") || politeness.test(word))) {
      left = rest.trimStart();
      continue;
    }
    if (key === undefined) throw problem(`“${word}” is one word too many.`);
    if (!Object.hasOwn(shape, key)) throw problem(`There is no option “${key}”.`);
    if (key in options) throw problem(`The option “${key}” is given twice.`);
    const value = named === null || named[2] !== undefined ? { word: named?.[2] ?? word, rest } : firstWord(rest);
    if (value === undefined) throw problem(`The option “${key}” needs a value.`);
    const schema = shape[key];
    const whole = schema !== undefined && takesSeveralWords(schema) ? takeWords(command, key, value) : value;
    options[key] = whole.word;
    left = whole.rest.trimStart();
  }
  return options;
}

/** The words of one value, up to what belongs to another option. */
function takeWords(command: Command, key: string, { word, rest }: NonNullable<ReturnType<typeof firstWord>>) {
  const choosing = optionsOf(command).filter(({ choices }) => choices !== null);
  const isOther = (text: string) =>
    /^(?:--)?[a-z][a-zA-Z]*=|^--[a-z]/.test(text) ||
    choosing.some(({ name }) => name !== key && acceptsWord(command, name, text));
  const words = [word];
  let left = rest;
  for (let next = firstWord(left); next !== undefined && !isOther(next.word); next = firstWord(left)) {
    if (!politeness.test(next.word)) words.push(next.word);
    left = next.rest;
  }
  return { word: words.join(" "), rest: left };
}

/**
 * The first open option, or the second if the first is a cluster, the word is none, and the second takes such words. Whoever has given
 * another option has left the cluster out.
 */
function findNextOption(
  command: Command,
  [first, second]: readonly string[],
  left: string,
  clusters: readonly string[],
  isBegun: boolean,
): string | undefined {
  const schema = first === undefined ? undefined : command.input.shape[first];
  if (schema === undefined || second === undefined || unwrapOptional(schema) !== ClusterName) return first;
  const [word = ""] = left.split(/\s/, 1);
  if (clusters.includes(cleanWord(word))) return first;
  if (isBegun) return second;
  // An option that takes any word would take a mistyped cluster.
  const isPicky = !acceptsWord(command, second, "any word?");
  return isKeyword(cleanWord(word), second) || (isPicky && acceptsWord(command, second, word)) ? second : first;
}

/** Says that there is no such command, and which one was probably meant. */
export function unknownCommand(typed: readonly string[], commands: readonly Command[]): OpsError {
  const text = typed.slice(0, 2).join(" ");
  const further = commands.flatMap(({ name }) => (name.startsWith(`${text} `) ? [name.slice(text.length + 1)] : []));
  if (further.length > 0) {
    const message = `/${text} needs one more word: ${joinWithOr(further)}.`;
    return new OpsError({ code: "unknown_command", message, hint: `For example: /${text} ${further[0]}` });
  }
  const names = commands.map(({ name }) => name);
  const [first = ""] = typed;
  const guesses = [
    ...names.filter((name) => name.split(" ").every((part) => typed.includes(part))),
    ...findNearest(text, names),
    ...findNearest(first, names),
    ...names.filter((name) => name.endsWith(` ${first}`)),
  ];
  return new OpsError({
    code: "unknown_command",
    message: `There is no command /${text}.${guesses[0] === undefined ? "" : ` Did you mean /${guesses[0]}?`}`,
    hint: "/help lists all commands.",
  });
}
