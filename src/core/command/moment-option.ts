import { z } from "zod";
import { findMoment, formatMomentInZone } from "../util/moment.ts";
import { severalWords, timeOption } from "./option.ts";
import { readSaidMoment, requireReadable } from "./said-moment.ts";

/** Only a plan can tell when a release began. */
const pinnedMoment = timeOption((text, { zone, now }) => {
  const said = readSaidMoment(text);
  return said.kind === "release" ? text : formatMomentInZone(findMoment(said, now, zone));
});

/** An option that takes a moment as people say it. */
export const MomentText = z
  .string()
  .max(100, "a time can have at most 100 characters")
  .superRefine(requireReadable(readSaidMoment))
  .describe("a time, such as 10:32, yesterday 18:00 or before the last release")
  .meta({ ...severalWords, ...pinnedMoment, examples: ["yesterday 18:00"] });
