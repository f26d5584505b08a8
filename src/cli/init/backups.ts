import { isDeepStrictEqual } from "node:util";
import { chooseBackupRegion, describeBackupRegion, requireStorage } from "#playbooks/backups/steps/backup-place.ts";
import { storagePrice } from "#playbooks/backups/steps/switch-on-backups.ts";
import { missingScopeError, type Cloud, type CloudContext } from "#core/cluster/cloud.ts";
import type { Blueprint } from "#core/cluster/cluster.ts";
import { resolveBackupSettings, wantsBackups } from "#core/settings/backups.ts";
import { OpsError } from "#core/util/errors.ts";
import { keepSwitchedOn, parseYesOrNo } from "./answers.ts";
import type { ClusterChoices } from "./choices.ts";
import type { Interview } from "./interview.ts";

/**
 * Names the price of backups, and lets people decline them. A yes is taken only if the build could switch them on.
 * @param isKnown whether the file has the cluster
 */
export async function askBackups(
  interview: Interview,
  blueprint: Blueprint,
  cloud: Cloud,
  context: CloudContext,
  isKnown: boolean,
): Promise<ClusterChoices["backup"]> {
  const { backup } = blueprint;
  const isWanted = wantsBackups(blueprint);
  const hasSettings = !isDeepStrictEqual(resolveBackupSettings(blueprint), resolveBackupSettings({}));
  // “backup: true” would have the next build undo a /backup disable, so Enter does not add it to a cluster that may be built.
  const keepsFile = backup !== undefined || (isKnown && isWanted && !interview.isGiven("--backups"));
  return interview.ask({
    name: "--backups",
    text: "Switch backups on (yes or no)",
    explanation: `Backups hold all sites, and Nonet's own store and key, in another region. Without them, Nonet loses control of the cluster if this machine's disk is lost. ${storagePrice}.`,
    usual: isWanted ? "yes" : "no",
    isDerived: backup !== undefined,
    async check(answer) {
      if (hasSettings) {
        if (answer !== backup?.region) keepSwitchedOn("backup", answer);
        if (backup?.endpoint === undefined) await requireScopes(cloud, context);
        return undefined;
      }
      const region = answer.includes("-") ? answer.toLowerCase() : undefined;
      if (region === undefined && !parseYesOrNo(answer)) return isWanted ? false : undefined;
      if (region === blueprint.regions.cluster)
        throw new OpsError({
          code: "bad_answer",
          message: `Backups in ${region} would be lost with the cluster.`,
          hint: "Answer yes, or another region.",
        });
      await requireScopes(cloud, context);
      const place = region ?? (await chooseBackupRegion(cloud, blueprint, context));
      requireStorage(await cloud.storageRegions(context), place);
      for (const warning of await describeBackupRegion(cloud, blueprint, place, context)) interview.warn(warning);
      if (region !== undefined) return { region };
      return keepsFile ? undefined : true;
    },
  });
}

async function requireScopes(cloud: Cloud, context: CloudContext): Promise<void> {
  const { missingForBackups } = await cloud.whoAmI(context);
  if (missingForBackups.length === 0) return;
  throw new OpsError({
    code: "bad_answer",
    message: missingScopeError(missingForBackups).message,
    hint: "Run nonet init again with a token that also has Object Storage Read/Write, or answer no to do without backups.",
  });
}
