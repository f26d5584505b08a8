import { z } from "zod";
import { attempt } from "./attempt.ts";
import { removeInvisible } from "./command-words.ts";
import { OpsError, toFailure } from "./errors.ts";
import { severalWords } from "./option.ts";

/** A day as people say it; without a year, the last such date is meant. */
export type SaidDay =
  | { readonly kind: "last time" }
  | { readonly kind: "ago"; readonly days: number }
  /** 0 is Sunday. */
  | { readonly kind: "weekday"; readonly weekday: number; readonly isLast: boolean }
  | { readonly kind: "date"; readonly year: number | null; readonly month: number; readonly day: number };

/** A moment as people say it, before anybody has looked at a clock. */
export type SaidMoment =
  | { readonly kind: "release" }
  | { readonly kind: "ago"; readonly days: number; readonly seconds: number }
  | {
      readonly kind: "clock";
      readonly day: SaidDay;
      /** Since midnight. */
      readonly seconds: number;
      /** As `Intl` takes it: `Europe/Berlin`, `+01:00`. */
      readonly zone: string | null;
    };

const examples =
  "Use a time such as 10:32, yesterday 18:00, monday 9:00, 2 hours ago, 2026-12-21 18:00 or 21.12. 18:00. A time zone may follow: UTC, +01:00 or Europe/Berlin.";

export const badTime = (message: string, hint = examples): OpsError =>
  new OpsError({ code: "bad_time", message, state: "Nothing was changed.", hint });

/** What can mean two things. Each reading is written so that it can mean nothing else. */
export const twoReadings = (said: string, one: string, other: string): OpsError =>
  badTime(`“${said}” is ambiguous.`, `Write ${one} or ${other}.`);

const weekdays = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"];
const months = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
const units: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600, d: 86_400, w: 7 * 86_400 };
const unit = "(?:s(?:ec(?:ond)?s?)?|m(?:in(?:ute)?s?)?|h(?:(?:ou)?rs?)?|d(?:ays?)?|w(?:eeks?)?)";
const amount = `(half an? |an? |\\d+(?:[.,]\\d+)? ?)(${unit})(?=[ \\d]|$)`;

/** What phones and chats make of a text, and words that change nothing. */
const simplify = (text: string): string =>
  removeInvisible(text.normalize("NFKC"))
    .toLowerCase()
    .replaceAll(/[\u2010-\u2015\u2212]/g, "-")
    .replaceAll(/["'`\u00B4\u2018-\u201F«»]/g, "")
    .replaceAll(/\b([ap])\. ?m\b\.?/g, "$1m")
    .replaceAll(/(?<=\d)t(?=\d)/g, " ")
    .replaceAll(/(:\d\d)\.\d+/g, "$1")
    .replaceAll(/,(?=\s|$)|\b(?:at|on|the|of|oclock)\b/g, " ")
    .replaceAll(/\s+/g, " ")
    .replace(/[ .;!?]+$/, "")
    .trim();

/** Reads a moment from what a person typed. @throws OpsError `bad_time`, with both readings of what can mean two things */
export function readSaidMoment(typed: string): SaidMoment {
  const text = simplify(typed);
  if (/^before (?:last |latest |newest )?(?:release|deploy(?:ment)?)$/.test(text)) return { kind: "release" };
  // The “last 30 minutes” of a log begin 30 minutes ago.
  const [, amounts, then] = /^(.*\S) ?\bago(?: (.+))?$/.exec(text) ?? /^(?:last|past) (\d.*)$/.exec(text) ?? [];
  if (amounts === undefined || !new RegExp(`^(?:${amount} ?(?:and )?)+$`).test(amounts)) return readClock(typed, text);
  const seconds = [...amounts.matchAll(new RegExp(amount, "g"))].reduce(
    (sum, [, count = "", name = ""]) => sum + countOf(count) * (units[name.charAt(0)] ?? 0),
    0,
  );
  const isWholeDays = seconds % 86_400 === 0;
  if (then === undefined) {
    return isWholeDays ? { kind: "ago", days: seconds / 86_400, seconds: 0 } : { kind: "ago", days: 0, seconds };
  }
  const clock = readClock(typed, then);
  if (!isWholeDays || clock.day.kind !== "last time") throw badTime(`“${typed}” is not a valid time.`);
  return { ...clock, day: { kind: "ago", days: seconds / 86_400 } };
}

const countOf = (text: string): number =>
  text.startsWith("half") ? 0.5 : text.startsWith("a") ? 1 : Number(text.replace(",", "."));

/** Takes parts out of a text, until all of it is understood. */
class Words {
  private left: string;
  constructor(text: string) {
    this.left = text;
  }
  take(pattern: RegExp): readonly (string | undefined)[] | undefined {
    const found = pattern.exec(this.left);
    if (found === null) return undefined;
    this.left = `${this.left.slice(0, found.index)} ${this.left.slice(found.index + found[0].length)}`.trim();
    return found;
  }
  get rest(): string {
    return this.left.replaceAll(/\s+/g, " ");
  }
}

function readClock(typed: string, text: string): Extract<SaidMoment, { kind: "clock" }> {
  const words = new Words(text);
  const zone = readZone(words);
  const time = readTime(words);
  const day = readDay(words, typed);
  const seconds = time ?? readHour(words, typed);
  if (words.rest !== "") throw badTime(`“${words.rest}” is not part of a valid time.`);
  return { kind: "clock", day, seconds, zone };
}

function readZone(words: Words): string | null {
  const offset = words.take(/(?<=\d:\d\d|[ap]m| )(?:utc|gmt)?([+-])(\d{1,2})(?::?(\d\d))?(?= |$)/);
  if (offset !== undefined) {
    const [, sign = "", hours = "", minutes = "00"] = offset;
    return checkZone(`${sign}${hours.padStart(2, "0")}:${minutes}`);
  }
  if (words.take(/(?<=\d)z(?= |$)|\b(?:utc|gmt|z)\b/) !== undefined) return "UTC";
  const name = words.take(/(?<= |^)[a-z_]+(?:\/[a-z0-9_+-]+)+(?= |$)/)?.[0];
  return name === undefined ? null : checkZone(name);
}

function checkZone(name: string): string {
  const zone = attempt(() => new Intl.DateTimeFormat("en", { timeZone: name }).resolvedOptions().timeZone);
  if (zone !== undefined) return zone;
  throw badTime(`There is no time zone ${name}.`, "Write UTC, +01:00 or a name such as Europe/Berlin.");
}

function readTime(words: Words): number | undefined {
  const found =
    words.take(/(?<![\d:.])(\d{1,2}):(\d\d)(?::(\d\d))?(?: ?([ap]m))?(?![\d:])/) ??
    words.take(/(?<![\d:.])(\d{1,2})()() ?([ap]m)\b/);
  if (found !== undefined) {
    const [said = "", hour, minute = "", second = "", half] = found;
    const [h, m, s] = [Number(hour), Number(minute), Number(second)];
    const isTime = m < 60 && s < 60 && (half === undefined ? h < 24 : h > 0 && h <= 12);
    if (!isTime) throw badTime(`${said} is not a valid time of day.`);
    return (half === undefined ? h : (h % 12) + (half === "pm" ? 12 : 0)) * 3600 + m * 60 + s;
  }
  return words.take(/\bnoon\b/) && 12 * 3600;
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

function readDay(words: Words, typed: string): SaidDay {
  if (words.take(/\bday before yesterday\b/)) return { kind: "ago", days: 2 };
  if (words.take(/\byesterday\b/)) return { kind: "ago", days: 1 };
  if (words.take(/\btoday\b/)) return { kind: "ago", days: 0 };
  const date =
    words.take(/(?<!\d)(?<year>\d{4})([-/.])(?<month>\d{1,2})\2(?<day>\d{1,2})(?!\d)/) ??
    words.take(/(?<!\d)(?<day>\d{1,2})\.(?<month>\d{1,2})\.?(?<year>\d{4}|\d\d)?(?!\d)/);
  if (date !== undefined) return dateOf((date as RegExpExecArray).groups ?? {}, typed);
  const slashes = words.take(/(?<!\d)(\d{1,2})\/(\d{1,2})(?:\/(\d{4}|\d\d))?(?!\d)/);
  if (slashes !== undefined) return readSlashes(slashes, typed);
  const name = `(${months.join("|")})[a-z]*\\.?`;
  const named =
    words.take(
      new RegExp(`(?<!\\d)(?<day>\\d{1,2})(?:\\.|st|nd|rd|th)? ?(?<month>${name})(?: (?<year>\\d{4}))?(?!\\S)`),
    ) ?? words.take(new RegExp(`\\b(?<month>${name}) ?(?<day>\\d{1,2})(?:st|nd|rd|th)?(?: (?<year>\\d{4}))?(?!\\S)`));
  if (named !== undefined) {
    const { month = "", ...groups } = (named as RegExpExecArray).groups ?? {};
    return dateOf({ ...groups, month: String(months.indexOf(month.slice(0, 3)) + 1) }, typed);
  }
  const weekday = words.take(new RegExp(`(last )?\\b(${weekdays.join("|")})(?:s|nes|rs|ur)?(?:day)?\\b`));
  if (weekday === undefined) return { kind: "last time" };
  return { kind: "weekday", weekday: weekdays.indexOf(weekday[2] ?? ""), isLast: weekday[1] !== undefined };
}

function dateOf({ year, month, day }: Partial<Record<string, string>>, typed: string): SaidDay {
  const date = { month: Number(month), day: Number(day), year: year === undefined ? null : Number(year) };
  const whole = { ...date, year: date.year !== null && date.year < 100 ? 2000 + date.year : date.year };
  const isThere = new Date(Date.UTC(whole.year ?? 2024, whole.month - 1, whole.day)).getUTCMonth() === whole.month - 1;
  if (!isThere || whole.day === 0) throw badTime(`The date in “${typed}” does not exist.`);
  return { kind: "date", ...whole };
}

/** In some countries the month comes first. */
function readSlashes([, first = "", second = "", year]: readonly (string | undefined)[], typed: string): SaidDay {
  const write = (month: string, day: string) =>
    `${Number(day)} ${months[Number(month) - 1] ?? ""}${year === undefined ? "" : ` ${year.padStart(4, "20")}`}`;
  if (Number(first) <= 12 && Number(second) <= 12 && first !== second)
    throw twoReadings(typed, write(first, second), write(second, first));
  const [month, day] = Number(first) > 12 ? [second, first] : [first, second];
  return dateOf({ month, day, ...(year !== undefined && { year }) }, typed);
}

/** An option that takes a moment as people say it. */
export const MomentText = z
  .string()
  .max(100, "a time can have at most 100 characters")
  .superRefine((text, context) => {
    try {
      readSaidMoment(text);
    } catch (error) {
      const { message, hint = "" } = toFailure(error);
      context.addIssue({ code: "custom", message: `${message} ${hint}`.replace(/\.$/, "") });
    }
  })
  .describe("a time, such as 10:32, yesterday 18:00 or before the last release")
  .meta({ ...severalWords, examples: ["yesterday 18:00"] });
