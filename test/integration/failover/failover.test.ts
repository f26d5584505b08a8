import { expect, it, onTestFinished, vi } from "vitest";
import type { Target } from "#core/cluster/target.ts";
import { fileItem } from "#cluster/machine/ops/file.ts";
import { builtStage, titles } from "../main/cluster-harness.ts";

const harness = await builtStage();

it("moves the public address to the standby load balancer after the approval, and pages are served", async () => {
  const end = await harness.type("/failover lb demo");
  expect(end.asked).toHaveLength(1);
  expect(JSON.stringify(end.asked[0])).toContain("Makes lb2 the active load balancer of demo, instead of lb1.");
  expect(end.result).toMatchObject({
    ok: true,
    verdict: "lb2 is now the active load balancer; all checks passed.",
    data: { role: "lb", to: "lb2" },
  });
  expect(titles(end)).toEqual(
    expect.arrayContaining([
      "Quorum",
      "Fencing",
      "nginx on lb2",
      "Move lb from lb1 to lb2",
      "Verify page on the public address",
    ]),
  );
  expect(harness.script().changes).toEqual(["lb1 vip"]);
  expect(harness.script().failed).toEqual([]);
  expect((await harness.type("/cluster status demo")).result.verdict).toBe("consistent");
});

it("refuses the active node, and a node outside of the pair", async () => {
  const current = await harness.type("/failover lb demo to lb2");
  expect(current.result.ok).toBe(false);
  expect(current.result.verdict).toBe(
    "lb2 is already the active load balancer. Nothing was changed. Choose lb1, or leave out the node to use the standby.",
  );
  await expect(harness.start("/failover lb demo to lb3")).rejects.toThrow(
    "to: the nodes of the lb pair are lb1 and lb2.",
  );
  await expect(harness.start("/failover nfs demo lb1")).rejects.toThrow(
    "to: the nodes of the nfs pair are nfs1 and nfs2.",
  );
  expect(harness.script().changes).toEqual([]);
});

it("moves it back to a given node", async () => {
  const end = await harness.type("/failover lb demo to lb1");
  expect(end.result).toMatchObject({ ok: true, data: { to: "lb1" } });
  expect(harness.script().failed).toEqual([]);
});

it("moves storage, and checks that all web servers write there and read each other's files", async () => {
  const end = await harness.type("/failover nfs demo");
  expect(end.result).toMatchObject({ ok: true, verdict: "nfs2 is now the active storage node; all checks passed." });
  expect(harness.script().changes).toEqual([
    "nfs1 drbd-clone",
    "web1 /srv/www/.nonet-web1",
    "web2 /srv/www/.nonet-web2",
  ]);
  expect(titles(end)).toContain("Verify test files on web servers");
  expect((await harness.type("/cluster status demo")).result.verdict).toBe("consistent");
});

it("is not reverted by a build", async () => {
  expect((await harness.type("/cluster plan demo")).result.verdict).toContain("No changes");
});

const disk = {
  connection: "Connected",
  role: "Secondary",
  peerRole: "Primary",
  disk: "UpToDate",
  peerDisk: "UpToDate",
};

it.each([
  ["without quorum", { "quorum state": { quorate: false, votes: 1, expected: 3 } }, "nfs1 has no quorum."],
  ["without the quorum server", { "quorum state": { quorate: true, votes: 2, expected: 3 } }, "2 of 3 votes"],
  ["without a token that fences", { "fence trial": "the API answered 401" }, "cannot fence its peer: the API"],
  ["while Pacemaker is busy", { "controller states": false }, "Pacemaker is busy with other actions."],
  [
    "while the disks are synchronised",
    { "drbd state": { ...disk, connection: "SyncSource", synced: 40, outOfSyncKib: 9 } },
    "40 % done",
  ],
])("refuses storage %s, and changes nothing", async (_when, facts, why) => {
  Object.assign(harness.script(), { facts, skipWaits: true });
  const end = await harness.type("/failover nfs demo");
  expect(end.result.ok).toBe(false);
  expect(end.asked).toEqual([]);
  expect(end.result.verdict).toContain(why);
  expect(end.result.verdict).toContain("Nothing was changed.");
  expect(harness.script().changes).toEqual([]);
});

it.each([0, 2000])("waits a moment while Pacemaker looks at its resources, if a read takes %i ms", async (readMs) => {
  let [passedMs, hasWaited] = [0, false];
  const readTime = Date.now;
  const clock = vi.spyOn(Date, "now").mockImplementation(() => readTime() + passedMs);
  onTestFinished(() => clock.mockRestore());
  // Each read of any fact calls this.
  harness.script().facts = {
    get "controller states"() {
      if (!hasWaited) passedMs += readMs;
      return hasWaited;
    },
  };
  Object.defineProperty(harness.script(), "skipWaits", { get: () => (hasWaited = true) });
  expect((await harness.type("/failover lb demo")).result.ok).toBe(true);
  expect((await harness.type("/failover lb demo")).result.ok).toBe(true);
});

it("waits longer once it has begun, and then looks at the whole pair anew", async () => {
  const script = harness.script();
  let waits = 0;
  // Outage probes are the first change after the approval.
  script.afterChange = () => {
    if (waits === 0)
      script.facts = { "controller states": false, "quorum state": { quorate: false, votes: 1, expected: 3 } };
    return Promise.resolve();
  };
  Object.defineProperty(script, "skipWaits", {
    get() {
      waits += 1;
      // After 20 s.
      if (waits === 10) script.facts = {};
      return true;
    },
  });
  const end = await harness.type("/failover lb demo");
  expect(end.result).toMatchObject({ ok: true, verdict: expect.stringContaining("all checks passed") });
  expect(waits).toBeGreaterThanOrEqual(10);
  expect((await harness.type("/failover lb demo")).result.ok).toBe(true);
});

it("refuses storage while the provider's API is down, but not load balancers, which need no fencing", async () => {
  harness.script().apiDown = true;
  const end = await harness.type("/failover nfs demo");
  expect(end.result.verdict).toContain("so no node can be fenced: Linode does not answer.");
  expect(harness.script().changes).toEqual([]);
  expect((await harness.type("/failover lb demo to lb2")).result.ok).toBe(true);
});

it("continues after a crash right after the move, without a second move", async () => {
  const crashed = Promise.withResolvers<void>();
  const { changes } = harness.script();
  harness.script().afterChange = (_target, changed) => {
    if (!changed.includes("vip")) return Promise.resolve();
    crashed.resolve();
    return new Promise(() => undefined);
  };
  const runId = await harness.start("/failover lb demo");
  const first = harness.finishRun(runId);
  await Promise.race([crashed.promise, first]);
  await harness.close();
  harness.script().afterChange = () => Promise.resolve();
  await harness.reopen();
  const end = await harness.finishRun(runId);
  expect(end.result).toMatchObject({ ok: true, data: { to: "lb1" } });
  expect(end.card.facts).toContainEqual(["resumed", "1 time after an interruption"]);
  expect(changes).toEqual(["lb1 vip"]);
});

it("says that the role has moved if a later check fails, and how to move it back", async () => {
  harness.script().skipWaits = true;
  harness.script().afterChange = (_target, changed) => {
    if (changed.includes("drbd-clone"))
      harness.script().facts = {
        "drbd state": { ...disk, connection: "WFConnection", peerDisk: "Outdated", synced: null, outOfSyncKib: 8 },
      };
    return Promise.resolve();
  };
  const end = await harness.type("/failover nfs demo");
  expect(end.result.ok).toBe(false);
  expect(end.result.verdict).toContain("nfs1 stays active.");
  expect(end.result.verdict).toContain("/failover nfs demo to nfs2");
});

it("is not kept from a failover by a certificate that was just renewed, and that no balancer has yet", async () => {
  const vault = harness.vault();
  const { site } = await vault.secrets("demo");
  await vault.sites.account("demo", () => ({ key: site.key, thumbprint: "print" }));
  const times = { from: Date.now(), until: Date.now() + 86_400_000, renewAt: Date.now() + 60_000 };
  await vault.sites.save("demo", { "single-site": { ...site, ...times, domains: ["shop.example.org"] } });
  const { result } = await harness.type("/failover lb demo");
  expect(result).toMatchObject({ ok: true, verdict: expect.stringContaining("is now the active load balancer") });
});

it("looks at the configuration of the load balancer that takes over, and not at what the other one has left", async () => {
  const conf = "/etc/nginx/forwarding.conf";
  // Nodes can only be changed by a run.
  const run = Promise.withResolvers<Parameters<Target["apply"]>[1]>();
  harness.script().afterChange = (_target, _changed, changing) => Promise.resolve(run.resolve(changing));
  const { data } = (await harness.type("/failover lb demo")).result;
  const active = (data as { to: string }).to;
  const standby = active === "lb1" ? "lb2" : "lb1";
  const change = { item: fileItem(conf, "changed by hand;\n"), have: undefined, changes: [] };
  await (await harness.node(active)).apply([change], await run.promise);
  expect((await harness.type("/failover lb demo")).result).toMatchObject({ ok: true, data: { to: standby } });
  await expect(harness.type("/failover lb demo")).resolves.toMatchObject({
    result: {
      ok: false,
      verdict: expect.stringContaining(
        `Not configured as declared: ${conf} on ${active} and nginx.service on ${active}.`,
      ),
    },
  });
});
