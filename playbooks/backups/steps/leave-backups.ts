/** Backups that were sent abroad: how their owner learns of it, and what it means to begin new ones in another region. */
import { lockDays, type IdleBackups } from "#core/cluster/backup-access.ts";
import type { Cloud, CloudContext } from "#core/cluster/cloud.ts";
import type { Blueprint } from "#core/cluster/cluster.ts";
import { distances } from "#core/cluster/countries.ts";
import { describeCrossing, measureRegions } from "#core/cluster/nearest-regions.ts";
import type { PlanDetails } from "#core/run/plan.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { observeValue } from "#cluster/observation/query-node.ts";
import { chooseBackupRegion } from "./backup-place.ts";

/**
 * A warning for backups that are farther away than they need to be, unless nonet.yaml names their region. None while Linode does not answer.
 * @param region `null` for the user's own bucket
 */
export async function describeDistantBackups(
  cloud: Cloud,
  blueprint: Blueprint,
  region: string | null,
  context: CloudContext,
): Promise<string[]> {
  if (region === null || region === blueprint.backup?.region) return [];
  const { name, regions } = blueprint;
  const found = await observeValue(context, async () => {
    const map = await cloud.regions(context);
    const [crossing] = describeCrossing(map, regions.cluster, region, "the backups");
    if (crossing === undefined) return [];
    const nearest = await chooseBackupRegion(cloud, blueprint, context);
    const rate = (id: string) => distances.indexOf(measureRegions(map, regions.cluster, id));
    if (rate(nearest) >= rate(region)) return [];
    return [
      `${crossing} To begin new backups in ${nearest}, run /backup disable ${name}, then /backup enable ${name} ${nearest}. ` +
        `To keep the existing backups, set “backup.region” to ${region} in nonet.yaml.`,
    ];
  });
  return found.known ? found.value : [];
}

/** What a plan must say that begins new backups, and leaves earlier ones behind. */
export function planLeftBackups({ region, endpoint, buckets }: IdleBackups) {
  const place = region ?? endpoint;
  const names = joinWithAnd([...new Set(Object.values(buckets))]);
  return {
    risk: "dataloss",
    losses: [{ kind: "copy", name: `all restore points so far, which are in ${place}` }],
    warnings: [
      "Nonet can restore nothing until the first new backups are done. The new buckets need a new recovery sheet.",
      `${names} stay in ${place} and cost money until you delete them, which their locks prevent for up to ${lockDays} days. Only the current recovery sheet can decrypt them.`,
    ],
  } satisfies Partial<PlanDetails>;
}
