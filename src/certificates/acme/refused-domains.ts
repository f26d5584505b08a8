import { CertificateRefused } from "./session.ts";

/** ACME error types that blame a domain, even if the authority does not say which (RFC 8555, 6.7). */
const domainReasons = ["rejectedIdentifier", "unsupportedIdentifier", "caa", "dns"];

/**
 * Finds which domains of an order an authority refused. Let's Encrypt lists them only if there are several, and names a
 * single one in its message. Where no name is found, this bisects with trial orders, which are never finalized.
 */
export async function findRefusedDomains(
  refusal: CertificateRefused,
  ordered: readonly string[],
  placeOrder: (domains: readonly string[]) => Promise<unknown>,
): Promise<readonly string[]> {
  const named = findNamedDomains(refusal, ordered);
  if (named.length > 0) return named;
  if (!domainReasons.includes(refusal.reason)) return [];
  if (ordered.length === 1) return ordered;

  const middle = Math.ceil(ordered.length / 2);
  const refused: string[] = [];
  for (const half of [ordered.slice(0, middle), ordered.slice(middle)]) {
    try {
      await placeOrder(half);
    } catch (error) {
      if (!(error instanceof CertificateRefused)) throw error;
      refused.push(...(await findRefusedDomains(error, half, placeOrder)));
    }
  }
  return refused;
}

function findNamedDomains({ domains, message, reason }: CertificateRefused, ordered: readonly string[]): string[] {
  const namesInMessage = message.toLowerCase().match(/[*\w-]+(?:\.[\w-]+)+/g) ?? [];
  const names = domains.length > 0 ? domains : namesInMessage;
  const exact = ordered.filter((domain) => names.includes(domain));

  // Let's Encrypt has one error type for all its rate limits; only the message tells them apart.
  const isRegisteredDomainLimit = reason === "rateLimited" && message.includes("already issued for");
  if (exact.length > 0 && !isRegisteredDomainLimit) return exact;

  // A CAA record applies to all subdomains, and so does the rate limit of a registered domain.
  return ordered.filter((domain) => names.some((name) => domain === name || domain.endsWith(`.${name}`)));
}
