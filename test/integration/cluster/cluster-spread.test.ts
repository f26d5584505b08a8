// @module-tag ci
import { expect, it } from "vitest";
import { builtStage, titles } from "../main/cluster-harness.ts";

const harness = await builtStage();
const options = { timeout: 240_000 };

async function readPlace(node: string) {
  const { id } = await harness.machine(node);
  const { host_uuid: host, placement_group: group } = (await harness.send("GET", `/linode/instances/${id}`)) as {
    host_uuid: string;
    placement_group: { id: number; label: string } | null;
  };
  return { id, host, group };
}

async function succeed(command: string) {
  const end = await harness.type(command);
  expect(end.result.ok, end.result.verdict).toBe(true);
  return end;
}

async function unassign(node: string) {
  const { id, group } = await readPlace(node);
  await harness.send("POST", `/placement/groups/${group?.id}/unassign`, { linodes: [id] });
}

/** A resize brings every machine without a group to the same host. */
async function crowdWebs(type: string) {
  for (const web of ["web1", "web2"]) await unassign(web);
  await succeed(`/cluster scale demo web ${type}`);
  expect((await readPlace("web1")).host).toBe((await readPlace("web2")).host);
}

async function expectApart() {
  const places = await Promise.all(["nfs1", "nfs2", "web1", "web2"].map(readPlace));
  expect(new Set(places.map(({ host }) => host)).size).toBe(4);
  const { result } = await succeed("/cluster plan demo");
  expect(result.table?.rows).toEqual([]);
  expect(result.verdict).not.toContain("/cluster spread");
}

it("a new cluster has web servers and storage nodes on four hosts", expectApart);

it("a build only tells of a web server without a group, which then joins where it is", options, async () => {
  const before = await readPlace("web2");
  await unassign("web2");
  expect((await succeed("/cluster plan demo")).result.verdict).toContain(
    "could take down web2 together with a storage node",
  );
  await succeed("/cluster build demo");
  expect((await readPlace("web2")).group).toBeNull();
  expect((await succeed("/cluster spread demo")).asked).toHaveLength(1);
  expect(await readPlace("web2")).toEqual(before);
});

it("moves web servers off a shared host without a failed request, also if the bot dies", options, async () => {
  await crowdWebs("g6-dedicated-2");
  const crashed = Promise.withResolvers<void>();
  harness.script().afterCreation = () => {
    crashed.resolve();
    return new Promise(() => undefined);
  };
  const runId = await harness.start("/cluster spread demo");
  await Promise.race([crashed.promise, harness.finishRun(runId)]);
  await harness.close();
  harness.script().afterCreation = () => Promise.resolve();
  await harness.reopen();
  const end = await harness.finishRun(runId);
  expect(end.result.verdict).toMatch(/^web\d has a new machine, at .*; all checks passed/);
  expect(titles(end).join()).toMatch(/Take (web\d) out of service.*Delete \1.*Create \1.*Verify that \1 is back/);
  expect(await harness.readRisk(runId)).toBe("outage");
  // The shared host may be that of a storage node, which both have to leave.
  await succeed("/cluster spread demo");
  expect(harness.script().failed).toEqual([]);
  await expectApart();
});

it("a build completes a move whose new machine Linode refused", { ...options, tags: "full" }, async () => {
  await crowdWebs("g6-dedicated-4");
  harness.script().refused = { label: "demo-web2", code: "cloud_out_of_stock" };
  const first = await harness.type("/cluster spread demo");
  const { result } = first.result.ok ? await harness.type("/cluster spread demo") : first;
  expect(result.verdict).toContain("run /cluster build demo");
  expect(harness.script().failed).toEqual([]);
  harness.resetScript();
  await succeed("/cluster build demo");
  expect(await harness.readDrain("web2")).toBeUndefined();
  await expectApart();
});

it(
  "a second group takes further and premium web servers, and goes with the cluster",
  { ...options, tags: "full" },
  async () => {
    const { asked } = await succeed("/cluster scale demo web 4");
    expect(JSON.stringify(asked)).toContain("demo-nfs cannot hold web4");
    expect((await readPlace("web3")).group?.label).toBe("demo-nfs");
    expect((await readPlace("web4")).group?.label).toBe("demo-web");
    await succeed("/cluster scale demo web 2");
    await succeed("/cluster scale demo web g7-premium-2");
    await succeed("/cluster spread demo");
    for (const web of ["web1", "web2"]) expect((await readPlace(web)).group?.label).toBe("demo-web");
    await succeed("/cluster destroy demo");
    expect(await harness.send("GET", "/placement/groups")).toMatchObject({ results: 0 });
  },
);
