import type { Clock } from "#core/run/services.ts";
import { sweepIntervalMs } from "#engine/approvals/responses.ts";

/** Whether the tests have the counts of `npm run trial -- simulated-nights`. */
export const isFull = process.env["NIGHTS_IN_FULL"] === "1";

/** 0, 1, 2, …: so many in CI, and so many in the trial. */
export const countTo = (short: number, full: number): number[] => [...Array(isFull ? full : short).keys()];

/** Numbers from 0 to 1 that depend on the seed alone. */
export function seedRandom(seed: number): () => number {
  let state = seed * 7919 + 104_729;
  return () => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647;
}

/** A clock that only a test moves, and that knows when a run waits for it. */
export class MovedClock implements Clock {
  #now: number;
  readonly #sleepers = new Set<{ readonly until: number; readonly isRun: boolean; readonly wake: () => void }>();
  /** Hears that a run has begun to wait. */
  onWait: () => void = () => undefined;

  constructor(now: number) {
    this.#now = now;
  }

  now = () => this.#now;
  monotonic = () => this.#now;

  sleep(milliseconds: number, signal: AbortSignal): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const sleeper = { until: this.#now + milliseconds, isRun: milliseconds !== sweepIntervalMs, wake: resolve };
    const abort = () => reject(signal.reason as unknown);
    this.#sleepers.add(sleeper);
    signal.addEventListener("abort", abort);
    if (signal.aborted) abort();
    if (sleeper.isRun) this.onWait();
    return promise.finally(() => {
      this.#sleepers.delete(sleeper);
      signal.removeEventListener("abort", abort);
    });
  }

  isAwaited = (): boolean => [...this.#sleepers].some(({ isRun, until }) => isRun && until > this.#now);

  pass(milliseconds: number): void {
    this.#now += milliseconds;
    for (const { until, wake } of this.#sleepers) if (until <= this.#now) wake();
  }
}
