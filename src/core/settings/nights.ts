import { toZoned } from "../util/time-zone.ts";
import { isWithin, weekdays, TimeOfDay, Timezone } from "../util/hours.ts";
import { z } from "zod";

/** The limits within which Nonet may act alone, once people have allowed it. */
export const NightSettings = z
  .strictObject({
    hours: z
      .strictObject({
        from: TimeOfDay.default("22:00").describe("The night starts at this time."),
        to: TimeOfDay.default("07:00").describe("The night ends at this time, and Nonet then sends its report."),
        timezone: Timezone.meta({
          description: "The start and the end of the night are in this time zone.",
          examples: ["Europe/Berlin"],
        }),
      })
      .refine(({ from, to }) => from !== to, "a night cannot start and end at the same time")
      .describe("Nonet starts unattended runs only during these hours."),
    may: z
      .array(z.enum(["rejoin", "scale", "updates"]))
      .default(["rejoin"])
      .meta({
        description:
          "Nonet may take these actions unattended. `rejoin` boots a node that is off. `scale` adds a web server when the web servers are at capacity. `updates` installs pending updates once a week.",
        examples: [["rejoin", "scale"]],
      }),
    updatesOn: z
      .enum(weekdays)
      .optional()
      .meta({
        description:
          "Nonet installs updates in the night that begins on the evening of this day. The default is Saturday.",
        examples: ["tuesday"],
      }),
    monthlyUsd: z
      .number()
      .positive()
      .optional()
      .meta({
        description: "The whole cluster may cost at most this many US dollars a month. `scale` requires this limit.",
        examples: [200],
      }),
  })
  .refine(({ may, monthlyUsd }) => !may.includes("scale") || monthlyUsd !== undefined, {
    error: "scale needs a limit for the bill: add monthlyUsd",
    path: ["may"],
  });
export type NightSettings = z.infer<typeof NightSettings>;

/** Whether this is the night in which Nonet may install updates. `at` is in milliseconds since 1970. */
export function isUpdateNight({ may, hours, updatesOn = "saturday" }: NightSettings, at: number): boolean {
  if (!may.includes("updates") || !isWithin(hours, at)) return false;
  // A night that begins after midnight belongs to the evening before, too.
  const now = toZoned(at, hours.timezone);
  return weekdays[now.subtract({ days: now.hour < 12 ? 1 : 0 }).dayOfWeek - 1] === updatesOn;
}
