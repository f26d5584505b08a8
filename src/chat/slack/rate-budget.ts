interface Rate {
  readonly burst: number;
  readonly perMinute: number;
}

/**
 * Keeps requests below Slack's rate limits. Urgent requests always pass and count, so progress updates make room for them.
 * After a 429 nothing is sent until its time is over, and then urgent requests first.
 */
export class RateBudget {
  readonly #rate: Rate;
  readonly #monotonic: () => number;
  #left: number;
  #countedAt: number;
  #stoppedUntil = 0;

  /** `monotonic` returns milliseconds by a clock that never jumps. */
  constructor(rate: Rate, monotonic: () => number) {
    this.#rate = rate;
    this.#monotonic = monotonic;
    this.#left = rate.burst;
    this.#countedAt = monotonic();
  }

  /** Takes one request from the budget. Returns 0, or the milliseconds after which to ask again. */
  take(isUrgent: boolean): number {
    const now = this.#monotonic();
    if (now < this.#stoppedUntil) return this.#stoppedUntil - now;
    const perMs = this.#rate.perMinute / 60_000;
    // The debt of urgent requests is limited to two minutes, so that a burst does not stop progress for good.
    const left = Math.max(this.#left, -2 * this.#rate.perMinute);
    this.#left = Math.min(this.#rate.burst, left + Math.max(0, now - this.#countedAt) * perMs);
    this.#countedAt = now;
    if (!isUrgent && this.#left < 1) return Math.ceil((1 - this.#left) / perMs);
    this.#left -= 1;
    return 0;
  }

  /** Stops all requests for so long, as a 429 asks for. */
  stop(milliseconds: number): void {
    this.#stoppedUntil = Math.max(this.#stoppedUntil, this.#monotonic() + milliseconds);
    this.#left = Math.min(this.#left, 0);
    this.#countedAt = this.#stoppedUntil;
  }
}
