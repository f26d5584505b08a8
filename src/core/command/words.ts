import { joinWithOr } from "../util/format.ts";

/** Quotes, marks of code and bold text, and closing punctuation, which people and their apps put around a word. */
const wrapping = /^[\s"'`*_#/(<[{«»\u2018-\u201F]+|[\s"'`*_.,;:!?)>\]}«»。、\u2018-\u201F]+$/gu;
const invisible = /[\p{Cc}\p{Cf}\p{Default_Ignorable_Code_Point}]/gu;

/** The text that a person sees. */
export const removeInvisible = (text: string): string => text.replaceAll(invisible, "");

/** Characters of the longest word that can be a name. */
export const maxWordLength = 200;

/** A typed word as it is meant: `Demo?`, `` `demo` `` and `ｄｅｍｏ` are `demo`. */
export const cleanWord = (word: string): string =>
  removeInvisible(word.slice(0, maxWordLength).normalize("NFKC")).replaceAll(wrapping, "").toLowerCase();

/** The names that were probably meant: one letter in four may be wrong, and two swapped ones count as one. */
export function findNearest(word: string, names: readonly string[]): string[] {
  const typed = word.slice(0, 50);
  const toleranceOf = (name: string) => Math.max(1, Math.floor(name.length / 4));
  const near = names
    .filter((name) => Math.abs(name.length - typed.length) <= toleranceOf(name))
    .map((name) => ({ name, distance: editDistance(typed, name, toleranceOf(name)) }))
    .filter(({ name, distance }) => distance <= toleranceOf(name));
  const least = Math.min(...near.map(({ distance }) => distance));
  return near.filter(({ distance }) => distance === least).map(({ name }) => name);
}

/** `; did you mean staging?`, `; choose prod or staging`, or nothing. */
export function suggestName(typed: string, known: readonly string[]): string {
  const word = typed.toLowerCase();
  const similar = [
    findNearest(word, known),
    known.filter((name) => name.includes(word)),
    known.filter((name) => name.slice(0, 3) === word.slice(0, 3)),
  ].find((names) => names.length > 0 && names.length < 4);
  if (similar !== undefined) return `; did you mean ${joinWithOr(similar)}?`;
  return known.length === 0 || known.length > 12 ? "" : `; choose ${joinWithOr(known)}`;
}

/** Letters to add, remove, replace or swap with their neighbour. It stops counting beyond `limit`. */
function editDistance(a: string, b: string, limit: number): number {
  const rows = [Array.from({ length: b.length + 1 }, (_, column) => column)];
  const at = (row: number, column: number) => rows[row]?.[column] ?? Infinity;
  for (let i = 1; i <= a.length; i += 1) {
    rows.push([i]);
    for (let j = 1; j <= b.length; j += 1) {
      const isSwapped = a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1];
      const change = a[i - 1] === b[j - 1] ? 0 : 1;
      const swapped = isSwapped ? at(i - 2, j - 2) + 1 : Infinity;
      rows[i]?.push(Math.min(at(i - 1, j) + 1, at(i, j - 1) + 1, at(i - 1, j - 1) + change, swapped));
    }
    if (rows[i]?.every((distance) => distance > limit)) return Infinity;
  }
  return at(a.length, b.length);
}
