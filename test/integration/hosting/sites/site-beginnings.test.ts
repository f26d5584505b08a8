// @module-tag ci
import { expect, onTestFinished, test } from "vitest";
import { Blueprint } from "#core/cluster/cluster.ts";
import { builtStage, openClusterHarness } from "#test/integration/main/cluster-harness.ts";

const shop = { name: "shop", domains: ["shop.example.org"], source: { git: "git@git.example.org:shop.git" } };
const first = { name: "first", domains: ["www.first.example"], editable: true };
const harness = await builtStage(null, (blueprint) =>
  Blueprint.parse({ ...blueprint, site: { domains: ["older.example.org"] }, sites: [shop, first] }),
);
const ended = async (text: string) => (await harness.type(text)).result;
const versionOf = (result: { data?: unknown }) => (result.data as { version: string }).version;

test("a first build calls those sites empty that are", async () => {
  const fresh = await openClusterHarness(null, (blueprint) => Blueprint.parse({ ...blueprint, sites: [shop, first] }));
  onTestFinished(() => fresh.remove());
  const { text } = (await fresh.type("/cluster build demo")).result;
  expect(text?.match(/^\w+(?= is empty)/gm)).toEqual(["shop", "first"]);
});

test("data may come before the first release of a site", async () => {
  const imported = await harness.type("/site import demo shop old.zip");
  const { ok, next = [] } = imported.result;
  expect([ok, ...next.map(({ label }) => label)]).toEqual([true, "Deploy its code", "Undo"]);
});

test("a site with a repository takes what its releases share and its database the same way", async () => {
  expect((await ended("/site deploy demo shop v1")).ok).toBe(true);
  const { asked, result } = await harness.type("/site import demo shop old.zip preview");
  expect(JSON.stringify(asked[0])).toContain("The current site stays live until you switch");
  const switched = await harness.type(result.next?.[0]?.command ?? "");
  expect(switched.result).toMatchObject({ ok: true, data: { version: versionOf(result) } });
  const { before } = switched.result.data as { before: string };
  expect(await ended(switched.result.next?.[0]?.command ?? "")).toMatchObject({ ok: true, data: { version: before } });
});

test("a new site had nothing before, and is empty where WordPress cannot be fetched", async () => {
  const { text = "", next } = await ended("/site add demo old second.example.org php https://example.org/moved.zip");
  expect(text).toContain("import it with address=old.example.org");
  expect([text.includes("The previous state is kept"), next?.length]).toEqual([false, 1]);
  harness.script().facts = { "site look": { state: "failed", why: "Could not resolve host: wordpress.org." } };
  const empty = await ended("/site add demo trial trial.example.org wordpress");
  expect(empty).toMatchObject({
    ok: true,
    verdict: "trial is empty: demo serves trial.example.org as soon as it has files",
    text: expect.stringMatching(
      /^trial is closed.*\nImport the files with \/site import demo trial ADDRESS\..*\n.*wordpress\.org\./,
    ),
    next: [{ label: "Retry installing WordPress" }, { label: "Open trial to everybody" }],
  });
});

test("the site that nonet init writes takes every command", async () => {
  expect(await harness.refuse("/site add demo blog www.first.example wordpress")).toContain(
    "www.first.example is already a domain of another site",
  );
  for (const command of [
    "/site add demo first www.first.example php https://git.example.org/first.git",
    "/site import demo first old.zip",
    "/site deploy demo first v2",
    "/site change demo first check=/up",
    "/site remove demo first",
  ])
    expect(await ended(command), command).toMatchObject({ ok: true });
});

test("a domain under the older key is refused with the way to free it", async () => {
  expect(await harness.refuse("/site add demo older older.example.org")).toContain("Remove it from “site.domains”");
});
