import { isZoneAllowed, type Cluster } from "../../../src/core/cluster/cluster.ts";
import type { DomainRecord } from "../../../src/core/cluster/cloud.ts";
import { joinWithAnd } from "../../../src/core/util/format.ts";
import type { PlanContext } from "../../../src/core/run/playbook.ts";
import { observeValue, readNode } from "../../../src/cluster/observation/query-node.ts";
import { describeMovedMail, findMovedMail } from "../../../src/features/hosting/mail/checks/moved-mail.ts";
import { domainAddresses } from "../../../src/features/hosting/sites/ops/facts/domain-addresses.ts";
import { mailRecords } from "../../../src/features/hosting/mail/ops/facts/mail-records.ts";
import { listProxiesOf } from "../../../src/core/settings/served-site.ts";
import { isProxyAddress } from "../../../src/features/hosting/traffic/proxy-addresses.ts";
import { joinSentences } from "../../steps/join-text.ts";
import { adminOf } from "../../steps/load-cluster.ts";
import { askWebServer } from "../../steps/web/ask-web-server.ts";

interface DomainReport {
  /** Domains that point neither to the cluster nor to a proxy of their site. */
  readonly lost: readonly string[];
  /** Domains that point to a proxy of their site. DNS does not tell where that forwards to. */
  readonly proxied: readonly string[];
  /** Effect on their mail, as sentences. */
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
  const found = await readNode(context, cluster, adminOf(cluster), domains.map(domainAddresses));
  const elsewhere = domains.filter((_, at) => found[at]?.join(" ") !== cluster.floating.lb.address);
  const proxied = elsewhere.filter((domain) => pointsToProxy(cluster, domain, found[domains.indexOf(domain)] ?? []));
  const lost = elsewhere.filter((domain) => !proxied.includes(domain));

  // A domain that does not resolve has no mail either.
  const moving = lost.filter((domain) => found[domains.indexOf(domain)]?.length !== 0 && !domain.startsWith("*."));
  if (moving.length === 0) return { lost, proxied, mail: "", isSafe: true };

  const records = await observeValue(context, () => askWebServer(context, cluster, mailRecords(moving)));
  if (!records.known) {
    const mail = `Could not check whether mail is affected: check the MX records of ${joinWithAnd(moving)} first.`;
    return { lost, proxied, mail, isSafe: false };
  }
  const moved = findMovedMail(records.value.value, moving);
  return { lost, proxied, mail: describeMovedMail(moved, moving), isSafe: moved.records.length === 0 };
}

function pointsToProxy({ blueprint }: Cluster, domain: string, addresses: readonly string[]): boolean {
  const proxies = listProxiesOf(blueprint, domain);
  return addresses.length > 0 && addresses.every((address) => isProxyAddress(proxies, address));
}

/** Finds the domains that only need a new record at Linode, lose nothing by it, and are in the zones of this cluster. */
export async function findUnusedNames(
  context: PlanContext,
  { blueprint }: Cluster,
  { lost, isSafe }: Omit<DomainReport, "proxied">,
): Promise<readonly string[]> {
  const { cloud } = context.services;
  const domains = isSafe ? lost.filter((domain) => isZoneAllowed(blueprint, domain)) : [];

  const records = await Promise.all(domains.map((domain) => cloud.domainRecords(domain, context).catch(() => null)));
  const isFree = ({ type }: DomainRecord) => !["A", "AAAA", "CNAME"].includes(type);
  return domains.filter((_, at) => records[at]?.every(isFree) === true);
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
