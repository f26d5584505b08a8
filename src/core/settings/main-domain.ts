import { isWildcard } from "./domain.ts";

/** The domains of a site, and the one of them to which the others redirect. */
export interface SiteDomains {
  readonly domains: readonly string[];
  readonly mainDomain?: string | undefined;
}

/** The domain under which Nonet visits a site and links to it: its main domain, or else its first. */
export const findOwnDomain = ({ domains, mainDomain }: SiteDomains): string => mainDomain ?? domains[0] ?? "";

/** In lower case. A name that only a wildcard matches is served as before, because each such name usually has its own content. */
export function listRedirectedDomains({ domains, mainDomain }: SiteDomains): string[] {
  if (mainDomain === undefined) return [];
  const names = new Set(domains.map((domain) => domain.toLowerCase()));
  return [...names].filter((domain) => !isWildcard(domain) && domain !== mainDomain.toLowerCase());
}

/** The redirected domain that a URL names. A site that sends visitors there from its main domain makes a loop. */
export function findRedirectedHost(site: SiteDomains, url: string | undefined): string | undefined {
  const host = URL.parse(url ?? "")?.hostname.replace(/\.$/, "");
  return listRedirectedDomains(site).find((domain) => domain === host);
}

/** Why a site cannot have its main domain; `undefined` if it can. */
export function findMainDomainProblem({ domains, mainDomain }: SiteDomains): string | undefined {
  if (mainDomain === undefined) return undefined;
  if (isWildcard(mainDomain)) return "the main domain cannot be a wildcard";
  if (domains.some((domain) => domain.toLowerCase() === mainDomain.toLowerCase())) return undefined;
  return `the main domain must be one of the site's domains${domains.length === 0 ? "" : `: ${domains.join(", ")}`}`;
}
