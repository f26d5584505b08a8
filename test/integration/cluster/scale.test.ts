import { afterAll, beforeAll, beforeEach, expect, it } from "vitest";
import { machineOwner } from "#config/state-dir.ts";
import { openClusterHarness, titles } from "../main/cluster-harness.ts";

let harness: Awaited<ReturnType<typeof openClusterHarness>>;

beforeAll(async () => {
  harness = await openClusterHarness();
}, 120_000);

beforeEach(() => void harness.resetScript());

afterAll(() => harness.remove());

/** When a change was made, by its place among all of them. */
const at = (what: string) => harness.script().changes.indexOf(what);

it("refuses impossible numbers before the first change", async () => {
  const submit = (text: string) => harness.start(text);
  await expect(submit("/cluster scale demo web 1")).rejects.toThrow("a cluster needs at least two web servers");
  await expect(submit("/cluster scale demo web 21")).rejects.toThrow("a cluster has at most twenty web servers");
  await expect(submit("/cluster scale demo db 3")).rejects.toThrow("the number of db nodes is fixed");
  expect((await harness.ask("/cluster scale prod web 3")).result.verdict).toContain("There is no cluster prod.");
  expect((await harness.type("/cluster scale demo web 3")).result.verdict).toContain("is not completely built");
  expect((await harness.type("/cluster build demo")).result.ok).toBe(true);
  const { changes } = harness.resetScript();
  expect((await harness.type("/cluster scale demo web 2")).result.verdict).toContain("demo has 2 web servers already");
  expect(changes).toEqual([]);
});

it("adds two web servers: firewalls first, then one load balancer after the other, monitoring last", async () => {
  const end = await harness.type("/cluster scale demo web 4");
  expect(end.result).toMatchObject({
    ok: true,
    verdict: "demo now has 4 web servers (added web3 and web4); all checks passed.",
    data: { proof: { truth: true, page: true, nagios: true, flows: true } },
  });
  expect(harness.script().failed).toEqual([]);
  expect(end.asked[0]?.question?.text).toContain(`Needs approval from ${machineOwner}`);
  const plan = JSON.stringify(end.asked[0]);
  for (const part of ["creates web3 and web4", "more a month", "10.10.0.43/32"]) expect(plan).toContain(part);
  expect(end.asked[0]?.title).toBe("/cluster scale demo web 4");
  expect(end.asked[0]?.question?.changes).toEqual([
    "Create web3, web4: g6-nanode-1 in us-ord",
    "db1, db2: opens MariaDB (TCP 3306) to web3 and web4",
    "nfs1, nfs2: opens NFS (TCP 2049) to web3 and web4",
    expect.stringMatching(/^\d+ configuration changes on 9 nodes/),
  ]);
  expect(end.asked[0]?.question?.explanation).toContainEqual(expect.stringContaining("update /etc/hosts"));
  expect(end.asked[0]?.diff[0]).toBe("  # db1, db2: iptables, IPv4");
  expect(end.asked[0]?.nextStep).toBeNull();
  expect(plan).not.toContain("nothing →");
  expect(plan).not.toContain("other pending changes");
  expect(end.card.diff).toContain("    ↳ opens MariaDB (TCP 3306) to web3");
  expect(JSON.stringify(end.card)).not.toContain("unchanged");
  const endpoints = ["db1", "db2", "nfs1", "nfs2"].map((node) => at(`${node} firewall`));
  const mounted = ["web3", "web4"].map((node) => at(`${node} srv-www.mount`));
  const used = ["lb2", "lb1"].map((node) => at(`${node} /etc/nginx/nginx.conf`));
  const watched = at("admin1 /etc/nagios4/nonet.cfg");
  expect(endpoints).toEqual(endpoints.toSorted((a, b) => a - b));
  const order = [Math.max(...endpoints), Math.min(...mounted), Math.max(...mounted), ...used, watched];
  expect(order).toEqual(order.toSorted((a, b) => a - b));
  expect(Math.min(...endpoints, ...mounted, ...used)).toBeGreaterThanOrEqual(0);
  const steps = titles(end);
  const between = [
    "Use web1, web2, web3, and web4 on lb2",
    "Verify the page on lb2",
    "Use web1, web2, web3, and web4 on lb1",
  ];
  expect(steps.filter((title) => between.includes(title))).toEqual(between);
});

it("drains no web server that Linode would refuse to delete", async () => {
  const unlock = await harness.lock("web4");
  const { result, asked } = await harness.type("/cluster scale demo web 2");
  await unlock();
  expect(result.verdict).toContain("demo-web4 cannot be deleted because of a lock at Linode");
  expect([asked, harness.script().changes]).toEqual([[], []]);
});

it("keeps the number after a restart of the bot, and a build changes nothing", async () => {
  await harness.close();
  await harness.reopen();
  expect(await harness.wanted()).toBe(4);
  expect((await harness.type("/cluster plan demo")).result.verdict).toContain("No changes");
  expect((await harness.type("/cluster build demo")).result).toMatchObject({
    ok: true,
    data: { changed: 0, nodes: 11 },
  });
});

it("removes two web servers: from the load balancers, without connections, from firewalls, deleted last", async () => {
  const crashed = Promise.withResolvers<void>();
  harness.script().afterChange = ({ node }, changed) => {
    if (node !== "lb2" || !changed.includes("/etc/nginx/nginx.conf")) return Promise.resolve();
    crashed.resolve();
    return new Promise(() => undefined);
  };
  const runId = await harness.start("/cluster scale demo web 2");
  const first = harness.finishRun(runId);
  await Promise.race([crashed.promise, first]);
  expect([await harness.wanted(), await harness.webs()]).toEqual([4, ["web1", "web2", "web3", "web4"]]);
  await harness.close();
  harness.script().afterChange = () => Promise.resolve();
  await harness.reopen();
  const end = await harness.finishRun(runId);
  expect(end.result).toMatchObject({ ok: true, data: { web: 2, removed: 2 } });
  expect(end.card.facts).toContainEqual(["resumed", "1 time after an interruption"]);
  expect(harness.script().failed).toEqual([]);
  const steps = titles(end);
  const order = [
    "Use web1 and web2 on lb2",
    "Use web1 and web2 on lb1",
    "Drain connections on web4",
    "Unmount the storage on web4",
    "Update Nagios on admin1",
    "Close unused access on db1",
    "Save the number of web servers",
    "Delete web4",
  ];
  expect(steps.filter((title) => order.includes(title))).toEqual(order);
  expect(harness.script().changes.filter((change) => change === "lb2 /etc/nginx/nginx.conf")).toHaveLength(1);
  expect([await harness.wanted(), await harness.webs()]).toEqual([2, ["web1", "web2"]]);
  expect((await harness.type("/cluster plan demo")).result.verdict).toContain("No changes");
});
