import { textOrNull, type Row } from "./store.ts";
import { plainText, type Text } from "#core/util/text.ts";

/** The values of the columns `text` and `rich_text`. The second is `null` for a text without spans, as in rows of earlier releases. */
export const toTextColumns = (text: Text): readonly [text: string, richText: string | null] => [
  plainText(text),
  typeof text === "string" ? null : JSON.stringify(text),
];

/** The text in those columns; `null` where `text` is. */
export function readTextColumns(row: Row): Text | null {
  const [text, richText] = [textOrNull(row["text"]), textOrNull(row["rich_text"])];
  return text === null || richText === null ? text : (JSON.parse(richText) as Text);
}
