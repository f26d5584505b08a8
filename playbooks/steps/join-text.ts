import { joinText, type Text, type TextLike } from "#core/util/text.ts";

/** A falsy value that is left out: `isNew && "It is new."`. */
type Absent = false | null | undefined;

/** Lists the parts that are not empty. */
export const listSentences = <T extends readonly (Text | Absent)[]>(...parts: T): TextLike<T[number]>[] =>
  parts.filter(Boolean) as TextLike<T[number]>[];

/** Joins the parts that are not empty into one paragraph. */
export const joinSentences = <T extends readonly (Text | Absent)[]>(...parts: T): TextLike<T[number]> =>
  joinText<T[number]>(parts);

/** Joins the parts that are not empty, one on each line. */
export const joinLines = (...parts: readonly (string | Absent)[]): string => parts.filter(Boolean).join("\n");
