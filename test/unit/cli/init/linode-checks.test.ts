import { afterEach, beforeEach, expect, it } from "vitest";
import { faultApi } from "#packages/lab/src/faults.ts";
import { startBench, type Bench } from "#packages/lab/test/api/harness.ts";
import { clusterTag, type Blueprint } from "#core/cluster/cluster.ts";
import { listAccountWarnings } from "#cli/init/account.ts";
import { openInterview } from "#cli/init/interview.ts";
import { askRegions } from "#cli/init/regions.ts";
import { describeCost } from "#cli/init/sizes.ts";
import { aCluster } from "#test/harness/fixtures/cluster.ts";
import { cloudOn, testContext, webSpec } from "#test/unit/cloud/cloud.ts";

const { blueprint } = aCluster();
let bench: Bench;
beforeEach(async () => {
  bench = await startBench();
});
afterEach(() => bench.close());

async function answer(given: Record<string, string> = {}, known?: Blueprint["regions"]) {
  const warnings: string[] = [];
  const interview = { ...openInterview(null, given), warn: (text: string) => void warnings.push(text) };
  const former = { ...blueprint, regions: known ?? blueprint.regions };
  return { ...(await askRegions(interview, former, cloudOn(bench), testContext(), known !== undefined)), warnings };
}

it("neither offers nor takes a closed region, unless the cluster has machines there", async () => {
  await faultApi(bench.stateDir, { closedRegions: ["us-east", "us-sea"] });
  await expect(answer({ "--region": "mars" })).rejects.toThrow(/Choose one of: .*nl-ams, us-ord\.$/);
  await expect(answer({ "--region": "Newark" })).rejects.toThrow(/^--region: .* us-east is closed/);
  await expect(answer()).rejects.toThrow(/^--admin-region: .* us-east is closed/);

  await faultApi(bench.stateDir, {});
  await cloudOn(bench).ensureNode({ ...webSpec, region: "us-east", tags: [clusterTag("demo")] }, testContext());
  await faultApi(bench.stateDir, { closedRegions: ["us-east"] });
  expect(await answer()).toEqual({ cluster: "us-ord", admin: "us-east", warnings: [] });
});

it.each([
  ["de-fra-2", "eu-central"],
  ["eu-central", "de-fra-2"],
  ["eu-west", "gb-lon"],
  ["ap-west", "in-maa"],
  ["jp-osa", "ap-northeast"],
])("puts admin1 of a cluster in %s into its country, in a script too", async (cluster, admin) => {
  expect(await answer({ "--region": cluster })).toEqual({ cluster, admin, warnings: [] });
});

it("says when admin1 is abroad, whoever chose its region", async () => {
  expect(await answer({ "--region": "nl-ams" })).toMatchObject({
    warnings: ["Data crosses a border within the EU for admin1: from nl-ams (Netherlands) to de-fra-2 (Germany)."],
  });
  expect(await answer({ "--region": "fr-par", "--admin-region": "eu-west" })).toMatchObject({
    warnings: ["Data leaves the EU for admin1: from fr-par (France) to eu-west (United Kingdom)."],
  });
});

it("takes no other continent for admin1 unless it is named", async () => {
  await expect(answer({ "--region": "ap-southeast" })).rejects.toThrow("--admin-region is missing");
});

it("keeps an admin1 that exists or that the file names, until a cluster without machines changes its region", async () => {
  const known = { cluster: "de-fra-2", admin: "us-east" };
  const kept = { ...known, warnings: [expect.stringContaining("leaves the EU")] };
  expect(await answer({}, known)).toEqual(kept);
  expect(await answer({ "--region": "gb-lon" }, known)).toMatchObject({ admin: "eu-west" });

  await cloudOn(bench).ensureNode({ ...webSpec, region: "us-east", tags: [clusterTag("demo")] }, testContext());
  expect(await answer({ "--region": "de-fra-2" })).toEqual(kept);
});

it("says once that the token may not ask", async () => {
  await faultApi(bench.stateDir, { restrictedUser: "may-create" });
  expect((await answer()).warnings).toEqual([expect.stringContaining("Nonet did not check")]);
});

it("warns of all that would stop a build", async () => {
  const list = () => listAccountWarnings(cloudOn(bench), blueprint, testContext());
  expect(await list()).toEqual([]);
  await faultApi(bench.stateDir, { restrictedUser: "may-not-create", image: "missing", soldOut: true });
  expect((await list()).join(" ")).toMatch(/may not create Linodes.*no longer has the image.*out of stock/);
});

it("offers a size without prices at an unknown one", async () => {
  await faultApi(bench.stateDir, { prices: "none" });
  expect(await describeCost(cloudOn(bench), blueprint, testContext())).toContain("price unknown");
});
