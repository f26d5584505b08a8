import { once } from "node:events";
import { systemClock } from "#engine/clock.ts";

/** The bot's clock, changed for a tour. */
export interface QuickClock {
  /** Picks the waits that last until they are aborted; none at first. */
  isEndless: (milliseconds: number) => boolean;
  readonly restore: () => void;
}

/** Playbooks wait for two seconds at most. Such waits move the clock instead. */
export function skipShortWaits(): QuickClock {
  const real = { ...systemClock };
  const clock: QuickClock = { isEndless: () => false, restore: () => void Object.assign(systemClock, real) };
  let skipped = 0;
  Object.assign(systemClock, {
    now: () => Date.now() + skipped,
    monotonic: () => Date.now() + skipped,
    async sleep(milliseconds, signal) {
      if (clock.isEndless(milliseconds)) {
        if (!signal.aborted) await once(signal, "abort");
        signal.throwIfAborted();
      }
      if (milliseconds > 2000) return real.sleep(milliseconds, signal);
      skipped += milliseconds;
      return real.sleep(0, signal);
    },
  } satisfies typeof systemClock);
  return clock;
}
