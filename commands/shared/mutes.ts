import { z } from "zod";
import { Duration } from "#core/util/duration.ts";
import { longestMuteMs, type Mute } from "#core/monitoring/monitoring.ts";
import { formatDuration } from "#core/util/format.ts";
import { compose, type Text } from "#core/util/text.ts";
import { asTime } from "#core/util/spans.ts";

/** How long a mute lasts, in milliseconds. */
export const MuteDuration = Duration.refine(
  (milliseconds) => milliseconds <= longestMuteMs,
  "a mute lasts 7 days at most",
)
  .describe("duration, such as 30m, 2h or 1d; 7d at most")
  .meta({ examples: ["2h"] });

/** The first words of alerts' keys; `null` for all alerts. */
export const KeyWords = z
  .string()
  .trim()
  .min(1)
  .max(100)
  .transform((text) => (text === "all" ? null : text))
  .describe("all, or the first words of an alert's key in /watch status: “database lag”")
  .meta({ examples: ["all"] });

/** `prod is muted until 16:03 UTC (for 2 h) by alice: new disk`. */
export function describeMute({ cluster, about, until, actor, reason }: Mute, now: number): Text {
  const what = about === null ? `${cluster} is muted` : `“${about}” of ${cluster} is muted`;
  return compose`${what} until ${asTime(until)} (for ${formatDuration(Math.max(0, until - now))}) by ${actor}: ${reason.replaceAll(/\s+/g, " ")}`;
}
