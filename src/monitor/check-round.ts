import type { Cluster } from "#core/cluster/cluster.ts";
import { beginRound } from "./begin-round.ts";
import { confirmAlerts } from "./confirm-alerts.ts";
import { findAlerts } from "./find-alerts.ts";
import type { CheckRoundContext, MonitorState } from "./monitor-state.ts";
import { observe } from "./observe-round.ts";
import { recordRound, type CheckRoundResult } from "./record-round.ts";
import { mergeRegionAlerts } from "./region-outage.ts";
import { reportIncidents } from "./report-incidents.ts";
import { weighRound } from "./weigh-round.ts";

/**
 * Checks a cluster once, with one round trip for each node. Each stage adds its results to those of the stages before it.
 * @throws when `context.signal` is aborted
 */
export async function runCheckRound(
  context: CheckRoundContext,
  cluster: Cluster,
  stored: MonitorState,
): Promise<CheckRoundResult> {
  const begun = await beginRound(context, cluster, stored);
  const observed = await observe(context, begun);
  const checked = await findAlerts(context, observed);
  const weighed = await weighRound(context, checked);
  const merged = mergeRegionAlerts(weighed);
  const confirmed = await confirmAlerts(context, merged);
  const reported = reportIncidents(confirmed);
  return recordRound(context, reported);
}
