import { formatAgo } from "./format.ts";
import { badTime, twoReadings, type SaidDay, type SaidMoment } from "./said-moment.ts";

/** A second, and the time zone in which people speak of it. */
export interface Moment {
  /** Milliseconds since 1970. */
  readonly at: number;
  /** As `Intl` takes it: `Europe/Berlin`, `+01:00`. */
  readonly zone: string;
}

/** That of the machine on which this runs. */
export const ownZone = (): string => new Intl.DateTimeFormat().resolvedOptions().timeZone;

const day = 86_400_000;

/** Minutes by which a zone is ahead of UTC at a moment. */
function offsetAt(at: number, zone: string): number {
  const parts = new Intl.DateTimeFormat("en", { timeZone: zone, timeZoneName: "longOffset" }).formatToParts(at);
  const name = parts.find(({ type }) => type === "timeZoneName")?.value ?? "";
  const [, sign = "+", hours = "0", minutes = "0"] = /([+-])(\d\d):(\d\d)/.exec(name) ?? [];
  return (sign === "-" ? -1 : 1) * (Number(hours) * 60 + Number(minutes));
}

const formatOffset = (minutes: number): string => {
  const [hours, rest] = [Math.floor(Math.abs(minutes) / 60), Math.abs(minutes) % 60];
  return `${minutes < 0 ? "-" : "+"}${String(hours).padStart(2, "0")}:${String(rest).padStart(2, "0")}`;
};

/** What a clock in the zone shows, as if that were UTC. */
const toClock = (at: number, zone: string): number => at + offsetAt(at, zone) * 60_000;

const formatClock = (clock: number): string => new Date(clock).toISOString().slice(0, 19).replace("T", " ");

/** The moment at which a clock in the zone shows that. @throws OpsError `bad_time` where it did so twice, or never */
function fromClock(clock: number, zone: string): number {
  const offsets = new Set([clock - day, clock + day].map((at) => offsetAt(at, zone)));
  const found = [...offsets].filter((minutes) => offsetAt(clock - minutes * 60_000, zone) === minutes);
  const [first, second] = found;
  const shown = formatClock(clock);
  if (first === undefined)
    throw badTime(`Clocks in ${zone} skipped ${shown} when they changed to daylight saving time.`);
  if (second === undefined) return clock - first * 60_000;
  const [one, other] = found.map((minutes) => `${shown} ${formatOffset(minutes)}`);
  throw twoReadings(shown, one ?? "", other ?? "");
}

/** The moment that people mean. @throws OpsError `bad_time`, with both readings of what can mean two things */
export function findMoment(
  said: Exclude<SaidMoment, { kind: "release" }>,
  now: number,
  own: string = ownZone(),
): Moment {
  if (said.kind === "ago") {
    const at = now - said.seconds * 1000;
    // Two days ago, a clock showed the same as today.
    const exact = said.days === 0 ? at : fromClock(toClock(at, own) - said.days * day, own);
    return { at: Math.floor(exact / 1000) * 1000, zone: own };
  }
  const zone = said.zone ?? own;
  const shown = toClock(now, zone);
  const today = Math.floor(shown / day) * day;
  return {
    at: fromClock(findDay(said.day, { today, shown, seconds: said.seconds }) + said.seconds * 1000, zone),
    zone,
  };
}

interface Today {
  /** Midnight, and the time of the clock. */
  readonly today: number;
  readonly shown: number;
  /** The wanted time of the day. */
  readonly seconds: number;
}

/** Midnight of the day that is meant. */
function findDay(said: SaidDay, { today, shown, seconds }: Today): number {
  const isOver = today + seconds * 1000 <= shown;
  if (said.kind === "last time") return isOver ? today : today - day;
  if (said.kind === "ago") return today - said.days * day;
  if (said.kind === "weekday") {
    const ago = (new Date(today).getUTCDay() - said.weekday + 7) % 7;
    if (ago > 0) return today - ago * day;
    if (!isOver || said.isLast) return today - 7 * day;
    const time = formatClock(today + seconds * 1000).slice(11);
    throw twoReadings("that day of the week", `today ${time}`, `${formatClock(today - 7 * day).slice(0, 10)} ${time}`);
  }
  const at = (year: number) => Date.UTC(year, said.month - 1, said.day);
  if (said.year !== null) return at(said.year);
  const year = new Date(today).getUTCFullYear();
  const isDay = (one: number) => new Date(at(one)).getUTCDate() === said.day;
  const last = [year, year - 1, year - 2, year - 3, year - 4].find(
    (one) => isDay(one) && at(one) + seconds * 1000 <= shown,
  );
  return at(last ?? year);
}

/** `2026-12-21 18:00:00 +01:00`, which means the same to everybody, at any time. */
export const formatMoment = ({ at, zone }: Moment): string =>
  `${formatClock(toClock(at, zone))} ${formatOffset(offsetAt(at, zone))}`;

/** `Monday, 21 December 2026, 18:00:00 (Europe/Berlin), 16 h ago`. */
export function describeMoment({ at, zone }: Moment, now: number, own: string = ownZone()): string {
  const offset = offsetAt(at, zone);
  const name = offsetAt(at, own) === offset ? own : zone;
  const clock = toClock(at, zone);
  const date = new Intl.DateTimeFormat("en-GB", {
    ...{ timeZone: "UTC", weekday: "long", day: "numeric", month: "long", year: "numeric" },
  }).formatToParts(clock);
  const part = (type: string) => date.find((one) => one.type === type)?.value ?? "";
  const shown = `${part("weekday")}, ${part("day")} ${part("month")} ${part("year")}, ${formatClock(clock).slice(11)}`;
  const zoneName = /^[+-]|^UTC$/.test(name) ? name : `${name}, ${formatOffset(offset)}`;
  return `${shown} (${zoneName}), ${formatAgo(now - at)}`;
}
