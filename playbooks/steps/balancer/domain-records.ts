import { z } from "zod";
import type { DomainRecord } from "#core/cluster/cloud.ts";
import { domainsOf, isZoneAllowed, type Blueprint, type Cluster } from "#core/cluster/cluster.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import { toFailure } from "#core/util/errors.ts";
import { formatDuration, joinWithAnd } from "#core/util/format.ts";
import { beginAddressChange, describeStaleDomains, resolveDomains } from "#features/hosting/sites/address-change.ts";
import { joinLines } from "../join-text.ts";

/** Why a record is switched, needs nothing, or is left to people; each with its words for a plan. */
const reasons = {
  old_address: "Nonet switches it at Linode",
  new_address: "already has the new address",
  alias: "is an alias, and follows its target",
  ipv6: "you must delete it, because the public address is IPv4 only",
  other_target: "you must change it, or the proxy or name that it points to",
  zone_not_allowed: "you must change it, because “zones” in nonet.yaml leaves its zone out",
  no_record: "has no record of its own at Linode; you must add one, or change the wildcard that covers it",
  not_at_linode: "you must change it, because its zone is not at Linode or the token may not change it",
  unreadable: "Linode's API did not show its records; you may have to change it",
} as const;
type Reason = keyof typeof reasons;

/** What becomes of one DNS record when the public address of a cluster changes. */
export interface PlannedDomainRecord {
  readonly domain: string;
  /** `null` where Linode shows no record of the domain. */
  readonly record: Pick<DomainRecord, "type" | "value"> | null;
  /** How long visitors may still go to the old address after the change; `null` if unknown. */
  readonly ttlSeconds: number | null;
  /** Whether Nonet switches the record. */
  readonly isAtLinode: boolean;
  readonly why: Reason;
}

/**
 * Lists the A, AAAA and CNAME records of all domains of a blueprint, and one entry for each domain of which Linode shows
 * none. Asks only Linode's API, and does not fail when the API does.
 * @param from the addresses that visitors are to leave
 * @param to the new address, if it is known already
 */
export async function planDomainSwitch(
  context: PlanContext,
  blueprint: Blueprint,
  from: readonly string[],
  to?: string,
): Promise<PlannedDomainRecord[]> {
  const domains = [...new Set(domainsOf(blueprint).map((domain) => domain.toLowerCase()))];
  const classify = (domain: string, { type, value }: DomainRecord): Reason => {
    if (type === "AAAA") return "ipv6";
    if (type === "CNAME") return domains.includes(value.toLowerCase().replace(/\.$/, "")) ? "alias" : "other_target";
    if (value === to) return "new_address";
    if (!from.includes(value)) return "other_target";
    return isZoneAllowed(blueprint, domain) ? "old_address" : "zone_not_allowed";
  };
  const planDomain = async (domain: string): Promise<PlannedDomainRecord[]> => {
    const withoutRecord = (why: Reason) => [{ domain, record: null, ttlSeconds: null, isAtLinode: false, why }];
    const all = await context.services.cloud.domainRecords(domain, context).catch(() => undefined);
    context.signal.throwIfAborted();
    if (all === undefined) return withoutRecord("unreadable");
    if (all === null) return withoutRecord("not_at_linode");
    const records = all.filter(({ type }) => ["A", "AAAA", "CNAME"].includes(type));
    if (records.length === 0) return withoutRecord("no_record");
    return records.map(({ ttlSeconds, ...record }) => {
      const why = classify(domain, record);
      return { domain, record, ttlSeconds, isAtLinode: why === "old_address", why };
    });
  };
  return (await Promise.all(domains.map(planDomain))).flat();
}

/** One line for each record: `shop.example.org (A 192.0.2.7, TTL 5 min): Nonet switches it at Linode.` */
export const describeDomainSwitch = (planned: readonly PlannedDomainRecord[]): string[] =>
  planned.map((one) => `${nameRecord(one)}: ${reasons[one.why]}.`);

function nameRecord({ domain, record, ttlSeconds }: PlannedDomainRecord): string {
  const ttl = `TTL ${ttlSeconds === null ? "unknown" : formatDuration(ttlSeconds * 1000)}`;
  return `${domain} (${record === null ? ttl : `${record.type} ${record.value}, ${ttl}`})`;
}

const SwitchedDomains = z.object({
  /** The domains whose records this step has changed. */
  switched: z.array(z.string()),
  /** The domains whose records people must change, and that admin1 has not seen at the new address. */
  left: z.array(z.string()).default([]),
  /** Says which of them still resolve to an old address, without a full stop; `null` if none does. */
  stale: z.string().nullable().default(null),
  /** Lines that name each record that people must change, and the new address; empty without any. */
  advice: z.string(),
});
export type SwitchedDomains = z.infer<typeof SwitchedDomains>;

/**
 * Points the A records at Linode that have an address of `from` to the cluster's public address, and starts to follow those
 * that people must change. The sites are served already, so a failure of the API or of admin1 only becomes part of the advice.
 */
export function switchDomains(run: Run, cluster: Cluster, from: readonly string[]): Promise<SwitchedDomains> {
  const { address } = cluster.floating.lb;
  return run.step({ name: "switch domains", title: "Switch DNS records", value: SwitchedDomains }, async (context) => {
    const switched = new Set<string>();
    const manual: (PlannedDomainRecord & { readonly obstacle: string })[] = [];
    for (const one of await planDomainSwitch(context, cluster.blueprint, from, address)) {
      if (one.why === "new_address" || one.why === "alias") continue;
      const obstacle = one.isAtLinode ? await switchRecord(context, one, address) : `${reasons[one.why]}.`;
      if (obstacle === null) switched.add(one.domain);
      else manual.push({ ...one, obstacle });
    }

    const answers = await resolveDomains(context, cluster, listDomains(manual));
    const change = await beginAddressChange(context.services, cluster, from, answers);
    // admin1 may not be given an AAAA record, so its answer does not show that one is gone.
    const left = manual.filter(({ domain, why }) => why === "ipv6" || answers.get(domain)?.join(" ") !== address);
    const lines = left.map((one) => `${nameRecord(one)}: ${one.obstacle}`);
    const value = {
      switched: [...switched],
      left: listDomains(left),
      stale: change.stale.length === 0 ? null : describeStaleDomains(change),
      advice: lines.length === 0 ? "" : joinLines(`These names must point to ${address}:`, ...lines),
    };
    const sentence =
      switched.size === 0 ? "No record was changed." : `Pointed ${joinWithAnd([...switched])} to ${address}.`;
    return { sentence, value, changed: switched.size };
  });
}

const listDomains = (records: readonly PlannedDomainRecord[]): string[] => [
  ...new Set(records.map(({ domain }) => domain)),
];

/**
 * Adds the new record before it removes the old one, so that the name always has one. Returns `null`, or what people
 * are told after a failure.
 */
async function switchRecord(
  context: PlanContext,
  { domain, record, ttlSeconds }: PlannedDomainRecord,
  address: string,
): Promise<string | null> {
  if (record === null || ttlSeconds === null) throw new TypeError(`${domain} has no record to switch`);
  const { cloud } = context.services;
  try {
    await cloud.addDomainRecord(domain, { type: "A", value: address, ttlSeconds }, context);
    await cloud.removeDomainRecord(domain, record, context);
    return null;
  } catch (error) {
    context.signal.throwIfAborted();
    return `you must change it, because Nonet could not. ${toFailure(error).message}`;
  }
}
