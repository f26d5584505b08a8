import { HostedSite } from "../settings/hosted-site.ts";
import type { Blueprint } from "./blueprint.ts";
import { deepEqual } from "./operation.ts";

type Sites = Pick<Blueprint, "sites">;

const findIn = ({ sites }: Sites, site: string) => sites.find(({ name }) => name === site);

/** Whether a site is changed in `nonet.yaml` only, and not by commands. */
export function isManagedInFile(configured: Sites | undefined, site: string): boolean {
  const entry = configured && findIn(configured, site);
  return entry !== undefined && entry.editable !== true;
}

/**
 * A three-way merge of the sites in `nonet.yaml` with those that commands have added, changed and removed.
 * @param last the file as it was read the last time
 * @param known what commands have made of that
 */
export function mergeSites(configured: Sites, last: Sites, known: Sites): HostedSite[] {
  const described = configured.sites.flatMap(
    (site) => mergeSite(site, findIn(last, site.name), findIn(known, site.name)) ?? [],
  );
  const added = known.sites.filter(({ name }) => (findIn(configured, name) ?? findIn(last, name)) === undefined);
  return [...described, ...added];
}

/** `undefined` for a site that was removed, and whose entry has not been edited since. */
function mergeSite(
  site: HostedSite,
  last: HostedSite | undefined,
  known: HostedSite | undefined,
): HostedSite | undefined {
  if (known === undefined) return site.editable === true && deepEqual(site, last) ? undefined : site;
  // A new entry for a site that was added by a command changes only the keys that it has.
  const base = last ?? HostedSite.parse({ name: known.name, domains: known.domains });
  const bare = HostedSite.parse({ name: site.name, domains: site.domains });
  // Without `editable`, the file decides each key that it has. Only the number of workers can still be changed by a command.
  const isMentioned = (key: keyof HostedSite) => key === "domains" || !deepEqual(site[key], bare[key]);
  const mayDiffer = (key: keyof HostedSite) => site.editable === true || key === "phpWorkers" || !isMentioned(key);
  const kept = HostedSite.keyof().options.filter(
    (key) => !deepEqual(site[key], known[key]) && deepEqual(site[key], base[key]) && mayDiffer(key),
  );
  return { ...site, ...Object.fromEntries(kept.map((key) => [key, known[key]])) };
}
