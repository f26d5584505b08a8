import { compose, joinText, plainText, type Text, type TextLike } from "./text.ts";

/** `1 node`, `3 nodes`. */
export function pluralize(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}

/** With a full stop, unless it ends already. */
export const endSentence = <T extends Text>(text: T): TextLike<T> =>
  (/[.?!]$/.test(plainText(text)) ? text : compose`${text}.`) as TextLike<T>;

const or = new Intl.ListFormat("en", { type: "disjunction" });
const and = new Intl.ListFormat("en", { type: "conjunction" });

/** `a, b, or c`. */
export const joinWithOr = <T extends Text>(items: readonly T[]): TextLike<T> => formatList(or, items);
/** `a, b, and c`. */
export const joinWithAnd = <T extends Text>(items: readonly T[]): TextLike<T> => formatList(and, items);

function formatList<T extends Text>(format: Intl.ListFormat, items: readonly T[]): TextLike<T> {
  const parts = format.formatToParts(items.map((_, index) => String(index)));
  const texts = parts.map(({ type, value }) => (type === "element" ? items[Number(value)] : value));
  return joinText(texts, "") as TextLike<T>;
}

/** What moves a cursor or colours text (ECMA-48, 5.4), and marks that change the direction of the text around them. */
const terminalControls =
  // eslint-disable-next-line no-control-regex
  /(?:\u{1B}\[|\u{9B})[0-?]*[ -/]*[@-~]|(?![\n\t])\p{Cc}|[\u{61C}\u{200E}\u{200F}\u{202A}-\u{202E}\u{2066}-\u{2069}]/gu;

/** Untrusted text that neither moves a cursor nor changes how other text reads; line ends and tabs stay. */
export const removeControls = (text: string): string => text.replaceAll(terminalControls, "");

/** Untrusted text as one line of limited length, without control characters and text direction marks. */
export const toSingleLine = (text: string, maxLength = 200): string =>
  text
    .replaceAll(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, " ")
    .trim()
    .slice(0, maxLength);

/** `just now`, `3 min ago`, `5 h ago`, `2 days ago`. */
export function formatAgo(milliseconds: number): string {
  const minutes = Math.floor(milliseconds / 60_000);
  if (minutes < 1) return "just now";
  if (minutes < 60) return `${minutes} min ago`;
  if (minutes < 48 * 60) return `${Math.floor(minutes / 60)} h ago`;
  return `${pluralize(Math.floor(minutes / (24 * 60)), "day")} ago`;
}

/** `40 s`, `12 min`, `3 h 5 min`, `2 days 4 h`. */
export function formatDuration(milliseconds: number): string {
  const [seconds, minutes, hours] = [1000, 60_000, 3_600_000].map((unit) => Math.floor(milliseconds / unit)) as [
    number,
    number,
    number,
  ];
  const rest = (count: number, unit: string) => (count === 0 ? "" : ` ${count} ${unit}`);
  if (minutes < 1) return `${seconds} s`;
  if (hours < 1) return `${minutes} min`;
  if (hours < 48) return `${hours} h${rest(minutes % 60, "min")}`;
  return `${pluralize(Math.floor(hours / 24), "day")}${rest(hours % 24, "h")}`;
}

/** `4.2 s`, `3:07`. */
export function formatElapsed(milliseconds: number): string {
  const seconds = Math.max(0, milliseconds) / 1000;
  if (seconds < 60) return `${seconds.toFixed(1)} s`;
  const whole = Math.floor(seconds);
  return `${Math.floor(whole / 60)}:${String(whole % 60).padStart(2, "0")}`;
}

/** Milliseconds since 1970 as `14:05 UTC`. */
export const formatUtcTime = (at: number): string => `${new Date(at).toISOString().slice(11, 16)} UTC`;

/** Milliseconds since 1970 as `2026-01-01 14:05 UTC`. */
export const formatDateTime = (at: number): string =>
  `${new Date(at).toISOString().slice(0, 16).replace("T", " ")} UTC`;

/** `1.7 GB`. */
export function formatSize(bytes: number): string {
  const units = ["B", "kB", "MB", "GB", "TB"];
  const step = Math.min(units.length - 1, Math.floor(Math.log10(Math.max(1, bytes)) / 3));
  return `${(bytes / 1000 ** step).toFixed(step > 2 ? 1 : 0)} ${units[step] ?? ""}`;
}

/** `85 ms`, `1.5 s`. */
export const formatLatency = (milliseconds: number): string =>
  milliseconds < 1000 ? `${Math.round(milliseconds)} ms` : `${(milliseconds / 1000).toFixed(1)} s`;

/** The first few, and how many more there are. */
export const nameSome = (names: readonly string[]): string =>
  names.length <= 3 ? joinWithAnd(names) : `${names.slice(0, 2).join(", ")} and ${names.length - 2} more`;
