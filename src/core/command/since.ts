import { z } from "zod";
import { attempt } from "../util/attempt.ts";
import { findMoment, formatMomentInZone, type Moment } from "../util/moment.ts";
import { findCalendarPeriod } from "./calendar-period.ts";
import { severalWords, timeOption } from "./option.ts";
import { badTime, readSaidMoment, requireReadable } from "./said-moment.ts";
import { maxTimeLength } from "./start-time.ts";

/** A day alone means its beginning, as does `this morning`, and a duration means so long ago. @throws OpsError `bad_time` */
function readSince(text: string) {
  const time = text.replace(/^this morning\b/i, "today");
  const readWith = (ending: string) => attempt(() => readSaidMoment(time + ending, "recent"));
  const said = readWith("") ?? readWith(" 00:00") ?? readWith(" ago") ?? readSaidMoment(text);
  if (said.kind === "release") throw badTime("A time is needed here, not a release.");
  return said;
}

/** An option that takes the start of a period which ends now. */
export const SinceText = z
  .string()
  .max(maxTimeLength, { error: `a time can have at most ${maxTimeLength} characters`, abort: true })
  .superRefine(requireReadable((text) => findCalendarPeriod(text, 0, "UTC") ?? readSince(text)))
  .meta({
    ...severalWords,
    ...timeOption((text, { zone, now }) => formatMomentInZone(parseSince(text, zone, now))),
    firstWord: /^(?:last|past|this|the|an?|\d.*)$/,
    examples: ["yesterday"],
    suggestions: ["today", "yesterday", "7d"],
  });

/** @param zone counts unless the text names another one @throws OpsError `bad_time` */
export function parseSince(text: string, zone: string, now: number): Moment {
  const at = findCalendarPeriod(text, now, zone)?.from;
  const moment = at === undefined ? findMoment(readSince(text), now, zone) : { at, zone };
  if (moment.at > now) throw badTime(`“${text}” is in the future.`);
  return moment;
}
