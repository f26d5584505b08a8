// @module-tag ci
import { beforeEach, expect, test } from "vitest";
import { Blueprint } from "#core/cluster/cluster.ts";
import type { CommitLookup } from "#features/hosting/sites/ops/facts/repository-ref.ts";
import { builtStage } from "#test/integration/main/cluster-harness.ts";

const shop = {
  name: "shop",
  domains: ["shop.example.org"],
  source: { git: "git@git.example.org:shop.git" },
  commands: { tidy: ["php", "tidy.php"], fails: ["php", "broken.php"] },
};
const harness = await builtStage(null, (blueprint) => Blueprint.parse({ ...blueprint, sites: [shop] }));
beforeEach(() => harness.resetScript());

const readRelease = async (site: string) =>
  (await harness.type("/site status demo")).result.table?.rows.find(([name]) => name === site)?.[3];

const toCommit = (digit: string, subject: string) => ({ id: digit.repeat(40), subject });

/** The first plan finds this; after it, the simulated repository answers, whose branches have other commits. */
function answerFirstPlan(lookup: CommitLookup): void {
  const answer = {
    ...lookup,
    get state() {
      harness.script().facts = {};
      return lookup.state;
    },
  };
  harness.script().facts = { "repository commit": answer };
}

test("a deploy names its commit and the new subjects, and a later push does not change it", async () => {
  await harness.type("/site deploy demo shop");
  const planned = toCommit("a", "Fix the cart");
  const newest = [planned, toCommit("b", "Add a page"), toCommit("c", "Three"), toCommit("d", "Four")];
  answerFirstPlan({ state: "found", ...planned, sinceLive: { added: 30, removed: 2, newest } });
  const { asked, result } = await harness.type("/site deploy demo shop");
  expect([asked.length, result.ok]).toEqual([1, true]);
  const question = asked[0]?.question;
  expect(question?.effect).toContain(`main of ${shop.source.git} (commit aaaaaaa)`);
  expect(question?.notes).toContain("“Fix the cart”, “Add a page”, “Three”, and 27 more.");
  expect(question?.explanation?.join(" ")).toContain("ddddddd “Four”, and 26 more.");
  expect(question?.text).toContain("The code to be deployed lacks 2 commits of the live code");
  expect(await readRelease("shop")).toBe("aaaaaaa main");
});

test("a commit is deployed by the id that cards print", async () => {
  await harness.type("/site deploy demo shop v2");
  const { asked } = await harness.type("/site deploy demo shop aaaaaaa");
  expect(asked[0]?.question?.effect).toContain("Deploys commit aaaaaaa of");
  expect(await readRelease("shop")).toMatch(/^aaaaaaa /);
});

test.each([
  [{ state: "missing" }, "has no branch, tag or commit main"],
  [{ state: "unreadable", why: "Permission denied (publickey)." }, "shop.git: Permission denied (publickey)."],
] as const)("nobody is asked to approve a commit that is %j", async (lookup, reason) => {
  answerFirstPlan(lookup);
  const { asked, result } = await harness.type("/site deploy demo shop");
  expect([asked, harness.script().changes]).toEqual([[], []]);
  expect(result.verdict).toContain(reason);
});

test("a rollback keeps the release of its first plan when a deploy comes before the approval", async () => {
  const runId = await harness.start("/site rollback demo shop");
  await harness.waitForQuestion(runId);
  await harness.type("/site deploy demo shop v3");
  await harness.finishRun(runId, ["yes", "yes"]);
  expect(await readRelease("shop")).toMatch(/ v2$/);
});

test("a new site starts with the commit of its plan", async () => {
  answerFirstPlan({ state: "found", ...toCommit("e", "First page"), sinceLive: null });
  const { asked } = await harness.type("/site add demo news news.example.org php https://git.example.org/news.git");
  expect(asked.map(({ question }) => question?.effect)).toEqual([expect.stringContaining("(commit eeeeeee)")]);
  expect(await readRelease("news")).toBe("eeeeeee main");
});

test("a repository that gets its deploy key after the plan needs no second approval", async () => {
  answerFirstPlan({ state: "unreadable", why: "Permission denied (publickey)." });
  const { asked, result } = await harness.type("/site add demo crm crm.example.org php git@git.example.org:crm.git");
  expect(asked.map(({ question }) => question?.notes)).toEqual([expect.stringContaining("cannot be read yet")]);
  expect(result.ok).toBe(true);
});
