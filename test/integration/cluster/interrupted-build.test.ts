import { afterAll, expect, it } from "vitest";
import { openClusterHarness } from "../main/cluster-harness.ts";

const harness = await openClusterHarness();
afterAll(() => harness.remove());

it("continues a build that was killed while its web servers were slower than its load balancers", async () => {
  const balanced = Promise.withResolvers<void>();
  harness.script().afterChange = async ({ node }, changed) => {
    if (node.startsWith("web")) return new Promise(() => undefined);
    if (node.startsWith("lb") && changed.includes("configuration")) balanced.resolve();
  };
  const runId = await harness.start("/cluster build demo");
  const finished = harness.finishRun(runId);
  await Promise.race([balanced.promise, finished]);
  await harness.close();
  harness.resetScript();
  await harness.reopen();
  const { result } = await harness.finishRun(runId);
  expect(result.verdict).toContain("demo runs on 9 nodes; all checks passed");
});
