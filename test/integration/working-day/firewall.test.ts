import { expect, test } from "vitest";
import { firewall } from "#cluster/firewall/ops/iptables.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import { Blueprint } from "#core/cluster/cluster.ts";
import { builtStage } from "../main/cluster-harness.ts";

const stage = await builtStage();
const listRules = async () => (await stage.ask("/firewall list demo")).result.table?.rows.map(([rule]) => rule) ?? [];

test("a block is a diff of iptables, and part of the declared rules while it lasts", async () => {
  const { result, asked, runId } = await stage.type("/firewall block demo 203.0.113.7 2h password guessing");
  expect(result.verdict).toMatch(/^203\.0\.113\.7\/32 is blocked until /);
  expect(asked[0]?.question?.changes).toContain("lb1, lb2: closes HTTP (TCP 80) and HTTPS (TCP 443) to 203.0.113.7");
  expect(JSON.stringify(await stage.ask(`/runs details ${runId}`))).toMatch(
    /-s 203\.0\.113\.7\/32 .*--datestop \(end\)/,
  );
  expect(stage.script().changes).toEqual(["lb1 firewall", "lb2 firewall"]);
  expect(await listRules()).toEqual(["block 203.0.113.7/32"]);
  expect((await stage.type("/inspect iptables demo")).result.ok).toBe(true);
  expect((await stage.type("/cluster plan demo")).result.verdict).toContain("No changes");

  expect((await stage.type("/firewall unblock demo 203.0.113.7")).result.ok).toBe(true);
  expect(await listRules()).toEqual([]);
  expect(stage.script().failed).toEqual([]);
});

test.each([
  ["198.51.100.0/24", false],
  ["everybody", true],
  ["0.0.0.0/1", true],
  ["::/0", true],
])("a port for %s needs a second person: %s", async (network, isWide) => {
  const { result, runId } = await stage.type(`/firewall open demo 8080 web ${network} metrics`);
  expect(result.ok).toBe(true);
  expect(await stage.readRisk(runId)).toBe(isWide ? "outage" : "reversible");
  expect(stage.script().changes).toEqual(["web1 firewall", "web2 firewall"]);
  expect((await stage.type("/inspect iptables demo")).result.ok).toBe(true);
  expect((await stage.type("/firewall close demo 8080 web")).result.ok).toBe(true);
});

test("a closed port goes on refusing its connections after other changes, and can be opened again", async () => {
  const readTargets = async () => {
    const item = desiredItem(firewall, { v4: "", v6: "", saved: true, provePort: 322 });
    const [have] = await (await stage.node("db1")).check([item], { signal: new AbortController().signal });
    return [...firewall.state.parse(have).v4.matchAll(/--dport 9104 .* -j (\w+)/g)].map(([, target]) => target);
  };
  await stage.type("/firewall open demo 9104 db 198.51.100.0/24 metrics");
  await stage.type("/firewall close demo 9104 db");
  expect(await listRules()).toEqual([]);
  await stage.type("/firewall open demo 9105 db 198.51.100.0/24 metrics");
  expect(await readTargets()).toEqual(["REJECT"]);
  await stage.type("/firewall open demo 9104 db 198.51.100.0/24 metrics");
  expect(await readTargets()).toEqual(["ACCEPT", "REJECT"]);
  for (const port of [9104, 9105]) await stage.type(`/firewall close demo ${port} db`);
  expect((await stage.type("/cluster plan demo")).result.verdict).toContain("No changes");
});

test("nobody whom the cluster needs can be blocked", async () => {
  const { addresses } = await stage.machine("admin1");
  expect(await stage.refuse(`/firewall block demo ${addresses.ipv4.address} why`)).toContain("would lock out admin1");
});

test.each([
  ["/firewall block demo 198.18.254.2 why", "lock out the operators"],
  ["/firewall block demo 198.18.254.3 why", "own checks from outside"],
  ["/firewall block demo 198.0.0.0/8 why", "lock out the operators"],
  ["/firewall block demo 10.10.0.21 why", "the private network"],
  ["/firewall block demo 64.0.0.0/2 why", "a large part of the internet"],
  ["/firewall block demo 203.0.113.999 why", "an address looks like"],
  ["/firewall block demo 203.0.113.0/33 why", "an address looks like"],
  ["/firewall block demo example.org why", "an address looks like"],
  ["/firewall block demo ::ffff:203.0.113.7 why", "an address looks like"],
  ["/firewall block demo 203.0.113.7 0h why", "a duration is written like"],
  ["/firewall open demo 65536 lb everybody why", "a port is a number from 1 to 65535"],
  ["/firewall open demo 80/icmp lb everybody why", "a port is a number from 1 to 65535"],
  ["/firewall close demo 443 lb", "The cluster's own ports stay open"],
  ["/firewall unblock demo 203.0.113.8", "no temporary block of 203.0.113.8/32"],
])("%s is answered privately", async (line, cause) => {
  expect(await stage.refuse(line)).toContain(cause);
  expect(stage.script().changes).toEqual([]);
});

test("one of the cluster's own ports needs a second person, and stays open to those who need it", async () => {
  const { runId } = await stage.type("/firewall open demo 322 admin 3.0.0.0/8 90d contractor");
  expect(await stage.readRisk(runId)).toBe("outage");
  const { result } = await stage.type("/firewall close demo 322 admin");
  expect(result.data).toMatchObject({
    overlaps: expect.arrayContaining([expect.objectContaining({ origin: "cluster" })]),
  });
});

test("a change names the rules that keep it from having its effect", async () => {
  const unblock = expect.objectContaining({ command: "/firewall unblock demo 192.0.2.0/24" });
  for (const network of ["192.0.2.7", "192.0.2.0/24"]) await stage.type(`/firewall block demo ${network} scans`);
  expect((await stage.type("/firewall unblock demo 192.0.2.7")).result.next).toEqual([unblock]);
  expect((await stage.type("/firewall open demo 9100 lb 192.0.2.9 metrics")).result.next).toContainEqual(unblock);

  const open = [{ role: "lb", port: 9100, from: "192.0.2.0/28" }];
  await stage.close();
  await stage.reopen((old) =>
    Blueprint.parse({ ...old, operators: [...old.operators, "192.0.2.9/32"], firewall: { open } }),
  );
  expect((await stage.type("/cluster build demo")).result.next).toContainEqual(unblock);
  expect((await stage.type("/firewall close demo 9100 lb")).result.data).toMatchObject({
    overlaps: [{ origin: "nonet.yaml", network: "192.0.2.0/28" }],
  });
  expect((await stage.type("/firewall unblock demo 192.0.2.0/24")).result.next).toEqual([]);
});

test("a repair fails while a node in service cannot be read", async () => {
  await stage.powerOff("lb2");
  expect((await stage.type("/firewall block demo 203.0.113.9 scans")).result.ok).toBe(false);
  expect((await stage.type("/repair firewall demo")).result).toMatchObject({
    ok: false,
    next: [{ command: "/node rejoin demo lb2" }, { command: "/repair firewall demo" }],
  });
});
