import { z } from "zod";
import { attempt } from "../util/attempt.ts";
import { findMoment, type Moment } from "../util/moment.ts";
import { severalWords } from "./option.ts";
import { badTime, readSaidMoment, requireReadable } from "./said-moment.ts";
import { maxTimeLength } from "./start-time.ts";

/** A day alone means its beginning, and a duration means so long ago. @throws OpsError `bad_time` */
function readSince(text: string) {
  const readWith = (ending: string) => attempt(() => readSaidMoment(text + ending));
  const said = readWith("") ?? readWith(" 00:00") ?? readWith(" ago") ?? readSaidMoment(text);
  if (said.kind === "release") throw badTime("A time is needed here, not a release.");
  return said;
}

/** An option that takes the start of a period which ends now. */
export const SinceText = z
  .string()
  .max(maxTimeLength, { error: `a time can have at most ${maxTimeLength} characters`, abort: true })
  .superRefine(requireReadable(readSince))
  .meta({ ...severalWords, examples: ["yesterday"], suggestions: ["today", "yesterday", "7d"] });

/** @param zone counts unless the text names another one @throws OpsError `bad_time` */
export function parseSince(text: string, zone: string, now: number): Moment {
  const moment = findMoment(readSince(text), now, zone);
  if (moment.at > now) throw badTime(`“${text}” is in the future.`);
  return moment;
}
