/** Adds the DNS records that Nonet has deleted again, once a cluster is back or serves their names again. */
import { z } from "zod";
import { observeValue } from "#cluster/observation/query-node.ts";
import { isZoneAllowed, type Blueprint, type Cluster } from "#core/cluster/cluster.ts";
import { isRouting, matchesDomain } from "#core/cluster/dns-zone.ts";
import type { PlannedChange } from "#core/run/plan.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import { joinWithAnd, pluralize } from "#core/util/format.ts";
import { joinLines } from "../join-text.ts";
import { forgetRecords, readDeletedRecords, type DeletedRecord } from "./deleted-records.ts";
import { listDomains } from "./find-release.ts";

const operation = "DNS return";

/** The deleted records that the cluster should have, one for each name. */
async function listDue({ services }: PlanContext, blueprint: Blueprint): Promise<DeletedRecord[]> {
  const domains = listDomains(blueprint);
  const due = (await readDeletedRecords(services, blueprint.name))
    .filter(({ name, isOfCluster }) => isOfCluster || domains.some((domain) => matchesDomain(name, domain)))
    .toSorted((a, b) => Number(a.wasPublic) - Number(b.wasPublic));
  return [...new Map(due.map((record) => [record.name, record])).values()];
}

/** Whether somebody has given a name a record since; `null` where Nonet cannot change its zone. */
async function hasRecord(context: PlanContext, name: string): Promise<boolean | null> {
  return (await context.services.cloud.domainRecords(name, context))?.some(isRouting) ?? null;
}

/** Selects the domains whose record Nonet has deleted, and which have none since. Resolvers may still know the old one. */
export async function listDeletedDomains(context: PlanContext, cluster: string, domains: readonly string[]) {
  const deleted = await readDeletedRecords(context.services, cluster);
  const suspects = domains.filter((domain) => deleted.some(({ name }) => name === domain));
  // What Linode's API does not show counts as still deleted.
  const found = await Promise.all(suspects.map((domain) => hasRecord(context, domain).catch(() => false)));
  context.signal.throwIfAborted();
  return suspects.filter((_, at) => found[at] === false);
}

/** One change for each record that `returnRecords` adds. */
export async function planReturn(context: PlanContext, blueprint: Blueprint): Promise<PlannedChange[]> {
  const due = (await listDue(context, blueprint)).filter(
    ({ name, wasPublic }) => wasPublic && isZoneAllowed(blueprint, name),
  );
  const names = due.map(({ name }) => name);
  return (await listDeletedDomains(context, blueprint.name, names)).map((name) => ({
    node: "Linode",
    operation,
    key: name,
    changes: [{ field: "A", have: null, want: "the public address" }],
  }));
}

/** The names whose records the approved plan adds again. */
export const listPlannedReturns = ({ coverage }: Run): string[] =>
  coverage?.plan?.changes.flatMap((change) => (change.operation === operation ? change.key : [])) ?? [];

/** Points the names of the approved plan at the cluster, with their former TTL. Returns lines about them and the missing ones. */
export function returnRecords(run: Run, { blueprint, floating }: Cluster): Promise<string> {
  const step = { name: "return records", title: "Add the deleted DNS records again", value: z.string() };
  return run.step(step, async (context) => {
    const { address } = floating.lb;
    const planned = listPlannedReturns(run);
    const added: string[] = [];
    const missing: string[] = [];
    const settled: string[] = [];
    for (const { name, value, ttlSeconds, wasPublic } of await listDue(context, blueprint)) {
      const done = await observeValue(context, async () => {
        const found = await hasRecord(context, name);
        if (found === true) return;
        if (found === false && planned.includes(name)) {
          await context.services.cloud.addDomainRecord(name, { type: "A", value: address, ttlSeconds }, context);
          added.push(name);
        } else if (wasPublic) missing.push(`${name} has no DNS record: add an A record with ${address}.`);
        else missing.push(`${name} has no DNS record: it pointed at ${value}, a machine that has been deleted.`);
      });
      if (done.known) settled.push(name);
      else missing.push(`${name} has no DNS record: ${done.why} /cluster build ${blueprint.name} tries again.`);
    }
    await forgetRecords(context.services, blueprint.name, settled);
    const back = added.length > 0 && `Added the DNS records of ${joinWithAnd(added)} at Linode again.`;
    const sentence = `Added ${pluralize(added.length, "record")}.`;
    return { sentence, value: joinLines(back, ...missing), changed: added.length };
  });
}
