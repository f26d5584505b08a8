import type { Clock } from "../run/services.ts";

/** Milliseconds by which the date must have been set to count as a jump. Smaller corrections change no decision. */
export const minJumpMs = 5000;

/**
 * Watches for jumps of the date. The returned function tells by how many milliseconds the date has been set forward in all since this
 * call; the sum is negative if it was set back.
 */
export function watchClockJumps(clock: Pick<Clock, "now" | "monotonic">): () => number {
  /** The date minus the monotonic time. If the process is paused between two readings, the true value is still within the range. */
  const readOffset = () => {
    const before = clock.monotonic();
    const date = clock.now();
    return { least: date - clock.monotonic(), most: date - before };
  };
  let last = readOffset();
  let totalMs = 0;
  return () => {
    const offset = readOffset();
    const jumpMs = offset.least > last.most ? offset.least - last.most : Math.min(0, offset.most - last.least);
    if (Math.abs(jumpMs) >= minJumpMs) totalMs += Math.round(jumpMs);
    last = offset;
    return totalMs;
  };
}
