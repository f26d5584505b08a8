import { lockDays, type BackupCare, type BackupSheet, type BackupTest } from "#core/cluster/backup-access.ts";
import { identifyAlert } from "#core/monitoring/alert-kinds.ts";
import type { SiteDates } from "#core/cluster/site-dates.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import { formatDuration, joinWithAnd } from "#core/util/format.ts";
import { dayMs, hourMs, minuteMs } from "#core/util/time-units.ts";
import { compose, joinText, type Text } from "#core/util/text.ts";
import { asDateTime } from "#core/util/spans.ts";
import type { Severity } from "#core/monitoring/notice.ts";
import { listGaps } from "../stretches.ts";
import { summarizeBackups, type BackupState, type JobState } from "./backups.ts";
import {
  completeAlert,
  createAlert,
  mergeDetailedResults,
  notChecked,
  checkResult,
  type Alert,
  type DetailedCheckResult,
} from "#cluster/observation/alert.ts";
import type { Safeguard } from "#core/settings/safeguards.ts";

/** Age at which a backup is late. It leaves room for a failover or a slow quarter of an hour. */
const lateMs = { databases: 15 * minuteMs, files: 45 * minuteMs } as const;
/** Age at which a late backup becomes a warning, to be handled in working hours. */
const neglectedMs = 4 * hourMs;
/** Time without a successful restore test that raises an alert. The tests run weekly. */
const unprovenMs = 14 * dayMs;

/** The bot's records about the backups of a cluster; each is `null` until it is first written. */
export interface BackupRecords {
  readonly care: BackupCare | null;
  readonly test: BackupTest | null;
  readonly sheet: BackupSheet | null;
  readonly gapsKnownUntil: number | null;
  /** See `BackupRestart`. */
  readonly restartedAt?: number | undefined;
  readonly siteDates: SiteDates;
  /** Before these days only single restore points are kept, and the time between them is no gap. */
  readonly retentionDays: number;
}

/** Input of the backup checks. Times are in milliseconds. */
export interface WatchedBackups extends BackupRecords {
  readonly cluster: string;
  readonly state: BackupState;
  readonly now: number;
  /** Time for which the bot has monitored them without a break. Its own tasks cannot be later than that. */
  readonly watchedMs: number;
  readonly declined?: readonly Safeguard[];
}

/** Explanation of the risk of having no backups. */
export const unprotectedAdvice =
  "A wrong command, a bad update or a break-in can destroy both copies of a site, " +
  "because every change is replicated immediately.";

/** Raises one notice if a cluster has sites but no backups. */
export function checkUnprotected(cluster: string, sites: readonly string[]): DetailedCheckResult {
  if (sites.length === 0) return checkResult();
  return checkResult(
    createAlert(
      "backup none",
      {},
      {
        title: "its sites have no backups",
        text: unprotectedAdvice,
        next: enableCommand(cluster),
      },
    ),
  );
}

export const enableCommand = (cluster: string): SuggestedCommand => ({
  command: `/backup enable ${cluster}`,
  label: "Enable backups",
});

const statusCommand = (cluster: string): SuggestedCommand => ({
  command: `/backup status ${cluster}`,
  label: "Show backups",
});

export const testCommand = (cluster: string): SuggestedCommand => ({
  command: `/backup test ${cluster}`,
  label: "Test a restore now",
});

/** Finds backups that are late, failing, deleted, damaged or untested. Alert keys begin with `backup`. */
export const checkBackups = (backups: WatchedBackups): DetailedCheckResult =>
  mergeDetailedResults(
    checkAge(backups, "databases"),
    checkAge(backups, "files"),
    checkCopies(backups),
    checkResult(
      checkDeletions(backups),
      checkDamage(backups),
      checkGaps(backups),
      checkMaintenance(backups),
      checkTrials(backups),
      backups.declined?.includes("sheet") === true ? null : checkSheet(backups),
    ),
  );

function checkAge({ cluster, state, now, watchedMs }: WatchedBackups, kind: keyof typeof lateMs): DetailedCheckResult {
  const { until, last, silent } = state[kind];
  const subject = identifyAlert(`backup ${kind}`, {});
  const ageMs = until === null ? null : now - until;
  const reason = last?.problem ?? null;

  // The first backup of large sites takes hours.
  const isFirstLate = reason !== null || watchedMs > dayMs;
  const isLate = ageMs === null ? isFirstLate : ageMs > lateMs[kind];
  if (!isLate) return checkResult();
  if (mayBeUpToDate(state[kind], now - lateMs[kind])) return reportUnknownAge(subject.key, kind, silent);

  const risk =
    until === null
      ? "If the cluster is lost, this data cannot be restored."
      : compose`Changes since ${asDateTime(until)} are not backed up.`;
  return checkResult(
    completeAlert(subject, {
      severity: ageMs === null || ageMs > neglectedMs ? "warning" : "info",
      title: until === null ? `there is no backup of the ${kind} yet` : `the backup of the ${kind} is late`,
      text: reason === null ? risk : joinText([risk, `${last?.node} reported: ${reason}`]),
      next: statusCommand(cluster),
    }),
  );
}

/** Summarizes problems, unknowns and what can be restored, in one line without a full stop. */
export function summarizeCheck(
  { alerts, unknownReasons }: DetailedCheckResult,
  state: BackupState,
): { readonly ok: boolean; readonly text: Text } {
  const problems = [...alerts.map(({ title }) => title), ...unknownReasons];
  return { ok: problems.length === 0, text: joinText([...new Set(problems), summarizeBackups(state)], "; ") };
}

/**
 * Whether a node that does not answer may have taken the backup. If it had, its peer would not have tried and failed
 * since the given time.
 */
function mayBeUpToDate({ silent, last }: JobState, since: number): boolean {
  const hasFailedRecently = last !== null && last.problem !== null && last.at >= since;
  return silent.length > 0 && !hasFailedRecently;
}

const reportUnknownAge = (key: string, kind: string, silent: readonly string[]): DetailedCheckResult =>
  notChecked(key, `the age of the backup of the ${kind} is unknown: ${joinWithAnd(silent)} did not answer`);

/** Checks the nightly backup. The log continues from the last one, so for some days a failure only slows restores. */
function checkCopies({ cluster, state: { copies }, now }: WatchedBackups): DetailedCheckResult {
  const { until, last, silent } = copies;
  const subject = identifyAlert("backup copies", {});
  if (until === null || last === null) return checkResult();

  const ageMs = now - until;
  if (last.problem === null && ageMs < 2 * dayMs) return checkResult();
  if (mayBeUpToDate(copies, now - dayMs)) return reportUnknownAge(subject.key, "databases", silent);

  const reason = last.problem === null ? "" : ` ${last.node} reported: ${last.problem}`;
  return checkResult(
    completeAlert(subject, {
      severity: ageMs > 3 * dayMs ? "warning" : "info",
      next: statusCommand(cluster),
      title: "last night's full backup of the databases is missing",
      text: compose`Restores start from the full backup of ${asDateTime(until)} and take longer each day.${reason}`,
    }),
  );
}

/** Reports objects that somebody else has deleted from the buckets. */
function checkDeletions({ cluster, care }: WatchedBackups): Alert | null {
  if (care === null || care.deletions.length === 0) return null;
  return createAlert(
    "backup deletions",
    {},
    {
      title: "someone is deleting backups",
      text: care.deletions.join(" "),
      next: { command: `/cluster rekey ${cluster}`, label: "Rotate all keys" },
    },
  );
}

function checkDamage({ cluster, care }: WatchedBackups): Alert | null {
  if (care === null || care.damage.length === 0) return null;
  return createAlert(
    "backup damage",
    {},
    {
      title: "backups are damaged",
      text: `${care.damage.join(" ")} /backup settle ${cluster} clears this alert.`,
      next: testCommand(cluster),
    },
  );
}

/** Describes the gaps that nobody has settled, a sentence each. For its first minutes, the peer's log may still close one. */
export function describeNewGaps({ state, now, gapsKnownUntil, retentionDays }: WatchedBackups): Text[] {
  const since = Math.max(gapsKnownUntil ?? 0, now - retentionDays * dayMs);
  return listGaps(state.databases.stretches ?? [])
    .filter(({ before }) => before > since && before < now - lateMs.databases)
    .map(
      ({ before, after }) =>
        compose`You cannot restore to any point between ${asDateTime(before)} and ${asDateTime(after)}.`,
    );
}

function checkGaps(backups: WatchedBackups): Alert | null {
  const gaps = describeNewGaps(backups);
  if (gaps.length === 0) return null;
  return createAlert(
    "backup gap",
    {},
    {
      title: "the backups of the databases have a gap",
      text: compose`${joinText(gaps.slice(-3))} That part of the binary log is damaged or was lost. The full backup after the gap contains all the data.`,
      next: { command: `/backup settle ${backups.cluster}`, label: "Clear the alert" },
    },
  );
}

/** Checks the bot's own maintenance, without which the object locks expire. */
function checkMaintenance(backups: WatchedBackups): Alert | null {
  const problem = findMaintenanceProblem(backups);
  if (problem === null) return null;

  const { cluster, care, now } = backups;
  const renewedAt = care?.locked ?? null;
  const remainingMs = renewedAt === null ? null : lockDays * dayMs - (now - renewedAt * 1000);
  return createAlert(
    "backup care",
    {},
    {
      severity: rateLockExpiry(remainingMs),
      title: "Nonet cannot maintain the backups",
      text: remainingMs === null ? problem : `${problem} ${describeLockExpiry(remainingMs)}`,
      next: statusCommand(cluster),
    },
  );
}

function findMaintenanceProblem({ care, now, watchedMs }: WatchedBackups): string | null {
  if (care !== null && care.problem !== null) return care.problem;

  const isStale = care === null || now - care.at * 1000 > 2 * dayMs;
  if (isStale && watchedMs > 2 * dayMs) return "Backup maintenance has not run for two days.";
  return null;
}

/** @param remainingMs time until the first locks expire; `null` without locks */
function rateLockExpiry(remainingMs: number | null): Severity {
  if (remainingMs === null || remainingMs > 7 * dayMs) return "info";
  if (remainingMs > dayMs) return "warning";
  return "critical";
}

function describeLockExpiry(remainingMs: number): string {
  const risk = "anyone with access to a node can delete the backups";
  if (remainingMs > 0) return `The object locks expire in ${formatDuration(remainingMs)}; after that, ${risk}.`;
  return `The object locks have expired: ${risk}.`;
}

function checkTrials(backups: WatchedBackups): Alert | null {
  const { cluster, state, test, now, watchedMs } = backups;
  const toAlert = (title: string, text: string): Alert =>
    createAlert(
      "backup test",
      {},
      {
        title,
        text,
        next: testCommand(cluster),
      },
    );

  const failed = state.sites.filter(({ problem }) => problem !== null);
  if (failed.length > 0) {
    const names = joinWithAnd(failed.map(({ name }) => name));
    const problems = failed.map(({ name, problem }) => `${name}: ${problem}`);
    return toAlert(`${names} failed the restore test`, problems.join(" "));
  }

  if (state.sites.length === 0) return null;
  // No test could run while the bot was off.
  if (watchedMs < dayMs) return null;
  if (now - findLastProof(backups) < unprovenMs) return null;

  const reason = test?.problem ?? "Nonet normally tests a restore every week.";
  return toAlert(
    "no restore has succeeded for two weeks",
    `Only a restore proves that the backups are complete. ${reason}`,
  );
}

/** Returns the time since which a successful restore test is awaited: without any, the start of monitoring. */
function findLastProof({ state, test, now, watchedMs }: WatchedBackups): number {
  const proven = state.sites.flatMap((site) => site.proven ?? []);
  if (proven.length > 0) return Math.min(...proven);
  if (test?.problem === null) return test.at * 1000;
  return now - watchedMs;
}

function checkSheet({ cluster, sheet, watchedMs, state: { recoveryPoint } }: WatchedBackups): Alert | null {
  if (sheet !== null || watchedMs < dayMs || recoveryPoint === null) return null;
  return createAlert(
    "backup sheet",
    {},
    {
      title: "nobody has confirmed saving the recovery sheet",
      text: adviseSheet(cluster),
      next: statusCommand(cluster),
    },
  );
}

/** Explains what the recovery sheet is for, and how to get it. */
export const adviseSheet = (cluster: string): string =>
  "Without the sheet, nobody can decrypt the backups if the bot's machine is lost. " +
  `Print it on that machine with nonet recovery-sheet ${cluster}. ` +
  `Store it elsewhere, then run /backup sheet ${cluster} with the confirmation word on the sheet.`;
