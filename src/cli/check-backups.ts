import { chooseBackupRegion, requireStorage } from "#playbooks/backups/steps/backup-place.ts";
import {
  offerToDecline,
  readBackupUse,
  requireBackupScopes,
  startsBackups,
} from "#playbooks/backups/steps/backups-in-build.ts";
import type { Config } from "#config/config.ts";
import type { Cloud, CloudContext } from "#core/cluster/cloud.ts";
import type { Blueprint } from "#core/cluster/cluster.ts";
import { peekAtState } from "#store/peek.ts";

/** The doctor's check of what a cluster's backups need from Linode; `null` if they need nothing, now or in the next build. */
export async function findBackupCheck(
  config: Config,
  env: NodeJS.ProcessEnv,
  cloud: Cloud,
  blueprint: Blueprint,
): Promise<((context: CloudContext) => Promise<string>) | null> {
  const { name, backup } = blueprint;
  // The list of safeguards reports a store that cannot be read.
  const stored = await peekAtState(config, env, async ({ vault }) => ({
    use: await readBackupUse(vault.backups, name),
    region: (await vault.backups.read(name))?.region ?? null,
  })).catch(() => null);

  if (stored !== null && stored.region !== null)
    return async (context) => {
      await requireBackupScopes(cloud, context);
      return `they are on in ${stored.region}, and the Linode token may renew their locks`;
    };
  if (!startsBackups(blueprint, stored?.use ?? "unused") || backup?.endpoint !== undefined) return null;

  return async (context) => {
    try {
      await requireBackupScopes(cloud, context);
      const region = backup?.region ?? (await chooseBackupRegion(cloud, blueprint, context));
      requireStorage(await cloud.storageRegions(context), region);
      return `the Linode token may create buckets, and ${region} has object storage`;
    } catch (error) {
      throw offerToDecline(error, name);
    }
  };
}
