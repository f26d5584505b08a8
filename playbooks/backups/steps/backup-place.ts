import type { IdleBackups } from "../../../src/core/cluster/backup-access.ts";
import { backupCredentials, resolveBackupSettings } from "../../../src/core/settings/backups.ts";
import { missingScopeError } from "../../../src/core/cluster/cloud.ts";
import type { Blueprint } from "../../../src/core/cluster/cluster.ts";
import { OpsError } from "../../../src/core/util/errors.ts";
import { joinWithAnd } from "../../../src/core/util/format.ts";
import type { StorageKey, StorageRegion } from "../../../src/core/cluster/object-storage.ts";
import type { PlanContext } from "../../../src/core/run/playbook.ts";
import { cityOf, countryOf } from "../../steps/machines/choose-regions.ts";
import { Secret } from "../../../src/core/util/secret.ts";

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
 * earlier backups, else one away from the cluster.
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

  const offered = await cloud.storageRegions(context);
  const requested = wanted ?? settings.region;
  const region = requested ?? idle?.region ?? chooseRegion(offered, blueprint);
  refuseMove(name, idle, region);
  // A region that is closed to new customers still has the earlier backups.
  if (idle?.wereUsed !== true) requireStorage(offered, region);
  return { region, own: null };
}

/** @throws OpsError `bad_region` unless the region has an object storage */
export function requireStorage(offered: readonly StorageRegion[], region: string): void {
  if (!offered.some((one) => one.region === region)) throw noStorageError(region, offered);
}

/**
 * Chooses a region that does not fail together with the cluster, in a jurisdiction that its data is already under:
 * that of admin1, else another one in the country of the cluster or of admin1, with the newest endpoints. The order
 * of `offered` does not matter, so the run picks what the plan showed.
 */
export function chooseRegion(offered: readonly StorageRegion[], { regions }: Pick<Blueprint, "regions">): string {
  const sameCityLast = ({ region }: StorageRegion) => Number(cityOf(region) === cityOf(regions.cluster));
  const byPreference = (a: StorageRegion, b: StorageRegion) =>
    sameCityLast(a) - sameCityLast(b) || b.generation - a.generation || a.region.localeCompare(b.region);
  const candidates = offered
    .toSorted(byPreference)
    .map(({ region }) => region)
    .filter((region) => region !== regions.cluster);
  if (candidates.includes(regions.admin)) return regions.admin;

  const findInCountryOf = (region: string) => candidates.find((other) => countryOf(other) === countryOf(region));
  const found = findInCountryOf(regions.cluster) ?? findInCountryOf(regions.admin);
  if (found === undefined) throw noStorageError(regions.admin, offered);
  return found;
}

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
      `Backups cannot be moved. To keep using them: /backup enable ${name}. ` +
      "Where “backup” in nonet.yaml names another place, correct it first.",
  });

/** The error for a token that suffices for everything but backups. */
export function missingBackupScopesError(missing: readonly string[]): OpsError {
  const { code, message, hint = "" } = missingScopeError(missing);
  const without = "Everything else works without them; to continue without backups, remove “backup” from nonet.yaml.";
  return new OpsError({
    code,
    message: `Backups need more token scopes. ${message}`,
    state,
    hint: `${hint} ${without}`,
  });
}

const noStorageError = (region: string, offered: readonly StorageRegion[]): OpsError =>
  new OpsError({
    code: "bad_region",
    message: `Linode has no object storage in ${region} for this account.`,
    state,
    hint:
      offered.length === 0
        ? "It offers none in any region. " +
          "Ask Linode's support, or name a bucket of your own under “backup” in nonet.yaml."
        : `Choose a region that has object storage: ${joinWithAnd(offered.map((one) => one.region).toSorted())}.`,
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
    message: `The file that “backup.credentials” of ${name} names has no key.`,
    state,
    hint: "Write two lines into it: aws_access_key_id=… and aws_secret_access_key=…. Then reload Nonet.",
  });
}
