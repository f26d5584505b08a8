import { pluralize } from "#core/util/format.ts";
import { plainText } from "#core/util/text.ts";
import type { TextMessage } from "#core/run/notifier.ts";
import { textFile, type ChatFile } from "./files.ts";
import { fitLinesWithOverflow } from "./fit-lines.ts";
import { sanitizeText, sanitizeLine, type MeasureText } from "./text.ts";

/** A text message as sanitized lines that fit the platform's limit. */
export interface FormattedText {
  readonly lines: readonly string[];
  /** The complete text, for messages with the tone `file` or `diff`. */
  readonly file: ChatFile | null;
}

/** Formats a message for a limited length; of a file it shows the last lines. */
export function formatText({ text, tone }: TextMessage, most: number, size: MeasureText): FormattedText {
  if (tone === "diff") return { lines: ["The full diff"], file: textFile(sanitizeText(text), "changes.diff") };
  const lines = text.trimEnd().split(/\r\n?|\n/);
  const isFile = tone === "file";
  const shown = fitLinesWithOverflow(
    isFile ? lines.toReversed() : lines,
    (line) => ({ strong: "", plain: sanitizeLine(line, Math.floor(most / 3)) }),
    { most: isFile ? most / 3 : most, size: ({ plain }) => size(plainText(plain)) + 1 },
    (left) => `… ${pluralize(left, "more line")} ${isFile ? "above" : "below"}`,
  ).map(({ plain }) => plainText(plain));
  return { lines: isFile ? shown.toReversed() : shown, file: isFile ? textFile(sanitizeText(text)) : null };
}

/** Whether a message only adds details, which notify nobody and stay out of the channel where there is no thread. */
export const isDetail = ({ tone }: TextMessage): boolean => tone === "log" || tone === "timeline";
