// @module-tag ci
import { expect, it } from "vitest";
import { findDifferences } from "#core/cluster/converge.ts";
import { unitItem } from "#cluster/machine/ops/systemd.ts";
import { OpsError } from "#core/util/errors.ts";
import { builtStage, titles } from "../main/cluster-harness.ts";

const harness = await builtStage();

it("lets another server restart beside one that never served, which the old number deletes", async () => {
  harness.script().afterChange = ({ node }) =>
    node === "web3"
      ? Promise.reject(new OpsError({ code: "action_failed", node, message: "It broke off." }))
      : Promise.resolve();
  expect((await harness.type("/cluster scale demo web 3")).result.ok).toBe(false);
  harness.resetScript();
  const reboot = await harness.type("/node reboot demo web1");
  expect(JSON.stringify(reboot.asked[0])).toContain("web2 serves the site meanwhile. web3 never served");
  expect(reboot.result).toMatchObject({ ok: true });
  expect(titles(reboot)).toContain("Verify that web1 is back");
  expect((await harness.type("/cluster scale demo web 2")).result).toMatchObject({ ok: true, data: { removed: 1 } });
  expect(harness.script().failed).toEqual([]);
});

it("deletes what it created if the provider has no more machines", async () => {
  harness.script().refused = { label: "demo-web4", code: "cloud_quota" };
  const end = await harness.type("/cluster scale demo web 4");
  expect(end.result.ok).toBe(false);
  expect(JSON.stringify(end.card)).toContain("demo is unchanged; the new machines were deleted.");
  expect(harness.script().changes).toEqual([]);
  expect([await harness.wanted(), await harness.webs()]).toEqual([2, ["web1", "web2"]]);
  expect((await harness.type("/cluster plan demo")).result.verdict).toContain("No changes");
});

it("keeps what it created if the provider stops answering, and lists it", async () => {
  harness.script().refused = { label: "demo-web4", code: "cloud_down" };
  const end = await harness.type("/cluster scale demo web 4");
  expect(end.result.ok).toBe(false);
  expect(JSON.stringify(end.card)).toContain("demo serves as before; no other node was changed.");
  expect(harness.script().changes).toEqual([]);
  expect([await harness.wanted(), await harness.webs()]).toEqual([2, ["web1", "web2", "web3"]]);
  expect((await harness.type("/cluster plan demo")).result.verdict).toContain(
    "they are no longer in the blueprint: web3. To delete them, run /cluster scale demo web 2",
  );
});

it("removes what an earlier attempt left", async () => {
  const end = await harness.type("/cluster scale demo web 2");
  expect(end.result).toMatchObject({ ok: true, data: { web: 2, added: 0, removed: 1 } });
  expect(await harness.webs()).toEqual(["web1", "web2"]);
});

it("deletes nothing while clients are connected, and asks people", async () => {
  expect((await harness.type("/cluster scale demo web 3")).result.ok).toBe(true);
  const { changes } = Object.assign(harness.resetScript(), { connectedWeb: "web3", skipWaits: true });
  const end = await harness.type("/cluster scale demo web 2", ["yes", "no"]);
  expect(end.asked[1]?.facts).toContainEqual(["web3", "1 connection from lb1."]);
  expect(end.result.ok).toBe(false);
  expect(end.result.verdict).toContain("clients are still connected. web3: 1 connection from lb1.");
  expect([await harness.wanted(), (await harness.webs()).length]).toEqual([3, 3]);
  expect(changes.filter((change) => change.includes("firewall"))).toEqual([]);
  const back = await harness.type("/cluster scale demo web 3");
  expect(back.result).toMatchObject({ ok: true, data: { added: 1, removed: 0 } });
  const approved = await harness.type("/cluster scale demo web 2");
  expect(approved.asked).toHaveLength(2);
  expect(approved.result).toMatchObject({ ok: true, data: { web: 2, removed: 1 } });
  expect(harness.script().failed).toEqual([]);
});

it("says which site Nagios finds broken on a new server", async () => {
  const check = { checked: true, state: "ok", hard: true, silenced: false, flapping: false, message: "OK", since: 0 };
  const names = ["lb1", "lb2", "web1", "web2", "web3", "db1", "db2", "nfs1", "nfs2", "admin1"];
  const hosts = names.map((host) => ({ ...check, host, service: null, last: 1 }));
  const site = { ...check, host: "web3", service: "Site", state: "critical", message: "CRITICAL: no page", last: 1 };
  const nagios = { now: 1, written: 1, checking: true, checks: [...hosts, site] };
  Object.assign(harness.script(), { facts: { "nagios checks": nagios }, skipWaits: true });
  const end = await harness.type("/cluster scale demo web 3");
  expect(end.result).toMatchObject({ ok: false, data: { web: 3, proof: { page: true, nagios: false } } });
  expect(end.result.verdict).toContain("1 of 11 checks fail; web3 Site: CRITICAL: no page");
  harness.resetScript();
  expect((await harness.type("/cluster scale demo web 2")).result.ok).toBe(true);
});

it("does not use a server that fails its checks; the same command continues", async () => {
  harness.script().afterChange = async (target, changed, changing) => {
    if (target.node !== "web3" || !changed.includes("srv-www.mount")) return;
    harness.script().skipWaits = true;
    await target.apply(
      await findDifferences(target, [unitItem("nginx.service", { running: false })], changing),
      changing,
    );
  };
  const end = await harness.type("/cluster scale demo web 3");
  expect(end.result.verdict).toMatch(/^web3: It does not serve the status page/);
  expect(harness.script().changes).not.toContain("lb2 /etc/nginx/nginx.conf");
  expect(harness.script().failed).toEqual([]);
  harness.script().afterChange = () => Promise.resolve();
  harness.script().skipWaits = false;
  const again = await harness.type("/cluster scale demo web 3");
  expect(again.result).toMatchObject({ ok: true, data: { web: 3, added: 1 } });
  expect(harness.script().failed).toEqual([]);
});
