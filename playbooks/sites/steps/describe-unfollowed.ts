import { observeValue } from "#cluster/observation/query-node.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import { isManagedInFile } from "#core/cluster/configured-sites.ts";
import type { Observed } from "#core/cluster/fact.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { pluralize, toSingleLine } from "#core/util/format.ts";
import { unfollowedLines, type UnfollowedLines } from "#features/hosting/sites/ops/facts/unfollowed-lines.ts";
import { askWebServer } from "#playbooks/steps/web/ask-web-server.ts";

/** The first lines with their files, and the number of the others. */
export function quoteLines({ count, lines }: UnfollowedLines, most: number): string[] {
  const quoted = lines
    .slice(0, most)
    .map(({ file, line, text }) => `${toSingleLine(file, 100)}, line ${line}: “${toSingleLine(text, 100)}”`);
  return count > quoted.length ? [...quoted, `and ${count - quoted.length} more`] : quoted;
}

export const countLines = ({ count }: UnfollowedLines): string => `${pluralize(count, "line")} of .htaccess`;

/** `5 lines of .htaccess (.htaccess, line 4: “RewriteRule …”; …; and 2 more)`. */
export const nameUnfollowed = (found: UnfollowedLines): string =>
  `${countLines(found)} (${quoteLines(found, 3).join("; ")})`;

/** What nginx does not follow, or would not, in the live version of a site. */
export const readUnfollowed = (
  context: PlanContext,
  cluster: Cluster,
  site: HostedSite,
): Promise<Observed<UnfollowedLines>> =>
  observeValue(context, async () => (await askWebServer(context, cluster, unfollowedLines(site))).value);

/** How a site that only `nonet.yaml` changes gets Apache. */
export const describeFileEdit = (cluster: string, site: string): string =>
  `To use Apache, set “server: apache” for ${site} in nonet.yaml, reload Nonet and run /cluster build ${cluster}.`;

/** Button that gives a site Apache. */
export const offerApache = (cluster: string, site: string): SuggestedCommand => ({
  command: `/site change ${cluster} ${site} server=apache`,
  label: `Use Apache for ${site}`,
  isOptional: true,
});

/** For `/site status`: which sites have Apache, and which need it. */
export async function describeServers(context: PlanContext, cluster: Cluster) {
  const { name, sites } = cluster.blueprint;
  const configured = await context.services.clusters.configured(name);
  const describe = async (site: HostedSite): Promise<{ lines: string[]; next?: SuggestedCommand }> => {
    if (site.server === "apache") return { lines: [`Web server of ${site.name}: Apache, which follows .htaccess.`] };
    const found = await readUnfollowed(context, cluster, site);
    // The visits already report what is wrong with the web servers.
    if (!found.known || found.value.count === 0) return { lines: [] };

    const quoted = quoteLines(found.value, sites.length === 1 ? 20 : 3).map((line) => `  ${line}`);
    const lines = [`Web server of ${site.name}: nginx, which does not follow ${countLines(found.value)}:`, ...quoted];
    if (isManagedInFile(configured, site.name)) return { lines: [...lines, describeFileEdit(name, site.name)] };
    return { lines, next: offerApache(name, site.name) };
  };
  const described = await Promise.all(sites.map(describe));
  return { lines: described.flatMap(({ lines }) => lines), next: described.flatMap(({ next }) => next ?? []) };
}
