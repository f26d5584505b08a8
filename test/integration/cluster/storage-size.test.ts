// @module-tag ci
import { expect, it } from "vitest";
import { withStorageMb } from "#core/cluster/cluster.ts";
import { builtStage, titles } from "../main/cluster-harness.ts";
import { killAfter } from "../main/kill-after.ts";

const harness = await builtStage();

/** Milliseconds to change and verify two nodes on a busy machine. */
const timeoutMs = 300_000;
const sizes = async () => Promise.all(["nfs1", "nfs2"].map(async (name) => (await harness.machine(name)).dataDiskMb));

it("refuses what cannot work before anybody approves it, with the way out", async () => {
  const refusal = async (size: string) => {
    const { card, asked } = await harness.type(`/cluster scale demo nfs ${size}`);
    expect([asked, harness.script().changes]).toEqual([[], []]);
    return JSON.stringify(card);
  };
  expect(await refusal("256MB")).toContain("The storage of demo has 256 MB already.");
  const smaller = await refusal("128MB");
  expect(smaller).toContain("The storage size of demo is 256 MB, and a disk with files on it cannot shrink.");
  expect(smaller).toContain("define another cluster with 128 MB in nonet.yaml");
  expect(await refusal("100GB")).toContain("too small for 102400 MB of storage");
  await expect(harness.start("/cluster scale demo db 10GB")).rejects.toThrow("only nfs has a storage size");
});

it("enlarges the storage, standby first, and survives the death of the bot", { timeout: timeoutMs }, async () => {
  const before = await harness.machine("nfs1");
  const end = await killAfter("afterResize", { harness, text: "/cluster scale demo nfs 10GB", node: "nfs1" });
  expect(end.result).toMatchObject({
    ok: true,
    verdict: "The storage of demo now has 10 GB; all checks passed.",
    data: { role: "nfs", storageMb: 10_240, nodes: ["nfs2", "nfs1"] },
  });
  const order = ["Resize nfs2", "Verify that nfs2 is back", "Move nfs from nfs1 to nfs2", "Resize nfs1"];
  const last = ["Verify that nfs1 is back", "Use the whole storage disk"];
  expect(titles(end).filter((title) => [...order, ...last].includes(title))).toEqual([...order, ...last]);
  expect(await sizes()).toEqual([10_240, 10_240]);
  expect({ ...(await harness.machine("nfs1")), dataDiskMb: 256 }).toEqual(before);
  expect(harness.script().changes).toContain("nfs2 /dev/drbd0");
  expect(harness.script().failed).toEqual([]);
});

it("keeps the size after a restart, and a build changes nothing", { timeout: timeoutMs }, async () => {
  await harness.close();
  await harness.reopen();
  const { verdict } = (await harness.type("/cluster plan demo")).result;
  expect(verdict).toContain("No changes");
  expect(verdict).toContain("Keeps 10 GB of storage (configured: 256 MB)");
  expect((await harness.type("/cluster build demo")).result).toMatchObject({ ok: true, data: { changed: 0 } });
  expect(harness.script().changes).toEqual([]);
});

it("names price, outage and new size before the approval", { timeout: timeoutMs }, async () => {
  const end = await harness.type("/cluster scale demo nfs 15GB", ["no"]);
  const asked = JSON.stringify(end.asked[0]);
  for (const part of [
    "Enlarges the storage disk of nfs1 and nfs2 to 15 GB.",
    "One at a time, each node is off for several minutes",
    "Visitors get slow pages",
    "The new space is synchronized at the end, which takes at least 2 minutes; until then, no node can take over the storage.",
    "Cost: no change",
  ])
    expect(asked).toContain(part);
  expect([await sizes(), harness.script().changes]).toEqual([[10_240, 10_240], []]);
});

it("takes a larger size from the configuration, and builds it", { timeout: timeoutMs }, async () => {
  await harness.close();
  await harness.reopen((blueprint) => withStorageMb(blueprint, 12_288));
  const end = await harness.type("/cluster build demo");
  expect(JSON.stringify(end.asked[0])).toContain("Enlarges the storage disk of nfs1 and nfs2 to 12 GB.");
  // Two disks, and the file system on them.
  expect(end.result).toMatchObject({ ok: true, data: { changed: 3 } });
  expect(await sizes()).toEqual([12_288, 12_288]);
  expect(harness.script().failed).toEqual([]);
});

it("keeps the storage when the configuration wants less, and says so", { timeout: timeoutMs }, async () => {
  await harness.close();
  await harness.reopen((blueprint) => withStorageMb(blueprint, 512));
  const words = "The storage stays at 12 GB instead of the requested 512 MB: a disk with files on it cannot shrink.";
  expect((await harness.type("/cluster plan demo")).result.verdict).toContain(words);
  expect((await harness.type("/cluster build demo")).result).toMatchObject({ ok: true, data: { changed: 0 } });
  const { verdict } = (await harness.type("/cluster plan demo")).result;
  expect(verdict).not.toContain(words);
  expect(verdict).toContain("Keeps 12 GB of storage (configured: 512 MB)");
  expect((await harness.type("/node replace demo nfs2")).result).toMatchObject({ ok: true });
  expect(await sizes()).toEqual([12_288, 12_288]);
});
