/** Reads what is typed for a list of a site: a whole list, or additions and removals. */
import { attempt } from "../util/attempt.ts";
import { nameSome } from "../util/format.ts";
import { identifyEntry, type EntrySyntax } from "./site-entries.ts";
import {
  badEntry,
  formatArguments,
  isKeyword,
  noEntries,
  parseArguments,
  quoteText,
  splitEntries,
  toPlainText,
} from "./site-entry-text.ts";

interface TypedEntry {
  readonly sign: "+" | "-" | null;
  readonly text: string;
}

/** Chats turn a hyphen into a dash. */
function readSign(typed: string): TypedEntry {
  const [, sign, text = typed] = /^([-+–—−]) *(.*)$/s.exec(typed) ?? [];
  return { sign: sign === undefined ? null : sign === "+" ? "+" : "-", text };
}

/** Among words, a sign holds up to the next sign or semicolon: `+a.example,b.example` adds both. */
function splitWordEntries(entry: string): TypedEntry[] {
  let sign: TypedEntry["sign"] = null;
  const typed = entry.replaceAll(/(?<=^|[ ,])([-+–—−]) +/g, "$1").split(/[ ,]+/);
  return typed
    .filter((word) => word !== "")
    .map(readSign)
    .map((word) => ({ ...word, sign: (sign = word.sign ?? sign) }));
}

/** An entry that is typed as it is shown stays exactly what it is, although its text may not tell a number from a string. */
const parseEntry = (syntax: EntrySyntax, text: string, present: readonly unknown[]): unknown =>
  present.find((entry) => toPlainText(syntax.format(entry)) === text) ?? syntax.parse(text, present);

/** The list after an edit. */
export interface EditedList {
  readonly entries: readonly unknown[];
  /** Whether it was typed as a whole, and does not begin with `none`. */
  readonly isRetyped: boolean;
}

/** Applies typed text to a list. The entries are not validated. @throws OpsError `bad_site` */
export function editList(syntax: EntrySyntax, present: readonly unknown[], text: string): EditedList {
  const parts = splitEntries(text);
  const isCleared = isKeyword(parts[0], noEntries);
  const typed = parts.slice(isCleared ? 1 : 0).flatMap(syntax.isWord === true ? splitWordEntries : readSign);
  if (typed.every(({ sign }) => sign === null)) {
    const entries = typed.map((entry) => parseEntry(syntax, entry.text, present));
    return { entries: syntax.isWord === true ? [...new Set(entries)] : entries, isRetyped: !isCleared };
  }
  if (typed.some((entry) => entry.sign === null || entry.text === "")) {
    throw badEntry(
      "some entries have + or - before them, and others are empty or have no sign",
      "Put + or - before every entry to add or remove it, or use no signs to replace the whole list.",
    );
  }

  let entries = isCleared ? [] : present;
  for (const entry of typed) entries = (entry.sign === "+" ? addEntry : removeEntry)(syntax, entries, entry.text);
  return { entries, isRetyped: false };
}

function addEntry(syntax: EntrySyntax, present: readonly unknown[], text: string): unknown[] {
  const added = parseEntry(syntax, text, present);
  const at = present.findIndex((entry) => identifyEntry(syntax, entry) === identifyEntry(syntax, added));
  return at === -1 ? [...present, added] : present.with(at, added);
}

/** Removes each entry that has this text or this name. */
function removeEntry(syntax: EntrySyntax, present: readonly unknown[], text: string): unknown[] {
  const spellings = [
    text,
    attempt(() => formatArguments(parseArguments(text))),
    attempt(() => syntax.format(syntax.parse(text, present))),
  ];
  const nameEntry = (entry: unknown) => syntax.name?.(entry) ?? syntax.format(entry);
  const isMeant = (entry: unknown) =>
    [toPlainText(syntax.format(entry)), nameEntry(entry)].some((each) => spellings.includes(each));
  if (present.some(isMeant)) return present.filter((entry) => !isMeant(entry));

  const names = [...new Set(present.map((entry) => quoteText(nameEntry(entry))))];
  throw badEntry(
    `${quoteText(text)} cannot be removed, because it is not in the list`,
    `${names.length === 0 ? "The list is empty." : `The list has ${nameSome(names)}.`} If an earlier removal has not reached all nodes, /site change without options completes it.`,
  );
}
