import { attempt } from "./attempt.ts";

/** Looking a name up takes longer than a hundred uses of it. */
const knownZones = new Map<string, string>();

/**
 * The zone as Temporal takes it, or `undefined` if there is none of that name. `Intl` is asked, because it also knows
 * older names such as `PST`, which configurations may hold.
 */
export function findZone(name: string): string | undefined {
  const zone =
    knownZones.get(name) ?? attempt(() => new Intl.DateTimeFormat("en", { timeZone: name }).resolvedOptions().timeZone);
  if (zone !== undefined) knownZones.set(name, zone);
  return zone;
}

/** The date and time in a zone, at milliseconds since 1970. */
export const toZoned = (at: number, zone: string): Temporal.ZonedDateTime =>
  Temporal.Instant.fromEpochMilliseconds(Math.floor(at)).toZonedDateTimeISO(findZone(zone) ?? zone);

/** One meaning of an abbreviation: its offset, and a zone that uses it for at least a part of the year. */
export type ZoneMeaning = readonly [offset: string, zone: string];

/** The abbreviations of the tz database, which `date`, systemd and mails print. Temporal knows none of them. */
export const zoneAbbreviations: ReadonlyMap<string, readonly ZoneMeaning[]> = new Map(
  Object.entries<readonly ZoneMeaning[]>({
    acdt: [["+10:30", "Australia/Adelaide"]],
    acst: [["+09:30", "Australia/Adelaide"]],
    adt: [["-03:00", "America/Halifax"]],
    aedt: [["+11:00", "Australia/Sydney"]],
    aest: [["+10:00", "Australia/Sydney"]],
    akdt: [["-08:00", "America/Anchorage"]],
    akst: [["-09:00", "America/Anchorage"]],
    ast: [["-04:00", "America/Halifax"]],
    awst: [["+08:00", "Australia/Perth"]],
    bst: [["+01:00", "Europe/London"]],
    cat: [["+02:00", "Africa/Maputo"]],
    cdt: [
      ["-05:00", "America/Chicago"],
      ["-04:00", "America/Havana"],
    ],
    cest: [["+02:00", "Europe/Berlin"]],
    cet: [["+01:00", "Europe/Berlin"]],
    chst: [["+10:00", "Pacific/Guam"]],
    cst: [
      ["-06:00", "America/Chicago"],
      ["+08:00", "Asia/Shanghai"],
      ["-05:00", "America/Havana"],
    ],
    eat: [["+03:00", "Africa/Nairobi"]],
    edt: [["-04:00", "America/New_York"]],
    eest: [["+03:00", "Europe/Athens"]],
    eet: [["+02:00", "Europe/Athens"]],
    est: [["-05:00", "America/New_York"]],
    hdt: [["-09:00", "America/Adak"]],
    hkt: [["+08:00", "Asia/Hong_Kong"]],
    hst: [["-10:00", "Pacific/Honolulu"]],
    idt: [["+03:00", "Asia/Jerusalem"]],
    ist: [
      ["+05:30", "Asia/Kolkata"],
      ["+01:00", "Europe/Dublin"],
      ["+02:00", "Asia/Jerusalem"],
    ],
    jst: [["+09:00", "Asia/Tokyo"]],
    kst: [["+09:00", "Asia/Seoul"]],
    mdt: [["-06:00", "America/Denver"]],
    msk: [["+03:00", "Europe/Moscow"]],
    mst: [["-07:00", "America/Denver"]],
    ndt: [["-02:30", "America/St_Johns"]],
    nst: [["-03:30", "America/St_Johns"]],
    nzdt: [["+13:00", "Pacific/Auckland"]],
    nzst: [["+12:00", "Pacific/Auckland"]],
    pdt: [["-07:00", "America/Los_Angeles"]],
    pkt: [["+05:00", "Asia/Karachi"]],
    pst: [
      ["-08:00", "America/Los_Angeles"],
      ["+08:00", "Asia/Manila"],
    ],
    sast: [["+02:00", "Africa/Johannesburg"]],
    sst: [
      ["-11:00", "Pacific/Pago_Pago"],
      ["+08:00", "Asia/Singapore"],
    ],
    wat: [["+01:00", "Africa/Lagos"]],
    west: [["+01:00", "Europe/Lisbon"]],
    wet: [["+00:00", "Europe/Lisbon"]],
    wib: [["+07:00", "Asia/Jakarta"]],
    wit: [["+09:00", "Asia/Jayapura"]],
    wita: [["+08:00", "Asia/Makassar"]],
  }),
);
