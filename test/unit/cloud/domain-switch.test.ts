import { afterAll, beforeAll, expect, test } from "vitest";
import { startBench, type Bench } from "#packages/lab/test/api/harness.ts";
import { describeDomainSwitch, planDomainSwitch, switchDomains } from "#playbooks/steps/balancer/domain-records.ts";
import type { Cloud } from "#core/cluster/cloud.ts";
import { Blueprint, createCluster } from "#core/cluster/cluster.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import { OpsError } from "#core/util/errors.ts";
import { cloudOn, testContext } from "./cloud.ts";

const [old, fresh, proxy] = ["203.0.113.7", "203.0.113.8", "198.51.100.1"];
const zones = {
  "example.org": [
    { type: "A", name: "", target: old, ttl_sec: 3600 },
    { type: "AAAA", name: "", target: "2001:db8::1" },
    { type: "CNAME", name: "www", target: "example.org" },
    { type: "A", name: "*", target: old },
    { type: "A", name: "shop", target: proxy },
  ],
  "example.net": [{ type: "A", name: "", target: old }],
};
const domains = [
  "example.org",
  "www.example.org",
  "*.example.org",
  "shop.example.org",
  "new.example.org",
  "example.net",
  "example.com",
];
const blueprint = Blueprint.parse({
  name: "demo",
  operators: ["192.0.2.1/32"],
  zones: ["example.org"],
  site: { domains },
});
const cluster = createCluster(blueprint, [], { address: fresh, prefix: 24 });

let bench: Bench;
beforeAll(async () => {
  bench = await startBench();
  for (const [domain, records] of Object.entries(zones)) {
    const answer = await bench.raw("POST", "/v4/domains", { domain, type: "master", soa_email: "ops@example.org" });
    const { id } = answer.body as { id: number };
    for (const record of records) await bench.raw("POST", `/v4/domains/${id}/records`, record);
  }
});
afterAll(() => bench.close());

const snapshots = { last: () => Promise.resolve(undefined), keep: () => Promise.resolve() };
const contextOn = (cloud: Cloud) => ({ ...testContext(), services: { cloud, snapshots } }) as unknown as PlanContext;
const fail = () => Promise.reject(new OpsError({ code: "cloud_down", message: "Linode is down." }));

function switchOn(cloud: Cloud) {
  const step = async (_name: unknown, work: (context: PlanContext) => Promise<{ value: unknown }>) =>
    (await work(contextOn(cloud))).value;
  return switchDomains({ step } as unknown as Run, cluster, [old]);
}

const readAddresses = async (name: string) =>
  (await cloudOn(bench).domainRecords(name, testContext()))?.map(({ value, ttlSeconds }) => [value, ttlSeconds]);

test("a plan has each record with its TTL", async () => {
  const planned = await planDomainSwitch(contextOn(cloudOn(bench)), blueprint, [old]);
  expect(planned.map(({ domain, ttlSeconds, isAtLinode, why }) => [domain, ttlSeconds, isAtLinode, why])).toEqual([
    ["example.org", 3600, true, "old_address"],
    ["example.org", 86_400, false, "ipv6"],
    ["www.example.org", 86_400, false, "alias"],
    ["*.example.org", 86_400, true, "old_address"],
    ["shop.example.org", 86_400, false, "other_target"],
    ["new.example.org", null, false, "no_record"],
    ["example.net", 86_400, false, "zone_not_allowed"],
    ["example.com", null, false, "not_at_linode"],
  ]);
  expect(describeDomainSwitch(planned)[0]).toBe(`example.org (A ${old}, TTL 1 h): Nonet switches it at Linode.`);
});

test("a failing API fails neither plan nor step, and no name loses its record", async () => {
  const planned = await planDomainSwitch(contextOn({ ...cloudOn(bench), domainRecords: fail }), blueprint, [old]);
  expect(planned.map(({ why }) => why)).toEqual(domains.map(() => "unreadable"));
  const { switched, advice } = await switchOn({ ...cloudOn(bench), addDomainRecord: fail });
  expect(switched).toEqual([]);
  expect(advice).toMatch(/\*\.example\.org .*Linode is down/);
  expect(await readAddresses("*.example.org")).toEqual([[old, 86_400]]);
});

test("a switch changes only the old address, also after one that ended half way", async () => {
  await switchOn({ ...cloudOn(bench), removeDomainRecord: fail });
  const { switched, advice, left } = await switchOn(cloudOn(bench));
  expect(switched).toEqual(["example.org", "*.example.org"]);
  expect(await readAddresses("example.org")).toEqual([
    ["2001:db8::1", 86_400],
    [fresh, 3600],
  ]);
  expect(await readAddresses("shop.example.org")).toEqual([[proxy, 86_400]]);
  expect(await readAddresses("example.net")).toEqual([[old, 86_400]]);
  const [heading, ...lines] = advice.split("\n");
  expect(heading).toContain(fresh);
  expect(lines.map((line) => line.split(" ")[0])).toEqual([
    "example.org",
    "shop.example.org",
    "new.example.org",
    "example.net",
    "example.com",
  ]);
  expect(await switchOn(cloudOn(bench))).toEqual({ switched: [], advice, left, stale: null });
});
