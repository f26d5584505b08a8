import { type StartTime } from "../run/run-events.ts";
import { attempt } from "../util/attempt.ts";
import { weekdays } from "../util/hours.ts";
import { toZoned } from "../util/time-zone.ts";
import { OpsError } from "../util/errors.ts";
import { toSingleLine } from "../util/format.ts";
import { findMoment } from "../util/moment.ts";
import { dayMs } from "../util/time-units.ts";
import type { Text } from "../util/text.ts";
import { asDateTime } from "../util/spans.ts";
import type { Command } from "./command.ts";
import { badTime, pastExamples, readSaidMoment } from "./said-moment.ts";

/** The option that every command with a plan has, beside its own. */
export const startOption = { name: "at", description: "run later: 02:00, tonight, sunday 03:00" } as const;

/** Whether a command can be approved now, and run later. */
export const canRunLater = ({ playbook, input }: Pick<Command, "playbook" | "input">): boolean =>
  playbook?.plan !== undefined && playbook.risk !== "read" && !(startOption.name in input.shape);

/** `at=now` says that no word of the line is a start time. */
export const meansNow = (time: string): boolean => time.trim().toLowerCase() === "now";

/** Characters. */
export const maxTimeLength = 100;

const examples =
  "Use a time such as 02:00, tonight, tomorrow 06:30, sunday 03:00, in 2 hours or 2027-01-05 02:00. " +
  "A time zone may follow: UTC, +01:00 or Europe/Berlin.";

/**
 * The next moment that fits: `02:00`, `tonight`, `sun 03:00 CET`, `in 2 hours`.
 * @param ownZone counts unless the text names another one
 * @throws OpsError `bad_time`
 */
export function parseStartTime(text: string, ownZone: string, now: number): StartTime {
  const refuse = (why: string) => badTime(`“${toSingleLine(text, 40)}” ${why}.`);
  try {
    if (text.length > maxTimeLength) throw refuse("is too long for a time");
    const said = readSaidMoment(text, "future");
    if (said.kind === "release") throw refuse("has passed");
    const start = findMoment(said, now, ownZone);
    if (start.at <= now) throw refuse(`has passed in ${start.zone}`);
    if (start.at > now + 366 * dayMs) throw refuse("is more than a year ahead");
    return start;
  } catch (error) {
    if (!(error instanceof OpsError)) throw error;
    const { code, message, hint = examples } = error;
    throw new OpsError({ code, message, state: "Nothing was started.", hint: hint === pastExamples ? examples : hint });
  }
}

/**
 * The end of a period. A day alone means its last minute. A weekday or an hour is the first one after the start, whereas `tomorrow`
 * counts from now.
 * @throws OpsError `bad_time`
 */
export function parseEndTime(text: string, start: StartTime, now: number): StartTime {
  const read = (time: string) => attempt(() => readSaidMoment(time, "future"));
  const time = [text, `${text} 23:59`].find(read) ?? text;
  const said = read(time);
  const recurs = said?.kind === "clock" && ["nearest", "weekday"].includes(said.day.kind);
  const end = parseStartTime(time, start.zone, recurs ? start.at : now);
  if (end.at > start.at) return end;
  throw badTime(`“${text}” is not after the start, ${formatStartTime(start)}.`, "Name a later end.");
}

/** `Thursday 2026-12-31 02:00 Europe/Berlin`. */
export function formatStartTime({ at, zone: named }: StartTime): string {
  const moment = toZoned(at, named);
  const weekday = (weekdays[moment.dayOfWeek - 1] ?? "").replace(/^./, (letter) => letter.toUpperCase());
  return `${weekday} ${moment.toPlainDateTime().toString({ smallestUnit: "minute" }).replace("T", " ")} ${named}`;
}

/** The same for a card. A time zone that somebody chose is shown as it is; UTC is only the default, so chats localize it. */
export const asStartTime = (start: StartTime): Text =>
  start.zone === "UTC" ? asDateTime(start.at, formatStartTime(start)) : formatStartTime(start);
