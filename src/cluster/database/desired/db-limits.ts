import { nodesWith, type Blueprint, type Cluster, type Node } from "../../../core/cluster/cluster.ts";
import type { DesiredItem } from "../../../core/cluster/operation.ts";
import { estimateMemoryGb } from "../../../core/cluster/plan-size.ts";
import type { HostedSite } from "../../../core/settings/hosted-site.ts";
import { countWorkers } from "../../../core/settings/served-site.ts";
import { fileItem } from "../../machine/ops/file.ts";
import { countSingleSiteWorkers } from "../../machine/ops/memory-settings.ts";
import { isSetByPeople } from "../../machine/desired/own-settings.ts";

/** For replication, checks and backups. */
const clusterConnections = 30;
/** Of each site: for previews, deploys, `/site run`, and the jobs that its application brings. */
const spareConnections = 20;
/** The outage probe uses the account of the single site, for 40 writes and 40 reads at most. */
const probeConnections = 80;
/** The status page uses that account, too, so it has this many without a domain. */
const leastOfSingleSite = 120;

/** A connection takes up to 1 MB beside the buffer pool. */
const connectionsPerGb = 500;
/** MariaDB's unit may open 32,768 files, of which it sets aside one for each connection and two for each open table. */
const [mostConnections, mostOpenTables] = [10_000, 8000];

const sumOverWebs = (cluster: Cluster, count: (plan: string) => number): number =>
  nodesWith(cluster, "web").reduce((sum, { type }) => sum + count(type), 0);

/** One connection for each process that a site can run at once. */
function countNeed(cluster: Cluster, site: HostedSite): number {
  const { workers, cron = [] } = site;
  const queueWorkers = workers.reduce((sum, { count }) => sum + count, 0);
  return sumOverWebs(cluster, (plan) => countWorkers(site, plan) + queueWorkers) + cron.length + spareConnections;
}

function countSingleSiteNeed(cluster: Cluster): number {
  if (cluster.blueprint.site.domains.length === 0) return leastOfSingleSite;
  const workers = sumOverWebs(cluster, (plan) => countSingleSiteWorkers(estimateMemoryGb(plan) * 1024));
  return Math.max(leastOfSingleSite, workers + spareConnections + probeConnections);
}

interface ConnectionLimits {
  readonly server: number;
  readonly singleSite: number;
  readonly ofSite: (site: HostedSite) => number;
}

/**
 * All sites can have what they need at the same time, if the database's plan has room for that. If not, they share the room, and each
 * must leave the others what they need, or half. Fixed parts would refuse a busy site beside many idle ones.
 */
export function computeConnectionLimits(cluster: Cluster): ConnectionLimits {
  const { sites, nodes } = cluster.blueprint;
  const singleSiteNeed = countSingleSiteNeed(cluster);
  const needed = sites.reduce((sum, site) => sum + countNeed(cluster, site), singleSiteNeed);
  const ceiling = Math.min(mostConnections, connectionsPerGb * estimateMemoryGb(nodes.db.type));
  const room = Math.min(needed, ceiling - clusterConnections);
  const limit = (need: number) => Math.min(need, room - Math.min(needed - need, Math.ceil(room / 2)));
  return {
    server: room + clusterConnections,
    singleSite: limit(singleSiteNeed),
    ofSite: (site) => limit(countNeed(cluster, site)),
  };
}

export const tableCacheConf = "/etc/mysql/mariadb.conf.d/91-nonet-tables.cnf";

/**
 * The caches take memory only for tables in use. Like the size of the buffer pool, theirs counts from the next start.
 * MariaDB's default of 400 table definitions is too few for many sites.
 */
export function tableCacheItem(
  { mariadb }: Blueprint,
  { type, machineType }: Pick<Node, "type" | "machineType">,
): DesiredItem {
  const memoryGb = estimateMemoryGb(machineType ?? type);
  const sizes = {
    table_definition_cache: 2000 * memoryGb,
    table_open_cache: Math.min(mostOpenTables, Math.max(2000, 1000 * memoryGb)),
  };
  const lines = Object.entries(sizes).map(([name, size]) =>
    isSetByPeople(mariadb, name) ? "" : `${name} = ${size}\n`,
  );
  return fileItem(tableCacheConf, `[mariadbd]\n${lines.join("")}`);
}
