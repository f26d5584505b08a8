import type { AcmeAnswer } from "./front.ts";
import { createProblem } from "./refusals.ts";

/** How much an authority takes; letsencrypt.org/docs/rate-limits has the usual numbers (December 2026). */
export interface AuthorityLimits {
  /** New certificates of a registered domain a week. */
  certificates: number;
  /** Certificates of exactly the same names a week. */
  duplicates: number;
  /** Failed looks of an account at a domain an hour. */
  failures: number;
}

const hourMs = 3_600_000;

/** One that refills steadily (Boulder, ratelimits/gcra.go, maybeSpend). */
function createLimit(count: () => number, periodMs: number) {
  const fullAt = new Map<string, number>();
  const next = (key: string): number => Math.max(Date.now(), fullAt.get(key) ?? 0) + periodMs / count();
  return {
    /** Milliseconds until there is room for one more. */
    wait: (key: string): number => Math.max(next(key) - periodMs - Date.now(), 0),
    spend: (key: string) => void fullAt.set(key, next(key)),
  };
}

/** The registered domain, without a list of public suffixes: tests use `example.org`. */
const registeredOf = (names: readonly string[]): readonly string[] => [
  ...new Set(names.map((name) => name.split(".").slice(-2).join("."))),
];

/** Counts for the limits of Let's Encrypt. A renewal is outside of the first one. */
export function createAuthorityLimits(limits: AuthorityLimits, weekMs: number) {
  const certificates = createLimit(() => limits.certificates, weekMs);
  const duplicates = createLimit(() => limits.duplicates, weekMs);
  const failures = createLimit(() => limits.failures, hourMs);
  return {
    countFailure: (account: string, name: string) => failures.spend(`${account} ${name}`),
    countCertificate(names: readonly string[], isRenewal: boolean): void {
      duplicates.spend(names.join());
      if (!isRenewal) registeredOf(names).forEach(certificates.spend);
    },
    /** Boulder, ratelimits/transaction.go, NewOrderLimitTransactions; what it says is from ratelimits/limiter.go, Result. */
    refuseOrder(account: string, names: readonly string[], isRenewal: boolean): AcmeAnswer | null {
      const issued = (count: number, what: string) => `too many certificates (${count}) already issued for ${what}`;
      const [longest] = [
        ...names.map((name) => ({
          wait: failures.wait(`${account} ${name}`),
          text: `too many failed authorizations (${limits.failures}) for "${name}" in the last 1h0m0s`,
        })),
        ...(isRenewal ? [] : registeredOf(names)).map((domain) => ({
          wait: certificates.wait(domain),
          text: `${issued(limits.certificates, `"${domain}"`)} in the last 168h0m0s`,
        })),
        {
          wait: duplicates.wait(names.join()),
          text: `${issued(limits.duplicates, "this exact set of identifiers")} in the last 168h0m0s`,
        },
      ].toSorted((a, b) => b.wait - a.wait);
      if (longest === undefined || longest.wait === 0) return null;
      const until = new Date(Date.now() + longest.wait).toISOString().slice(0, 19).replace("T", " ");
      const link = "see https://letsencrypt.org/docs/rate-limits/";
      const refusal = createProblem(429, "rateLimited", `${longest.text}, retry after ${until} UTC: ${link}`);
      return { ...refusal, headers: { ...refusal.headers, "retry-after": String(Math.ceil(longest.wait / 1000)) } };
    },
  };
}
