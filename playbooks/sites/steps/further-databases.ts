import { readNode } from "#cluster/observation/query-node.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { siteDatabases } from "#features/hosting/sites/ops/facts/site-databases.ts";
import { formatDumpPattern, nameFurtherDump } from "#features/hosting/sites/ops/further-dumps.ts";
import { isVersionDatabase, siteVersions, type SiteVersions } from "#features/hosting/sites/ops/site-version.ts";
import { askWebServer } from "#playbooks/steps/web/ask-web-server.ts";

type VersionedSite = Pick<HostedSite, "name" | "source">;

/** The databases of a site besides its original one. */
export interface SiteDatabases {
  /** Those that Nonet has created for the live version, earlier ones and previews. */
  readonly ofVersions: readonly string[];
  /** Those that belong to no version, whatever their names look like. */
  readonly further: readonly string[];
}

/** Sorts the databases of a site by whether Nonet has made them. */
function classifyDatabases(
  site: Pick<HostedSite, "name">,
  databases: readonly string[],
  { liveDatabase, versions }: SiteVersions,
): SiteDatabases {
  const named = new Set([liveDatabase, ...versions.map(({ database }) => database)]);
  const isOfVersion = (name: string) => named.has(name) || isVersionDatabase(site, name);
  return { ofVersions: databases.filter(isOfVersion), further: databases.filter((name) => !isOfVersion(name)) };
}

/** The names without that of the cluster's own `site`, which `nonet.yaml` may call like a database of a hosted site. */
export const omitClusterDatabase = ({ blueprint }: Cluster, databases: readonly string[]): string[] =>
  databases.filter((name) => name !== blueprint.site.database.name);

/** Lists the databases of a site on the web server that is going to dump them. */
export async function readSiteDatabases(
  context: PlanContext,
  cluster: Cluster,
  web: Node,
  site: VersionedSite,
): Promise<SiteDatabases> {
  const [versions, names] = await readNode(context, cluster, web, [siteVersions(site), siteDatabases(site.name)]);
  return classifyDatabases(site, omitClusterDatabase(cluster, names), versions);
}

/** The further databases of a site, for a plan. @throws OpsError `database_away` or `no_web_server` */
export async function findFurtherDatabases(
  context: PlanContext,
  cluster: Cluster,
  site: VersionedSite,
): Promise<readonly string[]> {
  const { web } = await askWebServer(context, cluster, siteVersions(site));
  try {
    return (await readSiteDatabases(context, cluster, web, site)).further;
  } catch (error) {
    const failure = toFailure(error);
    if (context.signal.aborted || failure.code === "internal") throw error;
    throw new OpsError({
      ...failure,
      code: "database_away",
      message: `The databases of ${site.name} could not be listed, so a copy might lack some. ${failure.message}`,
      state: "The live site is unchanged.",
      hint: `Run /cluster status ${cluster.blueprint.name}, and try again once the database answers.`,
    });
  }
}

/** A card has no room for more. */
const maxNamed = 10;

const formatName = (database: string): string => (/^\w+$/.test(database) ? database : JSON.stringify(database));

function joinFirst(databases: readonly string[], format: (database: string) => string): string {
  const more = databases.length - maxNamed;
  return joinWithAnd([...databases.slice(0, maxNamed).map(format), ...(more > 0 ? [`${more} more`] : [])]);
}

/** `database site_shop_7`, or `databases site_shop_7 and site_shop_archive`. */
export const formatDatabases = (databases: readonly string[]): string =>
  `${databases.length === 1 ? "database" : "databases"} ${joinFirst(databases, formatName)}`;

/** Sentences that name the dumps beside a copy; none without further databases. */
export function describeFurtherDumps(further: readonly string[], copy: string): string {
  if (further.length === 0) return "";
  const dumps = joinFirst(further, (database) => `${formatName(database)} in ${nameFurtherDump(database, copy)}`);
  const rest = further.length > maxNamed ? ` in ${formatDumpPattern(copy)}` : "";
  return `Additional databases are dumped next to ${copy}: ${dumps}${rest}. /site import does not load them; see “Additional databases” in the manual.`;
}
