import { afterEach, beforeEach, expect, it } from "vitest";
import { faultApi } from "#packages/lab/src/faults.ts";
import { startBench, type Bench } from "#packages/lab/test/api/harness.ts";
import { describeHourlyPrice, findTrialSize } from "#playbooks/backups/steps/trial-machine.ts";
import { missingMachines } from "#playbooks/cluster/steps/plan-changes.ts";
import { checkCreation } from "#playbooks/steps/machines/check-creation.ts";
import type { Cloud, CloudRegion } from "#core/cluster/cloud.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { aCluster } from "#test/harness/fixtures/cluster.ts";
import { cloudOn, failure, testContext, webSpec } from "../cloud/cloud.ts";

const builder = "builder-token-11ee";
const cluster = aCluster();
const { blueprint } = cluster;
let bench: Bench;
let cloud: Cloud;
beforeEach(async () => {
  bench = await startBench({ limitedTokens: { [builder]: "linodes:read_write ips:read_write events:read_only" } });
  cloud = cloudOn(bench);
});
afterEach(() => bench.close());

const createContext = () =>
  ({ ...testContext(), services: { cloud, clusters: { inventory: async () => undefined } } }) as unknown as PlanContext;

/** Checks the creation of these nodes, and returns its warnings. */
function check(...nodes: string[]): Promise<string[]> {
  const creates = missingMachines(blueprint, new Set(), new Map()).filter(({ node }) => nodes.includes(node));
  return checkCreation(createContext(), blueprint, creates, new Map());
}

async function changeRegions(change: Partial<CloudRegion>): Promise<void> {
  const regions = await cloud.regions(testContext());
  cloud = { ...cloud, regions: async () => regions.map((region) => ({ ...region, ...change })) };
}

it("refuses a closed region as Linode does, and only for machines that would be created there", async () => {
  await faultApi(bench.stateDir, { closedRegions: ["us-east"] });
  expect(await failure(check("lb1", "admin1"))).toMatchObject({
    code: "bad_region",
    message: "Cannot create admin1: the region us-east is closed to this Linode account.",
    hint: expect.stringMatching(
      /^Ask Linode's support to open the region to this account\. A new or restored .* nl-ams, us-ord, us-sea\.$/,
    ),
  });
  expect(await check("lb1")).toEqual([]);
  await expect(cloud.ensureNode({ ...webSpec, region: "us-east" }, testContext())).rejects.toThrow("unavailable");
});

it("accepts a region that is closed for other services only, or is not listed", async () => {
  const body = JSON.stringify({ data: [{ region: "us-ord", unavailable: ["Block Storage"] }], pages: 1 });
  bench.trouble = (_method, path) => (path.endsWith("/account/availability") ? { status: 200, body } : null);
  expect(await check("lb1", "admin1")).toEqual([]);
});

it("gives a token that may not ask a note, and none where nothing is created", async () => {
  cloud = cloudOn(bench, builder);
  expect(await check("admin1")).toEqual([expect.stringContaining("Nonet did not check whether the regions are open")]);
  expect(await check()).toEqual([]);
});

it("refuses a user who may not create machines, and warns of other restricted ones", async () => {
  await faultApi(bench.stateDir, { restrictedUser: "may-not-create" });
  await expect(check("web1")).rejects.toThrow("may not create Linodes");
  expect(await failure(cloud.ensureNode(webSpec, testContext()))).toMatchObject({ code: "cloud_forbidden" });
  await faultApi(bench.stateDir, { restrictedUser: "may-create" });
  expect(await check("web1")).toEqual([
    expect.stringContaining("restricted user"),
    expect.stringContaining("Nonet did not check"),
  ]);
});

it.each([
  ["admin1", "has no Linodes", ["Metadata"]],
  ["admin1", "has no Metadata service", ["Linodes"]],
  ["admin1", "has edge plans only", ["Linodes", "Metadata", "Distributed Plans"]],
  ["web1", "has no VLANs", ["Linodes", "Metadata"]],
  ["db1", "has no placement groups", ["Linodes", "Metadata", "Vlans"]],
])("refuses %s in a region that %s", async (node, problem, capabilities) => {
  await changeRegions({ capabilities });
  await expect(check(node)).rejects.toThrow(problem);
});

it("asks of admin1's region neither VLANs nor placement groups, and tells of an outage", async () => {
  await changeRegions({ capabilities: ["Linodes", "Metadata"], status: "outage" });
  expect(await check("admin1")).toEqual([expect.stringContaining("“outage” for us-east")]);
});

it("counts placement groups and their members against the region's limits", async () => {
  await faultApi(bench.stateDir, { maxPlacementGroups: 2 });
  for (const label of ["other", "demo-db"]) await cloud.ensurePlacementGroup(label, "us-ord", testContext());
  await expect(check("lb1", "db1")).rejects.toThrow("2 placement groups in us-ord. It has 2, and the cluster needs 1");
  await expect(cloud.ensurePlacementGroup("demo-lb", "us-ord", testContext())).rejects.toThrow("maximum number");
  await changeRegions({ maxGroupMembers: 2 });
  await cloud.ensureNode({ ...webSpec, placementGroup: "demo-db" }, testContext());
  expect(await check("db1")).toEqual([]);
  await expect(check("db1", "db2")).rejects.toThrow("demo-db has no room for db1 and db2");
});

it("warns of an eleventh VLAN, but not of one that exists", async () => {
  const others = Array.from({ length: 10 }, (_, index) => `other-${index}`);
  const real = cloud;
  cloud = { ...real, listVlans: async (...of) => [...others, ...((await real.listVlans(...of)) ?? [])] };
  expect(await check("web1")).toEqual([expect.stringContaining("refuse another VLAN in us-ord")]);
  await cloud.ensureNode({ ...webSpec, vlan: { label: "demo-ha", ipamAddress: "10.10.0.21/24" } }, testContext());
  expect(await check("web2")).toEqual([]);
});

it("tests a restore in the cluster's region if that of the backups is closed", async () => {
  const find = () => findTrialSize(createContext(), { ...cluster, nodes: [] }, { region: "us-east" });
  expect(await find()).toMatchObject({ region: "us-east" });
  await faultApi(bench.stateDir, { closedRegions: ["us-east"] });
  expect(await find()).toMatchObject({ region: "us-ord" });
  await faultApi(bench.stateDir, { closedRegions: ["us-east", "us-ord"] });
  await expect(find()).rejects.toThrow("us-east is closed to this Linode account; us-ord is closed");
});

it("tests a restore abroad only as a last resort, and only with a plan that says so", async () => {
  const regions = { cluster: "de-fra-2", admin: "us-east" };
  const inFrankfurt = { ...cluster, blueprint: { ...blueprint, regions }, nodes: [] };
  const find = (hasPlan: boolean) => findTrialSize(createContext(), inFrankfurt, { region: "us-east" }, hasPlan);
  expect(await find(true)).toMatchObject({ region: "de-fra-2" });
  await faultApi(bench.stateDir, { closedRegions: ["de-fra-2"] });
  expect(await find(true)).toMatchObject({ region: "us-east" });
  await expect(find(false)).rejects.toThrow("de-fra-2 is closed");
});

it.each([
  ["hourly", "$0.018 an hour"],
  ["none", "an unknown amount"],
] as const)("prices a restore test where prices are %s", async (prices, text) => {
  await faultApi(bench.stateDir, { prices });
  const size = await findTrialSize(createContext(), { ...cluster, nodes: [] }, { region: null });
  expect(describeHourlyPrice(size)).toBe(text);
});
