import type { IdleBackups } from "#core/cluster/backup-access.ts";
import { backupCredentials, resolveBackupSettings } from "#core/settings/backups.ts";
import { missingScopeError, type Cloud, type CloudContext } from "#core/cluster/cloud.ts";
import type { Blueprint } from "#core/cluster/cluster.ts";
import { describeCrossing, isSameCity, preferRegion, rankRegions } from "#core/cluster/nearest-regions.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinWithAnd } from "#core/util/format.ts";
import type { StorageKey, StorageRegion } from "#core/cluster/object-storage.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { Secret } from "#core/util/secret.ts";

/** A bucket that the user provides. */
interface OwnBucket {
  readonly endpoint: string;
  readonly bucket: string;
  readonly key: StorageKey;
}

/** Destination of backups: a Linode region, whose endpoint is known only once a key exists, or the user's bucket. */
export type BackupPlace =
  | { readonly region: string; readonly own: null }
  | { readonly region: null; readonly own: OwnBucket };

/** The region, or the endpoint of the user's bucket. */
export const formatPlace = ({ region, own }: BackupPlace): string => (own === null ? region : own.endpoint);

const state = "Nothing was changed.";

/**
 * Finds the destination of a cluster's backups and checks that it is usable: the requested region, else that of
 * earlier backups, else the nearest outside the cluster's.
 * @param wanted the region that a command names. Only that can replace earlier backups; see `findLeftBackups`
 * @throws OpsError `cloud_scope`, `bad_region`, `bad_config` or `other_backups`
 */
export async function findBackupPlace(
  context: PlanContext,
  blueprint: Blueprint,
  wanted?: string,
): Promise<BackupPlace> {
  const { cloud, vault } = context.services;
  const { name } = blueprint;
  const settings = resolveBackupSettings(blueprint);
  const idle = await vault.backups.readIdle(name);

  const { endpoint, bucket } = settings;
  if (endpoint !== undefined && bucket !== undefined) {
    const url = endpoint.replace(/\/+$/, "");
    refuseMove(name, idle, `${url}/${bucket}`);
    const key = readCredentials(name, vault.configuredFile(name, backupCredentials));
    return { region: null, own: { endpoint: url, bucket, key } };
  }

  const { missingForBackups: missing } = await cloud.whoAmI(context);
  if (missing.length > 0) throw missingBackupScopesError(missing);

  const requested = wanted ?? settings.region;
  const region = requested ?? idle?.region ?? (await chooseBackupRegion(cloud, blueprint, context));
  if (wanted === undefined) refuseMove(name, idle, region);
  // A region that is closed to new customers still has the earlier backups.
  if (idle?.wereUsed !== true || idle.region !== region) requireStorage(await cloud.storageRegions(context), region);
  return { region, own: null };
}

/** @throws OpsError `bad_region` unless the region has an object storage */
export function requireStorage(offered: readonly StorageRegion[], region: string): void {
  if (!offered.some((one) => one.region === region)) throw noStorageError(region, offered);
}

/**
 * Chooses the nearest region with object storage that is not the cluster's. Of equally near ones, it takes that of admin1, else
 * one in the country of admin1, with the newest endpoints.
 * @throws OpsError `bad_region` if the cluster's continent has none
 */
export async function chooseBackupRegion(
  cloud: Pick<Cloud, "regions" | "storageRegions">,
  { regions }: Pick<Blueprint, "regions">,
  context: CloudContext,
): Promise<string> {
  const [map, offered] = await Promise.all([cloud.regions(context), cloud.storageRegions(context)]);
  const others = offered.filter(({ region }) => region !== regions.cluster);
  const generations = new Map(others.map(({ region, generation }) => [region, generation]));
  const byAdmin = preferRegion(map, regions.admin);
  const [nearest] = rankRegions(map, regions.cluster, [...generations.keys()], {
    compare: (a, b) => byAdmin(a, b) || (generations.get(b) ?? 0) - (generations.get(a) ?? 0),
  });
  if (nearest !== undefined) return nearest;
  throw noStorageError(`another region on the continent of ${regions.cluster}`, others);
}

/**
 * Warnings about the region of a cluster's backups: that it is abroad, or in the cluster's city.
 * @param region `null` for the user's own bucket, whose place Nonet cannot know
 */
export async function describeBackupRegion(
  cloud: Pick<Cloud, "regions">,
  { regions: { cluster } }: Pick<Blueprint, "regions">,
  region: string | null,
  context: CloudContext,
): Promise<string[]> {
  if (region === null) return [];
  const map = await cloud.regions(context);
  if (!isSameCity(map, cluster, region)) return describeCrossing(map, cluster, region, "the backups");
  return [`The backups in ${region} are in the same city as the cluster, so one disaster can destroy both.`];
}

/** The earlier backups that new ones in this place would leave behind; `null` if there are none, or if they go on. */
export const findLeftBackups = (
  idle: IdleBackups | null,
  { region }: Pick<BackupPlace, "region">,
): IdleBackups | null => (idle?.wereUsed === true && idle.region !== region ? idle : null);

/** Refuses a new destination, because the earlier backups and their passwords would be forgotten. */
function refuseMove(name: string, idle: IdleBackups | null, wanted: string): void {
  if (idle?.wereUsed !== true) return;
  const place = idle.region ?? `${idle.endpoint}/${idle.buckets.bot}`;
  if (place === wanted) return;
  throw otherBackupsError(name, place, wanted);
}

/** The error for backups that would have to move. */
export const otherBackupsError = (name: string, place: string, wanted: string): OpsError =>
  new OpsError({
    code: "other_backups",
    message: `${name} has its backups in ${place}, not in ${wanted}.`,
    state,
    hint:
      `To keep using them, run /backup enable ${name}. If “backup” in nonet.yaml names another location, correct it first. ` +
      `To leave them behind and begin new ones at Linode, run /backup disable ${name}, then /backup enable ${name} with a region.`,
  });

/** The error for a token that suffices for everything but backups. */
function missingBackupScopesError(missing: readonly string[]): OpsError {
  const { code, message, hint = "" } = missingScopeError(missing);
  const without = "Everything else works without them.";
  return new OpsError({
    code,
    message: `Backups need more token scopes. ${message}`,
    state,
    hint: `${hint} ${without}`,
  });
}

const noStorageError = (place: string, offered: readonly StorageRegion[]): OpsError =>
  new OpsError({
    code: "bad_region",
    message: `Linode has no object storage in ${place} for this account.`,
    state,
    hint:
      offered.length === 0
        ? "It offers none in any region. " +
          "Ask Linode's support, or name a bucket of your own under “backup” in nonet.yaml."
        : `Name a region that has object storage, in the command or as “backup.region” in nonet.yaml: ${joinWithAnd(offered.map((one) => one.region).toSorted())}.`,
  });

/**
 * Reads an access key and its secret in the format of the S3 tools.
 * @throws OpsError `bad_config`
 */
export function readCredentials(name: string, file: Secret<string> | null): StorageKey {
  const text = file?.reveal() ?? "";
  const readSetting = (key: string) => new RegExp(`^(?:export )?${key}\\s*=\\s*["']?([^\\s"']+)`, "im").exec(text)?.[1];
  const accessKey = readSetting("aws_access_key_id");
  const secretKey = readSetting("aws_secret_access_key");
  if (accessKey !== undefined && secretKey !== undefined) return { accessKey, secretKey: new Secret(secretKey) };

  throw new OpsError({
    code: "bad_config",
    message: `The “backup.credentials” file of ${name} contains no key.`,
    state,
    hint: "Write two lines into it: aws_access_key_id=… and aws_secret_access_key=…. Then reload Nonet.",
  });
}
