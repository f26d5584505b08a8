// @module-tag ci
import { expect, test } from "vitest";
import { OpsError } from "#core/util/errors.ts";
import { eventually } from "#test/harness/test-run/eventually.ts";
import { openRegionHarness } from "./region-harness.ts";

const countByRegion = (machines: readonly { region: string }[]) =>
  Object.fromEntries([...Map.groupBy(machines, ({ region }) => region)].map(([region, own]) => [region, own.length]));

test("the sites leave a dark region, whose machines stay as they are and lose the backups", async () => {
  const harness = await openRegionHarness();
  await harness.darken();
  const old = await harness.listMachines();
  const refused = await harness.type("/cluster restore demo us-sea");
  expect(await harness.readFailure(refused.runId)).toMatchObject({
    code: "cluster_exists",
    hint: expect.stringContaining("/failover region demo"),
  });

  harness.script().facts = { "domain addresses": [harness.address] };
  const { result, asked, runId } = await harness.type("/failover region demo");
  expect(result).toMatchObject({ ok: true, data: { region: "us-sea" } });
  expect(await harness.readRisk(runId)).toBe("dataloss");
  const plan = JSON.stringify(asked[0]);
  expect(plan).toMatch(/The newest backups: databases of 20.* UTC and files of 20/);
  expect(plan).toContain(`shop.example.org (A ${harness.address}, TTL 1 h)`);
  expect(plan).toContain("blog.example.net (TTL unknown)");
  expect(plan).toContain("will come from new addresses, those of web1 and web2");
  expect(plan).toMatch(/\$\d+\.\d\d a month, plus the old machines/);

  const machines = await harness.listMachines();
  expect(machines.slice(0, 9)).toEqual(old);
  expect(countByRegion(machines.slice(9))).toEqual({ "us-sea": 8, "us-east": 1 });
  const [address] = (await harness.machine("lb1")).addresses.extra;
  expect(await harness.readRecords()).toEqual([{ type: "A", value: address, ttlSeconds: 3600 }]);
  expect(result).toMatchObject({ text: expect.stringContaining("blog.example.net"), manualStep: expect.any(String) });
  const stale = `blog.example.net still points to the old address ${harness.address}`;
  expect(result.verdict).toContain(`UTC. But: Not all visitors reach the cluster yet, because ${stale}.`);
  await harness.listen();
  await eventually(async () => expect((await harness.type("/cluster status demo")).card.verdict).toContain(stale));
  harness.resetScript();
  for (const key of Object.values(harness.backups.buckets)) {
    const storage = await harness.cloud.openObjectStorage(harness.backups.endpoint, key);
    const writing = storage.save(key.bucket, "late", "a write of an old machine", harness.context);
    await expect(writing).rejects.toMatchObject({ code: "storage_key_unknown" });
  }

  // nonet.yaml still names the old region.
  await harness.close();
  await harness.reopen();
  expect((await harness.type("/cluster plan demo")).result.verdict).toContain("No changes");
  const status = (await harness.type("/cluster status demo")).result;
  expect(status).toMatchObject({ ok: true, text: expect.stringMatching(/Retired: 9 machines .*\$\d+\.\d\d a month/) });

  const deletion = await harness.type("/cluster delete-retired demo");
  const deletionPlan = JSON.stringify(deletion.asked);
  expect(deletionPlan).toContain("the only copy");
  expect(deletionPlan).toMatch(/Delete (demo-(lb|web|db|nfs)\d(, )?){8} in us-ord, with all disks/);
  expect(deletionPlan).toMatch(/Delete demo-admin1 in us-\w+, with all disks/);
  expect(deletionPlan).toContain("Delete the placement groups demo-db, demo-lb, and demo-nfs in us-ord");
  expect(deletionPlan).toContain("The live cluster in us-sea is not touched.");
  expect(deletionPlan).not.toMatch(/(?<!demo-)\b(lb|web|db|nfs|admin)\d|demo-\*/);
  expect(deletion.result).toMatchObject({ ok: true, data: { deleted: 9 } });
  expect(await harness.listMachines()).toEqual(machines.slice(9));
  const groups = await harness.cloud.listPlacementGroups("", harness.context);
  expect(groups.map(({ label }) => label).toSorted()).toEqual(["demo-2-db", "demo-2-lb", "demo-2-nfs"]);
  expect((await harness.type("/cluster status demo")).result.text).not.toContain("Retired");
});

test("a healthy cluster moves without loss and back, and keeps a pause that people have set", async () => {
  const harness = await openRegionHarness();
  await harness.type("/site pause demo blog 2h inventory");
  harness.resetScript();
  const { result, asked } = await harness.type("/failover region demo us-sea");
  expect(JSON.stringify(asked[0])).toContain("All rows and files move");
  // Simulated domains resolve to the new address at once.
  expect([result.verdict, result.manualStep]).toEqual([expect.stringMatching(/All checks passed\.$/), undefined]);
  expect(result).toMatchObject({
    ok: true,
    table: {
      rows: [
        ["shop", expect.anything(), "answered with status 200"],
        ["blog", expect.anything(), "paused"],
      ],
    },
  });
  const { changes } = harness.script();
  const paused = changes.indexOf("lb1 pause.shop.html");
  const closed = changes.indexOf("db1 firewall", paused);
  const backedUp = changes.indexOf("db2 logs");
  const restored = changes.indexOf("db1 /var/lib/mysql.restored");
  const jobs = changes.indexOf("web1 /etc/cron.d/nonet-site-shop");
  expect([0, paused, closed, backedUp, restored, jobs]).toEqual(
    [0, paused, closed, backedUp, restored, jobs].toSorted((a, b) => a - b),
  );
  expect(changes.indexOf("lb1 pause.blog.html")).toBeGreaterThan(backedUp);
  expect((await harness.type("/cluster status demo")).result.text).not.toContain("export-retired");

  expect((await harness.type("/failover region demo us-ord")).result).toMatchObject({
    ok: true,
    data: { region: "us-ord" },
  });
  expect(new Set((await harness.listMachines()).map(({ label }) => label)).size).toBe(27);
  expect((await harness.type("/cluster delete-retired demo")).result).toMatchObject({ data: { deleted: 18 } });
  expect(countByRegion(await harness.listMachines())).toEqual({ "us-ord": 8, "us-east": 1 });
  expect((await harness.type("/cluster scale demo web 3")).result).toMatchObject({ ok: true });
  expect((await harness.listMachines()).at(-1)?.label).toBe("demo-3-web3");
});

test("where no machine can be created, the old cluster stays as it was, and the same command continues", async () => {
  const harness = await openRegionHarness();
  harness.script().refused = { label: "demo-2-db2", code: "cloud_out_of_stock" };
  const failed = await harness.type("/failover region demo");
  expect(await harness.readFailure(failed.runId)).toMatchObject({ code: "cloud_out_of_stock" });
  expect(harness.script().changes).toEqual([]);
  expect((await harness.type("/cluster plan demo")).result.verdict).toContain("No changes");
  expect((await harness.type("/cluster status demo")).result).toMatchObject({
    ok: true,
    text: expect.stringContaining("8 machines"),
  });

  harness.resetScript();
  expect((await harness.type("/failover region demo")).result).toMatchObject({ ok: true });
  expect(await harness.listMachines()).toHaveLength(18);
});

test("an attempt in another region deletes the machines of the first, and warns of the region of the backups", async () => {
  const harness = await openRegionHarness();
  await harness.darken();
  harness.script().refused = { label: "demo-2-db2", code: "cloud_out_of_stock" };
  await harness.type("/failover region demo");
  const { result, asked } = await harness.type("/failover region demo us-east");
  expect(JSON.stringify(asked[0])).toContain("The backups are in us-east, too.");
  expect(JSON.stringify(asked[0])).toMatch(/Delete (demo-2-\w+(, )?)+ in us-sea, with all disks/);
  expect(result).toMatchObject({ ok: true });
  expect(countByRegion((await harness.listMachines()).slice(9))).toEqual({ "us-east": 8, "us-sea": 1 });
});

test("a move that cannot make its last backup loses nothing: the old machines serve again", async () => {
  const harness = await openRegionHarness();
  const failure = new OpsError({ code: "action_failed", node: "nfs1", message: "The storage refuses." });
  harness.script().afterChange = (_, changed) => {
    if (changed.includes("pause.shop.html")) harness.script().facts = { "backup notes": {} };
    return changed.includes("files") ? Promise.reject(failure) : Promise.resolve();
  };
  const { runId } = await harness.type("/failover region demo");
  expect(await harness.readFailure(runId)).toMatchObject({ code: "backup_failed" });
  harness.resetScript();
  const { data } = (await harness.type("/cluster status demo")).result;
  expect(data).toMatchObject({ visitors: "up", sites: [{ state: "up" }, { state: "up" }] });
  expect((await harness.type("/inspect firewall demo")).result).toMatchObject({ ok: true });
  expect((await harness.type("/cluster delete-retired demo")).result).toMatchObject({ data: { deleted: 9 } });
  expect(countByRegion(await harness.listMachines())).toEqual({ "us-ord": 8, "us-east": 1 });
});

test("after the old machines are retired, nothing builds on the new ones or deletes the old ones before the data are back", async () => {
  const harness = await openRegionHarness();
  await harness.darken();
  const failure = new OpsError({ code: "action_failed", node: "db1", message: "No room." });
  harness.script().afterChange = (_, changed) =>
    changed.includes("/var/lib/mysql.restored") ? Promise.reject(failure) : Promise.resolve();
  expect((await harness.type("/failover region demo")).result.ok).toBe(false);
  harness.resetScript();
  for (const command of ["/cluster build demo", "/cluster delete-retired demo"])
    expect(await harness.readFailure((await harness.type(command)).runId)).toMatchObject({
      code: "restore_unfinished",
    });

  expect((await harness.type("/failover region demo")).result).toMatchObject({ ok: true });
  expect(await harness.listMachines()).toHaveLength(18);
  expect(await harness.readRecords()).toMatchObject([{ value: (await harness.machine("lb1")).addresses.extra[0] }]);
});

test("a restore in the region of admin1 puts nothing into the region that is left, and warns of the backups", async () => {
  const harness = await openRegionHarness();
  await harness.type("/cluster destroy demo");
  const { result, asked } = await harness.type("/cluster restore demo us-east");
  expect(JSON.stringify(asked[0])).toContain("The backups are in us-east, too.");
  expect(result).toMatchObject({ ok: true });
  expect(countByRegion(await harness.listMachines())).toEqual({ "us-east": 8, "us-sea": 1 });
  await harness.close();
  await harness.reopen();
  expect((await harness.type("/cluster plan demo")).result.verdict).toContain("No changes");
});

test("a drill restores all sites beside the cluster without DNS, jobs or backups, and deletes its machines, also after a failure", async () => {
  const harness = await openRegionHarness();
  const [machines, records] = [await harness.listMachines(), await harness.readRecords()];
  const { result, runId } = await harness.type("/cluster drill demo region");
  expect(result).toMatchObject({ ok: true, data: { region: "us-sea", sites: [{ ok: true }, { ok: true }] } });
  expect(await harness.readRisk(runId)).toBe("reversible");
  const changes = harness.script().changes.join("\n");
  expect(changes).toContain("/var/lib/mysql.restored");
  expect(changes).not.toMatch(/nonet-backup-|cron\.service/);

  harness.script().refused = { label: "demo-2-nfs1", code: "cloud_out_of_stock" };
  const failed = await harness.type("/cluster drill demo region");
  expect(await harness.readFailure(failed.runId)).toMatchObject({ code: "cloud_out_of_stock" });
  expect([await harness.listMachines(), await harness.readRecords()]).toEqual([machines, records]);
  expect((await harness.type("/cluster plan demo")).result.verdict).toContain("No changes");

  harness.resetScript();
  expect(JSON.stringify((await harness.type("/failover region demo")).asked)).toContain("by the last drill");
});
