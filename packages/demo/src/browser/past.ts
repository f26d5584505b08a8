import { siteDatesKind } from "#core/cluster/site-dates.ts";
import type { NodeAccess } from "#bot/bot.ts";
import { identifyAlert } from "#core/monitoring/alert-kinds.ts";
import type { AvailabilityHistory, Span } from "#core/monitoring/availability.ts";
import { dayMs, hourMs, minuteMs } from "#core/util/time-units.ts";
import { checkIntervalMs } from "#features/hosting/availability/measured-sites.ts";
import type { SimulatedCluster } from "#sim/cluster-state.ts";
import { addHistory, historyOf } from "#sim/history.ts";
import { writeTransactions } from "#sim/transactions.ts";
import { listPastStorage } from "#sim/usage.ts";
import { addSampleHistory } from "../sample-history.ts";
import { siteName } from "./settings.ts";

/** At the peak of the week, they take just over half of the workers. */
const requestsPerMinute = 3000;

/** Covers all of last month, on any day. */
const measuredDays = 63;

/** Oldest first. Every month has an outage and a pause, and none is recent enough to be missing from the logs. */
const interruptions = [
  { daysAgo: 54, hour: 19, lengthMs: 50_000, state: "down" },
  { daysAgo: 46, hour: 5, lengthMs: 30 * minuteMs, state: "paused" },
  { daysAgo: 33, hour: 14, lengthMs: 130_000, state: "down" },
  { daysAgo: 20, hour: 6, lengthMs: 20 * minuteMs, state: "paused" },
  { daysAgo: 12, hour: 17, lengthMs: 40_000, state: "down" },
] as const;

/** What admin1 has measured of the shop until now. */
function listPastSpans(now: number): Span[] {
  const midnight = now - (now % dayMs);
  const changes: Pick<Span, "from" | "state">[] = [{ from: midnight - measuredDays * dayMs, state: "up" }];
  for (const { daysAgo, hour, lengthMs, state } of interruptions) {
    const from = midnight - daysAgo * dayMs + hour * hourMs;
    changes.push({ from, state }, { from: from + lengthMs, state: "up" });
  }
  return changes.map(({ from, state }, index) => ({
    id: `sample ${index}`,
    site: siteName,
    from,
    to: changes[index + 1]?.from ?? now,
    state,
    detail: state === "down" ? "status 500" : "",
    intervalMs: checkIntervalMs,
  }));
}

/** `2026-12-21-083112` */
const nameRelease = (at: number): string =>
  new Date(at).toISOString().slice(0, 19).replace("T", "-").replaceAll(":", "");

/** Makes a new cluster look as if its shop had run for three days, so that there is something to roll back, restore and look into. */
export function ensurePast(simulated: SimulatedCluster): void {
  if (historyOf(simulated) !== undefined) return;
  const now = Date.now();
  const releases = [71, 28, 5].map((hours, at) => ({ release: nameRelease(now - hours * hourMs), ref: `v1.${at}` }));
  addHistory(
    simulated,
    { since: now - 72 * hourMs, site: siteName, requestsPerMinute, spans: listPastSpans(now) },
    releases,
  );
  writeTransactions(simulated, 48_211);
}

/** Stores the resolved alerts by which a report explains the outages of that past. Nobody is notified. Safe to repeat. */
async function recordPastAlerts(availability: AvailabilityHistory, simulated: SimulatedCluster): Promise<void> {
  const { key } = identifyAlert("oom", { node: "db1" });
  const outages = historyOf(simulated)?.spans?.filter(({ state }) => state === "down") ?? [];
  for (const { from, to } of outages) {
    const alert = { key, title: "db1 ran out of memory (sample data)", raisedAt: from, resolvedAt: to };
    await availability.addAlert(simulated.cluster.blueprint.name, alert);
  }
}

/** Gives a new cluster its past, both on its nodes and in the bot's store. */
export async function addPast(
  { availability, usage, metricHistory, snapshots, vault }: Parameters<NodeAccess>[0],
  simulated: SimulatedCluster,
): Promise<void> {
  if (historyOf(simulated) !== undefined) return;
  // A cluster that is being restored gets its past from the backups.
  const backups = await vault.backups.read(simulated.cluster.blueprint.name);
  if (backups?.restoring !== undefined || historyOf(simulated) !== undefined) return;
  ensurePast(simulated);
  // Reports begin when a site was added, and the sample data is older.
  await snapshots.keep(simulated.cluster.blueprint.name, siteDatesKind, {});
  await recordPastAlerts(availability, simulated);
  await usage.addStorage(simulated.cluster.blueprint.name, listPastStorage(simulated));
  const week = { days: 7, everyMs: 20 * minuteMs, requestsPerMinute };
  await addSampleHistory(metricHistory, simulated.cluster.blueprint, week);
}
