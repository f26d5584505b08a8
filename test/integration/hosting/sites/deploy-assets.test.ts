// @module-tag ci
import { expect, test } from "vitest";
import { Blueprint } from "../../../../src/core/cluster/cluster.ts";
import { builtStage } from "../../main/cluster-harness.ts";

const source = { git: "git@git.example.org:shop.git" };
const shop = { name: "shop", domains: ["shop.example.org"], app: "laravel", source };
const harness = await builtStage(null, (blueprint) => Blueprint.parse({ ...blueprint, sites: [shop] }));

test.each([
  ["main", true],
  ["broken", false],
])("the card of a deploy of %s says why its assets were not built", async (ref, ok) => {
  const problem = "The assets were not built: Debian's Node v18.20.4 is too old for its packages.";
  harness.script().facts = { "asset problem": problem };
  const { result } = await harness.type(`/site deploy demo shop ${ref}`);
  expect(result).toMatchObject({ ok, text: expect.stringContaining(problem) });
});
