import { afterEach, beforeEach, expect, it } from "vitest";
import { faultApi } from "../../../../packages/lab/src/faults.ts";
import { startBench, type Bench } from "../../../../packages/lab/test/api/harness.ts";
import { clusterTag } from "../../../../src/core/cluster/cluster.ts";
import { listAccountWarnings } from "../../../../src/cli/init/account.ts";
import { openInterview } from "../../../../src/cli/init/interview.ts";
import { askRegions } from "../../../../src/cli/init/regions.ts";
import { describeCost } from "../../../../src/cli/init/sizes.ts";
import { aCluster } from "../../../harness/fixtures/cluster.ts";
import { cloudOn, testContext, webSpec } from "../../cloud/cloud.ts";

const { blueprint } = aCluster();
let bench: Bench;
beforeEach(async () => {
  bench = await startBench();
});
afterEach(() => bench.close());

async function answer(given: Record<string, string> = {}) {
  const warnings: string[] = [];
  const interview = { ...openInterview(null, given), warn: (text: string) => void warnings.push(text) };
  return { ...(await askRegions(interview, blueprint, cloudOn(bench), testContext())), warnings };
}

it("neither offers nor takes a closed region, unless the cluster has machines there", async () => {
  await faultApi(bench.stateDir, { closedRegions: ["us-east", "us-sea"] });
  await expect(answer({ "--region": "mars" })).rejects.toThrow("Choose one of: us-ord.");
  await expect(answer({ "--region": "Newark" })).rejects.toThrow(/^--region: .* us-east is closed/);
  await expect(answer()).rejects.toThrow(/^--admin-region: .* us-east is closed/);

  await faultApi(bench.stateDir, {});
  await cloudOn(bench).ensureNode({ ...webSpec, region: "us-east", tags: [clusterTag("demo")] }, testContext());
  await faultApi(bench.stateDir, { closedRegions: ["us-east"] });
  expect(await answer()).toEqual({ cluster: "us-ord", admin: "us-east", warnings: [] });
});

it("says once that the token may not ask", async () => {
  await faultApi(bench.stateDir, { restrictedUser: "may-create" });
  expect((await answer()).warnings).toEqual([expect.stringContaining("Not checked")]);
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
