import type { TextLine } from "#render/message/checklist.ts";
import { measureProse, type MeasureProse } from "#render/message/text.ts";
import { escapeMarkdown, escapedLength } from "./markdown.ts";
import { listParts, type Span } from "#core/util/text.ts";

/** The length of a text after `formatProse`, or a little more: the markup of a time is at most 10 characters longer than its text. */
export const proseLength: MeasureProse = measureProse(escapedLength, 10);

/** A line as Discord's Markdown. Only its spans become markup. */
export function formatProse({ strong, plain }: TextLine): string {
  const heading = listParts(strong)
    .map((part) => formatPart(part, true))
    .join("")
    .trim();
  const rest = listParts(plain).map((part) => formatPart(part, false));
  return `${heading === "" ? "" : `**${heading}**`}${rest.join("")}`;
}

function formatPart(part: string | Span, isBold: boolean): string {
  if (typeof part === "string") return escapeMarkdown(part);
  // Discord shows a timestamp in each reader's own time zone.
  if (part.kind === "time") {
    const [withDate, withoutDate] = part.hasSeconds ? ["S", "T"] : ["f", "t"];
    return `<t:${Math.floor(part.at / 1000)}:${part.hasDate ? withDate : withoutDate}>`;
  }
  if (part.kind === "name") return isBold ? escapeMarkdown(part.text) : `**${escapeMarkdown(part.text)}**`;
  // Nothing can be escaped inside code, so a command with a character that could end it or act as markup stays ordinary text.
  return /[`\\<@*]/.test(part.text) ? escapeMarkdown(part.text) : `\`${part.text}\``;
}
