import { dayMs, hourMs, minuteMs } from "./time-units.ts";
import { z } from "zod";

const weeks = String.raw`(?:(\d{1,3}) ?(?:w|weeks?) ?)?`;
const days = String.raw`(?:(\d{1,4}) ?(?:d|days?) ?)?`;
const hours = String.raw`(?:(\d{1,4}) ?(?:h|hrs?|hours?) ?)?`;
const minutes = String.raw`(?:(\d{1,4}) ?(?:m|mins?|minutes?))?`;
const pattern = new RegExp(`^(?=[1-9])${weeks}${days}${hours}${minutes}$`);

function toMilliseconds(text: string): number {
  const [, weekCount = 0, dayCount = 0, hourCount = 0, minuteCount = 0] = pattern.exec(text) ?? [];
  const allDays = Number(weekCount) * 7 + Number(dayCount);
  return allDays * dayMs + Number(hourCount) * hourMs + Number(minuteCount) * minuteMs;
}

function explainMistake({ input }: { readonly input?: unknown }): string {
  const form = "a duration is written like 30m, 2h or 1d";
  const text = String(input);
  if (/\d[.,]\d/.test(text)) return `${form}, with whole numbers`;
  return Number.parseInt(text, 10) <= 0 ? `${form}, and is longer than zero` : form;
}

/** `30m`, `2h`, `1d`, `2w`, `1h30m` or `90min`, in milliseconds. A day has 24 hours. */
export const Duration = z.string().regex(pattern, { error: explainMistake }).transform(toMilliseconds);

/** The text that `Duration` reads as this many milliseconds, rounded up to minutes: `2d8h`. */
export function writeDuration(milliseconds: number): string {
  const rounded = Math.ceil(milliseconds / minuteMs) * minuteMs;
  const counts = { d: rounded / dayMs, h: (rounded % dayMs) / hourMs, m: (rounded % hourMs) / minuteMs };
  return Object.entries(counts)
    .map(([unit, count]) => (count < 1 ? "" : `${Math.floor(count)}${unit}`))
    .join("");
}

/** An option of a playbook, which keeps it as it was typed: `Duration` reads it. */
export const LimitedDuration = z
  .string()
  .regex(pattern, { error: explainMistake, abort: true })
  .refine((text) => toMilliseconds(text) <= 90 * dayMs, "the maximum duration is 90d")
  .meta({ examples: ["2h"], suggestions: ["30m", "2h", "1d", "7d"] });
