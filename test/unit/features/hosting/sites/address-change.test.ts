import { expect, test } from "vitest";
import { checkAddressChange } from "#background/address-change/feature.ts";
import type { NodeContext } from "#cluster/observation/query-node.ts";
import { Blueprint, createCluster, nodePlan, type Cluster, type Node } from "#core/cluster/cluster.ts";
import type { Fact } from "#core/cluster/fact.ts";
import { OpsError } from "#core/util/errors.ts";
import { beginAddressChange, refreshAddressChange, resolveDomains } from "#features/hosting/sites/address-change.ts";

const [first, second, third, proxy] = ["203.0.113.1", "203.0.113.2", "203.0.113.3", "198.51.100.1"];
const domains = ["shop.example.org", "*.shop.example.org", "blog.example.net"];

function createClusterAt(address: string, served = domains): Cluster {
  const blueprint = Blueprint.parse({ name: "prod", operators: ["192.0.2.1/32"], site: { domains: served } });
  return createCluster(blueprint, [nodePlan(blueprint, "admin", 1) as Node], { address, prefix: 24 });
}

/** A cluster that has moved from the first address to the second. `dns.records` is what admin1 resolves; `null` if it is down. */
async function move(records: Record<string, string[]> | null) {
  const dns = { records, lookups: 0 };
  const stored = new Map<string, unknown>();
  const read = (facts: readonly Fact<unknown>[]) => {
    dns.lookups += facts.length;
    if (dns.records === null) return Promise.reject(new OpsError({ code: "unreachable", message: "No answer." }));
    return Promise.resolve(facts.map(({ query }) => dns.records?.[String(query)] ?? []));
  };
  const snapshots = {
    last: (_cluster: string, kind: string) =>
      Promise.resolve(stored.has(kind) ? { facts: stored.get(kind) } : undefined),
    keep: (_cluster: string, kind: string, facts: unknown) => Promise.resolve(void stored.set(kind, facts)),
  };
  const services = { snapshots, connect: () => ({ read }) };
  const context = { services, signal: new AbortController().signal } as unknown as NodeContext;
  const begin = async (cluster: Cluster, from: string) =>
    beginAddressChange(context.services, cluster, [from], await resolveDomains(context, cluster, domains));
  await begin(createClusterAt(second), first);
  const readAlerts = async (cluster = createClusterAt(second)) =>
    checkAddressChange(cluster, await refreshAddressChange(context, cluster)).alerts.map(({ title }) => title);
  return { dns, begin, readAlerts };
}

const blogIsStale = [`blog.example.net still points to the old address ${first}`];

test("the alert lasts until no domain resolves to the old address, and then nothing is resolved any more", async () => {
  const wildcard = "nonet-wildcard.shop.example.org";
  const { dns, readAlerts } = await move({
    "shop.example.org": [proxy],
    [wildcard]: [first],
    "blog.example.net": [first],
  });
  expect(await readAlerts()).toEqual([
    `*.shop.example.org and blog.example.net still point to the old address ${first}`,
  ]);
  dns.records = { [wildcard]: [second], "blog.example.net": [first, second] };
  expect(await readAlerts()).toEqual(blogIsStale);
  dns.records = { "blog.example.net": [second] };
  expect(await readAlerts()).toEqual([]);
  dns.lookups = 0;
  expect([await readAlerts(), dns.lookups]).toEqual([[], 0]);
});

test("a lookup that fails neither raises nor ends the alert", async () => {
  const { dns, readAlerts } = await move(null);
  expect(await readAlerts()).toEqual([]);
  dns.records = { "blog.example.net": [first] };
  expect(await readAlerts()).toEqual(blogIsStale);
  for (const failure of [null, {}]) {
    dns.records = failure;
    expect(await readAlerts()).toEqual(blogIsStale);
  }
});

test("the alert ends when the cluster no longer serves the domain", async () => {
  const { readAlerts } = await move({ "blog.example.net": [first] });
  expect(await readAlerts(createClusterAt(second, ["shop.example.org"]))).toEqual([]);
});

test("a domain that has missed two moves is still found", async () => {
  const { begin } = await move({ "blog.example.net": [first] });
  expect(await begin(createClusterAt(third), second)).toMatchObject({ stale: ["blog.example.net"] });
});
