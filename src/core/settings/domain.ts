import { z } from "zod";

const label = "[A-Za-z0-9](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?";
const domainPattern = new RegExp(`^(?:\\*\\.)?${label}(?:\\.${label})*$`);
const maxLength = 253;
const example = "a domain looks like shop.example.org, or *.shop.example.org for its subdomains";

/** What a URL has around its host. A parser of URLs would drop or decode it in silence. */
const urlSyntax = /[\s/\\?#@:%]/;

/** Converts a domain to Punycode, as DNS has it: `müller.example` becomes `xn--mller-kva.example`. Other text stays as it is. */
function toAsciiDomain(domain: string): string {
  const isAscii = !/[^\0-\x7F]/.test(domain);
  if (isAscii || urlSyntax.test(domain)) return domain;
  return URL.parse(`http://${domain}`)?.hostname ?? domain;
}

/**
 * `shop.example.org`, or `*.shop.example.org` for all names one level below. Stored blueprints are read with it, so it must not become
 * stricter: a further refusal belongs to `findDomainProblem`.
 */
const Domain = z.string().overwrite(toAsciiDomain).max(maxLength).regex(domainPattern, example);

export const isWildcard = (domain: string): boolean => domain.startsWith("*.");

/** Domains of a site. Health checks use the first one. */
export const Domains = z
  .array(Domain)
  .refine(
    ([first = ""]) => !isWildcard(first),
    "the first domain cannot be a wildcard, because Nonet uses it to check the site",
  );

/** A domain as people type or paste it, without its scheme and a closing dot or slash, in lower case and Punycode. */
export const normalizeDomain = (typed: string): string =>
  toAsciiDomain(typed.trim().replaceAll(/^https?:\/\/|\/$/gi, ""))
    .replace(/\.$/, "")
    .toLowerCase();

/** Why no site can get this domain; `undefined` if one can. */
export function findDomainProblem(domain: string): string | undefined {
  const refuse = (why: string) => `${why}; ${example}`;
  if (z.ipv6().safeParse(domain.replaceAll(/^\[|\]$/g, "")).success) return refuse(`${domain} is an IP address`);
  // The text is not repeated, because a URL may hold a password.
  if (/[/?#@:]/.test(domain)) return refuse("a site takes a whole domain, without a path, port or user");
  if (!domainPattern.test(domain) || domain.length > maxLength) return example;

  const topLevel = domain.slice(domain.lastIndexOf(".") + 1).toLowerCase();
  // Browsers take every host whose last label is a number for an address, also 127.1 and 0x7f000001.
  if (/^(?:\d+|0x[\da-f]*)$/.test(topLevel)) return refuse(`${domain} is an IP address`);
  if (topLevel === "localhost") return refuse(`${domain} points to each visitor's own computer`);
  return domain.replace(/^\*\./, "").includes(".") ? undefined : refuse(`${domain} is not a full domain`);
}

/** A domain that somebody gives a site. */
export const NewDomain = z
  .string()
  .overwrite(normalizeDomain)
  .superRefine((domain, context) => {
    const message = findDomainProblem(domain);
    if (message !== undefined) context.addIssue({ code: "custom", message });
  });
