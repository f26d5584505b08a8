// @module-tag ci
import { expect, it } from "vitest";
import { defaultFirewall } from "#packages/lab/src/api/routes/firewalls.ts";
import { builtStage, titles } from "../main/cluster-harness.ts";

const harness = await builtStage();

/** Milliseconds to rebuild and verify a node on a busy machine. */
const timeoutMs = 240_000;
const changesOf = (node: string) => harness.script().changes.filter((change) => change.startsWith(`${node} `));
const status = async () => (await harness.type("/cluster status demo")).result.verdict;
/** What these titles were among those of the steps that were done, in their order. */
const inOrder = (end: Parameters<typeof titles>[0], wanted: readonly string[]) =>
  titles(end).filter((title) => wanted.includes(title));

it("leaves the standby database as it is when the active one cannot be copied", async () => {
  const before = await harness.machine("db2");
  harness.script().breaksStreams = true;
  const { result } = await harness.type("/node replace demo db2");
  expect(result.verdict).toContain("Its data cannot be copied, so db2 keeps its disks: wrong chunk magic.");
  expect(changesOf("db2")).toEqual([]);
  expect(await harness.machine("db2")).toEqual(before);
  expect(await status()).toBe("consistent");
});

it("rebuilds the standby database, and copies the data of the active one", { timeout: timeoutMs }, async () => {
  const before = await harness.machine("db2");
  const end = await harness.type("/node replace demo db2");
  const plan = JSON.stringify(end.asked[0]);
  expect(plan).toContain("Rebuilds db2 of demo and deletes everything on its disks");
  expect(plan).toContain("db1 has all the data of db2, and will hold the only copy until the rebuild is done.");
  expect(end.result).toMatchObject({ ok: true, verdict: "db2 was rebuilt and is back in service; all checks passed." });
  expect(inOrder(end, ["Test copying from db1", "Shut down db2"])).toEqual(["Test copying from db1", "Shut down db2"]);
  const wanted = [
    "Stop MariaDB on db2",
    "Shut down db2",
    "Rebuild db2",
    "Basics on db2",
    "Copy data from db1 to db2",
    "Allow MariaDB on db2",
    "Compare the tables",
    "Verify that db2 is back",
  ];
  expect(inOrder(end, wanted)).toEqual([...wanted.slice(0, 4), wanted[0], ...wanted.slice(4)]);
  const after = await harness.machine("db2");
  expect(after.disks.some((disk) => before.disks.includes(disk))).toBe(false);
  expect({ ...after, disks: [] }).toEqual({ ...before, disks: [] });
  expect(await status()).toBe("consistent");
});

it(
  "moves the role away first, and never lets the storage back before its disk is whole",
  { timeout: timeoutMs },
  async () => {
    const end = await harness.type("/node replace demo nfs1");
    expect(end.result).toMatchObject({ ok: true });
    const wanted = [
      "Move nfs from nfs1 to nfs2",
      "Ban storage from nfs1",
      "Shut down nfs1",
      "Rebuild nfs1",
      "Synchronize the disks",
      "Allow storage on nfs1",
    ];
    expect(inOrder(end, wanted)).toEqual(wanted);
    expect(await status()).toBe("consistent");
  },
);

it(
  "takes a web server out of the balancers, and back once it serves; another one measures",
  { timeout: timeoutMs },
  async () => {
    const end = await harness.type("/node replace demo web1");
    expect(end.result).toMatchObject({ ok: true });
    expect(harness.script().failed).toEqual([]);
    const wanted = ["Take web1 out of service", "Rebuild web1", "Content on web1", "Verify that web1 is back"];
    expect(inOrder(end, wanted)).toEqual(wanted);
    expect(end.result.outage?.probes.map(({ name }) => name)).toEqual(["page", "write", "read", "file"]);
    const left = (await harness.type("/cluster plan demo")).result.table?.rows ?? [];
    expect(left.filter(([name]) => name === "web1")).toEqual([]);
  },
);

it.each(["lb1", "admin1"])("rebuilds %s, and removes Linode's firewall", { timeout: timeoutMs }, async (node) => {
  const firewalls = `/linode/instances/${(await harness.machine(node)).id}/firewalls`;
  const added = await harness.send("PUT", firewalls, { firewall_ids: [defaultFirewall] });
  expect(added).toMatchObject({ results: 1 });
  const end = await harness.type(`/node replace demo ${node}`);
  expect(end.result).toMatchObject({ ok: true });
  expect(changesOf(node)).toContain(`${node} firewall`);
  expect(await harness.send("GET", firewalls)).toMatchObject({ results: 0 });
  expect(end.result.outage?.probes).toHaveLength(4);
  expect(await status()).toBe("consistent");
});

it.each(["lb2 firewall", "rebuilt lb2"])(
  "rebuilds once, also where the bot dies at “%s”",
  { timeout: timeoutMs },
  async (moment) => {
    const crashed = Promise.withResolvers<void>();
    const dies = (what: string) => {
      if (what !== moment) return Promise.resolve();
      crashed.resolve();
      return new Promise<void>(() => undefined);
    };
    harness.script().afterChange = async ({ node }, changed) => {
      for (const what of changed) await dies(`${node} ${what}`);
    };
    harness.script().afterRebuild = (node) => dies(`rebuilt ${node}`);
    const runId = await harness.start("/node replace demo lb2");
    const first = harness.finishRun(runId);
    await Promise.race([crashed.promise, first]);
    const disks = (await harness.machine("lb2")).disks;
    await harness.close();
    Object.assign(harness.script(), { afterChange: () => Promise.resolve(), afterRebuild: () => Promise.resolve() });
    await harness.reopen();
    const end = await harness.finishRun(runId);
    expect(end.result).toMatchObject({ ok: true });
    expect(end.card.facts).toContainEqual(["resumed", "1 time after an interruption"]);
    expect((await harness.machine("lb2")).disks).toEqual(disks);
    expect(await status()).toBe("consistent");
  },
);

const database = { readOnly: true, written: "1-1-9,2-2-3", applied: "" };

it.each([
  [
    "db2",
    "that has what nobody else has",
    { db2: { "database state": database } },
    "Save these transactions and synchronize both databases with /node rejoin demo db2",
  ],
  ["db1", "whose pair's role may not move", { db2: { "controller states": false } }, "Pacemaker is busy"],
  [
    "nfs2",
    "without quorum",
    { nfs1: { "quorum state": { quorate: false, votes: 1, expected: 3 } } },
    "would lose quorum",
  ],
  [
    "nfs1",
    "whose disk went apart",
    { nfs1: { "drbd state": { connection: "StandAlone" } } },
    "choose the data to keep",
  ],
])("refuses %s %s, and changes nothing", async (node, _when, factsByNode, why) => {
  Object.assign(harness.script(), { factsByNode });
  const end = await harness.type(`/node replace demo ${node}`);
  expect([end.result.ok, end.asked]).toEqual([false, []]);
  expect(JSON.stringify(end.card)).toContain(why);
  expect(harness.script().changes).toEqual([]);
});

it("refuses without an answer of the provider, for an unknown node, and for a protected one", async () => {
  expect((await harness.ask("/node replace demo db7")).result.verdict).toContain("There is no node db7.");
  const unlock = await harness.lock("web2");
  const locked = await harness.type("/node replace demo web2");
  expect(JSON.stringify(locked.card)).toContain("Remove the lock in Linode's Cloud Manager");
  await unlock();
  Object.assign(harness.script(), { refused: { label: "image", code: "" } });
  const { card, asked } = await harness.type("/node replace demo web2");
  expect([JSON.stringify(card), asked]).toEqual([expect.stringContaining("no longer has the image"), []]);
  Object.assign(harness.script(), { refused: null, apiDown: true });
  expect((await harness.type("/node replace demo web2")).result.verdict).toContain("Linode does not answer.");
  expect(harness.script().changes).toEqual([]);
});

it("asks for a stronger approval if the lost data is unknown", async () => {
  Object.assign(harness.script(), { factsByNode: { db2: { "database state": null } } });
  const end = await harness.type("/node replace demo db2", ["no"]);
  expect(end.asked[0]?.question?.approveWith).toBe("demo");
  expect(JSON.stringify(end.asked[0])).toContain("whatever db1 lacks will be lost permanently");
  expect(harness.script().changes).toEqual([]);
});
