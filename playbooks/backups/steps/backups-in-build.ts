/** A build switches backups on, unless people have declined or disabled them. */
import { missingScopeError, type Cloud, type CloudContext } from "#core/cluster/cloud.ts";
import { plannedNodes, type Blueprint, type Cluster } from "#core/cluster/cluster.ts";
import type { BackupAccess } from "#core/cluster/backup-access.ts";
import type { PlannedChange } from "#core/run/plan.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import type { BackupAccessStore } from "#core/run/services.ts";
import { wantsBackups } from "#core/settings/backups.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinSentences, listSentences } from "#playbooks/steps/join-text.ts";
import { describeDistantBackups } from "./leave-backups.ts";
import { describeBackupRegion, findBackupPlace, formatPlace, type BackupPlace } from "./backup-place.ts";
import { backupChanges, describeBackups, lockOf, storageUsd, switchOnBackups } from "./switch-on-backups.ts";

/** Whether a cluster's backups are on, were stopped by `/backup disable`, or have never been on. */
export type BackupUse = "on" | "disabled" | "unused";

export async function readBackupUse(backups: BackupAccessStore, name: string): Promise<BackupUse> {
  if ((await backups.read(name)) !== null) return "on";
  return (await backups.readIdle(name))?.wereUsed === true ? "disabled" : "unused";
}

/** Whether the next build switches backups on. `/backup disable` is refused while the file has `backup`, so that key is the later word. */
export function startsBackups(blueprint: Blueprint, use: BackupUse): boolean {
  if (use === "on") return false;
  return use === "disabled" ? blueprint.backup !== undefined : wantsBackups(blueprint);
}

export const describeHowToDecline = (name: string): string =>
  `To do without backups, set “backup: false” for ${name} in nonet.yaml, and reload Nonet.`;

/** What backups add to the plan of a build. */
interface PlannedBackups {
  readonly changes: readonly PlannedChange[];
  readonly summary: string;
  readonly warnings: readonly string[];
  readonly explanation: readonly string[];
  /** Monthly price of the object storage that the build begins to use. */
  readonly storageUsd: number;
}

const nothing: PlannedBackups = { changes: [], summary: "", warnings: [], explanation: [], storageUsd: 0 };

/**
 * @param isNew whether the cluster has no machine yet
 * @throws OpsError if the build would switch backups on, and could not
 */
export async function planBackups(context: PlanContext, blueprint: Blueprint, isNew: boolean): Promise<PlannedBackups> {
  const { name } = blueprint;
  const { backups } = context.services.vault;
  const access = await backups.read(name);
  if (access !== null) {
    const compared = compareWithFile(blueprint, access);
    const distant = await describeDistantBackups(context.services.cloud, blueprint, access.region, context);
    return { ...compared, warnings: [...compared.warnings, ...distant] };
  }
  if (startsBackups(blueprint, await readBackupUse(backups, name))) return planStart(context, blueprint);
  if (!wantsBackups(blueprint)) return nothing;

  const staysOff = `Backups stay off, because /backup disable has stopped them; /backup enable ${name} resumes them.`;
  return isNew ? { ...nothing, warnings: [staysOff] } : { ...nothing, summary: staysOff };
}

async function planStart(context: PlanContext, blueprint: Blueprint): Promise<PlannedBackups> {
  const place = await requirePlace(context, blueprint);
  const lock = lockOf(blueprint, {});
  const isAtLinode = place.region !== null;
  const isDefault = blueprint.backup === undefined;
  return {
    changes: backupChanges(plannedNodes(blueprint), { have: "nowhere", want: `in ${formatPlace(place)}` }),
    summary: isDefault ? describeHowToDecline(blueprint.name) : "",
    warnings: listSentences(
      ...(await describeBackupRegion(context.services.cloud, blueprint, place.region, context)),
      isAtLinode && lock === "compliance" && "Not even the owner of the account can delete a backup for 35 days.",
    ),
    explanation: [
      joinSentences(
        describeBackups(place, lock),
        isAtLinode &&
          "Backups cannot be moved later. To use another region or your own bucket, set “backup” in nonet.yaml first.",
      ),
    ],
    storageUsd: isAtLinode ? storageUsd : 0,
  };
}

/** Nobody may have asked for these backups, so each refusal says how to build without them. */
async function requirePlace(context: PlanContext, blueprint: Blueprint): Promise<BackupPlace> {
  try {
    if (blueprint.backup?.endpoint === undefined) await requireBackupScopes(context.services.cloud, context);
    return await findBackupPlace(context, blueprint);
  } catch (error) {
    throw offerToDecline(error, blueprint.name);
  }
}

/** The codes of errors that a new attempt does not mend, and that a cluster without backups does not have. */
const refusals: ReadonlySet<string> = new Set(["cloud_scope", "bad_region"]);

/** Adds to the hint of a refusal how to decline backups. */
export function offerToDecline(error: unknown, name: string): unknown {
  if (!(error instanceof OpsError) || !refusals.has(error.code)) return error;
  const { code, message } = error;
  const hint = joinSentences(error.hint, describeHowToDecline(name));
  return new OpsError({ code, message, state: "Nothing was changed.", hint, cause: error });
}

/** @throws OpsError `cloud_scope` unless the token may make buckets and their keys */
export async function requireBackupScopes(cloud: Cloud, context: CloudContext): Promise<void> {
  const { missingForBackups } = await cloud.whoAmI(context);
  if (missingForBackups.length === 0) return;
  const { code, message } = missingScopeError(missingForBackups);
  throw new OpsError({
    code,
    message: `Backups need more token scopes. ${message}`,
    hint: "Create a token that also has Object Storage Read/Write, set LINODE_TOKEN to it and restart Nonet.",
  });
}

/** A build neither stops nor moves backups, so its plan says where nonet.yaml asks for that. */
function compareWithFile(blueprint: Blueprint, access: BackupAccess): PlannedBackups {
  const { name, backup } = blueprint;
  if (!wantsBackups(blueprint))
    return {
      ...nothing,
      summary: `Backups stay on, although nonet.yaml opts out of them; /backup disable ${name} stops them.`,
    };

  const have = access.region ?? `${access.endpoint}/${access.buckets.databases.bucket}`;
  const want =
    backup?.endpoint === undefined ? backup?.region : `${backup.endpoint.replace(/\/+$/, "")}/${backup.bucket}`;
  if (want === undefined || want === have) return nothing;
  return {
    ...nothing,
    warnings: [`Backups stay in ${have}, although nonet.yaml names ${want}, because backups cannot be moved.`],
  };
}

/** Switches backups on if the approved plan has that. Returns notes for the user; none if it has not. */
export async function switchOnPlannedBackups(run: Run, cluster: Cluster): Promise<string> {
  const isPlanned = run.coverage?.plan?.changes.some(({ operation }) => operation === "backups") ?? false;
  if (!isPlanned) return "";
  try {
    return await switchOnBackups(run, cluster);
  } catch (error) {
    if (!(error instanceof OpsError) || !/^(cloud|storage)_/.test(error.code)) throw error;
    // Object storage that stays out of order must not keep people from finishing a build.
    throw new OpsError({
      code: error.code,
      message: error.message,
      state: "The nodes are set up, but the backups are not, and the build has not run its final checks.",
      hint: joinSentences(error.hint, describeHowToDecline(cluster.blueprint.name)),
      cause: error,
    });
  }
}
