import type { Cluster } from "#core/cluster/cluster.ts";
import { isWildcard } from "#core/settings/domain.ts";
import { listProxiesOf } from "#core/settings/served-site.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { hourMs } from "#core/util/time-units.ts";
import {
  assignCertificates,
  isCovered,
  previousSuffix,
  sharedName,
  withoutCovered,
  type AuthorityAccount,
  type CertificateGroup,
  type PublicCertificate,
} from "#core/cluster/site-certificates.ts";
import type { Refusals } from "./attempts.ts";
import type { CertificateDependencies, SignedCertificate } from "./dependencies.ts";

/** Least time before another site gets its own certificate: Let's Encrypt issues 50 a week for a domain. */
const splitIntervalMs = 5 * hourMs;

type StoredCertificates = ReadonlyMap<string, PublicCertificate>;

/** The certificate that a site should have. */
interface WantedCertificate {
  readonly cluster: Cluster;
  readonly settings: NonNullable<Cluster["blueprint"]["certificates"]>;
  readonly account: AuthorityAccount;
  readonly group: CertificateGroup;
  /** Whether the site still uses the shared certificate, and is the next to get its own. */
  readonly isSplitting: boolean;
  readonly refused: Refusals;
}

/**
 * Orders or renews the certificate of a site when it is due, for all its domains that point to the cluster and that the
 * authority accepts. Returns why other domains are left out; `null` if none are.
 */
export async function maintainSiteCertificate(
  dependencies: CertificateDependencies,
  wanted: WantedCertificate,
  install: () => Promise<void>,
): Promise<string | null> {
  const { cluster, settings, account, group, refused } = wanted;
  const stored = await dependencies.certificates.list(cluster.blueprint.name);
  const own = ignoreOtherAuthority(stored.get(group.name), settings.directory);
  const current = own ?? ignoreOtherAuthority(stored.get(sharedName), settings.directory);
  const currentName = own === undefined ? sharedName : group.name;
  const isCertified = (domain: string): boolean => current !== undefined && isCovered(current.domains, domain);

  const renewAt = current && (await refreshRenewal(dependencies, wanted, currentName, current));
  const isDue = renewAt === undefined || wanted.isSplitting || dependencies.clock.now() >= renewAt;

  const accepted = group.domains.filter((domain) => !refused.has(domain));
  const toValidate = accepted.filter((domain) => isDue || !isCertified(domain));
  const unverifiable = await findUnverifiable(dependencies, toValidate, account.thumbprint);
  const domains = accepted.filter((domain) => !unverifiable.includes(domain));
  const problem = describeLeftOut(cluster, unverifiable, refused);

  const needsOrder = domains.length > 0 && (isDue || !domains.every(isCertified));
  if (!needsOrder) return problem;

  const replaced = domains.some(isCertified) ? own : undefined;
  const issued = await issueCertificate(dependencies, wanted, domains, replaced);
  await saveCertificate(dependencies, wanted, issued, own);
  await install();
  return problem;
}

/**
 * The certificate, unless another authority than the configured one has issued it, such as a staging one. Such a
 * certificate counts as missing, and so is served only until a new one is issued.
 */
function ignoreOtherAuthority(
  certificate: PublicCertificate | undefined,
  directory: string,
): PublicCertificate | undefined {
  const source = certificate?.source ?? directory;
  return source === directory ? certificate : undefined;
}

async function issueCertificate(
  dependencies: CertificateDependencies,
  { settings, account }: WantedCertificate,
  domains: readonly string[],
  replaced: PublicCertificate | undefined,
): Promise<PublicCertificate> {
  const names = withoutCovered(domains);
  const { request, key } = await dependencies.createRequest(names);
  const replaces = replaced && dependencies.readSigned(replaced.certificate, replaced.key).renewalId;

  const order = { ...settings, accountKey: account.key, domains: names, request, replaces };
  const chain = await dependencies.order(order, dependencies.signal);
  const signed = dependencies.readSigned(chain, key);

  const renewal = await planRenewal(dependencies, settings.directory, signed);
  return { ...signed, ...renewal, domains, source: settings.directory };
}

/** Stores a new certificate. Domains that it lacks keep the previous certificate until that expires. */
async function saveCertificate(
  { certificates }: CertificateDependencies,
  { cluster, group }: WantedCertificate,
  issued: PublicCertificate,
  previous: PublicCertificate | undefined,
): Promise<void> {
  const leftOut = group.domains.filter((domain) => !isCovered(issued.domains, domain));
  const isPreviousNeeded = previous !== undefined && leftOut.some((domain) => isCovered(previous.domains, domain));

  const changes: Record<string, PublicCertificate | undefined> = { [group.name]: issued };
  if (isPreviousNeeded) changes[group.name + previousSuffix] = previous;
  if (leftOut.length === 0) changes[group.name + previousSuffix] = undefined;
  await certificates.save(cluster.blueprint.name, changes);
}

/** The next site to get its own certificate in place of the shared one, which serves it until then. */
export function findNextToSplit(
  groups: readonly CertificateGroup[],
  stored: StoredCertificates,
  now: number,
): string | undefined {
  const issueTimes = [...stored].filter(([name]) => name !== sharedName).map(([, { from }]) => from);
  if (now < Math.max(0, ...issueTimes) + splitIntervalMs) return undefined;

  const sharedDomains = stored.get(sharedName)?.domains ?? [];
  const usesShared = ({ name, domains }: CertificateGroup) =>
    !stored.has(name) && domains.every((domain) => isCovered(sharedDomains, domain));
  return groups.find(usesShared)?.name;
}

/** Names of expired certificates to delete. One that is still served stays until a valid one replaces it. */
export function findObsolete({ blueprint }: Cluster, stored: StoredCertificates, now: number): string[] {
  const valid = new Map([...stored].filter(([, { until }]) => now < until));
  const validDomains = new Set([...assignCertificates(blueprint, valid).values()].flat());
  const servedDomains = assignCertificates(blueprint, stored);
  const lacksReplacement = (name: string) => servedDomains.get(name)?.some((domain) => !validDomains.has(domain));

  const expired = [...stored.keys()].filter((name) => !valid.has(name));
  return expired.filter((name) => name.endsWith(previousSuffix) || !lacksReplacement(name));
}

/** When to renew a certificate: when the authority suggests, but after two thirds of its lifetime at the latest. */
async function planRenewal(
  { findRenewal, clock, signal }: CertificateDependencies,
  directory: string,
  { from, until, renewalId }: SignedCertificate,
): Promise<Pick<PublicCertificate, "renewAt" | "askAgainAt">> {
  const latest = from + ((until - from) * 2) / 3;
  const suggested = await findRenewal(directory, renewalId, signal).catch(() => null);
  return {
    renewAt: Math.min(suggested?.renewAt ?? latest, latest),
    askAgainAt: suggested?.askAgainAt ?? clock.now() + hourMs,
  };
}

/** When to renew a stored certificate. The authority is asked regularly, because it announces revocations this way. */
async function refreshRenewal(
  dependencies: CertificateDependencies,
  { cluster, settings }: WantedCertificate,
  name: string,
  certificate: PublicCertificate,
): Promise<number> {
  if (dependencies.clock.now() < (certificate.askAgainAt ?? 0)) return certificate.renewAt;

  const signed = dependencies.readSigned(certificate.certificate, certificate.key);
  const planned = await planRenewal(dependencies, settings.directory, signed);
  const renewAt = Math.min(planned.renewAt, certificate.renewAt);

  const updated = { ...certificate, renewAt, askAgainAt: planned.askAgainAt };
  await dependencies.certificates.save(cluster.blueprint.name, { [name]: updated });
  return renewAt;
}

/**
 * Domains that do not point to a balancer of this cluster, and wildcards whose zone is hosted elsewhere. They are not
 * ordered, because failed validations count toward the authority's rate limits.
 */
async function findUnverifiable(
  { fetchText, hasZone, signal }: CertificateDependencies,
  domains: readonly string[],
  thumbprint: string,
): Promise<readonly string[]> {
  const canVerify = async (domain: string): Promise<boolean> => {
    if (isWildcard(domain)) return hasZone(domain.slice("*.".length), signal);

    const answer = await fetchText(domain, "/.well-known/acme-challenge/nonet", signal);
    return answer === `nonet.${thumbprint}`;
  };

  const results = await Promise.all(domains.map((domain) => canVerify(domain).catch(() => false)));
  signal.throwIfAborted();
  return domains.filter((_, index) => results[index] !== true);
}

/** What users have to do about domains that get no certificate; `null` if there are none. */
function describeLeftOut(cluster: Cluster, unverifiable: readonly string[], refused: Refusals): string | null {
  const wildcards = unverifiable.filter(isWildcard);
  const plain = unverifiable.filter((domain) => !isWildcard(domain));
  const proxied = plain.filter((domain) => listProxiesOf(cluster.blueprint, domain).length > 0);
  const hosts = plain.filter((domain) => !proxied.includes(domain));

  const refusals = [...refused.values()].flatMap(({ problem }) => problem ?? []);
  const sentences = [...new Set(refusals)];
  if (hosts.length > 0) sentences.push(describeWrongAddress(cluster, hosts));
  if (proxied.length > 0) sentences.push(describeBlockedChallenge(cluster, proxied));
  if (wildcards.length > 0) sentences.push(describeMissingZone(wildcards));
  return sentences.length === 0 ? null : sentences.join(" ");
}

function describeWrongAddress({ blueprint, floating }: Cluster, hosts: readonly string[]): string {
  return (
    `${joinWithAnd(hosts)} ${hosts.length === 1 ? "does" : "do"} not point to this cluster yet: ` +
    `DNS needs an A record with ${floating.lb.address}, and no AAAA record. ` +
    "Nonet then orders the certificate automatically. " +
    `If the record is correct, run /cluster build ${blueprint.name} once, ` +
    "so that the load balancers can answer the ACME challenge."
  );
}

function describeBlockedChallenge({ floating }: Cluster, hosts: readonly string[]): string {
  return (
    `The ACME challenge for ${joinWithAnd(hosts)} does not reach this cluster: ` +
    `DNS must point to the site's proxy, and the proxy must forward /.well-known/acme-challenge/ to ${floating.lb.address}, ` +
    "over plain HTTP until the first certificate is issued. Nonet then orders the certificate automatically."
  );
}

function describeMissingZone(wildcards: readonly string[]): string {
  return (
    `${joinWithAnd(wildcards)} can only get a certificate if Linode hosts the DNS zone ` +
    "and LINODE_TOKEN has the scope domains:read_write. " +
    "Otherwise, provide your own certificate as “file” under “certificates”."
  );
}
