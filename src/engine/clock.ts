import { uptime } from "node:os";
import { setTimeout as delay } from "node:timers/promises";
import type { Clock } from "#core/run/services.ts";

/** Milliseconds by which the date must run ahead of `performance.now()` before a suspend is looked for. */
const minSuspendMs = 1000;

/**
 * On Linux, `performance.now()` stands still while the machine is suspended, so a night with a closed laptop would look like a jump of the
 * date. The machine's uptime goes on, but is coarse and slow to read, so it is asked only when the date has run ahead.
 */
export function createMonotonicClock(readUptimeSeconds: () => number = uptime): () => number {
  const readAll = () => ({ awake: performance.now(), date: Date.now(), uptime: readUptimeSeconds() * 1000 });
  let last = readAll();
  let suspendedMs = 0;
  return () => {
    const awake = performance.now();
    const aheadMs = Date.now() - last.date - (awake - last.awake);
    if (Math.abs(aheadMs) >= minSuspendMs) {
      const next = readAll();
      const missedMs = Math.min(aheadMs, next.uptime - last.uptime - (next.awake - last.awake));
      if (missedMs >= minSuspendMs) suspendedMs += missedMs;
      last = next;
    }
    return Math.floor(awake + suspendedMs);
  };
}

/** The clock of this machine. */
export const systemClock: Clock = {
  now: () => Date.now(),
  monotonic: createMonotonicClock(),
  sleep: (milliseconds, signal) =>
    delay(Math.max(0, milliseconds), undefined, { signal }).catch((error: unknown) => {
      signal.throwIfAborted();
      throw error;
    }),
};
