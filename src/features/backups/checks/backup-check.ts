import { backedUpSites, judgeBackups } from "./backups.ts";
import { checkBackups, checkUnprotected, summarizeCheck } from "./alerts.ts";
import { takesBackups, readBackupRecords, readDeclined } from "./observe-backups.ts";
import type { BackupSummary } from "#core/monitoring/monitoring.ts";
import { hourMs, minuteMs } from "#core/util/time-units.ts";
import { backupNotes } from "../ops/facts/backup-notes.ts";
import { periodicCheck, type CheckStates } from "#cluster/observation/periodic-check.ts";

/** Longest gap between two checks. A longer one means that the bot was off or not monitoring. */
const maxGapMs = hourMs;
const name = "backups";

/** State that the check stores; `backups` is `null` for a cluster without backups. */
interface BackupWatch {
  readonly at: number;
  readonly backups: BackupSummary | null;
}

/** Checks that the backups are recent enough, and that a restore test has verified them. */
export const backupCheck = periodicCheck({
  name,
  everyMs: 5 * minuteMs,
  readExternal: async (services, { blueprint }) => ({
    records: await readBackupRecords(services, blueprint),
    declined: await readDeclined(services, blueprint.name),
  }),
  facts: (_cluster, node) => (takesBackups(node) ? [backupNotes] : null),
  evaluate: (readings, { cluster, now, before, external }) => {
    // Only this check writes it.
    const last = before as BackupWatch | null;
    if (!external.known) return { results: [{ alerts: [], unknown: ["backup"] }], keep: last };

    const { blueprint } = cluster;
    const { records, declined } = external.value;
    if (records === null) {
      const unprotected = checkUnprotected(
        blueprint.name,
        declined.includes("backups") ? [] : backedUpSites(blueprint),
      );
      return { results: [unprotected], keep: { at: now, backups: null } };
    }

    const previous = last !== null && now - last.at < maxGapMs ? last.backups : null;
    const since = previous?.since ?? now;
    const notes = readings.map(({ node, observed: [observed] }) => ({ node, observed }));
    const state = judgeBackups(cluster, notes, records, previous?.recoveryPoints);
    const result = checkBackups({ ...records, declined, cluster: blueprint.name, state, now, watchedMs: now - since });

    const { databases, files, proven } = state;
    const bot = records.care?.until ? records.care.until * 1000 : null;
    const recoveryPoints = { databases: databases.until, files: files.until, bot };
    const backups: BackupSummary = { since, ...summarizeCheck(result, state), recoveryPoints, proven };
    return { results: [result], keep: { at: now, backups } satisfies BackupWatch };
  },
});

/** Returns the summary that the last check stored. */
export const findBackupSummary = (states: CheckStates): BackupSummary | null =>
  (states[name]?.keep as BackupWatch | null | undefined)?.backups ?? null;
