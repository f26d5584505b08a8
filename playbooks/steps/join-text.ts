/** A piece of text, or a falsy value that is left out: `isNew && "It is new."`. */
type TextPart = string | false | null | undefined;

/** Lists the parts that are not empty. */
export const listSentences = (...parts: readonly TextPart[]): string[] => parts.flatMap((part) => part || []);

/** Joins the parts that are not empty into one paragraph. */
export const joinSentences = (...parts: readonly TextPart[]): string => parts.filter(Boolean).join(" ");

/** Joins the parts that are not empty, one on each line. */
export const joinLines = (...parts: readonly TextPart[]): string => parts.filter(Boolean).join("\n");
