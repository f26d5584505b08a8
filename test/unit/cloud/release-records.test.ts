import { expect, onTestFinished, test } from "vitest";
import { startBench } from "#packages/lab/test/api/harness.ts";
import type { Release } from "#playbooks/steps/dns/assess-release.ts";
import { planRelease, releaseRecords } from "#playbooks/steps/dns/release-records.ts";
import { planReturn, returnRecords } from "#playbooks/steps/dns/return-records.ts";
import type { Cloud } from "#core/cluster/cloud.ts";
import { Blueprint, createCluster } from "#core/cluster/cluster.ts";
import { formatRecord } from "#core/cluster/dns-zone.ts";
import type { PlanDetails } from "#core/run/plan.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import { cloudOn, testContext } from "./cloud.ts";
import { toPlain } from "#core/util/text.ts";

const [address, ofNode, other, fresh] = ["203.0.113.7", "203.0.113.70", "198.51.100.1", "203.0.113.8"];
const blueprint = Blueprint.parse({ name: "demo", operators: ["192.0.2.1/32"] });
const ofMachines: Release = {
  blueprint,
  addresses: [address, ofNode, "2001:db8::1"],
  publicAddresses: [address],
  domains: [],
  proxied: [],
};
const ofDomains = (domains: string[], served: string[]): Release => ({
  ...ofMachines,
  addresses: [address],
  domains,
  served,
});
const tokens = { "reader-token-22ff": "domains:read_only", "blind-token-22ff": "linodes:read_write" };
const refusal = { status: 403, body: JSON.stringify({ errors: [{ reason: "Unauthorized" }] }) };

/** An account with zones, whose records are written as `name type target`; `@` is the zone itself. */
async function openAccount(zones: Readonly<Record<string, readonly string[]>>) {
  const bench = await startBench({ limitedTokens: tokens });
  onTestFinished(() => bench.close());
  const ids = new Map<string, number>();
  const add = async (domain: string, line: string) => {
    const [name = "", type, ...target] = line.split(" ");
    const record = { type, name: name.replace("@", ""), target: target.join(" "), ttl_sec: 3600 };
    expect((await bench.raw("POST", `/v4/domains/${ids.get(domain)}/records`, record)).status).toBe(200);
  };
  for (const [domain, lines] of Object.entries(zones)) {
    const answer = await bench.raw("POST", "/v4/domains", { domain, type: "master", soa_email: "ops@example.org" });
    ids.set(domain, (answer.body as { id: number }).id);
    for (const line of lines) await add(domain, line);
  }
  let facts: unknown;
  const snapshots = {
    last: async () => ({ facts }),
    keep: async (_cluster: string, _kind: string, kept: unknown) => void (facts = kept),
  };
  const services = { cloud: cloudOn(bench), snapshots };
  const context = { ...testContext(), services } as unknown as PlanContext;
  const runWith = (plan: Pick<PlanDetails, "changes">) =>
    ({
      coverage: { plan: { changes: [], ...plan } },
      step: async (_name: unknown, work: (given: PlanContext) => Promise<{ value: unknown }>) =>
        (await work(context)).value,
    }) as unknown as Run;
  const plan = (release: Release) => planRelease(context, release, { summary: "" });
  const run = async (release: Release, planned?: PlanDetails) =>
    releaseRecords(runWith(planned ?? (await plan(release))), async () => release, { isOfCluster: !release.served });
  return {
    bench,
    ids,
    add,
    plan,
    run,
    use: (cloud: Cloud) => void (services.cloud = cloud),
    list: async () =>
      (await cloudOn(bench).listZones(context)).flatMap(({ records }) => records?.map(formatRecord) ?? []),
    restore: async () =>
      returnRecords(
        runWith({ changes: await planReturn(context, blueprint) }),
        createCluster(blueprint, [], { address: fresh, prefix: 24 }),
      ),
  };
}

test("every record of an address goes, in any zone and spelling, and no other", async () => {
  const account = await openAccount({
    "example.org": [
      `@ A ${address}`,
      `@ A ${other}`,
      `* A ${address}`,
      `Status A ${ofNode}`,
      `Status A ${ofNode}`,
      "status AAAA 2001:0DB8:0:0::1",
      "old CNAME 203-0-113-7.ip.linodeusercontent.com",
      `hidden.eu A ${address}`,
      "www CNAME example.org",
      "near A 203.0.113.77",
    ],
    "eu.example.org": [`hidden A ${other}`],
  });
  const { changes = [], losses } = await account.plan(ofMachines);
  expect(changes).toHaveLength(6);
  expect(losses?.map((loss) => "name" in loss && loss.name)).toEqual(
    ["*.", "", "hidden.eu.", "old.", "status."].map((name) => `${name}example.org`),
  );
  expect(await account.run(ofMachines)).toMatchObject({ needsAction: false });
  expect(await account.list()).toEqual([
    `example.org A ${other}`,
    "www.example.org CNAME example.org",
    "near.example.org A 203.0.113.77",
    `hidden.eu.example.org A ${other}`,
  ]);
});

test("plan and card name mail, proxies, zones elsewhere and zones that are not allowed", async () => {
  const account = await openAccount({
    "example.org": [
      `@ A ${address}`,
      "mail CNAME example.org",
      "@ MX mail",
      "@ MX mx.example.com",
      `@ TXT v=spf1 ip4:${ofNode} -all`,
      `news TXT v=spf1 ip4:${address}7 ip4:${address}/24 -all`,
      "away NS ns.example.com",
      "kept A 203.0.113.9",
    ],
    "example.net": [`@ A ${address}`],
  });
  const release = {
    ...ofMachines,
    blueprint: { name: "demo", zones: ["example.org"] },
    reserved: ["203.0.113.9"],
    domains: ["example.org", "example.net", "example.com", "shop.away.example.org", "cdn.example.com"],
    proxied: ["cdn.example.com"],
  };
  const expected = [
    `example.com and shop.away.example.org: delete the records that point at ${address}.`,
    `cdn.example.com: stop the proxy from forwarding to ${address}.`,
    `example.net A ${address}: delete it yourself, because “zones”`,
    "example.org MX mail.example.org: change it",
    `example.org TXT v=spf1 ip4:${ofNode} -all: remove`,
  ];
  const planned = await account.plan(release);
  const { lines, needsAction } = await account.run(release, planned);
  for (const text of [toPlain(planned.warnings)?.join("\n"), lines.join("\n")]) {
    for (const part of expected) expect(text).toContain(part);
    expect(text).not.toMatch(/news|mx\.example\.com/);
  }
  expect(lines).toContainEqual(expect.stringContaining("kept.example.org A 203.0.113.9: stays"));
  expect(needsAction).toBe(true);
  expect(await account.list()).toHaveLength(8);
});

test.each([
  ["its own record", [`shop A ${address}`, `blog A ${address}`], ["shop"], ["blog"], ["blog"]],
  ["a record that has moved on", [`shop A ${other}`], ["shop"], [], ["shop"]],
  [
    "a record that another site is an alias of",
    [`shop A ${address}`, "blog CNAME shop"],
    ["shop"],
    ["blog"],
    ["shop", "blog"],
  ],
  ["an alias of another site", [`blog A ${address}`, "shop CNAME blog"], ["shop"], ["blog"], ["blog"]],
  ["a wildcard that it does not have", [`* A ${address}`], ["shop"], [], ["*"]],
  ["a wildcard that another site needs", [`* A ${address}`], ["*"], ["blog"], ["*"]],
  [
    "a wildcard and the names below it",
    [`* A ${address}`, `a A ${address}`, `blog A ${address}`],
    ["*"],
    ["blog"],
    ["blog"],
  ],
  ["a name that another site's wildcard serves", [`shop A ${address}`], ["shop"], ["*"], ["shop"]],
  ["a loop of aliases", ["shop CNAME blog", "blog CNAME shop"], ["shop"], [], ["shop", "blog"]],
])("a site goes with %s", async (_case, records, dropped, served, staying) => {
  const complete = (names: string[]) => names.map((name) => `${name}.example.org`);
  const account = await openAccount({ "example.org": records });
  await account.run(ofDomains(complete(dropped), complete(served)));
  expect((await account.list()).map((line) => line.split(" ")[0])).toEqual(complete(staying));
});

test.each([
  ["reader-token-22ff", `shop.example.org A ${address}: delete it yourself, because the token lacks`],
  ["blind-token-22ff", `shop.example.org: delete the records that point at ${address}.`],
])("with the %s, nothing is planned and the card has the record", async (token, line) => {
  const account = await openAccount({ "example.org": [`shop A ${address}`] });
  account.use(cloudOn(account.bench, token));
  const release = { ...ofMachines, domains: ["shop.example.org"] };
  expect((await account.plan(release)).changes).toEqual([]);
  expect((await account.run(release)).lines[0]).toContain(line);
});

test("only records of the plan go, and only while they point at the address", async () => {
  const account = await openAccount({ "example.org": [`shop A ${address}`] });
  const planned = await account.plan(ofMachines);
  const [record] = (await cloudOn(account.bench).listZones(testContext()))[0]?.records ?? [];
  await account.bench.raw("PUT", `/v4/domains/${record?.zoneId}/records/${record?.id}`, { target: other });
  await account.add("example.org", `late A ${address}`);
  const { lines } = await account.run(ofMachines, planned);
  expect(lines[0]).toBe(
    `late.example.org A ${address}: delete it yourself, because the approved plan did not include it.`,
  );
  expect(await account.list()).toHaveLength(2);
});

test("a failing API stops no other record, and the card says what is left", async () => {
  const zones = {
    "example.org": [`a A ${address}`],
    "example.net": [`b A ${address}`],
    "example.com": [`c A ${address}`],
  };
  const account = await openAccount(zones);
  const planned = await account.plan(ofMachines);
  account.bench.trouble = (_method, path) => (path.endsWith("/domains") ? refusal : null);
  expect((await account.plan(ofMachines)).warnings?.[0]).toContain("any zone at Linode: Linode's API did not show");
  expect(await account.run(ofMachines, planned)).toMatchObject({ needsAction: true });

  const isOf = (zone: string, path: string) => path.includes(`/domains/${account.ids.get(zone)}/`);
  account.bench.trouble = (method, path) =>
    isOf("example.net", path) || (method === "DELETE" && isOf("example.org", path)) ? refusal : null;
  const text = (await account.run(ofMachines, planned)).lines.join("\n");
  expect(text).toContain(`Deleted at Linode: c.example.com A ${address}.`);
  expect(text).toContain(`a.example.org A ${address}: delete it yourself, because Nonet could not.`);
  expect(text).toContain("example.net: Linode's API did not show the records");
});

test("records return with their TTL, also when a crash has interrupted their deletion", async () => {
  const names = ["a", "b", "moved"].map((name) => `${name} A ${address}`);
  const account = await openAccount({ "example.org": [...names, `nagios A ${ofNode}`] });
  const planned = await account.plan(ofMachines);
  const cloud = cloudOn(account.bench);
  const crash = Promise.withResolvers<void>();
  const deleteZoneRecord: Cloud["deleteZoneRecord"] = async (...given) => {
    await cloud.deleteZoneRecord(...given);
    crash.resolve();
    await Promise.withResolvers().promise;
  };
  account.use({ ...cloud, deleteZoneRecord });
  await Promise.race([crash.promise, account.run(ofMachines, planned)]);
  account.use(cloud);
  await account.run(ofMachines, planned);
  expect(await account.list()).toEqual([]);

  await account.add("example.org", `moved A ${other}`);
  account.bench.trouble = (method) => (method === "POST" ? refusal : null);
  const failed = await account.restore();
  expect(failed).toMatch(/a\.example\.org has no DNS record: .* \/cluster build demo tries again/);
  expect(failed).toContain(`nagios.example.org has no DNS record: it pointed at ${ofNode}`);
  account.bench.trouble = () => null;
  expect(await account.restore()).toBe("Added the DNS records of a.example.org and b.example.org at Linode again.");
  expect(await account.list()).toEqual([
    `moved.example.org A ${other}`,
    `a.example.org A ${fresh}`,
    `b.example.org A ${fresh}`,
  ]);
  expect(await cloud.domainRecords("a.example.org", testContext())).toMatchObject([{ ttlSeconds: 3600 }]);
  expect(await account.restore()).toBe("");
});
