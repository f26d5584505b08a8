import { Timezone } from "#core/util/hours.ts";
import { ownZone } from "#core/util/moment.ts";
import { createPeriodOption, findPeriod, splitZone, type NamedPeriod } from "#features/hosting/availability/period.ts";

const defaultPeriod = "this month";

/** The options by which a report names its period. */
export const periodOptions = {
  period: createPeriodOption("last month", ["last month", "this year", "yesterday", "30d"])
    .default(defaultPeriod)
    .describe("such as last month, 2026-11, 30d, or 2026-11-03 to 2026-11-09"),
  timezone: Timezone.optional()
    .describe("the time zone in which days and months begin; by default, your own")
    .meta({ examples: ["Europe/Berlin"] }),
};

/** The period and the time zone that those options name. @throws OpsError `bad_time` */
export function readPeriod(
  { period: text, timezone }: { readonly period: string; readonly timezone?: string | undefined },
  now: number,
): { readonly period: NamedPeriod; readonly zone: string } {
  const { typed, zone = ownZone() } = timezone === undefined ? splitZone(text) : { typed: text, zone: timezone };
  return { period: findPeriod(typed || defaultPeriod, now, zone), zone };
}
