import type { z } from "zod";
import { attempt } from "../util/attempt.ts";
import { removeInvisible } from "./words.ts";
import { OpsError, toFailure } from "../util/errors.ts";
import { joinWithOr } from "../util/format.ts";
import { rewritePrintedTime } from "./printed-time.ts";
import { findZone, zoneAbbreviations } from "../util/time-zone.ts";

/**
 * Where a time lies that names no day or no year: a restore looks back, and a start time ahead. `recent` is the past of what only reads:
 * on a Monday evening it takes `monday 9:00` for today, where a restore asks.
 */
export type Tense = "past" | "recent" | "future";

/** A date that exists; without a year, the nearest such date in its tense is meant. */
export interface SaidDate {
  readonly kind: "date";
  readonly year: number | null;
  readonly month: number;
  readonly day: number;
  /** The day of the week, if it was said as well. 0 is Sunday. */
  readonly weekday: number | null;
}

/** A day as people say it. */
type SaidDay =
  | { readonly kind: "nearest" }
  | { readonly kind: "last night" }
  /** Tomorrow is -1. */
  | { readonly kind: "ago"; readonly days: number }
  /** 0 is Sunday. */
  | { readonly kind: "weekday"; readonly weekday: number; readonly isLast: boolean }
  | SaidDate;

/** A time of day, with what was said of its day and its zone. */
export interface SaidClock {
  readonly kind: "clock";
  readonly tense: Tense;
  readonly day: SaidDay;
  /** Since midnight. */
  readonly seconds: number;
  /** `Europe/Berlin`, `+01:00`, or a key of `zoneAbbreviations`. */
  readonly zone: string | null;
  /** An offset that was said beside the name of a zone. */
  readonly offset: string | null;
}

/** A moment as people say it, before anybody has looked at a clock. */
export type SaidMoment =
  | { readonly kind: "release" }
  /** Days of the calendar, and seconds before that; both are negative for `in 2 hours`. */
  | { readonly kind: "ago"; readonly days: number; readonly seconds: number }
  | SaidClock;

/** The hint of an error that has no better one. */
export const pastExamples =
  "Use a time such as 10:32, yesterday 18:00, monday 9:00, 2 hours ago, 2026-12-21 18:00 or 21.12. 18:00. " +
  "A time zone may follow: UTC, +01:00 or Europe/Berlin.";

export const badTime = (message: string, hint = pastExamples): OpsError =>
  new OpsError({ code: "bad_time", message, state: "Nothing was changed.", hint });

/** What can mean two things, or more. Each reading is written so that it can mean nothing else. */
export const twoReadings = (said: string, ...readings: readonly string[]): OpsError =>
  badTime(`“${said}” is ambiguous.`, `Write ${joinWithOr(readings)}.`);

const weekdays = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"];
const months = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
/** Patterns whose first group is the short name. */
export const weekdayName = `(${weekdays.join("|")})(?:s|nes|rs?|ur)?(?:day)?`;
export const monthName = `(?<month>${months.join("|")})[a-z]*`;
const daySeconds = 86_400;
const unitSeconds: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600, d: daySeconds, w: 7 * daySeconds };
const unit = "(?:s(?:ec(?:ond)?s?)?|m(?:in(?:ute)?s?)?|h(?:(?:ou)?rs?)?|d(?:ays?)?|w(?:eeks?)?)";
/** A pattern for `2h`, `3 days` and `a week`. */
export const amount = `(half an? |an? |\\d+(?:[.,]\\d+)? ?)(${unit})(?=[ \\d]|$)`;
const maxYearsAgo = 50;

/** Hours of the day: when a night ends, and what `tonight` alone means. */
export const morningHour = 6;
const quietHour = 2;

/** Undoes what phones and chats make of a text. */
const normalize = (text: string): string =>
  removeInvisible(text.normalize("NFKC").replaceAll("\t", " "))
    .toLowerCase()
    .replaceAll(/[\u2010-\u2015\u2212]/g, "-")
    .replaceAll(/["'`\u00B4\u2018-\u201F«»]/g, "")
    .replaceAll(/\s+/g, " ")
    .replace(/[ .,;!?]+$/, "")
    .trim();

/** Leaves out fractions of a second, and words that change nothing. */
const simplify = (text: string): string =>
  text
    .replaceAll(/(?<![a-z])([ap])\. ?m\b\.?/g, "$1m")
    .replaceAll(/(:\d\d:\d\d),\d{3,9}(?!\d)/g, "$1")
    .replaceAll(/(:\d\d)\.\d+/g, "$1")
    .replaceAll(/,(?=\s|$)|\b(?:at|on|the|of|oclock)\b/g, " ")
    .replaceAll(/\s+/g, " ")
    .trim();

/**
 * Reads a moment that a person has typed, or pasted from Nonet or a log.
 * @throws OpsError `bad_time`, with both readings of what can mean two things
 */
export function readSaidMoment(typed: string, tense: Tense = "past"): SaidMoment {
  const text = simplify(rewritePrintedTime(normalize(typed)));
  if (/^before (?:last |latest |newest )?(?:release|deploy(?:ment)?)$/.test(text)) return { kind: "release" };
  if (text === "just now") return { kind: "ago", days: 0, seconds: 0 };
  // The “last 30 minutes” of a log begin 30 minutes ago.
  const back = /^(.*\S) ?\bago(?: (.+))?$/.exec(text) ?? /^(?:last|past) (\d.*)$/.exec(text);
  const ahead = tense === "future" ? /^in (.+?)(?: (\d\d?(?::\d\d| ?[ap]m).*))?$/.exec(text) : null;
  const [, amounts, time] = back ?? ahead ?? [];
  if (amounts === undefined || !new RegExp(`^(?:${amount} ?(?:and )?)+$`).test(amounts))
    return readClock(typed, text, tense);
  const { days, seconds } = addAmounts(amounts, typed);
  const sign = back === null ? -1 : 1;
  if (time === undefined) return { kind: "ago", days: sign * days, seconds: sign * seconds };
  const clock = readClock(typed, time, tense);
  if (seconds > 0 || clock.day.kind !== "nearest") throw badTime(`“${typed}” is not a valid time.`);
  return { ...clock, day: { kind: "ago", days: sign * days } };
}

/** Only whole days and weeks are days of the calendar: 24 hours are 24 hours, also when the clocks change. */
function addAmounts(amounts: string, typed: string): { days: number; seconds: number } {
  const sum = { days: 0, seconds: 0 };
  for (const [, count = "", name = ""] of amounts.matchAll(new RegExp(amount, "g"))) {
    const seconds = Math.round(readCount(count.trim(), typed) * (unitSeconds[name.charAt(0)] ?? 0));
    if (/^[dw]/.test(name) && seconds % daySeconds === 0) sum.days += seconds / daySeconds;
    else sum.seconds += seconds;
  }
  if (sum.days + sum.seconds / daySeconds > maxYearsAgo * 365)
    throw badTime(`“${typed}” is more than ${maxYearsAgo} years ${/\bin\b/i.test(typed) ? "ahead" : "ago"}.`);
  return sum;
}

/** Before three digits, a comma or a dot separates thousands in some countries and decimals in others. */
function readCount(count: string, typed: string): number {
  if (count.startsWith("half")) return 0.5;
  if (count.startsWith("a")) return 1;
  const decimal = count.replace(",", ".");
  if (!/^[1-9]\d{0,2}\.\d{3}$/.test(decimal)) return Number(decimal);
  const clearDecimal = decimal.endsWith("0") ? String(Number(decimal)) : `${decimal}0`;
  throw twoReadings(typed, typed.replace(count, decimal.replace(".", "")), typed.replace(count, clearDecimal));
}

/** Takes parts out of a text, until all of it is understood. */
class Words {
  #rest: string;

  constructor(text: string) {
    this.#rest = text;
  }

  take(pattern: RegExp): RegExpExecArray | undefined {
    const found = pattern.exec(this.#rest);
    if (found === null) return undefined;
    const around = [this.#rest.slice(0, found.index), this.#rest.slice(found.index + found[0].length)];
    this.#rest = around.join(" ").replaceAll(/\s+/g, " ").trim();
    return found;
  }

  get rest(): string {
    return this.#rest;
  }
}

function readClock(typed: string, text: string, tense: Tense): SaidClock {
  refuseRange(typed, text);
  const words = new Words(text.replace(/(?<=\d)t(?=\d\d?:|\d\d$)/, " "));
  const { zone, offset } = readZone(words);
  const isTonight = tense === "future" && words.take(/\btonight\b/) !== undefined;
  const { day, seconds } = isTonight ? readTonight(words, typed) : readDayAndTime(words, typed, tense);
  if (words.rest !== "") throw badTime(`“${words.rest}” is not part of a valid time.`);
  return { kind: "clock", tense, day, seconds, zone, offset };
}

function readDayAndTime(words: Words, typed: string, tense: Tense): Pick<SaidClock, "day" | "seconds"> {
  const time = readTime(words, tense);
  const day = readDay(words, typed, tense);
  return { day, seconds: time ?? readHour(words, typed) };
}

/** This evening, or the small hours that come next. `11:30` and `6:30` are neither, unlike `11:30pm` and `06:30`. */
function readTonight(words: Words, typed: string): Pick<SaidClock, "day" | "seconds"> {
  const [, hour, minute] = /^([1-9]\d?)[:.]([0-5]\d)(?::\d\d)?$/.exec(words.rest) ?? [];
  if (Number(hour) >= morningHour && Number(hour) <= 12)
    throw twoReadings(typed, `tonight ${(Number(hour) + 12) % 24}:${minute}`, `at ${hour}:${minute}`);
  const seconds = words.rest === "" ? quietHour * 3600 : (readTime(words, "future") ?? readHour(words, typed));
  return { day: seconds < daySeconds / 2 ? { kind: "nearest" } : { kind: "ago", days: 0 }, seconds };
}

const rangeStart = String.raw`(?<![\d:])(?<start>(?<hour>\d\d?)(?::\d\d(?<second>:\d\d)?(?: ?[ap]m)?| ?[ap]m))`;
const range = new RegExp(String.raw`${rangeStart}(?<gap> ?)-(?<end>\d\d?(?::?\d\d)?)(?= |$)`);

/** `9:00-10:00` is a range, or a time in Hawaii. It counts as an offset only where it is written as programs do. */
function refuseRange(typed: string, text: string): void {
  const { start, hour, second, gap, end } = range.exec(text)?.groups ?? {};
  if (start === undefined || end === undefined) return;
  const isIso = /\dt\d\d:/.test(text);
  const isLogged = second !== undefined && (gap === " " || /\d{4}-\d\d-\d\d /.test(text));
  const endHour = Number(/^\d\d?(?=:|\d\d$|$)/.exec(end)?.[0]);
  const endsBeforeStart = endHour < Number(hour) && (gap === " " || /^\d{4}$/.test(end));
  if (isIso || isLogged || endsBeforeStart) return;
  throw badTime(
    `“${typed}” can be a range, but one time is needed.`,
    `Write ${start} for its beginning, or ${start} UTC-${end} for a time zone.`,
  );
}

function readZone(words: Words): Pick<SaidClock, "zone" | "offset"> {
  // Plans print `(Europe/Berlin, +01:00)` or `(UTC)`, and RFC 9557 has `+01:00[Europe/Berlin]`.
  const bracketed = words.take(
    /[([](?<name>(?!(?:utc|gmt)[+-])[a-z][\w/+-]*)? ?(?<offset>[+-]\d\d:\d\d)?[)\]]/,
  )?.groups;
  const name = bracketed?.["name"] ?? words.take(/(?<= |^)[a-z_]+(?:\/[\w+-]+)+(?= |$)/)?.[0];
  const offset = bracketed?.["offset"] === undefined ? readOffset(words) : checkZone(bracketed["offset"]);
  const abbreviation = name ?? words.take(new RegExp(`\\b(?:${[...zoneAbbreviations.keys()].join("|")})\\b`))?.[0];
  if (abbreviation === undefined) return { zone: offset, offset: null };
  if (!zoneAbbreviations.has(abbreviation)) {
    return { zone: checkZone(abbreviation), offset: offset === "UTC" ? "+00:00" : offset };
  }
  // An offset says which meaning of an abbreviation is meant.
  const meanings = zoneAbbreviations.get(abbreviation) ?? [];
  if (offset === null || meanings.some(([meant]) => meant === offset))
    return { zone: offset ?? abbreviation, offset: null };
  const upperCase = abbreviation.toUpperCase();
  throw twoReadings(`${offset} ${upperCase}`, `only ${offset}`, `only ${upperCase}`);
}

function readOffset(words: Words): string | null {
  const found = words.take(/(?<=\d:\d\d|[ap]m| )(?:(?:utc|gmt) ?)?([+-])(\d\d?)(?::?(\d\d))?(?: utc)?(?= |$)/);
  if (found === undefined) return words.take(/(?<=\d)(?:z|utc)(?= |$)|\b(?:utc|gmt|z)\b/) === undefined ? null : "UTC";
  const [, sign = "", hours = "", minutes = "00"] = found;
  return checkZone(`${sign}${hours.padStart(2, "0")}:${minutes}`);
}

function checkZone(name: string): string {
  const zone = findZone(name);
  if (zone !== undefined) return zone;
  throw badTime(`There is no time zone ${name}.`, "Write UTC, +01:00 or a name such as Europe/Berlin.");
}

/** Seconds since midnight. In the past, `6.30` is a time only with `am` or `pm`, or beside a day; alone, it can be a date. */
function readTime(words: Words, tense: Tense): number | undefined {
  if (tense === "future" && words.take(/\bmidnight\b/)) return 0;
  const hasDay = /\b(?:yesterday|today|last night)\b/.test(words.rest);
  const found =
    words.take(/(?<![\d:.])(\d\d?):(\d\d)(?::(\d\d))?(?: ?([ap]m))?(?![\d:])/) ??
    words.take(/(?<![\d:.])(\d\d?)(?:\.(\d\d))?() ?([ap]m)\b/) ??
    (hasDay || tense === "future" ? words.take(/(?<!\S)(\d\d?)\.(\d\d)(?!\S)/) : undefined);
  if (found === undefined) return words.take(/\bnoon\b/) && 12 * 3600;
  const [said, , , , half] = found;
  const [hour = 0, minute = 0, second = 0] = found.slice(1, 4).map((part: string | undefined) => Number(part ?? 0));
  const isHour = half === undefined ? hour < 24 : hour > 0 && hour <= 12;
  if (!isHour || minute > 59 || second > 59) throw badTime(`${said} is not a valid time of day.`);
  const hourOfDay = half === undefined ? hour : (hour % 12) + (half === "pm" ? 12 : 0);
  return hourOfDay * 3600 + minute * 60 + second;
}

/** What is left of `yesterday 18`. */
function readHour(words: Words, typed: string): number {
  const hour = words.take(/^(\d{1,2})$/)?.[1];
  if (hour !== undefined && Number(hour) > 12 && Number(hour) < 24) return Number(hour) * 3600;
  if (hour !== undefined && Number(hour) > 0 && Number(hour) <= 12) throw twoReadings(typed, `${hour}am`, `${hour}pm`);
  if (/\bmidnight\b/.test(words.rest)) throw twoReadings(typed, "0:00 for its beginning", "23:59:59 for its end");
  if (words.rest !== "") throw badTime(`“${words.rest}” is not a valid time.`);
  if (typed.trim() === "") throw badTime("The time is missing.");
  throw badTime(`“${typed}” is a whole day.`, `Add the time: ${typed} 18:00.`);
}

function readDay(words: Words, typed: string, tense: Tense): SaidDay {
  const next = tense === "future" ? words.take(new RegExp(`\\bnext (${weekdayName})\\b`)) : undefined;
  if (next !== undefined) throw twoReadings(next[0], `${next[1]} for the first one to come`, "a date");
  const ahead = tense === "future" ? words.take(/\b(day after )?tomorrow\b/) : undefined;
  if (ahead !== undefined) return { kind: "ago", days: ahead[1] === undefined ? -1 : -2 };
  if (words.take(/\bday before yesterday\b/)) return { kind: "ago", days: 2 };
  if (words.take(/\byesterday\b/)) return { kind: "ago", days: 1 };
  if (words.take(/\btoday\b/)) return { kind: "ago", days: 0 };
  if (words.take(/\blast night\b/)) return { kind: "last night" };
  const named = words.take(new RegExp(`(last )?\\b${weekdayName}\\b\\.?`));
  const weekday = named === undefined ? null : weekdays.indexOf(named[2] ?? "");
  const date = readDate(words, typed);
  if (date !== undefined) return { ...checkDate(date, typed), weekday };
  return weekday === null ? { kind: "nearest" } : { kind: "weekday", weekday, isLast: named?.[1] !== undefined };
}

/** The digits of `year`, `month` and `day`; the year may be missing. */
type DateDigits = Readonly<Record<string, string | undefined>>;

function readDate(words: Words, typed: string): DateDigits | undefined {
  const digits =
    words.take(/(?<!\d)(?<year>\d{4})([-/.])(?<month>\d{1,2})\2(?<day>\d{1,2})(?!\d)/) ??
    words.take(/(?<!\d)(?<day>\d{1,2})\.(?<month>\d{1,2})\.?(?<year>\d{4}|\d\d)?(?!\d)/);
  if (digits !== undefined) return digits.groups;
  const slashes = words.take(/(?<!\d)(\d{1,2})\/(\d{1,2})(?:\/(\d{4}|\d\d))?(?!\d)/);
  if (slashes !== undefined) return readSlashes(slashes, typed);
  const month = `${monthName}\\.?`;
  const year = "(?: (?<year>\\d{4}))?(?!\\S)";
  const named =
    words.take(new RegExp(`(?<!\\d)(?<day>\\d{1,2})(?:\\.|st|nd|rd|th)? ?${month}${year}`)) ??
    words.take(new RegExp(`\\b${month} ?(?<day>\\d{1,2})(?:st|nd|rd|th)?${year}`));
  return named && { ...named.groups, month: String(months.indexOf(named.groups?.["month"] ?? "") + 1) };
}

function checkDate(digits: DateDigits, typed: string): Omit<SaidDate, "weekday"> {
  const year = digits["year"] === undefined ? null : Number(digits["year"].padStart(4, "20"));
  const month = Number(digits["month"]);
  const day = Number(digits["day"]);
  const leapYear = 2024;
  const { PlainDate } = Temporal;
  if (attempt(() => new PlainDate(year ?? leapYear, month, day)) === undefined)
    throw badTime(`The date in “${typed}” does not exist.`);
  return { kind: "date", year, month, day };
}

/** In some countries the month comes first. */
function readSlashes([, first = "", second = "", year]: readonly (string | undefined)[], typed: string): DateDigits {
  const write = (month: string, day: string) =>
    `${Number(day)} ${months[Number(month) - 1] ?? ""}${year === undefined ? "" : ` ${year.padStart(4, "20")}`}`;
  const isMonth = (digits: string) => Number(digits) >= 1 && Number(digits) <= 12;
  if (isMonth(first) && isMonth(second) && Number(first) !== Number(second))
    throw twoReadings(typed, write(first, second), write(second, first));
  return isMonth(first) ? { year, month: first, day: second } : { year, month: second, day: first };
}

/** A refinement that turns the error of a reader into the problem of an option. */
export function requireReadable(read: (text: string) => unknown) {
  return (text: string, context: z.RefinementCtx<string>): void => {
    try {
      read(text);
    } catch (error) {
      const { message, hint = "" } = toFailure(error);
      context.addIssue({ code: "custom", message: `${message} ${hint}`.replace(/\.$/, "") });
    }
  };
}
