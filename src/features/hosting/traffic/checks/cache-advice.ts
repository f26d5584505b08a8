import type { SuggestedCommand } from "#core/command/action.ts";
import type { ServedSite } from "#core/settings/served-site.ts";
import type { LoadReading } from "./load-sample.ts";

export const whenCacheIsUnsuitable =
  "The page cache is unsuitable if pages depend on the visitor's address, country, language or browser: everyone would get the first visitor's page.";

interface CacheOffer {
  readonly text: string;
  readonly commands: readonly SuggestedCommand[];
}

/** Offers the page cache to a busy site; `null` if the site has it, cannot have it, or runs no PHP. */
export function offerCache({ cluster, sitesInFile }: LoadReading, busy: ServedSite | undefined): CacheOffer | null {
  const { name, sites } = cluster.blueprint;
  const site = sites.find((one) => one.name === busy?.key);
  if (site === undefined || site.cache === true || site.app === "static") return null;

  const isInFile = sitesInFile.includes(site.name);
  const how = isInFile ? " (“cache: true” in nonet.yaml)" : "";
  return {
    text: `Public pages of ${site.name} could be served from the page cache${how}. ${whenCacheIsUnsuitable}`,
    commands: isInFile ? [] : [{ command: `/site change ${name} ${site.name} cache=on`, label: "Cache its pages" }],
  };
}
