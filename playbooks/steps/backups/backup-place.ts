import type { IdleBackups } from "../../../src/core/backup.ts";
import { backupCredentials, backupSettingsOf } from "../../../src/core/backup-settings.ts";
import { missingScopeError } from "../../../src/core/cloud.ts";
import type { Blueprint } from "../../../src/core/cluster.ts";
import { OpsError } from "../../../src/core/errors.ts";
import { joinWithAnd } from "../../../src/core/format.ts";
import type { StorageEndpoint, StorageKey } from "../../../src/core/object-storage.ts";
import type { PlanContext } from "../../../src/core/playbook.ts";
import { Secret } from "../../../src/core/secret.ts";

/** Where backups go: to a region of Linode in which buckets are made, or into a bucket that people bring. */
export type BackupPlace = { readonly endpoint: string } & (
  | { readonly region: string; readonly own: null }
  | { readonly region: null; readonly own: { readonly bucket: string; readonly key: StorageKey } }
);

const state = "Nothing was changed.";

/**
 * Finds where the backups of a cluster go, and whether they can: to the region that is wanted, else on with those of before, else
 * away from the cluster.
 * @throws OpsError `cloud_scope`, `bad_region`, `bad_config` or `other_backups`
 */
export async function findBackupPlace(
  context: PlanContext,
  blueprint: Blueprint,
  wanted?: string,
): Promise<BackupPlace> {
  const { cloud, vault } = context.services;
  const { name } = blueprint;
  const settings = backupSettingsOf(blueprint);
  const idle = await vault.backups.readIdle(name);
  const { endpoint, bucket } = settings;
  if (endpoint !== undefined && bucket !== undefined) {
    const place = { endpoint: endpoint.replace(/\/+$/, ""), region: null };
    refuseOthers(name, idle, `${place.endpoint}/${bucket}`);
    return { ...place, own: { bucket, key: readCredentials(name, vault.configuredFile(name, backupCredentials)) } };
  }
  const { missingForBackups: missing } = await cloud.whoAmI(context);
  if (missing.length > 0) throw noScopeError(missing);
  const endpoints = await cloud.storageEndpoints(context);
  const asked = wanted ?? settings.region;
  const before = idle === null || (asked !== undefined && !idle.wereUsed) ? undefined : (idle.region ?? undefined);
  const region = asked ?? before ?? chooseRegion(endpoints, blueprint);
  refuseOthers(name, idle, region);
  const found = endpoints.find((one) => one.region === region);
  if (found === undefined) throw noStorageError(region, endpoints);
  return { endpoint: found.url, region, own: null };
}

/**
 * A region that does not fail together with the cluster, under laws that its data are under already: that of admin1, else another one
 * in the country of one of both.
 */
export function chooseRegion(endpoints: readonly StorageEndpoint[], { regions }: Pick<Blueprint, "regions">): string {
  const others = [...new Set(endpoints.map(({ region }) => region))].filter((region) => region !== regions.cluster);
  const countryOf = (region: string) => region.split("-")[0];
  const inCountryOf = (region: string) => others.find((other) => countryOf(other) === countryOf(region));
  const found = others.includes(regions.admin)
    ? regions.admin
    : (inCountryOf(regions.cluster) ?? inCountryOf(regions.admin));
  if (found === undefined) throw noStorageError(regions.admin, endpoints);
  return found;
}

/** Backups that are somewhere else would be forgotten, and with them what opens them. */
function refuseOthers(name: string, idle: IdleBackups | null, wanted: string): void {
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
    hint: `Backups cannot be moved. To keep using them: /backup enable ${name}. Where \`backup\` in nonet.yaml names another place, correct it first.`,
  });

/** The error for a token that suffices for everything but backups. */
export function noScopeError(missing: readonly string[]): OpsError {
  const { code, message, hint = "" } = missingScopeError(missing);
  const without = "Everything else works without them; to continue without backups, remove `backup` from nonet.yaml.";
  return new OpsError({
    code,
    message: `Backups need more token scopes. ${message}`,
    state,
    hint: `${hint} ${without}`,
  });
}

const noStorageError = (region: string, endpoints: readonly StorageEndpoint[]): OpsError =>
  new OpsError({
    code: "bad_region",
    message: `Linode has no object storage in ${region} for this account.`,
    state,
    hint: `Choose a region that has object storage: ${joinWithAnd([...new Set(endpoints.map((one) => one.region))].toSorted())}.`,
  });

/** Reads both parts of a key as the tools of S3 write them. @throws OpsError `bad_config` */
function readCredentials(name: string, file: Secret<string> | null): StorageKey {
  const text = file?.reveal() ?? "";
  const [accessKey, secretKey] = ["aws_access_key_id", "aws_secret_access_key"].map(
    (word) => new RegExp(`^(?:export )?${word}\\s*=\\s*["']?([^\\s"']+)`, "im").exec(text)?.[1],
  );
  if (accessKey !== undefined && secretKey !== undefined) return { accessKey, secretKey: new Secret(secretKey) };
  throw new OpsError({
    code: "bad_config",
    message: `The file that \`backup.credentials\` of ${name} names has no key.`,
    state,
    hint: "Write two lines into it: aws_access_key_id=… and aws_secret_access_key=…. Then reload Nonet.",
  });
}
