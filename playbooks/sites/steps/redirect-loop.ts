/** An application that sends visitors from the main domain to another of its domains makes a loop, because balancers send them back. */
import { observeValue, readFact } from "#cluster/observation/query-node.ts";
import { listInService, type Blueprint, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { notObserved, valueIfKnown, type Observed } from "#core/cluster/fact.ts";
import { deepEqual } from "#core/cluster/operation.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { findOwnDomain, findRedirectedHost, listRedirectedDomains } from "#core/settings/main-domain.ts";
import { OpsError } from "#core/util/errors.ts";
import { siteAnswer } from "#features/hosting/sites/ops/facts/site-answer.ts";

/** More than a site needs to reach its language and its form for signing in. */
const maxRedirects = 5;

/** Follows redirects as a browser would with the main domain in effect. Returns the other domain of a loop. */
async function followRedirects(
  context: PlanContext,
  cluster: Cluster,
  web: Node,
  site: HostedSite,
  start: string,
): Promise<string | null> {
  const domain = findOwnDomain(site).toLowerCase();
  const at = { address: web.privateIp ?? "", isWebServer: true };
  const hops: { readonly path: string; readonly through: string | undefined }[] = [];
  for (let path = start; hops.length < maxRedirects;) {
    const { location } = await readFact(context, cluster, web, siteAnswer({ domain, path, at }), 60_000);
    const next = URL.parse(location ?? "");
    const through = findRedirectedHost(site, location);
    if (next === null || (through === undefined && next.hostname !== domain)) return null;
    hops.push({ path, through });
    path = next.pathname + next.search;
    const first = hops.map((hop) => hop.path).indexOf(path);
    if (first !== -1) return hops.slice(first).find((hop) => hop.through !== undefined)?.through ?? null;
  }
  // A loop may add to its query in each round.
  return hops.every(({ through }) => through !== undefined) ? (hops[0]?.through ?? null) : null;
}

/** Asks a web server, so the answer is the same before and after the balancers redirect. */
async function findLoop(context: PlanContext, cluster: Cluster, site: HostedSite): Promise<Observed<string | null>> {
  let found: Observed<string | null> = notObserved("No web server is in service.");
  for (const web of listInService(cluster, "web")) {
    const follow = (path: string) => followRedirects(context, cluster, web, site, path);
    found = await observeValue(
      context,
      async () => (await follow("/")) ?? (site.check === "/" ? null : follow(site.check)),
    );
    if (found.known) break;
  }
  return found;
}

function createLoopError(cluster: Cluster, site: HostedSite, other: string): OpsError {
  const main = findOwnDomain(site);
  const run = `/site run ${cluster.blueprint.name} ${site.name}`;
  const repair =
    site.app === "wordpress"
      ? `First change the address in WordPress with ${run} wp search-replace //${other} //${main}`
      : `First set the application's own address to https://${main}`;
  return new OpsError({
    code: "redirect_loop",
    fields: [{ name: "mainDomain" }],
    message: `${site.name} itself redirects from ${main} to ${other}. With ${main} as its main domain, visitors would be in a redirect loop.`,
    hint: `${repair}, or make ${other} the main domain.`,
  });
}

/** Whether a site has redirects that it did not have before. */
export const hasNewRedirects = (former: HostedSite, changed: HostedSite): boolean =>
  listRedirectedDomains(changed).length > 0 &&
  !(former.mainDomain === changed.mainDomain && deepEqual(former.domains, changed.domains));

/**
 * For plans. Browsers keep a redirect for some minutes, so taking a loop back would not end it at once. A site that cannot be asked passes.
 * @param cluster with the sites as they are to be
 * @throws OpsError `redirect_loop`
 */
export async function refuseRedirectLoops(
  context: PlanContext,
  cluster: Cluster,
  applied: Pick<Blueprint, "sites">,
): Promise<void> {
  for (const site of cluster.blueprint.sites.filter(({ mainDomain }) => mainDomain !== undefined)) {
    const former = applied.sites.find(({ name }) => name === site.name);
    if (former === undefined || !hasNewRedirects(former, site)) continue;
    const other = valueIfKnown(await findLoop(context, cluster, site));
    if (typeof other === "string") throw createLoopError(cluster, site, other);
  }
}

/**
 * For after a change: web servers could not be asked before about a main domain that is new to the site.
 * @throws OpsError `redirect_loop`, upon which the caller takes the change back
 */
export async function checkRedirectLoop(run: Run, cluster: Cluster, site: HostedSite): Promise<void> {
  await run.step({ name: "redirect loop", title: "Look for a redirect loop" }, async (context) => {
    const found = await findLoop(context, cluster, site);
    if (!found.known) return { sentence: `Unknown: ${found.why}` };
    if (found.value !== null) throw createLoopError(cluster, site, found.value);
    return { sentence: `${findOwnDomain(site)} does not redirect back.` };
  });
}
