import type { Cluster } from "#core/cluster/cluster.ts";
import { formatAgo } from "#core/util/format.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { observeBackups } from "#features/backups/checks/observe-backups.ts";
import { observeValue } from "#cluster/observation/query-node.ts";
import { toIso } from "./format-time.ts";

/** The backup columns of the table of sites; none without backups. */
interface SiteBackups {
  readonly columns: readonly string[];
  readonly cells: (site: string) => readonly string[];
  readonly data: (site: string) => { readonly recoveryPoint?: string | null; readonly proven?: string | null };
}

/** Reports each site's recovery point, and the last one that a restore test has proven. */
export async function describeSiteBackups(context: PlanContext, cluster: Cluster): Promise<SiteBackups> {
  const observed = await observeValue(context, () => observeBackups(context, cluster));
  if (!observed.known || observed.value === null) return { columns: [], cells: () => [], data: () => ({}) };

  const { now, state } = observed.value;
  const formatAge = (at: number | null) => (at === null ? "–" : formatAgo(now - at));
  const findTimes = (site: string) =>
    state.sites.find(({ name }) => name === site) ?? { recoveryPoint: null, proven: null };

  return {
    columns: ["saved", "restore tried"],
    cells(site) {
      const { recoveryPoint, proven } = findTimes(site);
      return [formatAge(recoveryPoint), formatAge(proven)];
    },
    data(site) {
      const { recoveryPoint, proven } = findTimes(site);
      return { recoveryPoint: toIso(recoveryPoint), proven: toIso(proven) };
    },
  };
}
