import type { Cluster } from "#core/cluster/cluster.ts";
import type { Observed } from "#core/cluster/fact.ts";
import type { MetricSample } from "#core/monitoring/metric-history.ts";
import { activeRun, findLastEnd, matchesKeyPrefix, type ChangingRun } from "#core/monitoring/monitoring.ts";
import type { Services } from "#core/run/services.ts";
import { mergeResults, type CheckResult } from "#cluster/observation/alert.ts";
import { activeAlerts } from "#cluster/health/alerts/alert-state.ts";
import type { MonitorState } from "./monitor-state.ts";
import { countFailedReadings } from "./failed-readings.ts";
import type { NodeAnswer } from "./query-nodes.ts";
import type { PeriodicCheck, CheckStates } from "#cluster/observation/periodic-check.ts";

interface CheckRoundInput {
  readonly cluster: Cluster;
  readonly now: number;
  readonly last: CheckStates;
  /** What `readExternal` of the due check returned. */
  readonly external: Observed<unknown>;
  /** Nodes that do not answer now, or did not in the last round. */
  readonly unreachable: readonly string[];
  /** Whether a run changes the cluster, or an alert about its status is open. */
  readonly isExplained: boolean;
}

/** Evaluates the check that is due, if any. The results of other checks, and of unreachable nodes, are unknown. */
export function evaluateChecks(
  all: readonly PeriodicCheck[],
  due: PeriodicCheck | undefined,
  replies: readonly NodeAnswer[],
  { cluster, now, last, external, unreachable, isExplained }: CheckRoundInput,
): { readonly result: CheckResult; readonly samples: readonly MetricSample[]; readonly schedules: CheckStates } {
  const notDue = all.flatMap((check) => (check === due ? [] : check.keyPrefixes));
  const schedules = Object.fromEntries(Object.entries(last).filter(([key]) => all.some(({ name }) => name === key)));
  if (due === undefined) return { result: { alerts: [], unknown: notDue }, samples: [], schedules };
  const readings = replies.flatMap(({ reading }) => reading ?? []);
  const before = last[due.name]?.keep ?? null;
  const { results, samples = [], keep = null } = due.evaluate(readings, { cluster, now, before, external });
  const found = mergeResults(...results);
  const hidden = unreachable.flatMap((node) => due.keyPrefixes.map((prefix) => `${prefix} ${node}`));
  const alerts = found.alerts.filter(({ key }) => !hidden.some((prefix) => matchesKeyPrefix(prefix, key)));
  const unknown = [...notDue, ...found.unknown, ...hidden];
  const failed = countFailedReadings(replies, last[due.name]?.failed ?? [], unreachable, isExplained);
  const state = { at: now, keep, ...(failed.length > 0 && { failed }) };
  return { result: { alerts, unknown }, samples, schedules: { ...schedules, [due.name]: state } };
}

/** Makes all checks due, and keeps what they stored. */
export const markAllDue = (checks: CheckStates): CheckStates =>
  Object.fromEntries(Object.entries(checks).map(([name, state]) => [name, { ...state, at: 0 }]));

/**
 * The checks whose open alerts a run may have ended since they ran. They go before all others, also after a run that was too short for
 * a round to see it.
 */
export function listRechecks(
  checks: readonly PeriodicCheck[],
  { schedules, alerts }: Pick<MonitorState, "schedules" | "alerts">,
  runs: readonly ChangingRun[],
): PeriodicCheck[] {
  if (activeRun(runs) !== undefined) return [];
  const lastEnd = findLastEnd(runs);
  const open = activeAlerts(alerts).map(({ alert }) => alert.key);
  const ranAt = ({ name }: PeriodicCheck) => schedules[name]?.at ?? 0;
  return checks
    .filter((check) => ranAt(check) <= lastEnd)
    .filter(({ keyPrefixes }) => keyPrefixes.some((prefix) => open.some((key) => matchesKeyPrefix(prefix, key))))
    .toSorted((a, b) => ranAt(a) - ranAt(b) || a.everyMs - b.everyMs);
}

/** The first check whose last result is known to be outdated. One that cannot tell waits for its turn, and reports its error then. */
export async function findOutdatedCheck(
  services: Services,
  cluster: Cluster,
  checks: readonly PeriodicCheck[],
  last: CheckStates,
): Promise<PeriodicCheck | undefined> {
  for (const check of checks)
    if (await check.isOutdated?.(services, cluster, last[check.name]?.keep ?? null).catch(() => false)) return check;
  return undefined;
}

/** Milliseconds after which a check that failed on a node is due again, at the latest. */
const retryMs = 5 * 60_000;

/**
 * The periodic check to add to this round: one that cannot wait, or the most overdue one. Several at once would load a small machine,
 * and the others can wait for the next round. `now` in milliseconds since 1970.
 */
export function nextDueCheck(
  checks: readonly PeriodicCheck[],
  last: CheckStates,
  now: number,
): PeriodicCheck | undefined {
  const ageOf = ({ name }: PeriodicCheck) => now - (last[name]?.at ?? 0);
  const overdue = (check: PeriodicCheck) =>
    ageOf(check) / Math.min(check.everyMs, last[check.name]?.failed === undefined ? Infinity : retryMs);
  const isUrgent = (check: PeriodicCheck) => {
    const age = ageOf(check);
    const { longestGapMs = 0 } = check;
    // Never twice in a row: with long intervals, no other would get a turn.
    return age >= longestGapMs / 2 && age < longestGapMs && checks.some((other) => ageOf(other) < age);
  };
  const due = checks.filter((check) => overdue(check) >= 1).toSorted((a, b) => overdue(b) - overdue(a));
  return due.find(isUrgent) ?? due[0];
}
