import { hourMs } from "#core/util/time-units.ts";

/** Milliseconds before the next connection attempt, by the number of consecutive failures. */
const connectDelays = [0, 1000, 2000, 5000, 10_000, 30_000, 60_000];
/** Milliseconds after the last IDENTIFY, by their number within the hour: at most seven an hour, 168 a day. */
const identifyDelays = [0, 5000, 30_000, 120_000, 600_000, 1_200_000, 1_800_000];

const delayAt = (delays: readonly number[], index: number): number => delays[Math.min(index, delays.length - 1)] ?? 0;

/** Milliseconds before the next connection attempt after so many failures. */
export const connectDelay = (failures: number): number => delayAt(connectDelays, failures);

/** The times of those sessions that were started within the last hour. */
export const recentIdentifies = (startTimes: readonly number[], now: number): number[] =>
  startTimes.filter((at) => now - at < hourMs);

/**
 * Milliseconds before the next IDENTIFY. Discord resets the token of a bot that sends 1,000 within 24 hours, so a bot that
 * crashes in a loop must not send one each time.
 */
export function identifyDelay(startTimes: readonly number[], now: number): number {
  const recent = recentIdentifies(startTimes, now);
  const last = recent.at(-1);
  if (last === undefined) return 0;
  // The times are stored, so the last one lies in the future after the clock was set back.
  return Math.max(0, delayAt(identifyDelays, recent.length) - Math.max(0, now - last));
}
