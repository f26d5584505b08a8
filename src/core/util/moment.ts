import { formatAgo } from "./format.ts";
import { badTime, twoReadings, type SaidClock, type SaidDate, type SaidMoment } from "../command/said-moment.ts";
import { findZone, toZoned, zoneAbbreviations, type ZoneMeaning } from "./time-zone.ts";
import { dayMs } from "./time-units.ts";

/** A second, and the time zone in which people speak of it. */
export interface Moment {
  /** Milliseconds since 1970. */
  readonly at: number;
  /** As Temporal takes it: `Europe/Berlin`, `+01:00`. */
  readonly zone: string;
}

/** Every check round needs it, and asking `Intl` is slow. Node itself reads the zone again only when `TZ` changes. */
const zonesByTz = new Map<string | undefined, string>();

function findOwnZone(): string {
  const name: string | undefined = new Intl.DateTimeFormat().resolvedOptions().timeZone;
  return findZone(name ?? "UTC") ?? "UTC";
}

/** The zone of the machine on which this runs; UTC if `TZ` names none. */
export const ownZone = (): string => zonesByTz.getOrInsertComputed(process.env["TZ"], findOwnZone);

/** The moment that people mean. @throws OpsError `bad_time`, with both readings of what can mean two things */
export function findMoment(
  said: Exclude<SaidMoment, { kind: "release" }>,
  now: number,
  own: string = ownZone(),
): Moment {
  if (said.kind === "ago") {
    // Days are counted on the calendar, so two days ago a clock showed the same as now. Hours are time that has passed.
    const clock = toZoned(now, own).toPlainDateTime().subtract({ days: said.days });
    const start = said.days === 0 ? now : chooseOnly(clock, own, listOccurrences(clock, own));
    return { at: Math.floor(start / 1000 - said.seconds) * 1000, zone: own };
  }
  const meanings = zoneAbbreviations.get(said.zone ?? "");
  if (meanings !== undefined) return findAbbreviated(said, meanings, now, own);
  const zone = said.zone ?? own;
  if (said.offset === null) return findInZone(said, zone, now);
  const { at } = findInZone(said, said.offset, now);
  if (toZoned(at, zone).offset === said.offset) return { at, zone };
  const clock = formatClock(toZoned(at, said.offset).toPlainDateTime());
  throw twoReadings(`${clock} ${said.offset} ${zone}`, `${clock} ${said.offset}`, `${clock} ${zone}`);
}

/**
 * Of an abbreviation with several meanings, the one of the own zone counts. `CET` in summer is ambiguous as well,
 * because people also say it for summer time.
 */
function findAbbreviated(said: SaidClock, meanings: readonly ZoneMeaning[], now: number, own: string): Moment {
  const readings = meanings.map(([offset, usedIn]) => ({ ...findInZone(said, offset, now), usedIn }));
  // For an hour around a change of the clocks, neighbouring zones have the same offset; a day before they do not.
  const local = readings.filter(({ at, usedIn }) =>
    [at, at - dayMs].every((then) => toZoned(then, own).offset === toZoned(then, usedIn).offset),
  );
  const offsets = (local.length > 0 ? local : readings).flatMap(({ at, zone, usedIn }) => [
    zone,
    toZoned(at, usedIn).offset,
  ]);
  const [first, ...others] = [...new Set(offsets)].map((offset) => findInZone(said, offset, now));
  if (first === undefined) throw new TypeError(`${said.zone} has no meaning`);
  if (others.length === 0) return first;
  throw twoReadings(said.zone?.toUpperCase() ?? "", formatMoment(first), ...others.map(formatMoment));
}

function findInZone(said: SaidClock, zone: string, now: number): Moment {
  const time = Temporal.PlainTime.from("00:00").add({ seconds: said.seconds });
  if (said.tense === "future") return { at: findNext(said, time, toZoned(now, zone)), zone };
  const clock = findDay(said, time, toZoned(now, zone)).toPlainDateTime(time);
  const occurrences = listOccurrences(clock, zone);
  // Without a day or a year the past is meant, so a repetition of the hour that is still to come is no second reading.
  const isPast = said.day.kind === "nearest" || (said.day.kind === "date" && said.day.year === null);
  return { at: chooseOnly(clock, zone, isPast ? occurrences.filter((at) => at <= now) : occurrences), zone };
}

/** The next such moment, or one that has passed if its day was named. An hour that clocks skip is the one after it. */
function findNext(said: SaidClock, time: Temporal.PlainTime, now: Temporal.ZonedDateTime): number {
  const { day } = said;
  const today = now.toPlainDate();
  const findOn = (date: Temporal.PlainDate) =>
    date.toZonedDateTime({ timeZone: now.timeZoneId, plainTime: time }).epochMilliseconds;
  const findFrom = (date: Temporal.PlainDate, days: number) =>
    findOn(date) > now.epochMilliseconds ? findOn(date) : findOn(date.add({ days }));
  if (day.kind === "nearest") return findFrom(today, 1);
  if (day.kind === "weekday" && !day.isLast)
    return findFrom(today.add({ days: (day.weekday - today.dayOfWeek + 7) % 7 }), 7);
  if (day.kind === "date") return findOn(findDate({ ...day, year: day.year ?? findNextYear(day, today) }, time, now));
  return findOn(findDay(said, time, now));
}

/** Yesterday's date is a slip rather than one of next year. */
function findNextYear({ month, day }: SaidDate, today: Temporal.PlainDate): number {
  const { PlainDate } = Temporal;
  const yesterday = today.subtract({ days: 1 });
  for (let { year } = yesterday; ; year += 1) {
    const date = PlainDate.from({ year, month, day });
    if (date.day === day && PlainDate.compare(date, yesterday) >= 0) return year;
  }
}

/** When clocks in the zone show that time: twice in the hour that is repeated, never in the one that is skipped. */
function listOccurrences(clock: Temporal.PlainDateTime, zone: string): number[] {
  const occurrences = (["earlier", "later"] as const)
    .map((disambiguation) => clock.toZonedDateTime(zone, { disambiguation }))
    .filter((zoned) => zoned.toPlainDateTime().equals(clock))
    .map(({ epochMilliseconds }) => epochMilliseconds);
  return [...new Set(occurrences)];
}

/** @throws OpsError `bad_time` unless there is exactly one occurrence */
function chooseOnly(clock: Temporal.PlainDateTime, zone: string, [first, second]: readonly number[]): number {
  if (first !== undefined && second === undefined) return first;
  const write = (disambiguation: "earlier" | "later") => formatZoned(clock.toZonedDateTime(zone, { disambiguation }));
  if (first !== undefined) throw twoReadings(formatClock(clock), write("earlier"), write("later"));
  throw badTime(
    `Clocks in ${zone} skipped ${formatClock(clock)} when they changed to daylight saving time.`,
    `Write ${write("earlier")} or ${write("later")}.`,
  );
}

/** Whether clocks have shown that time already, or skipped it. */
function hasPassed(clock: Temporal.PlainDateTime, now: Temporal.ZonedDateTime): boolean {
  const [first] = listOccurrences(clock, now.timeZoneId);
  return first === undefined ? Temporal.PlainDateTime.compare(clock, now) <= 0 : first <= now.epochMilliseconds;
}

/** The day that is meant. */
function findDay({ day, tense }: SaidClock, time: Temporal.PlainTime, now: Temporal.ZonedDateTime): Temporal.PlainDate {
  const today = now.toPlainDate();
  if (day.kind === "date") return findDate(day, time, now);
  if (day.kind === "ago") return today.subtract({ days: day.days });
  const hasPassedToday = hasPassed(today.toPlainDateTime(time), now);
  if (day.kind === "nearest") return hasPassedToday ? today : today.subtract({ days: 1 });
  const days = (today.dayOfWeek - day.weekday + 7) % 7;
  if (days > 0) return today.subtract({ days });
  const weekAgo = today.subtract({ weeks: 1 });
  if (!hasPassedToday || day.isLast) return weekAgo;
  if (tense === "recent") return today;
  throw twoReadings("that day of the week", `today ${time.toString()}`, formatClock(weekAgo.toPlainDateTime(time)));
}

/** @throws OpsError `bad_time` if the date fell on another day of the week than was said */
function findDate(said: SaidDate, time: Temporal.PlainTime, now: Temporal.ZonedDateTime): Temporal.PlainDate {
  const { PlainDate } = Temporal;
  const date = said.year === null ? findLastDate(said, time, now) : new PlainDate(said.year, said.month, said.day);
  if (said.weekday === null || said.weekday === date.dayOfWeek % 7) return date;
  const daysAhead = ((said.weekday - date.dayOfWeek + 10) % 7) - 3;
  const write = (day: Temporal.PlainDate) => formatClock(day.toPlainDateTime(time));
  const nameDay = (day: Temporal.PlainDate) => day.toLocaleString("en", { weekday: "long" });
  const nearest = date.add({ days: daysAhead });
  throw badTime(
    `${date.toString()} is a ${nameDay(date)}, not a ${nameDay(nearest)}.`,
    `Write ${write(date)} or ${write(nearest)}.`,
  );
}

/**
 * The last such date. One that is today or tomorrow and still to come is ambiguous: a slip, or the clock of another
 * zone, is as likely as last year.
 */
function findLastDate(said: SaidDate, time: Temporal.PlainTime, now: Temporal.ZonedDateTime): Temporal.PlainDate {
  const { PlainDate } = Temporal;
  const tomorrow = now.toPlainDate().add({ days: 1 });
  // 29 February can be eight years ago.
  const clocks = Array.from({ length: 9 }, (_, years) => tomorrow.year - years)
    .map((year) => PlainDate.from({ year, month: said.month, day: said.day }))
    .filter((date) => date.day === said.day && PlainDate.compare(date, tomorrow) <= 0)
    .map((date) => date.toPlainDateTime(time));
  const [latest] = clocks;
  const passed = clocks.find((clock) => hasPassed(clock, now));
  if (latest === undefined || passed === undefined) throw new TypeError("the date was not checked");
  if (passed === latest) return passed.toPlainDate();
  throw badTime(
    `${formatClock(latest)} is still in the future, so the year is ambiguous.`,
    `Write ${formatClock(latest)} or ${formatClock(passed)}.`,
  );
}

const formatClock = (clock: Temporal.PlainDateTime): string =>
  clock.toString({ smallestUnit: "second" }).replace("T", " ");

const formatZoned = (zoned: Temporal.ZonedDateTime): string =>
  `${formatClock(zoned.toPlainDateTime())} ${zoned.offset}`;

/** `2026-12-21 18:00:00 +01:00`, which means the same to everybody, at any time. */
export const formatMoment = ({ at, zone }: Moment): string => formatZoned(toZoned(at, zone));

/** `formatMoment` with the name of the zone, if it has one: `2026-12-21 18:00:00 +01:00 Europe/Berlin`. */
export const formatMomentInZone = (moment: Moment): string =>
  moment.zone.includes("/") ? `${formatMoment(moment)} ${moment.zone}` : formatMoment(moment);

/** `Monday, 21 December 2026, 18:00:00 (Europe/Berlin, +01:00), 16 h ago`. */
export function describeMoment({ at, zone }: Moment, now: number, own: string = ownZone()): string {
  const zoned = toZoned(at, zone);
  const name = toZoned(at, own).offset === zoned.offset ? own : zone;
  const zoneName = /^[+-]|^UTC$/.test(name) ? name : `${name}, ${zoned.offset}`;
  const weekday = zoned.toPlainDate().toLocaleString("en", { weekday: "long" });
  const month = zoned.toPlainDate().toLocaleString("en", { month: "long" });
  const time = zoned.toPlainTime().toString({ smallestUnit: "second" });
  return `${weekday}, ${zoned.day} ${month} ${zoned.year}, ${time} (${zoneName}), ${formatAgo(now - at)}`;
}
