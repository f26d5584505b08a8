import { settledBackupsSnapshot } from "#features/backups/cleaning-record.ts";
import { sha256 } from "#core/util/hash.ts";
import { toPlain } from "#core/util/text.ts";
import { playbook, type PlanContext } from "#core/run/playbook.ts";
import { findBuiltCluster } from "#core/run/built-cluster.ts";
import { describeNewGaps } from "#features/backups/checks/alerts.ts";
import { observeBackups } from "#features/backups/checks/observe-backups.ts";
import { knownGapsSnapshot } from "#features/backups/stretches.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { readBackupCare } from "./steps/read-backups.ts";

/** Reads the open alarms about a cluster's backups, and the time of the inspection that found them. */
async function readAlarms(context: PlanContext, cluster: string) {
  const care = await readBackupCare(context.services, cluster);
  const built = await findBuiltCluster(context.services, cluster);
  const backups = built ? await observeBackups(context, built) : null;
  const gaps = backups === null ? [] : toPlain(describeNewGaps(backups));
  const deletions = care?.deletions ?? [];
  const damage = care?.damage ?? [];
  return { at: care?.at ?? 0, alarms: [...deletions, ...damage, ...gaps] };
}

/**
 * Clears the alarms about deleted or damaged backups once people have investigated them. From then on, old backups
 * are pruned again, and the versions that a deletion has hidden lose their locks.
 */
export const backupSettle = playbook({
  name: "backup settle",
  summary: "Clear alarms about deleted or damaged backups after investigating them",
  access: "admin",
  input: clusterInput,
  risk: "dataloss",

  async plan(context, { cluster }) {
    const { alarms } = await readAlarms(context, cluster);
    if (alarms.length === 0) return { summary: `No changes: nothing is wrong in the buckets of ${cluster}.` };

    const change = { field: "open alarms", have: String(alarms.length), want: "0" };
    return {
      summary:
        "Clears these alarms. Backups that others deleted can be recovered for only 30 more days. The alarms: " +
        alarms.join(" "),
      impact: "No outage expected.",
      losses: [{ kind: "copy", name: "backups that others have deleted, after 30 more days", isPossible: true }],
      changes: [{ node: cluster, operation: "backup alarms", key: "buckets", changes: [change] }],
      fingerprint: sha256(alarms.join("\n")),
    };
  },

  async run(run, { cluster }) {
    await run.step({ name: "settle", title: "Clear the alarms" }, async (context) => {
      const { at, alarms } = await readAlarms(context, cluster);
      if (alarms.length === 0) return { sentence: "There are no alarms." };

      // Up to the end of the inspection's second. Later findings raise a new alarm.
      const until = at * 1000 + 999;
      await run.services.snapshots.keep(cluster, settledBackupsSnapshot, { until, by: run.actor });
      await run.services.snapshots.keep(cluster, knownGapsSnapshot, { until: run.services.clock.now() });
      return { sentence: "The alarms clear within a minute.", changed: 1 };
    });
    return { ok: true, verdict: `No alarm about deleted or damaged backups of ${cluster} is left` };
  },
});
