import { hourMs, minuteMs } from "#core/util/time-units.ts";

/** The free bytes of a file system at a moment, in milliseconds since 1970. */
export interface Sample {
  readonly at: number;
  readonly left: number;
}

/** A trend needs at least this many samples over this many milliseconds. */
const minSamples = 4;
const minMs = 30 * minuteMs;

/**
 * Hours until the disk is full if its growth continues; `null` without such a forecast. Growth is projected no further into the future
 * than it has lasted. So an hour of imports says nothing about tomorrow, and steady growth is reported when it has used half of the space
 * that was free when it began.
 */
export function hoursLeft(samples: readonly Sample[]): number | null {
  const series = samples.toSorted((a, b) => a.at - b.at);
  const forecastsMs = series.flatMap((_, begin) => forecastFrom(series.slice(begin)) ?? []);
  return forecastsMs.length === 0 ? null : Math.min(...forecastsMs) / hourMs;
}

/**
 * Milliseconds until the disk is full, supposing that the growth began with the first sample. The slowest of three rates must bear it
 * out: that of each half, so that a single large file is no trend, and that of the last quarter, so that a trend ends when
 * growth stops or space is freed.
 */
function forecastFrom(series: readonly Sample[]): number | null {
  const [first, last] = [series[0], series.at(-1)];
  if (first === undefined || last === undefined) return null;
  const lastedMs = last.at - first.at;
  if (series.length < minSamples || lastedMs < minMs) return null;
  const findSample = (share: number) => series.findLast(({ at }) => at <= first.at + share * lastedMs) ?? first;
  const middle = findSample(1 / 2);
  const recent = Math.min(measureRate(middle, last), measureRate(findSample(3 / 4), last));
  const slowest = Math.min(measureRate(first, middle), recent);
  // The first half may begin before the growth did, so the forecast goes by the recent rate.
  return slowest > 0 && last.left / slowest <= lastedMs ? last.left / recent : null;
}

/** Bytes used per millisecond. */
const measureRate = (from: Sample, to: Sample): number =>
  to.at === from.at ? 0 : (from.left - to.left) / (to.at - from.at);

/** Milliseconds for which samples are kept: more than the longest forecast that raises an alert. */
const keptMs = 32 * hourMs;
/** Milliseconds between two recent samples. */
const recentGapMs = 15 * minuteMs;

/** Adds the newest sample. The older samples are, the fewer are kept, so that about twenty cover more than a day. */
export function addSample(samples: readonly Sample[], newest: Sample): Sample[] {
  const series = [...samples.filter(({ at }) => at < newest.at && newest.at - at <= keptMs), newest];
  const kept: Sample[] = [];
  for (const [index, sample] of series.entries()) {
    const [previous, next] = [kept.at(-1), series[index + 1]];
    const isNeeded =
      previous === undefined ||
      next === undefined ||
      next.at - previous.at > Math.max(recentGapMs, (newest.at - next.at) / 3);
    if (isNeeded) kept.push(sample);
  }
  return kept;
}
