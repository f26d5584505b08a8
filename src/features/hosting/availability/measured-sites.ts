import type { Cluster } from "../../../core/cluster/cluster.ts";
import { listServedSites } from "../../../core/settings/served-site.ts";

/** What the admin node requests to measure a site's availability. */
interface MeasuredSite {
  readonly name: string;
  readonly domain: string;
  readonly path: string;
}

/** No site can have this name, because of the hyphen. */
const statusPageName = "status-page";

/** The health check of each site. A cluster without sites is measured by its status page. */
export function listMeasuredSites({ blueprint, floating }: Cluster): MeasuredSite[] {
  const checks = new Map(blueprint.sites.map(({ name, check }) => [name, check]));
  const sites = listServedSites(blueprint).map(({ key, name, domains: [domain = ""] }) => ({
    // The single site is named after its database, and a hosted site may have the same name.
    name: checks.has(name) ? key : name,
    domain,
    path: checks.get(key) ?? "/",
  }));
  return sites.length > 0 ? sites : [{ name: statusPageName, domain: floating.lb.address, path: "/" }];
}

/** Milliseconds between two checks of a site. Each check runs PHP, so many sites are checked less often. */
export const chooseCheckInterval = (siteCount: number): number => (siteCount <= 10 ? 10_000 : 30_000);
