import { toFailure } from "#core/util/errors.ts";
import type { Clock } from "#core/run/services.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { CertificateRefused } from "./acme/session.ts";

/** Backoff of a certificate or a domain after failures. */
interface Backoff {
  /** Why the last attempt failed; `null` if it did not, `undefined` before the first attempt. */
  readonly problem: string | null | undefined;
  /** Number of failures in a row. */
  readonly failures: number;
  /** Earliest time of the next attempt, in milliseconds since 1970. */
  readonly until: number;
}

/** Domains of a certificate that the authority refused, each with the reason. The others are ordered without them. */
export type Refusals = ReadonlyMap<string, Pick<Backoff, "problem">>;

/** Backoff of a certificate and of its refused domains. It is kept in memory, so a restart resets it. */
interface History extends Backoff {
  readonly refused: ReadonlyMap<string, Backoff>;
}

/** Attempts to get certificates: one at a time for each, with a backoff after failures. */
export interface Attempts {
  /** Why the last attempt failed, wholly or in part; `null` if it did not, `undefined` until the first has ended. */
  problem(certificate: string): string | null | undefined;
  /** Runs `work`, which returns the certificate's problem, unless an attempt is under way or the backoff lasts. */
  start(certificate: string, work: (refused: Refusals) => Promise<string | null>): Promise<void>;
}

/**
 * Delay before the next attempt, by the number of failures in a row. An authority lets a domain fail validation five
 * times an hour. The first failure may be due to a failover of the load balancers.
 */
const delaysMs = [0, 2, 15, 30, 60, 120, 240, 360].map((minutes) => minutes * minuteMs);

export function createAttempts(clock: Pick<Clock, "monotonic">, signal: AbortSignal): Attempts {
  const histories = new Map<string, History & { readonly isBusy: boolean }>();

  function backOff(problem: Backoff["problem"], failures: number, retryAfterMs = 0): Backoff {
    const delayMs = delaysMs[failures] ?? Math.max(...delaysMs);
    return { problem, failures, until: clock.monotonic() + Math.max(retryAfterMs, delayMs) };
  }

  function addFailure({ failures, refused }: History, error: unknown): History {
    const { code, message } = toFailure(error);
    // Requests that never reached the authority do not count toward its rate limits, so the delay stays short.
    if (code === "authority_unreachable") return { ...backOff(message, 1), refused };
    if (!(error instanceof CertificateRefused)) return { ...backOff(message, failures + 1), refused };

    const retryAfterMs = error.retryAfterMs ?? 0;
    if (error.domains.length === 0) return { ...backOff(message, failures + 1, retryAfterMs), refused };

    // Only the refused domains back off; the others are ordered at once.
    const allRefused = new Map(refused);
    for (const domain of error.domains) {
      const earlierFailures = refused.get(domain)?.failures ?? 0;
      allRefused.set(domain, backOff(message, earlierFailures + 1, retryAfterMs));
    }
    return { ...backOff(message, 0), refused: allRefused };
  }

  return {
    problem: (certificate) => histories.get(certificate)?.problem,

    async start(certificate, work) {
      const last = histories.get(certificate);
      if (last !== undefined && (last.isBusy || clock.monotonic() < last.until)) return;

      const history = last ?? { ...backOff(undefined, 0), refused: new Map<string, Backoff>() };
      histories.set(certificate, { ...history, isBusy: true });

      const refused = new Map([...history.refused].filter(([, { until }]) => clock.monotonic() < until));
      const next = await work(refused).then(
        (problem) => ({ ...backOff(problem, 0), refused }),
        (error: unknown) => addFailure(history, error),
      );
      if (!signal.aborted) histories.set(certificate, { ...next, isBusy: false });
    },
  };
}
