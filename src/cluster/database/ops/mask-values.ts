import { toSingleLine } from "../../../core/util/format.ts";

// A query may be cut off in the middle of a text or a comment.
const matchEscapedText = (quote: string) => String.raw`${quote}(?:[^${quote}\\]|\\[^]?)*(?:${quote}|$)`;
const matchPlainText = (quote: string) => `${quote}[^${quote}]*(?:${quote}|$)`;

/** By the session's `sql_mode`: the default, `ANSI_QUOTES`, and `NO_BACKSLASH_ESCAPES`. */
const texts = [
  [matchEscapedText("'"), matchEscapedText('"')],
  [matchEscapedText("'"), matchPlainText('"')],
  [matchPlainText("'"), matchPlainText('"')],
];
/** Whether MariaDB skips or runs a comment that begins with `!` depends on the version in it. */
const blockComments = [String.raw`/\*[^]*?(?:\*/|$)`, String.raw`/\*(?!M?!)[^]*?(?:\*/|$)`];
const lineComment = String.raw`(?:#|--(?=[\x00-\x20\x7f]))[^\n]*`;
const number = String.raw`(?<![\p{L}\p{N}_$])\d[\w.]*`;
const quotedName = "(`[^`]*`)";

/** The ways in which MariaDB may have read a query. Its list of sessions does not say which. */
const readings = texts.flatMap((text) =>
  blockComments.map((comment) => new RegExp([quotedName, ...text, comment, lineComment, number].join("|"), "gu")),
);

/** Replaces with `?` whatever any reading of a query takes for a value or a comment, because that is what visitors have typed. */
export function maskValues(query: string): string {
  const values = readings.flatMap((reading) => [...query.matchAll(reading)].filter(([, name]) => name === undefined));
  let [masked, end] = ["", 0];
  for (const { index, 0: value } of values.toSorted((a, b) => a.index - b.index)) {
    if (index > end || masked === "") masked += `${query.slice(end, index)}?`;
    end = Math.max(end, index + value.length);
  }
  return toSingleLine(`${masked}${query.slice(end)}`.replaceAll(/\s+/g, " "), 400);
}
