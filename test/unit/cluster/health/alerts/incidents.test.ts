import { expect, it } from "vitest";
import { aCluster } from "#test/harness/fixtures/cluster.ts";
import { updateAlerts } from "#cluster/health/alerts/alert-state.ts";
import type { Alert } from "#cluster/observation/alert.ts";
import { findRootCause } from "#cluster/health/alerts/incidents.ts";
import { findLateReports, listRecentCauses } from "#cluster/health/alerts/late-reports.ts";
import { parseAlertKey } from "#core/monitoring/alert-kinds.ts";
import { applyTransitions, type IncidentState } from "#monitor/incident-state.ts";

const cluster = aCluster();
const toAlert = (key: string): Alert => ({ ...parseAlertKey(key), severity: "warning", title: key, text: "" });

it.each([
  [10, "site shop down, site blog down, node db1 gone, moved db", "node db1 gone"],
  [10, "database none, site shop down, nagios web1 Status page, database server db1", "database server db1"],
  [600, "node db2 gone, site shop down", "node db2 gone, site shop down"],
  [10, "node admin1 gone, site shop down", "node admin1 gone, site shop down"],
  [10, "nagios db1 Pair, pair db unseen db1 db2, node db2 gone, units db2", "node db2 gone"],
  [10, "sync db record, sync nfs record, nagios admin1 Fencing service", "sync db record"],
  [10, "node db1 gone, hand-over db db1, disk db1 /", "disk db1 /"],
  [10, "node db2 gone, node web1 gone, updates db1, updates lb1", "node db2 gone, node web1 gone, updates db1"],
  [10, "units db1, units web1, node db1 gone", "units db1, node db1 gone"],
  [10, "pages web1, node web1 service nginx", "node web1 service nginx"],
  [10, "backup files, backup sheet", "backup files, backup sheet"],
])("%i s apart, “%s” make the cards “%s”", (seconds, keys, causes) => {
  let incidents: readonly IncidentState[] = [];
  for (const [index, alert] of keys.split(", ").map(toAlert).entries()) {
    const now = index * seconds * 1000;
    incidents = applyTransitions(incidents, [{ kind: "raise", alert, since: now }], {
      lastRunEnd: 0,
      cluster,
      now,
      unserved: [],
      muted: () => false,
    });
  }
  expect(incidents.map((incident) => findRootCause(incident).key).join(", ")).toBe(causes);
});

it("what Nagios says of a fault that has just ended counts only if it lasts", () => {
  const context = { now: 1_000_000, explained: false, muted: () => false };
  const begun = updateAlerts({}, { alerts: [toAlert("pair db votes db1")], unknown: [] }, context);
  const { memory } = updateAlerts(begun.memory, { alerts: [], unknown: [] }, context);
  const reports = ["nagios db2 Pair", "nagios lb1 Pair", "site shop down"].map(toAlert);
  const findLate = (now: number) => findLateReports(reports, listRecentCauses(cluster, memory, {}, now), now);
  expect(findLate(context.now + 60_000)).toEqual(["nagios db2 Pair"]);
  expect(findLate(context.now + 180_000)).toEqual([]);
});
