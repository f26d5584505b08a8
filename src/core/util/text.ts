/**
 * Sentences whose times, commands and names keep their type until a chat renders them: each reader then sees a time in their own
 * time zone. Nothing searches a string for these, so a plain string always shows as it is.
 */
import { z } from "zod";
import type { Json } from "./json.ts";

/** A typed part of a sentence. `text` is how it reads where there is no markup: in terminals, logs and JSON. */
const Span = z.discriminatedUnion("kind", [
  // `at` is in milliseconds since 1970.
  z.object({
    kind: z.literal("time"),
    text: z.string(),
    at: z.number(),
    hasDate: z.boolean(),
    hasSeconds: z.boolean(),
  }),
  z.object({ kind: z.enum(["command", "name"]), text: z.string() }),
]);
export type Span = Readonly<z.infer<typeof Span>>;

/** A text with at least one span. As an interface it is no `Json`, so the compiler keeps it out of `--json` and the audit log. */
interface RichText {
  readonly richText: readonly (string | Span)[];
}

/** What people read on a card. It can be stored as JSON. */
export type Text = string | RichText;
export const Text: z.ZodType<Text, Text> = z.union([
  z.string(),
  z.object({ richText: z.array(z.union([z.string(), Span])).readonly() }),
]);

/** The result of a function that returns a string if it is given only strings. */
export type TextLike<T> = [Extract<T, RichText>] extends [never] ? string : Text;

/** The strings and spans of a text, in their order. */
export const listParts = (text: Text): readonly (string | Span)[] =>
  typeof text === "string" ? [text] : text.richText;

const readPart = (part: string | Span): string => (typeof part === "string" ? part : part.text);

/** Joins neighbouring strings, so that masking finds a secret that was written in two pieces. */
export function fromParts(parts: readonly (string | Span)[]): Text {
  const joined: (string | Span)[] = [];
  for (const part of parts) {
    const last = joined.at(-1);
    if (typeof part === "string" && typeof last === "string") joined[joined.length - 1] = last + part;
    else if (readPart(part) !== "") joined.push(part);
  }
  return joined.every((part) => typeof part === "string") ? joined.join("") : { richText: joined };
}

/** A template that keeps spans: compose`Paused until ${asTime(until)}.` */
export const compose = (strings: TemplateStringsArray, ...values: readonly (Text | number)[]): Text =>
  fromParts(
    strings.flatMap((string, index) => {
      const value = values[index] ?? "";
      return [string, ...listParts(typeof value === "number" ? String(value) : value)];
    }),
  );

/** Joins the texts that are not empty. */
export function joinText<T extends Text | false | null | undefined>(texts: readonly T[], separator = " "): TextLike<T> {
  const filled = texts.filter((text): text is T & Text => Boolean(text));
  return fromParts(filled.flatMap((text, index) => [index === 0 ? "" : separator, ...listParts(text)])) as TextLike<T>;
}

/** A text without markup; its times are in UTC. */
export const plainText = (text: Text): string => listParts(text).map(readPart).join("");

/** Like `slice` of the plain text, with positions from 0 on. What is left of a span that is cut becomes a string. */
export function sliceText<T extends Text>(text: T, start: number, end = Infinity): TextLike<T> {
  let position = 0;
  const parts = listParts(text).map((part) => {
    const whole = readPart(part);
    const kept = whole.slice(Math.max(0, start - position), Math.max(0, end - position));
    position += whole.length;
    return kept === whole ? part : kept;
  });
  return fromParts(parts) as TextLike<T>;
}

/** Changes the characters of each string and span. */
export const mapText = <T extends Text>(text: T, change: (characters: string) => string): TextLike<T> =>
  fromParts(
    listParts(text).map((part) => (typeof part === "string" ? change(part) : { ...part, text: change(part.text) })),
  ) as TextLike<T>;

/** `T` with a string in place of each `Text`. */
export type Plain<T> = [Json] extends [T]
  ? T
  : T extends RichText
    ? string
    : T extends object
      ? { [K in keyof T]: Plain<T[K]> }
      : T;

const isRichText = (value: object): value is RichText => "richText" in value && Text.safeParse(value).success;

/** A card, result or other record for readers without markup: every text in it becomes a string. */
export function toPlain<T>(value: T): Plain<T> {
  const visit = (part: unknown): unknown => {
    if (typeof part !== "object" || part === null) return part;
    if (Array.isArray(part)) return part.map(visit);
    if (isRichText(part)) return plainText(part);
    return Object.fromEntries(Object.entries(part).map(([name, inner]) => [name, visit(inner)]));
  };
  return visit(value) as Plain<T>;
}
