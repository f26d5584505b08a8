// @module-tag full
import { beforeEach, expect, test } from "vitest";
import { z } from "zod";
import { Blueprint } from "#core/cluster/cluster.ts";
import { builtStage, titles } from "#test/integration/main/cluster-harness.ts";

const source = { git: "git@git.example.org:shop.git" };
const shop = { name: "shop", domains: ["shop.example.org"], source, migrate: [["php", "migrate.php"]] };
const blog = { name: "blog", domains: ["blog.example.org"] };
const harness = await builtStage(null, (blueprint) => Blueprint.parse({ ...blueprint, sites: [shop, blog] }));
beforeEach(() => harness.resetScript());

async function type(command: string, answers?: Parameters<typeof harness.type>[1]) {
  const done = await harness.type(command, answers);
  const { version = "" } = z.object({ version: z.string().optional() }).parse(done.result.data ?? {});
  return { ...done, version, plan: JSON.stringify(done.asked[0]), shown: JSON.stringify(done.card) };
}
const readLive = async () => {
  const { table, text } = (await harness.type("/site status demo")).result;
  return JSON.stringify([table?.rows, text?.match(/Other releases.*/)]);
};

await type("/site deploy demo shop");
await type("/site resume demo shop");
let copy = "";

test("a deploy to a copy that does not exist offers to make one", async () => {
  const { result, asked } = await type("/site deploy demo shop to=copy");
  expect([result.verdict, asked]).toEqual([expect.stringContaining("shop has no copy"), []]);
});

test("a copy runs a branch and its migrations, and leaves the live releases alone", async () => {
  const before = await readLive();
  expect(before).toMatch(/\w{7} main/);
  const made = await type("/site copy demo shop ref=feature");
  copy = made.version;
  expect(made.plan).toMatch(/The copy runs commit \w{7} of feature/);
  expect(made.result.verdict).toMatch(/^A copy of shop with commit \w{7} of feature is ready/);
  expect(titles(made)).toContain("Run php migrate.php");
  expect(made.result.next?.map(({ label }) => label)).not.toContain("Go live");
  expect(made.result.next?.at(-1)?.command).toMatch(/^\/site deploy demo shop ref=feature commit=\w{40}$/);
  expect(await readLive()).toBe(before);
});

test("the copy remembers its branch, whatever is deployed to the live site", async () => {
  await type("/site deploy demo shop v2");
  const { plan, result, version, ...done } = await type("/site deploy demo shop to=copy");
  expect(plan).toMatch(/Deploys commit (\w{7}) of feature to the copy \d+ of shop, in place of commit \1 of feature/);
  expect([result.ok, version]).toEqual([true, copy]);
  expect(titles({ ...done, result })).not.toContain("Copy the database of shop");
});

test("a refresh declares its loss, and keeps the code", async () => {
  const refreshed = await type("/site copy demo shop refresh");
  expect(refreshed.plan).toContain(`Lost: all changes made in the copy ${copy} of shop.`);
  expect(titles(refreshed)).toEqual(expect.arrayContaining(["Run php migrate.php", `Delete version ${copy}`]));
  expect(titles(refreshed)).not.toContain("Fetch and build shop");
  copy = refreshed.version;
  expect((await type("/site deploy demo shop to=copy", ["no"])).plan).toContain(`of feature to the copy ${copy}`);
});

test("going live announces a database that other code has migrated, also once the copy has the live commit", async () => {
  const goLive = async (options = "") => (await type(`/site import demo shop ${copy} ${options}`, ["no"])).plan;
  expect(await goLive()).toMatch(
    /The code of the copy does not go live.*may have been migrated by code that differs from the live code/,
  );
  await type("/site deploy demo shop ref=v2 to=copy");
  expect(await goLive()).toContain("may have been migrated by code that differs from the live code");
  expect(await goLive("only=files")).not.toMatch(/does not go live|migrated/);
});

test("code that fails stays in the copy, whose refresh then fails and keeps it", async () => {
  const failed = await type("/site deploy demo shop ref=broken to=copy");
  expect(failed.shown).toMatch(/The copy now runs commit \w{7} of broken/);
  expect((await type("/site copy demo shop refresh")).shown).toContain(
    `The copy ${copy} and the live site are unchanged`,
  );
  expect((await type("/site copy demo shop ref=broken")).shown).toContain("The copy was deleted");
  expect((await type("/site deploy demo shop ref=feature to=copy")).version).toBe(copy);
});

test("of several copies, a command must name one", async () => {
  const other = (await type("/site copy demo shop")).version;
  for (const command of ["/site deploy demo shop to=copy", "/site copy demo shop refresh"]) {
    const { shown, asked } = await type(command);
    expect(asked).toEqual([]);
    expect(shown).toMatch(new RegExp(`${copy} has commit \\w{7} of feature.*${other} has the live code`));
  }
  expect((await type(`/site deploy demo shop to=${other}`)).result.verdict).toMatch(/runs commit \w{7} of main/);
});

test("a site without a repository has a copy that can be refreshed", async () => {
  await type("/site copy demo blog");
  expect((await type("/site copy demo blog refresh")).result.ok).toBe(true);
});

test.each([
  ["/site copy demo blog ref=feature", "blog has no repository"],
  ["/site copy demo shop refresh ref=feature", "takes no ref="],
  ["/site copy demo shop copy=20261222041530", "names the copy to refresh"],
  ["/site deploy demo shop to=live", "expected copy"],
  ["/site deploy demo shop ref=v3 only=settings", "keeps the code as it is"],
])("%s is refused", async (command, reason) => {
  expect(await harness.refuse(command)).toContain(reason);
});
