import { expect, test } from "vitest";
import { builtStage } from "../main/cluster-harness.ts";

const stage = await builtStage();
const status = async () => (await stage.type("/cluster status demo")).result;

test("a drained web server stays out through builds and restarts, and status says who, why and until when", async () => {
  const { result, asked } = await stage.type("/node drain demo web2 2h new disk");
  expect(result.verdict).toMatch(/^web2 is drained by \S+ until \d{4}-\d\d-\d\d \d\d:\d\d UTC: new disk\./);
  expect(asked[0]?.question?.changes.join("\n")).toContain("web2 will be drained for 2 h");
  expect(stage.script().changes.toSorted()).toEqual(["lb1 drain rules", "lb2 drain rules"]);

  await stage.close();
  await stage.reopen();
  expect((await stage.type("/cluster build demo")).result.ok).toBe(true);
  expect((await stage.type("/node reboot demo web2")).result.verdict).toContain("stays drained");
  expect((await stage.type("/inspect iptables demo")).result.ok).toBe(true);
  const drained = await status();
  expect(drained.brief?.verdict).toBe("demo is serving visitors, but web2 is drained.");
  expect(drained.text).toContain("UTC: new disk");

  const last = await stage.type("/node drain demo web1 as well");
  expect(last.result).toMatchObject({
    ok: false,
    verdict: expect.stringContaining("No other web server is in service"),
  });

  expect((await stage.type("/node rejoin demo web2")).result.ok).toBe(true);
  expect((await status()).brief?.verdict).toBe("demo is healthy: all 9 nodes are up.");
  expect(stage.script().failed).toEqual([]);
});

test.each(["lb", "db", "nfs"])(
  "the active %s node hands over first, and takes no role until it is back",
  async (role) => {
    const { result, asked, card } = await stage.type(`/node drain demo ${role}1 new disk`);
    expect(result.ok).toBe(true);
    expect(asked[0]?.question?.text).toContain(`If ${role}2 fails meanwhile, ${role}1 does not take over.`);
    expect(card.checklist.some(({ node }) => node === `${role}2`)).toBe(true);

    for (const line of [`/failover ${role} demo`, `/node drain demo ${role}2 as well`, `/node reboot demo ${role}2`]) {
      const refused = await stage.type(line);
      expect(refused.result.verdict).toContain(`${role}1 is drained`);
      expect(refused.card.actions.map(({ label }) => label).join()).toContain(`${role}1`);
    }
    expect((await stage.type("/cluster build demo")).result.ok).toBe(true);
    expect((await status()).brief?.verdict).toBe(`demo is serving visitors, but ${role}1 is drained.`);

    expect((await stage.type(`/node rejoin demo ${role}1`)).result.ok).toBe(true);
    expect((await stage.type(`/failover ${role} demo`)).result.ok).toBe(true);
  },
);

test.each([
  ["lb", "load balancer"],
  ["db", "database"],
  ["nfs", "storage node"],
])("a drained %s node takes over from its dead peer only when it is rejoined", async (role, label) => {
  const [active, standby] = [`${role}2`, `${role}1`];
  const { asked } = await stage.type(`/node drain demo ${standby} new disk`);
  expect(asked[0]?.question?.text).toContain(`down until ${active} is back, or until you rejoin ${standby}.`);

  await stage.powerOff(active);
  const down = await status();
  expect(down.brief?.verdict).toMatch(/is down/);
  expect(down.next?.[0]?.command).toBe(`/node rejoin demo ${standby}`);

  expect((await stage.type(`/node rejoin demo ${standby}`)).result).toMatchObject({
    ok: true,
    verdict: `${standby} is the active ${label}. ${active} still does not answer.`,
  });
  expect((await status()).next?.[0]?.command).toBe(`/node rejoin demo ${active}`);
  expect((await stage.type(`/node rejoin demo ${active}`)).result.ok).toBe(true);
  expect((await status()).brief?.verdict).toBe("demo is healthy: all 9 nodes are up.");
});

test("a node that misses an edit of nonet.yaml no longer returns by itself, and gets it when it is rejoined", async () => {
  await stage.type("/node drain demo web2 2h new disk");
  await stage.close();
  await stage.reopen((blueprint) => ({ ...blueprint, nginx: { web: { fastcgi_read_timeout: 120 } } }));
  stage.resetScript();
  expect((await stage.type("/cluster build demo")).result.ok).toBe(true);
  expect(stage.script().changes.filter((change) => change.startsWith("web2"))).toEqual([]);
  expect((await status()).text).toContain("until further notice");
  expect(await stage.refuse("/node drain demo web2 5m nearly done")).toContain("/node rejoin demo web2");
  await stage.type("/node rejoin demo web2");
  expect(stage.script().changes).toContain("web2 /etc/nginx/nginx.conf");
});

test.each([
  ["/node drain demo admin1 new disk", "it is the only admin node"],
  ["/node drain demo web9 new disk", "web9"],
  ["/node drain demo web2 200d new disk", "the maximum duration is 90d"],
  ["/node drain demo web2 2 fortnights new disk", "30m, 2h or 1d"],
  ["/node drain demo web2", "reason"],
])("%s is answered privately", async (line, cause) => {
  expect(await stage.refuse(line)).toContain(cause);
});
