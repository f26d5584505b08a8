import type { Audit } from "#core/run/audit.ts";
import { hourMs } from "#core/util/time-units.ts";

/** Refused push, or deploy from CI; `cluster` and `site` are `null` if the site does not exist. */
interface RefusedPush {
  readonly cluster: string | null;
  readonly site: string | null;
  readonly reason: string;
}

/** Period after an audit record in which refusals for the same site and reason are only counted. */
interface QuietPeriod {
  readonly until: number;
  count: number;
}

const quietPeriodMs = hourMs;

/**
 * Records refused pushes: the first at once, later ones as a count in the next record. Anybody can send them, and the
 * audit log is never pruned.
 */
export function createPushAudit(
  { record }: Pick<Audit, "record">,
  monotonic: () => number,
): (push: RefusedPush) => Promise<void> {
  const periods = new Map<string, QuietPeriod>();
  return async ({ cluster, site, reason }) => {
    const key = JSON.stringify([cluster, site, reason]);
    const period = periods.get(key);
    const count = (period?.count ?? 0) + 1;
    if (period !== undefined && monotonic() < period.until) {
      period.count = count;
      return;
    }

    periods.set(key, { until: monotonic() + quietPeriodMs, count: 0 });
    await record({ kind: "push.denied", actor: null, cluster, data: { site, reason, count } });
  };
}
