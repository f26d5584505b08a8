import type { Alert } from "#cluster/observation/alert.ts";
import { hasTrait } from "#core/monitoring/alert-kinds.ts";
import { nodesWith } from "#core/cluster/cluster.ts";
import type { LoadSummary } from "#core/monitoring/monitoring.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { computeShare, saturatedShare } from "#features/hosting/capacity/resources.ts";
import type { Traffic } from "../ops/facts/site-logs.ts";
import { describeOverload } from "./load-alert.ts";
import { hasBottleneck, takeSample, type LoadReading, type LoadSample } from "./load-sample.ts";
import { totalTraffic } from "./traffic.ts";

/** Longest gap between two checks; after a longer one, nobody knows what was true in between. */
export const longestGapMs = 5 * minuteMs;
const windowMs = 10 * minuteMs;

/** Saturated minutes within the window from which the alert is raised, and up to which it is resolved. */
const raiseAtMinutes = 8;
const resolveAtMinutes = 2;

/** State for the next check; stored as plain JSON. */
export interface LoadState extends LoadSummary {
  readonly marks: readonly LoadSample[];
  readonly isFull: boolean;
  /** Number of web servers. The quiet period starts again when it changes. */
  readonly webServers: number;
}

/** Alerts when eight of the last ten minutes were saturated, or at once while visitors are turned away, until at most two are. */
export function checkLoad(
  reading: LoadReading,
  before: LoadState | null,
): { readonly alerts: readonly Alert[]; readonly state: LoadState } {
  const { cluster, now, webs } = reading;
  const recent = before !== null && now - before.at < longestGapMs ? before : null;

  const sample = takeSample(reading);
  const webServers = cluster.blueprint.nodes.web.count;
  // Once more web servers have helped, the all-clear need not wait.
  const isCured = (old: LoadSample) => (old.webServers ?? webServers) < webs.length && !hasBottleneck(sample);
  const earlier = (before?.marks ?? []).filter((old) => now - old.at < windowMs + longestGapMs && !isCured(old));
  // Web servers that are too busy to answer must not count as idle.
  const isInconclusive = webs.length === 0 && !hasBottleneck(sample);
  const samples = isInconclusive ? earlier : [...earlier, sample];

  const windowEnd = Math.max(samples.at(-1)?.at ?? 0, now - longestGapMs);
  const tightMinutes = countSaturatedMinutes(samples, windowEnd);
  const saturatedSince = samples.find(hasBottleneck)?.at ?? now;
  const becomesFull = tightMinutes >= raiseAtMinutes && now - saturatedSince >= raiseAtMinutes * minuteMs;
  const staysFull = before?.isFull === true && (tightMinutes > resolveAtMinutes || hasBottleneck(sample));
  const isFull = becomesFull || staysFull || (reading.turnsVisitorsAway && hasBottleneck(sample));

  const overload = isFull ? describeOverload(reading, samples) : null;
  const needsServer = overload?.needsServer === true && tightMinutes >= raiseAtMinutes;

  const quietBefore = recent?.webServers === webServers ? recent.quietSince : null;
  const quietSince = canSpareServer(reading) && !isFull ? (quietBefore ?? now) : null;

  return {
    alerts: overload === null ? [] : [overload.alert],
    state: { at: now, tightMinutes, needsServer, quietSince, marks: samples, isFull, webServers },
  };
}

/**
 * Saturated minutes in the window. A sample stands for the time up to halfway to its neighbours, because busy nodes are
 * checked less often than once a minute.
 */
function countSaturatedMinutes(samples: readonly LoadSample[], windowEnd: number): number {
  let saturatedMs = 0;
  for (const [index, sample] of samples.entries()) {
    const previous = samples[index - 1];
    if (previous === undefined || sample.at - previous.at > longestGapMs) continue;

    const intervalStart = Math.max(previous.at, windowEnd - windowMs);
    const intervalMs = Math.max(0, sample.at - intervalStart);
    const saturatedEnds = [previous, sample].filter(hasBottleneck).length;
    saturatedMs += (intervalMs * saturatedEnds) / 2;
  }
  return Math.round(saturatedMs / minuteMs);
}

/** Whether the load would stay below half of saturation with one web server fewer. */
function canSpareServer({ cluster, webs, uses, traffic, hasProblem }: LoadReading): boolean {
  // Servers that seem idle may only be cut off from visitors.
  if (traffic === null || hasProblem || webs.length < nodesWith(cluster, "web").length) return false;

  const growth = webs.length / (webs.length - 1);
  const waitsLittle = webs.every(({ pressure }) => pressure !== null && pressure * growth < 25);
  const usesLittle = uses.every((use) => use.role !== "web" || computeShare(use) * growth < saturatedShare / 2);
  return waitsLittle && usesLittle && [...traffic.values()].every(isServedWell);
}

/** Nobody turned away, at most 5 % errors, and 95 % of the requests within two seconds, unless there are too few to tell. */
function isServedWell({ minutes, turnedAway }: Traffic): boolean {
  const { requests, errors, p95Ms } = totalTraffic(minutes);
  const isFast = requests < 20 || (p95Ms ?? 0) < 2000;
  return turnedAway === 0 && errors * 20 <= requests && isFast;
}

/** Whether an alert keeps Nonet from acting unattended. */
export const isConcern = (alert: Pick<Alert, "kind" | "severity">): boolean =>
  hasTrait(alert, "forbidsUnattended") || (alert.severity !== "info" && !hasTrait(alert, "allowsUnattended"));
