import { chooseRegions, describeMove } from "#playbooks/steps/machines/choose-regions.ts";
import { listOwnMachines } from "#playbooks/steps/machines/labels.ts";
import { backupKinds, type BackupAccess, type BackupKind } from "#core/cluster/backup-access.ts";
import type { CloudContext, CloudNode } from "#core/cluster/cloud.ts";
import { unknownNodeChange } from "#playbooks/steps/rollout/plan-rollout.ts";
import { nodeLabel, plannedNodes, type Blueprint, type ClusterName } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { findMoment } from "#core/util/moment.ts";
import { badTime, readSaidMoment } from "#core/command/said-moment.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { compose, type Text } from "#core/util/text.ts";
import { asExactTime } from "#core/util/spans.ts";
import type { Loss } from "#core/run/loss.ts";
import type { PlanDetails, PlannedChange } from "#core/run/plan.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import { joinSentences, listSentences } from "#playbooks/steps/join-text.ts";
import { checkAvailability, describeUnknownPrices, monthlyTotal } from "#playbooks/steps/machines/availability.ts";
import { checkCreation } from "#playbooks/steps/machines/check-creation.ts";
import { loadBlueprint } from "#playbooks/steps/load-cluster.ts";
import { missingMachines } from "#playbooks/cluster/steps/plan-changes.ts";
import { formatUnixSeconds } from "./format-time.ts";
import { requireBackupAccess } from "./read-backups.ts";
import { docsPath } from "#core/command/command-line.ts";
import { firstUpdatesNote } from "#playbooks/steps/machines/update-new-machine.ts";
import { planReturn } from "#playbooks/steps/dns/return-records.ts";

export interface RestoreRequest {
  readonly cluster: ClusterName;
  readonly region?: string | undefined;
  readonly time?: string | undefined;
}

/**
 * Parses the time that a person typed into Unix time in seconds.
 * @throws OpsError `bad_time`
 */
export function parseRestoreTime(text: string, now: number): number {
  const parsed = readSaidMoment(text);
  if (parsed.kind === "release")
    throw badTime("Each site has its own releases, so a release does not identify a time for the whole cluster.");
  return Math.floor(findMoment(parsed, now).at / 1000);
}

/** A build takes six minutes; how long the data take depends on their size. */
const usualSeconds = 900;

/** Only nodes can read the list of backups. */
const gapWarning =
  "If the backups have a gap at that time, the restore stops after the build and offers the nearest restore points.";

/**
 * Plans `/cluster restore`.
 * @throws OpsError `no_backups`, or `cluster_exists` where machines may hold live data
 */
export async function planRestore(
  context: PlanContext,
  { cluster: name, region, time }: RestoreRequest,
): Promise<PlanDetails> {
  const { services } = context;
  const stored = await loadBlueprint(context, name);
  const access = await requireBackupAccess(services, name);
  const moment = time === undefined ? null : parseRestoreTime(time, services.clock.now());

  const machines = await listOwnMachines(services.cloud, stored, context);
  const blueprint = await placeRestore(context, stored, access, region);
  const isUnfinished = access.restoring !== undefined || (await awaitsRestore(services, name));
  checkMachines(blueprint, access, machines, isUnfinished);
  const isTimeFixed = machines.length > 0 && access.restoring !== undefined && access.restoring.isRefused !== true;
  if (isTimeFixed && moment !== null && access.restoring?.moment !== moment) throw otherTimeError(name);

  const planned = await planRestoredMachines(context, blueprint);
  const newest = await readNewestBackups(services, access, context);
  const laterWrites = await listLaterWrites(
    services,
    name,
    newest,
    moment ?? (isTimeFixed ? readMoment(access) : null),
  );

  const { regions } = blueprint;
  const where =
    regions.cluster === stored.regions.cluster ? "" : ` in ${regions.cluster}, with admin1 in ${regions.admin}`;
  const state =
    moment === null
      ? "with all sites from its backups"
      : compose`with all sites as they were at ${asExactTime(moment * 1000)}`;
  const what = isUnfinished ? "Continues rebuilding" : "Rebuilds";
  return {
    ...planned,
    changes: [...planned.changes, ...(await planReturn(context, blueprint))],
    summary: joinSentences(
      compose`${what} ${name}${where}, ${state}. ${describeNewestBackups(newest)}`,
      moment === null ? "" : gapWarning,
    ),
    input: {
      cluster: name,
      ...(region !== undefined && { region }),
      ...(moment !== null && { time: formatUnixSeconds(moment) }),
    },
    warnings: [...(await describeMove(context, stored.regions.cluster, blueprint, access.region)), ...planned.warnings],
    impact: "The sites are offline until their data is loaded.",
    losses: [...laterWrites, ...unbackedLosses],
  };
}

const readMoment = ({ restoring }: BackupAccess): number | null =>
  restoring === undefined || restoring.moment === "latest" ? null : restoring.moment;

/** Returns the blueprint in the regions that a restore builds in: its own, unless another one is wanted. */
export const placeRestore = (
  context: PlanContext,
  blueprint: Blueprint,
  access: BackupAccess,
  region: string | undefined,
): Promise<Blueprint> => chooseRegions(context, blueprint, access.region, region ?? blueprint.regions.cluster);

/** Whether a region failover has retired the old machines of a cluster, and has not loaded their data into the new ones. */
export async function awaitsRestore({ clusters }: Services, name: string): Promise<boolean> {
  const generations = await clusters.generations.list(name);
  return generations.some(({ state, recoveryPoint }) => state === "retired" && recoveryPoint === undefined);
}

/** The part of a plan that creates the missing machines of a blueprint, and fills all from the backups. */
export async function planRestoredMachines(context: PlanContext, blueprint: Blueprint) {
  const { cloud } = context.services;
  const machines = await listOwnMachines(cloud, blueprint, context);
  const prices = await checkAvailability(context, blueprint);
  const creates = missingMachines(blueprint, new Set(machines.map(({ label }) => label)), prices);
  return {
    creates,
    // Listed even if all machines already exist.
    changes: [
      planDataChange("db1", "databases of all sites"),
      planDataChange("nfs1", "files of all sites"),
      ...plannedNodes(blueprint)
        .filter((node) => creates.every((created) => created.node !== node.name))
        .map((node) => ({ ...unknownNodeChange(node, "created by this restore"), disruption: "outage" as const })),
    ],
    warnings: await checkCreation(context, blueprint, creates, prices),
    explanation: listSentences(describeUnknownPrices(blueprint, prices), creates.length > 0 && firstUpdatesNote),
    monthlyUsd: monthlyTotal(blueprint, prices, cloud.extraIpv4MonthlyUsd),
    usualSeconds,
  };
}

const planDataChange = (node: string, key: string): PlannedChange => ({
  node,
  operation: "data",
  key,
  changes: [{ field: "content", have: null, want: "from the backups" }],
});

const otherTimeError = (name: string): OpsError =>
  new OpsError({
    code: "restore_unfinished",
    message: `${name} is already being restored to another point in time.`,
    hint: `/cluster restore ${name} continues that restore. For another time, run /cluster destroy ${name} first.`,
  });

/**
 * Refuses existing machines unless this restore created them: others may hold the only copy of some data.
 * @throws OpsError `cluster_exists`
 */
function checkMachines(
  blueprint: Blueprint,
  { restoring }: BackupAccess,
  machines: readonly CloudNode[],
  isUnfinished: boolean,
): void {
  if (machines.length === 0) return;

  const { name, regions } = blueprint;
  const isInPlannedRegions = machines.every(({ region }) => Object.values(regions).includes(region));
  const exists = (node: string) => machines.some(({ label }) => label === nodeLabel(blueprint, node));
  const hasAllDataNodes = ["db1", "db2", "nfs1", "nfs2"].every(exists);
  const isEmpty = (restoring?.until ?? null) === null;
  if (isUnfinished && isInPlannedRegions && (isEmpty || hasAllDataNodes)) return;

  const existing = joinWithAnd(machines.map(({ label, region }) => `${label} (${region})`));
  throw new OpsError({
    code: "cluster_exists",
    message: `${name} still has machines at Linode: ${existing}.`,
    state: "Nothing was changed, because a restore would overwrite their data.",
    hint:
      `/cluster build ${name} repairs them, and /failover region ${name} moves the sites elsewhere and keeps the machines. ` +
      `If their data is no longer needed, delete them with /cluster destroy ${name}, then restore the cluster.`,
  });
}

/** Times are milliseconds since 1970. */
interface NewestBackup {
  readonly kind: Exclude<BackupKind, "bot">;
  /** When it was stored. */
  readonly at: number;
}

/**
 * Dates the newest backups by the objects in the buckets.
 * @throws OpsError `no_backups` if there are none
 */
export function readNewestBackups(
  { cloud }: Services,
  access: BackupAccess,
  context: CloudContext,
): Promise<NewestBackup[]> {
  const kinds = backupKinds.filter((kind) => kind !== "bot");
  const found = kinds.map(async (kind) => {
    const bucket = access.buckets[kind];
    const storage = await cloud.openObjectStorage(access.endpoint, bucket);
    const versions = storage.listVersions(bucket.bucket, `${kind}/snapshots/`, context);

    const times: number[] = [];
    for await (const { isLatest, isMarker, modified } of versions)
      if (isLatest && !isMarker) times.push(modified.getTime());
    const [at] = times.toSorted((a, b) => b - a);
    if (at !== undefined) return { kind, at };

    throw new OpsError({
      code: "no_backups",
      message: `The bucket ${bucket.bucket} has no backups of ${kind}.`,
      hint: `If somebody has deleted them, locked versions are still there: see ${docsPath("troubleshooting/security.md")}.`,
    });
  });
  return Promise.all(found);
}

export function describeNewestBackups(backups: readonly NewestBackup[]): Text {
  const dates = backups.map(({ kind, at }) => compose`${kind} of ${asExactTime(at)}`);
  return compose`The newest backups: ${joinWithAnd(dates)}.`;
}

/**
 * The writes that a restore lacks: those after the recovery points that monitoring has seen last, or after a moment in seconds since 1970.
 * The buckets cannot date them, because a backup lacks what is written while it runs, and no object says when it began.
 */
export async function listLaterWrites(
  { monitor }: Services,
  cluster: string,
  backups: readonly NewestBackup[],
  moment: number | null = null,
): Promise<Loss[]> {
  const recoveryPoints = (await monitor.round(cluster))?.backups?.recoveryPoints;
  const asked = moment === null ? Infinity : moment * 1000;
  return backups.map(({ kind, at }) => {
    const backedUpUntil = recoveryPoints?.[kind] ?? (asked < at ? asked : null);
    return {
      kind: kind === "databases" ? "rows" : "files",
      ...(backedUpUntil === null ? { onlyOn: "the former machines" } : { since: Math.min(backedUpUntil, asked, at) }),
    };
  });
}

/** What the storage has and no backup holds; `store_files.py` lists it. */
export const unbackedLosses: readonly Loss[] = [
  { kind: "session", name: "the visitors' sessions that PHP keeps in files" },
  { kind: "copy", name: "the sites' exports and safety copies" },
];
