import type { z } from "zod";
import {
  BackupCare,
  backupCareSnapshot,
  BackupRestart,
  backupRestartSnapshot,
  BackupSheet,
  backupSheetSnapshot,
  BackupTest,
  backupTestSnapshot,
} from "#core/cluster/backup-access.ts";
import type { Blueprint, Cluster, Node } from "#core/cluster/cluster.ts";
import { getConfirmationWord } from "#core/cluster/recovery-sheet.ts";
import { loadSiteDates } from "#core/cluster/site-dates.ts";
import type { Services } from "#core/run/services.ts";
import { resolveBackupSettings } from "#core/settings/backups.ts";
import { KnownGaps, knownGapsSnapshot } from "../stretches.ts";
import { backupNotes } from "../ops/facts/backup-notes.ts";
import { checkBackups, summarizeCheck, type BackupRecords, type WatchedBackups } from "./alerts.ts";
import { judgeBackups } from "./backups.ts";
import { queryNode, type NodeContext } from "#cluster/observation/query-node.ts";
import { plainText } from "#core/util/text.ts";

export const takesBackups = ({ role }: Pick<Node, "role">): boolean => role === "db" || role === "nfs";

export interface BackupStores extends Pick<Services, "snapshots"> {
  readonly vault: Pick<Services["vault"], "backups">;
}

/** Returns `null` for a cluster without backups. */
export async function readBackupRecords(
  { vault, snapshots }: BackupStores,
  blueprint: Blueprint,
): Promise<BackupRecords | null> {
  const cluster = blueprint.name;
  const access = await vault.backups.read(cluster);
  if (access === null) return null;

  const read = async <S extends z.ZodType>(kind: string, schema: S): Promise<z.output<S> | null> => {
    const stored = await snapshots.last(cluster, kind);
    if (stored === undefined) return null;
    // A record in another version's format is ignored: it is rewritten within days.
    return schema.safeParse(stored.facts).data ?? null;
  };
  const [care, test, sheet, knownGaps, restart, siteDates] = await Promise.all([
    read(backupCareSnapshot, BackupCare),
    read(backupTestSnapshot, BackupTest),
    read(backupSheetSnapshot, BackupSheet),
    read(knownGapsSnapshot, KnownGaps),
    read(backupRestartSnapshot, BackupRestart),
    loadSiteDates({ snapshots }, cluster),
  ]);

  // An outdated sheet no longer opens the backups, so its confirmation does not count.
  const isSheetCurrent = sheet?.word === getConfirmationWord(access, cluster);
  const retentionDays = resolveBackupSettings(blueprint).keep.days;
  return {
    care,
    test,
    sheet: isSheetCurrent ? sheet : null,
    gapsKnownUntil: knownGaps?.until ?? null,
    retentionDays,
    restartedAt: restart?.at,
    siteDates,
  };
}

/** By the newest blueprint: to decline something takes no build. */
export const readDeclined = async ({ clusters }: Pick<Services, "clusters">, name: string) =>
  (await clusters.blueprint(name))?.declined ?? [];

/** Returns the line about backups for a cluster's status; none if it has no backups. */
export async function describeBackups(context: NodeContext, cluster: Cluster): Promise<string[]> {
  const backups = await observeBackups(context, cluster);
  return backups === null ? [] : [`Backups: ${plainText(summarizeCheck(checkBackups(backups), backups.state).text)}.`];
}

/** Queries the nodes and the bot's store; `null` for a cluster without backups. */
export async function observeBackups(context: NodeContext, cluster: Cluster): Promise<WatchedBackups | null> {
  const { services } = context;
  const { name } = cluster.blueprint;
  const records = await readBackupRecords(services, cluster.blueprint);
  if (records === null) return null;

  const queries = cluster.nodes.filter(takesBackups).map((node) => queryNode(context, cluster, node, [backupNotes]));
  const [replies, round] = await Promise.all([Promise.all(queries), services.monitor.round(name)]);
  const notes = replies.map(({ node, observed: [observed] }) => ({ node, observed }));

  const now = services.clock.now();
  const state = judgeBackups(cluster, notes, records, round?.backups?.recoveryPoints);
  const declined = await readDeclined(services, name);
  return { ...records, declined, cluster: name, state, now, watchedMs: now - (round?.backups?.since ?? now) };
}
