import { attempt } from "../util/attempt.ts";
import { weekdays } from "../util/hours.ts";
import { toZoned } from "../util/time-zone.ts";
import { weekdayName } from "./said-moment.ts";

type PlainDate = ReturnType<ReturnType<typeof toZoned>["toPlainDate"]>;

export const monthNames = [
  "January",
  "February",
  "March",
  "April",
  "May",
  "June",
  "July",
  "August",
  "September",
  "October",
  "November",
  "December",
];

/** Times are milliseconds since 1970. */
interface CalendarPeriod {
  readonly from: number;
  readonly to: number;
  /** `December 2026`. */
  readonly name: string;
}

/** The day, week, month or year that a text names: `monday`, `last week`, `2026-11`. */
export function findCalendarPeriod(typed: string, now: number, zone: string): CalendarPeriod | undefined {
  const text = typed.toLowerCase().replaceAll(/\s+/g, " ");
  const unit = attempt(() => findCalendarUnit(text, toZoned(now, zone).toPlainDate()));
  return unit && toPeriod(unit, zone);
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
  return findNamedDay(text, today) ?? findNamedMonth(text, today);
}

/** On a Monday, `monday` is today, and `last monday` a week ago. */
function findNamedDay(text: string, today: PlainDate): CalendarUnit | undefined {
  const [, last, word] = new RegExp(`^(last )?${weekdayName}$`).exec(text) ?? [];
  if (word === undefined) return undefined;

  const days = (today.dayOfWeek + 6 - weekdays.findIndex((name) => name.startsWith(word))) % 7;
  return { unit: "days", day: today.subtract({ days: days === 0 && last !== undefined ? 7 : days }) };
}

/** `november` is the last one that has begun. */
function findNamedMonth(text: string, today: PlainDate): CalendarUnit | undefined {
  const [, word = "?", year] = /^([a-z]{3,})(?: (2\d{3}))?$/.exec(text) ?? [];
  const month = monthNames.findIndex((name) => name.toLowerCase().startsWith(word)) + 1;
  if (month === 0) return undefined;

  const lastYear = month > today.month ? today.year - 1 : today.year;
  return { unit: "months", day: today.with({ year: Number(year ?? lastYear), month, day: 1 }) };
}

function toPeriod({ unit, day }: CalendarUnit, zone: string): CalendarPeriod {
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
