import {
  compose,
  plainText,
  sliceText,
  mapText,
  listParts,
  fromParts,
  type Text,
  type TextLike,
  type Span,
} from "#core/util/text.ts";

const segmenter = new Intl.Segmenter("en", { granularity: "grapheme" });

/**
 * Terminal control sequences: CSI, and OSC, DCS, SOS, PM and APC up to their terminator. Unterminated ones do not match, or
 * they would hide the text after them.
 */
const sequences =
  // oxlint-disable-next-line no-control-regex -- these are control sequences
  /(?:\u001b\[|\u009b)[0-?]*[ -/]*[@-~]|(?:\u001b[\]PX^_]|[\u009d\u0090\u0098\u009e\u009f])[^\u0007\u001b\u0090\u0098\u009c-\u009f]*(?:\u0007|\u001b\\|\u009c)/g;

// Invisible characters that join the parts of an emoji are kept: 👩‍🚒 is three characters, ❤️ two.
const glue =
  /(?<=\p{Extended_Pictographic}\p{Emoji_Modifier}?\ufe0f?)\u200d(?=\p{Extended_Pictographic})|(?<=\p{Extended_Pictographic})\ufe0f|(?<=[0-9#*])\ufe0f(?=\u20e3)/u;
const unseen = /[\p{Cc}\p{Cf}\p{Default_Ignorable_Code_Point}\u2028\u2029]/u;
const gluedOrUnseen = new RegExp(`(${glue.source})|(?!\\n)${unseen.source}`, "gu");

// Limits combining marks: more than eight on a letter cover the lines above, and take `normalize` quadratic time.
const tower = /(\p{M}{8})\p{M}+/gu;

/**
 * Makes untrusted text safe to display: removes control sequences, normalizes to NFC, and escapes invisible characters and
 * text direction marks as `\u202e`. Line breaks are kept; a carriage return becomes one, so that it cannot overwrite text.
 * Runs in linear time.
 */
export function sanitizeText(text: string): string {
  return text
    .toWellFormed()
    .replaceAll(sequences, "")
    .replaceAll(/\r\n?/g, "\n")
    .replaceAll("\t", "  ")
    .replaceAll(gluedOrUnseen, (found, glued?: string) => glued ?? escapeCharacter(found))
    .replaceAll(tower, "$1\ufffd")
    .normalize("NFC");
}

function escapeCharacter(character: string): string {
  const code = (character.codePointAt(0) ?? 0).toString(16);
  return code.length > 4 ? `\\u{${code}}` : `\\u${code.padStart(4, "0")}`;
}

/** Measures text as a platform counts it; never less than its UTF-16 units. */
export type MeasureText = (text: string) => number;

/** Measures a text that may have spans, each of which a chat wraps in markup. */
export type MeasureProse = (text: Text) => number;

/** `size` for texts with spans. `spanMarkup` is the most that a chat adds to the plain text of one span. */
export const measureProse =
  (size: MeasureText, spanMarkup: number): MeasureProse =>
  (text) =>
    listParts(text).reduce(
      (sum, part) => sum + (typeof part === "string" ? size(part) : size(part.text) + spanMarkup),
      0,
    );

/** Counts UTF-16 units. */
export const utf16Length: MeasureText = (text) => text.length;

/** Truncates text with an ellipsis, never within a grapheme cluster. */
export function truncate(text: string, most: number, size: MeasureText = utf16Length): string {
  if (text.length <= most && size(text) <= most) return text;
  let kept = "";
  let used = size("…");
  // A little more than fits, so that the last grapheme cluster is complete.
  for (const { segment } of segmenter.segment(text.slice(0, most + 100))) {
    used += size(segment);
    if (used > most) break;
    kept += segment;
  }
  return `${kept}…`;
}

/** `truncate` for a text with spans. A span that does not fit whole is left out: half a time or command would mislead. */
function truncateProse(text: Text, most: number, size: MeasureProse): Text {
  if (typeof text === "string") return truncate(text, most, size);
  if (size(text) <= most) return text;
  const kept: (string | Span)[] = [];
  let left = most;
  for (const part of text.richText) {
    const needed = size(fromParts([part]));
    if (needed + size("…") > left)
      return fromParts([...kept, typeof part === "string" ? truncate(`${part}…`, left, size) : "…"]);
    kept.push(part);
    left -= needed;
  }
  return fromParts(kept);
}

const plainLength: MeasureProse = (text) => plainText(text).length;

/** Sanitizes text into one truncated line of plain text. */
export const sanitizeLine = (text: Text, most: number): string => truncateLine(plainText(text), most).line;

/** Like `sanitizeLine`, but keeps spans, and reports whether text was truncated. Reads only the beginning of very long texts. */
export function truncateLine<T extends Text>(
  text: T,
  most: number,
  size: (text: TextLike<T>) => number = plainLength,
): { readonly line: TextLike<T>; readonly isCut: boolean } {
  // Sanitizing removes control sequences, so text with many colours needs more input than it has output.
  const inputLength = 4 * most + 200;
  const isLong = plainLength(text) > inputLength;
  const sanitized = mapText<Text>(sliceText(text, 0, inputLength), (part) => sanitizeText(part).replaceAll("\n", " "));
  const clean = sliceText(sanitized, 0, plainText(sanitized).trimEnd().length);
  const line = truncateProse(isLong ? compose`${clean}…` : clean, most, size as MeasureProse);
  return { line: line as TextLike<T>, isCut: isLong || line !== clean };
}
