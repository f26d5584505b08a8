import { isZoneAllowed, type Cluster } from "#core/cluster/cluster.ts";
import { joinWithAnd } from "#core/util/format.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { observeValue, readNode } from "#cluster/observation/query-node.ts";
import { describeMovedMail, findMovedMail } from "#features/hosting/mail/checks/moved-mail.ts";
import { domainAddresses } from "#features/hosting/sites/ops/facts/domain-addresses.ts";
import { mailRecords } from "#features/hosting/mail/ops/facts/mail-records.ts";
import { listProxiesOf } from "#core/settings/served-site.ts";
import { isProxyAddress } from "#features/hosting/traffic/proxy-addresses.ts";
import { cloudflare } from "#core/settings/proxies.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { isManagedInFile } from "#core/cluster/configured-sites.ts";
import { joinSentences } from "#playbooks/steps/join-text.ts";
import { adminOf } from "#playbooks/steps/load-cluster.ts";
import { askWebServer } from "#playbooks/steps/web/ask-web-server.ts";
import { listDeletedDomains } from "#playbooks/steps/dns/return-records.ts";
import { isRouting } from "#core/cluster/dns-zone.ts";

interface DomainReport {
  /** Domains that point neither to the cluster, nor to a proxy of their site, nor to Cloudflare. */
  readonly lost: readonly string[];
  /** Domains that point to a proxy of their site. DNS does not tell where that forwards to. */
  readonly proxied: readonly string[];
  /** Domains that point to Cloudflare, which their site does not name as a proxy. */
  readonly untrusted: readonly string[];
  /** Effect on the mail of the lost domains, as sentences. */
  readonly mail: string;
  /** Whether mail is unaffected when they point to the cluster. */
  readonly isSafe: boolean;
}

/** Resolves domains, and checks whether pointing them to the cluster would affect their mail. */
export async function inspectDomains(
  context: PlanContext,
  cluster: Cluster,
  domains: readonly string[],
): Promise<DomainReport> {
  const resolved = await readNode(context, cluster, adminOf(cluster), domains.map(domainAddresses));
  // Resolvers remember a deleted record until its TTL is over.
  const deleted = await listDeletedDomains(context, cluster.blueprint.name, domains);
  const found = domains.map((domain, at) => (deleted.includes(domain) ? [] : resolved[at]));
  const elsewhere = domains.filter((_, at) => found[at]?.join(" ") !== cluster.floating.lb.address);
  const addressesOf = (domain: string) => found[domains.indexOf(domain)] ?? [];
  const proxied = elsewhere.filter((domain) => pointsTo(listProxiesOf(cluster.blueprint, domain), addressesOf(domain)));
  const others = elsewhere.filter((domain) => !proxied.includes(domain));
  const untrusted = others.filter((domain) => pointsTo([cloudflare], addressesOf(domain)));
  const lost = others.filter((domain) => !untrusted.includes(domain));

  // A domain that does not resolve has no mail either.
  const moving = lost.filter((domain) => found[domains.indexOf(domain)]?.length !== 0 && !domain.startsWith("*."));
  if (moving.length === 0) return { lost, proxied, untrusted, mail: "", isSafe: true };

  const records = await observeValue(context, () => askWebServer(context, cluster, mailRecords(moving)));
  if (!records.known) {
    const mail = `Could not check whether mail is affected: check the MX records of ${joinWithAnd(moving)} first.`;
    return { lost, proxied, untrusted, mail, isSafe: false };
  }
  const moved = findMovedMail(records.value.value, moving);
  return { lost, proxied, untrusted, mail: describeMovedMail(moved, moving), isSafe: moved.records.length === 0 };
}

function pointsTo(proxies: readonly string[], addresses: readonly string[]): boolean {
  return addresses.length > 0 && addresses.every((address) => isProxyAddress(proxies, address));
}

/** Finds the domains that only need a new record at Linode, lose nothing by it, and are in the zones of this cluster. */
export async function findUnusedNames(
  context: PlanContext,
  { blueprint }: Cluster,
  { lost, isSafe }: Pick<DomainReport, "lost" | "isSafe">,
): Promise<readonly string[]> {
  const { cloud } = context.services;
  const domains = isSafe ? lost.filter((domain) => isZoneAllowed(blueprint, domain)) : [];

  const records = await Promise.all(domains.map((domain) => cloud.domainRecords(domain, context).catch(() => null)));
  return domains.filter((_, at) => records[at]?.some(isRouting) === false);
}

/** The sentence of a plan about the records that `checkDomains` adds; empty without any. */
export async function describeNewRecords(
  context: PlanContext,
  cluster: Cluster,
  domains: readonly string[],
): Promise<string> {
  const found = await observeValue(context, () => inspectDomains(context, cluster, domains));
  const unused = found.known ? await findUnusedNames(context, cluster, found.value) : [];
  return unused.length === 0
    ? ""
    : `Points ${joinWithAnd(unused)} at ${cluster.floating.lb.address}, by DNS records at Linode.`;
}

/** Describes the missing DNS records and their effect on mail; empty if all domains point to the cluster. */
export function describeLostDomains(
  { floating }: Cluster,
  { lost, mail }: Pick<DomainReport, "lost" | "mail">,
): string {
  const record = `an A record with ${floating.lb.address}, and no AAAA record`;
  const missing = `DNS does not point to the cluster yet: ${joinWithAnd(lost)} ${lost.length === 1 ? "needs" : "need"} ${record}.`;
  return joinSentences(lost.length > 0 && missing, mail);
}

/** Says where the proxy of these domains has to forward to; empty without any. */
export function describeProxiedDomains({ floating }: Cluster, proxied: readonly string[]): string {
  if (proxied.length === 0) return "";
  const verb = proxied.length === 1 ? "points" : "point";
  return `${joinWithAnd(proxied)} ${verb} to a proxy, which must forward to ${floating.lb.address}.`;
}

/**
 * Says that domains point to Cloudflare, and how to trust it; empty without any. Nonet does not trust it unasked, because
 * whoever is trusted may name the address of any visitor.
 */
export async function describeUntrustedDomains(
  { services }: PlanContext,
  { blueprint, floating }: Cluster,
  { name, proxies = [] }: Pick<HostedSite, "name" | "proxies">,
  untrusted: readonly string[],
): Promise<string> {
  if (untrusted.length === 0) return "";

  const wanted = [...proxies, cloudflare];
  const remedy = isManagedInFile(await services.clusters.configured(blueprint.name), name)
    ? `give ${name} “proxies: [${wanted.join(", ")}]” in nonet.yaml, reload Nonet and run /cluster build ${blueprint.name}`
    : `run /site change ${blueprint.name} ${name} proxies=${wanted.join(",")}`;
  return (
    `${joinWithAnd(untrusted)} ${untrusted.length === 1 ? "points" : "point"} to Cloudflare, which must forward to ${floating.lb.address}. ` +
    "All visitors appear to come from a few Cloudflare addresses, so a rate limit that one visitor reaches also affects others. " +
    `To get visitors' real addresses from Cloudflare, ${remedy}.`
  );
}
