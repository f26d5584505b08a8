import type { PlanDetails } from "#core/run/plan.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { readNewestBackups } from "#playbooks/backups/steps/plan-restore.ts";

/**
 * What the build of a cluster without machines means for the backups of its former sites: empty sites would become the newest backups.
 * @param startsEmpty whether people have asked for that
 * @throws OpsError `has_backups` if they have not
 */
export async function planEarlierBackups(
  context: PlanContext,
  name: string,
  startsEmpty: boolean,
): Promise<Required<Pick<PlanDetails, "warnings" | "losses">>> {
  if (!(await hasBackups(context, name))) return { warnings: [], losses: [] };
  const restore = `/cluster restore ${name}`;
  if (startsEmpty) {
    return {
      warnings: [
        `The sites start empty, and their backups become the newest. ${restore} brings the former sites back instead.`,
      ],
      losses: [{ kind: "copy", name: "the backups of the former sites, as they expire" }],
    };
  }
  const build = `/cluster build ${name} empty`;
  throw new OpsError({
    code: "has_backups",
    message: `${name} has no machines, but backups of its sites exist. A build would serve empty sites, whose backups would become the newest.`,
    hint: `${restore} rebuilds the cluster with its sites. To start from scratch, run ${build}.`,
    next: [
      { command: restore, label: "Restore it from its backups" },
      { command: build, label: "Build it empty", isOptional: true },
    ],
  });
}

/** Buckets that cannot be read now may hold backups. */
async function hasBackups(context: PlanContext, name: string): Promise<boolean> {
  const access = await context.services.vault.backups.read(name);
  if (access === null) return false;
  return readNewestBackups(context.services, access, context).then(
    () => true,
    (error: unknown) => toFailure(error).code !== "no_backups",
  );
}
