import { z } from "zod";
import { severalWords } from "../../../core/command/option.ts";
import { badTime, readSaidMoment } from "../../../core/command/said-moment.ts";
import type { Period } from "../../../core/monitoring/availability.ts";
import { attempt } from "../../../core/util/attempt.ts";
import { Duration } from "../../../core/util/duration.ts";
import { findMoment } from "../../../core/util/moment.ts";
import { toZoned } from "../../../core/util/time-zone.ts";

type PlainDate = ReturnType<ReturnType<typeof toZoned>["toPlainDate"]>;

export interface NamedPeriod extends Period {
  /** `December 2026`; `null` for a period that is no day, week, month or year of the calendar. */
  readonly name: string | null;
}

const usualExamples =
  "Use a period such as last month, november, 2026-11, 2026, yesterday, 30d, or 2026-11-03 to 2026-11-09 18:00.";

const monthNames = "January February March April May June July August September October November December".split(" ");

const firstWords = ["last", "past", "since", "the", "this", "today", "yesterday", ...monthNames];
const firstWord = new RegExp(String.raw`^(?:\d.*|${firstWords.join("|")})$`, "i");

/** An option that takes a period. It accepts any text, because only `findPeriod` has the clock and the time zone. */
export const createPeriodOption = (example: string, suggestions: readonly string[]): z.ZodString =>
  z
    .string()
    .max(200, "a period can have at most 200 characters")
    .meta({ ...severalWords, firstWord, examples: [example], suggestions });

/**
 * The period that people mean, in a time zone. It ends now at the latest. A single moment means the time since then.
 * @throws OpsError `bad_time`
 */
export function findPeriod(typed: string, now: number, zone: string, examples = usualExamples): NamedPeriod {
  // The parser of commands drops a last word “now”.
  const text = typed.trim().replace(/\s(?:to|until)$/i, "$& now");
  const [first = "", last, ...more] = text.split(/\s+(?:to|until)\s+|\s*\.\.\s*/i);
  if (more.length > 0) throw badTime(`“${typed}” is not a valid period.`, examples);

  const start = readPart(first.replace(/^(?:(?:for|from|in|of|on|since|the)\s+)+/i, ""), now, zone, examples);
  const isOpen = start.name === null || /^since\s/i.test(first);
  const ownEnd = isOpen ? now : start.to;
  const to = Math.min(now, last === undefined ? ownEnd : readPart(last, now, zone, examples).to);
  if (start.from > now) throw badTime(`“${typed}” is in the future.`, examples);
  if (start.from > to || (start.from === to && last !== undefined)) {
    throw badTime(`“${typed}” does not end after it begins.`, examples);
  }
  return { from: start.from, to, name: last === undefined && !isOpen ? start.name : null };
}

/** A unit of the calendar, or a moment, which is a period without length. */
function readPart(typed: string, now: number, zone: string, examples: string): NamedPeriod {
  const text = typed.toLowerCase().replaceAll(/\s+/g, " ");
  const unit = attempt(() => findCalendarUnit(text, toZoned(now, zone).toPlainDate()));
  if (unit !== undefined) return toPeriod(unit, zone);

  const agoMs = text === "now" ? 0 : Duration.safeParse(text).data;
  const at = agoMs === undefined ? readMoment(typed, now, zone, examples) : now - agoMs;
  return { from: at, to: at, name: null };
}

function readMoment(typed: string, now: number, zone: string, examples: string): number {
  const said = attempt(() => readSaidMoment(typed));
  if (said === undefined || said.kind === "release") throw badTime(`“${typed}” is not a valid period.`, examples);
  return findMoment(said, now, zone).at;
}

interface CalendarUnit {
  readonly unit: "days" | "weeks" | "months" | "years";
  /** Any day in it. */
  readonly day: PlainDate;
}

/** @throws RangeError for a date that does not exist */
function findCalendarUnit(text: string, today: PlainDate): CalendarUnit | undefined {
  if (text === "today") return { unit: "days", day: today };
  if (text === "yesterday") return { unit: "days", day: today.subtract({ days: 1 }) };

  const [, which, name] = /^(this|last)[ -](week|month|year)$/.exec(text) ?? [];
  if (which !== undefined) {
    const unit = name === "week" ? "weeks" : name === "month" ? "months" : "years";
    return { unit, day: today.subtract({ [unit]: which === "last" ? 1 : 0 }) };
  }

  const [, year, month, day] = /^(2\d{3})(?:-(\d\d?)(?:-(\d\d?))?)?$/.exec(text) ?? [];
  if (year !== undefined) {
    const date = { year: Number(year), month: Number(month ?? 1), day: Number(day ?? 1) };
    const unit = day === undefined ? (month === undefined ? "years" : "months") : "days";
    return { unit, day: today.with(date, { overflow: "reject" }) };
  }
  return findNamedMonth(text, today);
}

/** `november` is the last one that has begun. */
function findNamedMonth(text: string, today: PlainDate): CalendarUnit | undefined {
  const [, word = "?", year] = /^([a-z]{3,})(?: (2\d{3}))?$/.exec(text) ?? [];
  const month = monthNames.findIndex((name) => name.toLowerCase().startsWith(word)) + 1;
  if (month === 0) return undefined;

  const lastYear = month > today.month ? today.year - 1 : today.year;
  return { unit: "months", day: today.with({ year: Number(year ?? lastYear), month, day: 1 }) };
}

function toPeriod({ unit, day }: CalendarUnit, zone: string): NamedPeriod {
  const first = {
    days: day,
    weeks: day.subtract({ days: day.dayOfWeek - 1 }),
    months: day.with({ day: 1 }),
    years: day.with({ month: 1, day: 1 }),
  }[unit];
  const month = `${monthNames[first.month - 1]} ${first.year}`;
  const date = `${first.day} ${month}`;
  const { timeZoneId } = toZoned(0, zone);
  return {
    from: first.toZonedDateTime(timeZoneId).epochMilliseconds,
    to: first.add({ [unit]: 1 }).toZonedDateTime(timeZoneId).epochMilliseconds,
    name: { days: date, weeks: `Week of ${date}`, months: month, years: String(first.year) }[unit],
  };
}
