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
export const amount = `(an? |\\d+ ?)(${unit})(?=[ \\d]|$)`;
const maxYearsAgo = 50;

/** Hours of the day: when a night ends, and what `tonight` alone means. */
const morningHour = 6;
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
    .replaceAll(/(:\d\d:\d\d),\d{3,9}(?!\d)/g, "$1")
    .replaceAll(/(:\d\d)\.\d+/g, "$1")
    .replaceAll(/,(?=\s|$)|\b(?:at|on|the)\b/g, " ")
    .replaceAll(/\s+/g, " ")
    .trim();

const date = [
  String.raw`(?<year>\d{4})[-/](?<month>\d\d?)[-/](?<day>\d\d?)`,
  String.raw`(?<day>\d\d?)\.(?<month>\d\d?)\.(?<year>\d{4})?`,
  String.raw`(?<day>\d\d?) ${monthName}(?: (?<year>\d{4}))?`,
  String.raw`${monthName} (?<day>\d\d?)(?: (?<year>\d{4}))?`,
].join("|");
const calendarDay = String.raw`(?:(?<weekday>${weekdayName}) )?(?:${date})|(?<last>last )?(?<weekday>${weekdayName})`;
const clock = String.raw`(?<hour>\d\d?)(?=:| ?[ap]m\b)(?::(?<minute>\d\d)(?::(?<second>\d\d))?)?(?: ?(?<half>[ap]m)\b)?`;
/** A day, a time of day and a zone, in this order. Each may be missing. */
const clockForm = new RegExp(
  String.raw`^(?:(?:(?<near>yesterday|today|tomorrow|tonight)|${calendarDay})(?: |(?<=\d)t|$))?(?<clock>${clock})?(?<zone>(?![\d:]).*)$`,
);
type Groups = Readonly<Record<string, string | undefined>>;

const invalidTime = (typed: string): OpsError =>
  badTime(typed.trim() === "" ? "The time is missing." : `“${typed}” is not a valid time.`);

/**
 * Reads a moment that a person has typed, or pasted from Nonet or a log.
 * @throws OpsError `bad_time`, with both readings of what can mean two things
 */
export function readSaidMoment(typed: string, tense: Tense = "past"): SaidMoment {
  const text = simplify(rewritePrintedTime(normalize(typed)));
  if (/^before (?:last |latest |newest )?(?:release|deploy(?:ment)?)$/.test(text)) return { kind: "release" };
  // The “last 30 minutes” of a log begin 30 minutes ago.
  const back = /^(.*) ago$/.exec(text) ?? /^(?:last|past) (\d.*)$/.exec(text);
  const amounts = (back ?? (tense === "future" ? /^in (.+)$/.exec(text) : null))?.[1];
  if (amounts === undefined) return readClock(typed, text, tense);
  if (!new RegExp(`^(?:${amount} ?(?:and )?)+$`).test(amounts)) throw invalidTime(typed);
  const { days, seconds } = addAmounts(amounts);
  if (days + seconds / daySeconds > maxYearsAgo * 365)
    throw badTime(`“${typed}” is more than ${maxYearsAgo} years ${back === null ? "ahead" : "ago"}.`);
  const sign = back === null ? -1 : 1;
  return { kind: "ago", days: sign * days, seconds: sign * seconds };
}

/** Only days and weeks are days of the calendar: 24 hours are 24 hours, also when the clocks change. */
function addAmounts(amounts: string): { days: number; seconds: number } {
  const sum = { days: 0, seconds: 0 };
  for (const [, count = "", name = ""] of amounts.matchAll(new RegExp(amount, "g"))) {
    const seconds = (count.startsWith("a") ? 1 : Number(count)) * (unitSeconds[name.charAt(0)] ?? 0);
    if (/^[dw]/.test(name)) sum.days += seconds / daySeconds;
    else sum.seconds += seconds;
  }
  return sum;
}

function readClock(typed: string, text: string, tense: Tense): SaidClock {
  refuseRange(typed, text);
  const groups: Groups | undefined = clockForm.exec(text)?.groups;
  const isAhead = groups?.["near"] === "tomorrow" || groups?.["near"] === "tonight";
  if (groups === undefined || text === "" || (isAhead && tense !== "future")) throw invalidTime(typed);
  const zone = readZone(groups["zone"] ?? "", typed);
  if (groups["near"] === "tonight") return { kind: "clock", tense, ...readTonight(groups, typed), ...zone };
  if (groups["clock"] !== undefined)
    return { kind: "clock", tense, day: readDay(groups, typed), seconds: readTime(groups), ...zone };
  throw zone.zone === null
    ? badTime(`“${typed}” is a whole day.`, `Add the time: ${typed} 18:00.`)
    : invalidTime(typed);
}

/** This evening, or the small hours that come next. `11:30` and `6:30` are neither, unlike `11:30pm` and `06:30`. */
function readTonight(groups: Groups, typed: string): Pick<SaidClock, "day" | "seconds"> {
  const { hour = "0", minute, half } = groups;
  if (half === undefined && !hour.startsWith("0") && Number(hour) >= morningHour && Number(hour) <= 12)
    throw twoReadings(typed, `tonight ${(Number(hour) + 12) % 24}:${minute}`, `at ${hour}:${minute}`);
  const seconds = groups["clock"] === undefined ? quietHour * 3600 : readTime(groups);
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
    `“${typed}” could be a range, but a single time is needed.`,
    `Write ${start} for its beginning, or ${start} UTC-${end} for a time zone.`,
  );
}

/** An offset, a name, or both: plans print `(Europe/Berlin, +01:00)`, and RFC 9557 has `+01:00[Europe/Berlin]`. */
function readZone(text: string, typed: string): Pick<SaidClock, "zone" | "offset"> {
  const words = text.replace(/(?<![\w/])(?:utc|gmt) ?(?=[+-])/, "").match(/[^ ()[\]]+/g) ?? [];
  const { offsets = [], names = [] } = Object.groupBy(words, (word) => (/^[+-]/.test(word) ? "offsets" : "names"));
  if (offsets.length > 1 || names.length > 1) throw invalidTime(typed);
  const offset = offsets[0] === undefined ? null : readOffset(offsets[0], typed);
  const [name] = names;
  if (name === undefined) return { zone: offset, offset: null };
  if (["z", "utc", "gmt"].includes(name)) return { zone: offset ?? "UTC", offset: null };
  const meanings = zoneAbbreviations.get(name);
  if (meanings === undefined) {
    if (!/[/([]/.test(text)) throw invalidTime(typed);
    return { zone: checkZone(name), offset };
  }
  // An offset says which meaning of an abbreviation is meant.
  if (offset === null || meanings.some(([meant]) => meant === offset)) return { zone: offset ?? name, offset: null };
  const upperCase = name.toUpperCase();
  throw twoReadings(`${offset} ${upperCase}`, `only ${offset}`, `only ${upperCase}`);
}

function readOffset(word: string, typed: string): string {
  const [, sign, hours = "", minutes = "00"] = /^([+-])(\d\d?)(?::?(\d\d))?$/.exec(word) ?? [];
  if (sign === undefined) throw invalidTime(typed);
  return checkZone(`${sign}${hours.padStart(2, "0")}:${minutes}`);
}

function checkZone(name: string): string {
  const zone = findZone(name);
  if (zone !== undefined) return zone;
  throw badTime(`There is no time zone ${name}.`, "Write UTC, +01:00 or a name such as Europe/Berlin.");
}

/** Seconds since midnight. */
function readTime(groups: Groups): number {
  const { clock: said, half } = groups;
  const [hour = 0, minute = 0, second = 0] = ["hour", "minute", "second"].map((part) => Number(groups[part] ?? 0));
  const isHour = half === undefined ? hour < 24 : hour > 0 && hour <= 12;
  if (!isHour || minute > 59 || second > 59) throw badTime(`${said} is not a valid time of day.`);
  const hourOfDay = half === undefined ? hour : (hour % 12) + (half === "pm" ? 12 : 0);
  return hourOfDay * 3600 + minute * 60 + second;
}

function readDay(groups: Groups, typed: string): SaidDay {
  const { near, last, weekday: dayName, month: monthText } = groups;
  if (near !== undefined) return { kind: "ago", days: ["tomorrow", "today", "yesterday"].indexOf(near) - 1 };
  const weekday = dayName === undefined ? null : weekdays.indexOf(dayName.slice(0, 3));
  if (monthText === undefined)
    return weekday === null ? { kind: "nearest" } : { kind: "weekday", weekday, isLast: last !== undefined };

  const year = groups["year"] === undefined ? null : Number(groups["year"]);
  const month = Number(monthText) || months.indexOf(monthText) + 1;
  const day = Number(groups["day"]);
  const leapYear = 2024;
  if (attempt(() => new Temporal.PlainDate(year ?? leapYear, month, day)) === undefined)
    throw badTime(`The date in “${typed}” does not exist.`);
  return { kind: "date", year, month, day, weekday };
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
