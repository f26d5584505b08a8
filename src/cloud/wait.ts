import type { CloudContext } from "#core/cluster/cloud.ts";
import { pluralize } from "#core/util/format.ts";
import { minuteMs } from "#core/util/time-units.ts";
import type { EventResponse } from "./schemas.ts";

/** One wait for Linode. From its second minute on it reports what it is for, and what Linode says. */
export class LinodeWait {
  readonly #context: CloudContext;
  readonly #what: string;
  readonly #startedAt = performance.now();
  #reported: string | null = null;

  /** @param what completes "waiting …": `for web1 to be deleted`, `to boot web1` */
  constructor(context: CloudContext, what: string) {
    this.#context = context;
    this.#what = what;
  }

  get elapsedMs(): number {
    return performance.now() - this.#startedAt;
  }

  /** Whether it has lasted a minute, or will have after a pause. */
  isLong(pauseMs = 0): boolean {
    return this.elapsedMs + pauseMs >= minuteMs;
  }

  /**
   * Reports once a minute, and when the status changes: each report is stored.
   * @param status completes "Linode reports …"
   */
  report(status: string): void {
    if (!this.isLong()) return;
    const lasted = pluralize(Math.floor(this.elapsedMs / minuteMs), "minute");
    const sentence = `waiting ${this.#what} (${lasted} so far); Linode reports ${status}`;
    if (sentence !== this.#reported) this.#context.report(sentence);
    this.#reported = sentence;
  }

  /** Takes the last report back, which a card would go on showing. */
  end(): void {
    if (this.#reported !== null) this.#context.report(`finished waiting ${this.#what}`);
  }
}

/** An event for "Linode reports …". */
export const describeJob = ({ action, status, percent_complete: percent }: EventResponse): string =>
  `the job ${action} as ${status}${percent == null ? "" : ` at ${percent} %`}`;
