/**
 * Follows the DNS records that people must change after a cluster has got another public address. Nonet cannot read those records
 * at their provider, so admin1 resolves the names.
 */
import { z } from "zod";
import { observeValue, readNode, type NodeContext } from "#cluster/observation/query-node.ts";
import { domainsOf, nodesWith, type Cluster } from "#core/cluster/cluster.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import { deepEqual } from "#core/cluster/operation.ts";
import type { Services } from "#core/run/services.ts";
import { joinWithOr, nameSome } from "#core/util/format.ts";
import { domainAddresses } from "./ops/facts/domain-addresses.ts";

/** What is left to do of an address change. It is complete once both lists of domains are empty. */
export const AddressChange = z.object({
  formerAddresses: z.array(z.string()),
  /** The domains whose latest answer had a former address. */
  stale: z.array(z.string()),
  /** The domains that have not resolved to any address yet. */
  unresolved: z.array(z.string()),
});
export type AddressChange = z.infer<typeof AddressChange>;

/** The addresses of each domain; empty where it has no record or the lookup failed, which `getent` does not tell apart. */
export type DomainAnswers = ReadonlyMap<string, readonly string[]>;

/** One snapshot for each new address, so that a lookup from before a further move cannot overwrite the record of that move. */
const nameSnapshot = (address: string): string => `address change to ${address}`;

async function readSnapshot({ snapshots }: Services, cluster: string, address: string): Promise<AddressChange> {
  const stored = await snapshots.last(cluster, nameSnapshot(address));
  return stored === undefined ? { formerAddresses: [], stale: [], unresolved: [] } : AddressChange.parse(stored.facts);
}

/** The state of the latest lookup, without the domains that the cluster no longer serves. */
export async function loadAddressChange(services: Services, { blueprint, floating }: Cluster): Promise<AddressChange> {
  const change = await readSnapshot(services, blueprint.name, floating.lb.address);
  const served = new Set(domainsOf(blueprint).map((domain) => domain.toLowerCase()));
  const isServed = (domain: string): boolean => served.has(domain);
  return { ...change, stale: change.stale.filter(isServed), unresolved: change.unresolved.filter(isServed) };
}

/** Never fails, because the sites are served whether or not admin1 answers. */
export async function resolveDomains(
  context: NodeContext,
  cluster: Cluster,
  domains: readonly string[],
): Promise<DomainAnswers> {
  const [admin] = nodesWith(cluster, "admin");
  if (admin === undefined || domains.length === 0) return new Map();
  // A resolver takes no asterisk, but a wildcard record answers for any other label.
  const facts = domains.map((domain) => domainAddresses(domain.replace(/^\*/, "nonet-wildcard")));
  const answers = valueIfKnown(await observeValue(context, () => readNode(context, cluster, admin, facts)));
  return new Map(domains.map((domain, at) => [domain, answers?.[at] ?? []]));
}

/** A domain without an answer stays as it was, so that a failed lookup never counts as a changed record. */
function applyAnswers({ formerAddresses, stale, unresolved }: AddressChange, answers: DomainAnswers): AddressChange {
  const lacksAnswer = (domain: string): boolean => (answers.get(domain) ?? []).length === 0;
  const isStale = (domain: string): boolean =>
    lacksAnswer(domain)
      ? stale.includes(domain)
      : formerAddresses.some((address) => answers.get(domain)?.includes(address));
  return {
    formerAddresses,
    stale: [...stale, ...unresolved].filter(isStale),
    unresolved: unresolved.filter(lacksAnswer),
  };
}

/**
 * Starts to follow the domains of `answers`.
 * @param from the addresses that the cluster has just left. Domains may also have missed the change to one of those.
 */
export async function beginAddressChange(
  services: Services,
  { blueprint, floating }: Cluster,
  from: readonly string[],
  answers: DomainAnswers,
): Promise<AddressChange> {
  const { address } = floating.lb;
  const earlier = await Promise.all(from.map((former) => readSnapshot(services, blueprint.name, former)));
  const all = new Set([...from, ...earlier.flatMap((change) => change.formerAddresses)]);
  const formerAddresses = [...all].filter((former) => former !== address);
  const change = applyAnswers({ formerAddresses, stale: [], unresolved: [...answers.keys()] }, answers);
  await services.snapshots.keep(blueprint.name, nameSnapshot(address), change);
  return change;
}

/** Resolves the domains that are left again, and stores what has changed. It asks no node if none is left. */
export async function refreshAddressChange(context: NodeContext, cluster: Cluster): Promise<AddressChange> {
  const before = await loadAddressChange(context.services, cluster);
  const after = applyAnswers(before, await resolveDomains(context, cluster, [...before.stale, ...before.unresolved]));
  if (!deepEqual(before, after))
    await context.services.snapshots.keep(cluster.blueprint.name, nameSnapshot(cluster.floating.lb.address), after);
  return after;
}

/** `blog.example.net still points to the old address 192.0.2.7`, without a full stop. */
export const describeStaleDomains = ({ stale, formerAddresses }: AddressChange): string =>
  `${nameSome(stale)} still ${stale.length === 1 ? "points" : "point"} to the old address ${joinWithOr(formerAddresses)}`;
