import { aliases } from "./aliases.ts";
import type { Command } from "./command.ts";
import { isStopWord } from "./common-words.ts";
import { wordPattern } from "./parser.ts";
import { findSynonyms, isSameWord } from "./synonyms.ts";
import { cleanWord, findNearest } from "./words.ts";

/** The clusters that somebody may know of, each with the names of its sites. */
export type KnownNames = ReadonlyMap<string, readonly string[]>;

/** The commands that somebody may use, and what they can be used on. */
export interface Vocabulary {
  readonly commands: readonly Command[];
  readonly names: KnownNames;
}

/** A word of a line that is no valid command. */
export interface SaidWord {
  /** As it was typed, with its quotes. */
  readonly text: string;
  /** In lower case, and without punctuation around it. */
  readonly word: string;
  /** What it is the name of. */
  readonly kind: "cluster" | "site" | "node" | undefined;
  readonly synonyms: readonly string[];
  /** The words of commands' names that it may be a typo of. A word that Nonet knows is no typo. */
  readonly corrections: readonly string[];
}

/** Shorter words are near too many others. */
const minTypoLength = 4;
/** Enough for any command; what follows can only be prose, and stays one word. */
const maxWords = 40;
/** A word as the parser reads it, or one whose quote is not closed. */
const anyWord = new RegExp(`${wordPattern.source}|\\S+`, "gs");

/** Splits a line into words, and says what each may stand for. */
export function readSaidWords(line: string, { commands, names }: Vocabulary): SaidWord[] {
  const commandNames = [...commands.map(({ name }) => name), ...aliases.keys()];
  const nameWords = [...new Set(commandNames.flatMap((name) => name.split(" ")))];
  const summaryWords = new Set(commands.flatMap(({ summary }) => summary.toLowerCase().split(/\W+/)));
  const isTerm = (word: string) => nameWords.some((each) => isSameWord(each, word)) || findSynonyms(word).length > 0;

  const [first = "", ...others] = splitLine(line);
  return joinPairs([...splitCompound(first, isTerm), ...others], isTerm).map((text) => {
    const word = cleanWord(text).replaceAll(/^--?| /g, "");
    const kind = findKind(word, names);
    const isKnown = kind !== undefined || isTerm(word) || isStopWord(word) || summaryWords.has(word);
    const corrections = isKnown || word.length < minTypoLength ? [] : findNearest(word, nameWords);
    return { text, word, kind, synonyms: kind === undefined ? findSynonyms(word) : [], corrections };
  });
}

function splitLine(line: string): string[] {
  const texts = (line.match(anyWord) ?? []).filter((text, at) => at > 0 || cleanWord(text) !== "nonet");
  return texts.length > maxWords ? [...texts.slice(0, maxWords), texts.slice(maxWords).join(" ")] : texts;
}

/** Makes two words of `/site-list` and `site:list`. */
function splitCompound(text: string, isTerm: (word: string) => boolean): string[] {
  const parts = cleanWord(text).split(/[-_:./]/);
  return parts.length > 1 && parts.every(isTerm) ? parts : [text];
}

/** Makes one word of `roll back` and `load balancer`. */
function joinPairs([text, next, ...rest]: readonly string[], isTerm: (word: string) => boolean): string[] {
  if (text === undefined) return [];
  if (next === undefined) return [text];
  const parts = [text, next].map(cleanWord);
  return parts.every((part) => part.length > 1) && isTerm(parts.join(""))
    ? [`${text} ${next}`, ...joinPairs(rest, isTerm)]
    : [text, ...joinPairs([next, ...rest], isTerm)];
}

function findKind(word: string, names: KnownNames): SaidWord["kind"] {
  if (names.has(word)) return "cluster";
  if ([...names.values()].flat().includes(word)) return "site";
  return /^(lb|web|db|nfs|admin)\d+$/.test(word) ? "node" : undefined;
}

/** Whether it is this word, a synonym or a typo of it. */
export const standsFor = ({ word, synonyms, corrections }: SaidWord, other: string): boolean =>
  isSameWord(word, other) || synonyms.includes(other) || corrections.includes(other);
