import type { NodeLoad } from "../../../../cluster/ops/facts/load.ts";
import type { Cluster } from "../../../../core/cluster/cluster.ts";
import { countWorkers, listServedSites } from "../../../../core/settings/served-site.ts";
import { sumOf } from "../aggregate.ts";
import type { Traffic } from "../ops/facts/site-logs.ts";

/** Measurements of one check. */
export interface LoadReading {
  readonly cluster: Cluster;
  readonly now: number;
  /** Only the nodes that answered. */
  readonly webs: readonly NodeLoad[];
  readonly databases: readonly NodeLoad[];
  /** Traffic of the last ten minutes by site key; `null` when no balancer reported it. */
  readonly traffic: ReadonlyMap<string, Traffic> | null;
  /** Price of one more web server. */
  readonly monthlyUsd: number | null;
  /** Whether a relevant alert is open. */
  readonly hasProblem: boolean;
  /** Whether the alert about an overloaded site is open. */
  readonly turnsVisitorsAway: boolean;
}

/** Resources that were saturated at one check; stored. */
export interface LoadSample {
  readonly at: number;
  readonly processors: boolean;
  readonly database: boolean;
  /** Keys of the sites that used most of their workers. */
  readonly workers: readonly string[];
}

export function takeSample(reading: LoadReading, hasManySlowQueries: boolean): LoadSample {
  const { cluster, now, webs, databases } = reading;
  const siteKeys = listServedSites(cluster.blueprint).map(({ key }) => key);
  return {
    at: now,
    processors: webs.length > 0 && webs.every(isUnderPressure),
    database: databases.some(isUnderPressure) || hasManySlowQueries,
    workers: siteKeys.filter((key) => measureUtilization(reading, key) >= 0.8),
  };
}

const isUnderPressure = ({ pressure }: NodeLoad): boolean => (pressure ?? 0) > 50;

export const isSaturated = ({ processors, database, workers }: LoadSample): boolean =>
  processors || database || workers.length > 0;

/** Share of a site's workers that are busy, over all web servers; more than 1 when requests wait. */
export function measureUtilization({ cluster: { blueprint }, webs }: LoadReading, key: string): number {
  const site = blueprint.sites.find(({ name }) => name === key);
  const countWorkersOn = ({ memoryMb }: NodeLoad) => {
    if (site !== undefined) return countWorkers(site, blueprint.nodes.web.type);
    // The single site of a cluster without `sites` has a third of the memory.
    return Math.max(5, Math.floor(memoryMb.total / 180));
  };

  const busyWorkers = sumOf(webs, ({ busy }) => busy[key.replace("-", "_")] ?? 0);
  return busyWorkers / Math.max(1, sumOf(webs, countWorkersOn));
}
