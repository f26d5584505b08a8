import { queryFact, readFact } from "#cluster/observation/query-node.ts";
import { locateSiteEntry } from "#cluster/balancer/desired/forwarding.ts";
import { nodesWith, type Cluster } from "#core/cluster/cluster.ts";
import { isManagedInFile } from "#core/cluster/configured-sites.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import type { PlannedChange } from "#core/run/plan.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { cachedSites } from "#features/hosting/traffic/ops/facts/cached-sites.ts";
import { joinSentences, listSentences } from "../join-text.ts";

// The balancers are asked which sites have the page cache, because they may have it for a site whose blueprint does not.

/**
 * The changes, in which those that take the page cache from a site say so.
 * @param cluster as it is to be
 */
export async function declareLostCaches(
  context: PlanContext,
  cluster: Cluster,
  changes: readonly PlannedChange[],
): Promise<PlannedChange[]> {
  const written = changes.filter(({ operation, key }) => operation === "file" && key.endsWith(".cache"));
  const paths = new Set(written.map(({ key }) => key));
  const balancers = nodesWith(cluster, "lb").filter(({ name }) => written.some(({ node }) => node === name));
  const cached = await Promise.all(balancers.map((lb) => readFact(context, cluster, lb, cachedSites)));
  const affected = cached.flat().filter((site) => paths.has(locateSiteEntry(site, "cache")));
  const lost = await describeLostCaches(context, cluster, affected);
  // Once for each balancer, because a build may write the files of all sites.
  const carriers = balancers.map(({ name }) => written.find(({ node }) => node === name));
  return changes.map((change) => (carriers.includes(change) ? { ...change, ...lost } : change));
}

/** The same for a change that gives a balancer a new machine. Those that answer tell which sites have the cache now. */
export async function declareCachesOfNewBalancer(
  context: PlanContext,
  cluster: Cluster,
  change: PlannedChange,
): Promise<PlannedChange> {
  const answers = await Promise.all(nodesWith(cluster, "lb").map((lb) => queryFact(context, cluster, lb, cachedSites)));
  const cached = answers.flatMap((answer) => valueIfKnown(answer) ?? []);
  return { ...change, ...(await describeLostCaches(context, cluster, cached)) };
}

async function describeLostCaches(
  { services }: PlanContext,
  { blueprint }: Cluster,
  cached: readonly string[],
): Promise<Pick<PlannedChange, "losses" | "warnings">> {
  const lost = blueprint.sites.filter(({ name, cache }) => cache !== true && cached.includes(name));
  if (lost.length === 0) return {};

  // Whoever has switched it off needs no advice on how to keep it.
  const unasked = lost.filter(({ cache }) => cache === undefined).map(({ name }) => name);
  const configured = await services.clusters.configured(blueprint.name);
  const inFile = unasked.filter((site) => isManagedInFile(configured, site));
  const commands = unasked
    .filter((site) => !inFile.includes(site))
    .map((site) => `/site change ${blueprint.name} ${site} cache=on`);
  const warning = joinSentences(
    `Turns off the page cache of ${joinWithAnd(unasked)}, because a site is cached only if its settings turn the cache on.`,
    inFile.length > 0 && `To keep the cache, set “cache: true” for ${joinWithAnd(inFile)} in nonet.yaml.`,
    commands.length > 0 && `To turn the cache on again, run ${joinWithAnd(commands)} afterwards.`,
  );
  return {
    losses: lost.map(({ name }) => ({ kind: "setting", site: name, name: "cache" })),
    warnings: listSentences(unasked.length > 0 && warning),
  };
}
