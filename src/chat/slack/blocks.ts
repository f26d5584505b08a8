import type {
  ActionsBlock,
  ContextBlock,
  HeaderBlock,
  PlainTextElement,
  RichTextBlock,
  RichTextElement,
  RichTextText,
} from "@slack/types";
import type { CardAction } from "#core/command/action.ts";
import { buttonsOf } from "#render/message/buttons.ts";
import type { TextLine } from "#render/message/checklist.ts";
import { measureProse, type MeasureProse, type MeasureText } from "#render/message/text.ts";
import { compose, plainText, sliceText, listParts, type Text, type Span } from "#core/util/text.ts";

/** Characters of text per block; Slack allows 3,000 in a section. */
const maxBlockText = 2800;

/** Escapes text for fields in which Slack reads mrkdwn. */
export const escapeMrkdwn = (text: string): string =>
  text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");

/** The size of a text in a message: escaped bytes, the largest measure, because Slack does not document what it counts. */
export const slackSize: MeasureText = (text) => Buffer.byteLength(/[&<>]/.test(text) ? escapeMrkdwn(text) : text);

/** The size of prose. A time has its format and its timestamp besides its plain text. */
export const slackProseSize: MeasureProse = measureProse(slackSize, 45);

/** Text without markup; `emoji: false` keeps `:names:` as they are. */
export const plain = (text: string): PlainTextElement => ({ type: "plain_text", text, emoji: false });

export const headerBlock = (text: string): HeaderBlock => ({ type: "header", text: plain(text) });

export const contextBlocks = (texts: readonly string[]): ContextBlock[] => {
  const elements = texts.filter((text) => text !== "").map(plain);
  return elements.length === 0 ? [] : [{ type: "context", elements }];
};

/** Lines of prose as blocks within Slack's limit. */
export function proseBlocks(lines: readonly TextLine[], type: "section" | "quote" = "section"): RichTextBlock[] {
  const size = ({ strong, plain: rest }: TextLine) => plainText(strong).length + plainText(rest).length;
  const short = lines.flatMap((line) =>
    size(line) <= maxBlockText
      ? [line]
      : [
          ...splitText(line.strong).map((strong) => ({ strong, plain: "" })),
          ...splitText(line.plain).map((rest) => ({ strong: "", plain: rest })),
        ],
  );
  return groupLines(short, size).map((group) => ({
    type: "rich_text",
    elements: [{ type: `rich_text_${type}` as const, elements: proseElements(group) }],
  }));
}

/** Monospaced lines as blocks within Slack's limit. Slack highlights them by their `language`. */
export function codeBlocks(lines: readonly string[], language?: "diff"): RichTextBlock[] {
  if (lines.join("").trim() === "") return [];
  return groupLines(lines, (line) => line.length).map((group) => ({
    type: "rich_text",
    elements: [
      { type: "rich_text_preformatted", elements: [richText(group.join("\n") || " ")], ...(language && { language }) },
    ],
  }));
}

/** A block of buttons; none when there are no actions. */
export function actionsBlocks(actions: readonly CardAction[]): ActionsBlock[] {
  const elements = buttonsOf(actions, { most: 25, maxId: 255, maxLabel: 75 }).map(({ id, label, style }) => ({
    type: "button" as const,
    action_id: id,
    text: plain(label),
    ...(style === "plain" ? {} : { style }),
  }));
  return elements.length === 0 ? [] : [{ type: "actions", elements }];
}

function proseElements(lines: readonly TextLine[]): RichTextElement[] {
  const toElements = (text: Text, style?: Style): RichTextElement[] =>
    text === "" ? [] : listParts(text).map((part) => toElement(part, style));
  return lines.flatMap(({ strong, plain: rest, url }, index): RichTextElement[] => [
    ...(url === undefined
      ? toElements(strong, { bold: true })
      : [{ type: "link" as const, url, text: plainText(strong), style: { bold: true } }]),
    ...toElements(index === lines.length - 1 ? rest : compose`${rest}\n`),
  ]);
}

type Style = NonNullable<RichTextText["style"]>;

/** Slack shows a `date` in each reader's own time zone. */
function toElement(part: string | Span, style: Style | undefined): RichTextElement {
  if (typeof part === "string") return { ...richText(part), ...(style && { style }) };
  if (part.kind !== "time")
    return {
      ...richText(part.text),
      style: { ...style, ...(part.kind === "command" ? { code: true } : { bold: true }) },
    };
  const format = `${part.hasDate ? "{date_short_pretty} " : ""}${part.hasSeconds ? "{time_secs}" : "{time}"}`;
  return { type: "date", timestamp: Math.floor(part.at / 1000), format, fallback: part.text, ...(style && { style }) };
}

export const richText = (text: string): RichTextText => ({ type: "text", text });

/** Splits text at the limit of a block, never within a surrogate pair. */
function splitText(text: Text): Text[] {
  if (text === "") return [];
  const end = /[\ud800-\udbff]$/.test(plainText(text).slice(0, maxBlockText)) ? maxBlockText - 1 : maxBlockText;
  return [sliceText(text, 0, end), ...splitText(sliceText(text, end))];
}

/** Groups lines into blocks within the limit; no single line may exceed it. */
function groupLines<T>(lines: readonly T[], size: (line: T) => number): T[][] {
  const groups: T[][] = [];
  let used = Number.POSITIVE_INFINITY;
  for (const line of lines) {
    used += size(line) + 1;
    if (used > maxBlockText) {
      groups.push([]);
      used = size(line) + 1;
    }
    groups.at(-1)?.push(line);
  }
  return groups;
}
