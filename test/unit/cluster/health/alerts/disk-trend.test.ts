import { expect, test } from "vitest";
import { addSample, hoursLeft, type Sample } from "#cluster/health/alerts/disk-trend.ts";
import { hourMs, minuteMs } from "#core/util/time-units.ts";

/** Reads a disk every two minutes, as monitoring does. `percentAt` says how full it is after so many hours. */
function watchDisk(hours: number, percentAt: (hour: number) => number) {
  let samples: readonly Sample[] = [];
  const alerts: { readonly hour: number; readonly forecast: number }[] = [];
  let mostSamples = 0;
  for (let at = 0; at <= hours * hourMs; at += 2 * minuteMs) {
    samples = addSample(samples, { at, left: 100 - percentAt(at / hourMs) });
    mostSamples = Math.max(mostSamples, samples.length);
    const forecast = hoursLeft(samples);
    if (forecast !== null && forecast < 24) alerts.push({ hour: at / hourMs, forecast });
  }
  return { alerts, mostSamples };
}

/** Goes from 0 to 1 between two hours. */
const ramp = (hour: number, from: number, to: number): number => Math.min(1, Math.max(0, (hour - from) / (to - from)));

test.each<[string, (hour: number) => number]>([
  ["an hour of imports fills a new disk to 10 %", (hour) => 10 * ramp(hour, 0, 1)],
  ["an hour of imports fills a disk from 33 % to 40 %", (hour) => 33 + 7 * ramp(hour, 8, 9)],
  ["an hour of imports fills a disk from 5 % to 40 %", (hour) => 5 + 35 * ramp(hour, 0, 1)],
  ["imports take five hours", (hour) => 5 + 40 * ramp(hour, 2, 7)],
  ["one file fills it from 10 % to 80 %", (hour) => (hour < 3 ? 10 : 80)],
  ["a log grows all day and is rotated each night", (hour) => 20 + (hour % 24)],
])("no forecast when %s", (_, percentAt) => {
  expect(watchDisk(50, percentAt).alerts).toEqual([]);
});

test.each([
  { percent: 20, hoursToFull: 2, leastWarning: 0.75 },
  { percent: 60, hoursToFull: 10, leastWarning: 4.25 },
  { percent: 10, hoursToFull: 40, leastWarning: 17 },
  { percent: 30, hoursToFull: 100, leastWarning: 23.5 },
])(
  "steady growth from $percent % that fills a disk in $hoursToFull h is reported $leastWarning h before, without a break",
  ({ percent, hoursToFull, leastWarning }) => {
    const full = 9 + hoursToFull;
    const { alerts, mostSamples } = watchDisk(full, (hour) => percent + (100 - percent) * ramp(hour, 9, full));
    const warningHours = full - (alerts[0]?.hour ?? full);
    expect(warningHours).toBeGreaterThanOrEqual(leastWarning);
    expect(alerts[0]?.forecast).toBeCloseTo(warningHours, 0);
    expect(alerts).toHaveLength(Math.round(warningHours * 30) + 1);
    expect(mostSamples).toBeLessThanOrEqual(30);
  },
);

test("growth in hourly steps is reported, and the forecast ends within six hours after the growth", () => {
  const { alerts } = watchDisk(40, (hour) => 20 + 3 * Math.floor(Math.min(hour, 20)));
  expect(alerts[0]?.hour).toBeLessThan(16);
  expect(alerts.at(-1)?.hour).toBeLessThan(26);
});
