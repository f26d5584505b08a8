// @module-tag full
import { beforeEach, expect, test } from "vitest";
import { Blueprint } from "#core/cluster/cluster.ts";
import { builtStage, titles } from "#test/integration/main/cluster-harness.ts";

const source = { git: "git@git.example.org:shop.git" };
const shop = { name: "shop", domains: ["shop.example.org"], source, migrate: [["php", "migrate.php"]] };
const harness = await builtStage(null, (blueprint) => Blueprint.parse({ ...blueprint, sites: [shop] }));
beforeEach(() => harness.resetScript());

const apply = "/site deploy demo shop only=settings";
const readCommit = async () => (await harness.type("/site status demo")).result.table?.rows[0]?.[3]?.slice(0, 7);

test("a site without code gets its settings with its first deploy", async () => {
  expect((await harness.type(apply)).result.verdict).toContain("shop has no code yet");
});

test("settings are applied to the live commit, without the branch's code, migrations or a safety copy", async () => {
  await harness.type("/site deploy demo shop v1");
  const live = await readCommit();
  const applied = await harness.type(apply);
  expect(JSON.stringify(applied.asked)).toContain(`Apply the saved settings to shop, which keeps commit ${live}`);
  expect(applied.result).toMatchObject({ ok: true, verdict: expect.stringContaining("with the saved settings") });
  expect(titles(applied).filter((title) => /migrate|^Copy|htaccess/.test(title))).toEqual([]);
  expect(await readCommit()).toBe(live);
  const back = await harness.type("/site rollback demo shop");
  expect(JSON.stringify(back.asked)).toMatch(/Roll shop back to release [\d-]+, with commit \w{7} \(“v1”\)/);
  expect(JSON.stringify(back.asked)).not.toContain("changed the database");
});

test("a deploy before the approval is not taken back", async () => {
  const runId = await harness.start(apply);
  await harness.waitForQuestion(runId);
  const deployed = await harness.type("/site deploy demo shop v2");
  expect(JSON.stringify(deployed.asked)).toMatch(
    /Deploy commit \w{7} of v2 to shop, in place of commit \w{7} \(“v1”\)/,
  );
  const live = await readCommit();
  expect((await harness.finishRun(runId)).result.verdict).toContain(`shop now runs commit ${live}`);
  expect(await readCommit()).toBe(live);
});

test("a live commit that the repository has lost is named, with both ways on", async () => {
  harness.script().facts = { "repository commit": { state: "missing" } };
  const { card, asked } = await harness.type(apply);
  expect(asked).toEqual([]);
  expect(JSON.stringify(card)).toMatch(/no longer has.*git push origin \w{40}:refs\/tags\/.*\/site deploy demo shop/);
});

test("the plan warns if the shared folders are no longer those of the live release", async () => {
  const plan = async () => JSON.stringify((await harness.type(apply, ["no"])).asked);
  expect(await plan()).not.toContain("was built with different");
  await harness.type("/site change demo shop shared=uploads");
  expect(await plan()).toContain("was built with different commands or shared folders");
  expect(await plan()).toContain("the release shares uploads.");
});

test("the plan says that a copy with other settings no longer follows the live code, and when it ends", async () => {
  await harness.type("/site copy demo shop");
  const { asked } = await harness.type(`${apply} to=copy`, ["no"]);
  expect(JSON.stringify(asked)).toMatch(/no longer change the code of the copy.*stays until \d{4}-/);
});

test("a rollback returns to the release that was replaced, and not to one that was taken back", async () => {
  const [good, bad, applied] = ["2027-01-01-100000", "2027-01-02-100000", "2027-01-03-100000"];
  const kept = [
    { name: applied, commit: "aaaaaaa Good", replaced: good },
    { name: bad, commit: "bbbbbbb Bad", replaced: good },
    { name: good, commit: "aaaaaaa Good" },
  ];
  harness.script().facts = { "site releases": { current: applied, kept } };
  const { asked } = await harness.type("/site rollback demo shop", ["no"]);
  expect(JSON.stringify(asked)).toContain(`back to release ${good}`);
});
