// @module-tag ci
import { expect, test } from "vitest";
import { Blueprint } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { builtStage } from "#test/integration/main/cluster-harness.ts";

const git = "https://git.example.org/shop.git";
const zip = "https://example.org/site.zip";
const sites = [
  { name: "shop", domains: ["shop.example.org"], source: { git } },
  { name: "first", domains: ["first.example.org"] },
  { name: "fixed", domains: ["fixed.example.org"], editable: false },
];
const harness = await builtStage(null, (blueprint) => Blueprint.parse({ ...blueprint, sites }));

const formatAdd = (site: string, rest = "") => `/site add demo ${site} ${site}.example.org ${rest}`.trim();
const add = (site: string, rest?: string) => harness.type(formatAdd(site, rest));
const uploaded = { "stored content": { hasRelease: false, hasFiles: true, hasImport: false, databases: [] } };
const fillings = ["wordpress", `php ${zip}`, `static ${zip}`, `laravel ${git}`, `drupal ${git}`];

/** Refused before anybody is asked, and before any node changes. */
async function expectRefusal(site: string, rest: string, code = "site_has_content") {
  const changes = harness.script().changes.length;
  const { runId, asked } = await add(site, rest);
  const failure = await harness.readFailure(runId);
  expect([failure?.code, asked, harness.script().changes.slice(changes)], rest).toEqual([code, [], []]);
  if (code === "site_has_content") expect(failure?.hint).toContain(`/site import demo ${site}`);
}

test("a WordPress is not replaced by whatever is added under its name", async () => {
  expect((await add("blog", "wordpress")).result.ok).toBe(true);
  for (const rest of ["", ...fillings]) await expectRefusal("blog", rest);
});

test.each([
  ["uploads", uploaded],
  ["a release", { "stored content": { hasRelease: true, hasFiles: false, hasImport: false, databases: [] } }],
  ["tables", { "filled databases": ["site_first"] }],
  ["tables in a further database", { "filled databases": ["site_first_archive"] }],
])("a site that has only %s is refused", async (_content, facts) => {
  harness.script().facts = facts;
  for (const rest of fillings) await expectRefusal("first", rest);
});

test("a site with a repository takes no other content, with a release or without", async () => {
  for (const rest of ["", "wordpress", `php ${zip}`, "php https://git.example.org/other.git", `laravel ${git}`])
    await expect(harness.start(formatAdd("shop", rest)), rest).rejects.toMatchObject({
      code: "site_has_content",
      hint: expect.stringContaining("/site import demo shop"),
    });
  expect((await harness.type("/site deploy demo shop v1")).result.ok).toBe(true);
  await expectRefusal("shop", `php ${git}`);
});

test("a site of nonet.yaml gets no repository in chat, but files while it is empty", async () => {
  await expect(harness.start(formatAdd("fixed", `php ${git}`))).rejects.toMatchObject({ code: "site_described" });
  expect((await add("fixed", `php ${zip}`)).result.ok).toBe(true);
});

test("what a former site has left is served again, but not replaced", async () => {
  harness.script().facts = uploaded;
  for (const rest of fillings) await expectRefusal("former", rest);
  harness.script().facts = { ...uploaded, "filled databases": ["site_former"] };
  const { result, runId } = await add("former");
  expect(await harness.readPlan(runId)).toMatchObject({
    summary: expect.not.stringContaining("files that you upload"),
    warnings: [
      expect.stringContaining("A former site named former left behind files and tables, which former.example.org"),
    ],
  });
  expect(result).toMatchObject({ ok: true, verdict: "demo serves former.example.org with the files that former has" });
  expect((await harness.type("/site remove demo former")).result.ok).toBe(true);
});

test("an approval of an empty site does not hold for what turns up under its name", async () => {
  const runId = await harness.start(formatAdd("heir", "static"));
  await harness.waitForQuestion(runId);
  expect((await harness.readPlan(runId))?.warnings).toBeUndefined();
  harness.script().facts = uploaded;
  const { asked } = await harness.finishRun(runId);
  expect(asked.map((card) => JSON.stringify(card).includes("A former site named heir"))).toEqual([false, true]);
});

test("an empty site from chat gets the repository that the plan names", async () => {
  await add("app");
  expect((await add("app", `php ${git}`)).result).toMatchObject({ ok: true, data: { release: expect.any(String) } });
});

test("files that arrive while the approval waits stop the run", async () => {
  const runId = await harness.start(formatAdd("first", "wordpress"));
  await harness.waitForQuestion(runId);
  harness.script().facts = uploaded;
  await harness.finishRun(runId);
  expect([(await harness.readFailure(runId))?.code, harness.script().changes]).toEqual(["site_has_content", []]);
});

test("files that arrive during the run stay live", async () => {
  harness.script().afterChange = async () => void (harness.script().facts = uploaded);
  const { runId } = await add("late", "wordpress");
  expect((await harness.readFailure(runId))?.code).toBe("site_has_content");
  harness.resetScript();
  // It would be refused if WordPress had gone live.
  expect((await add("late", "wordpress")).result.ok).toBe(true);
});

test("a site that got files is not called empty when the download fails", async () => {
  const failed = { "site look": { state: "failed", why: "Could not resolve host: wordpress.org." } };
  harness.script().afterChange = async () => void (harness.script().facts = { ...uploaded, ...failed });
  const { result } = await add("busy", "wordpress");
  expect(result.ok).toBe(false);
  expect(result.verdict).not.toContain("empty");
});

test.each([
  ["half", "wordpress", { "filled databases": ["site_half_nonet_20270104120000"] }],
  ["code", `laravel ${git}`, { ...uploaded, "filled databases": ["site_code"] }],
])("%s, whose first %s failed halfway, is added again over what that left", async (site, rest, left) => {
  harness.script().afterChange = () => Promise.reject(new OpsError({ code: "action_failed", message: "It broke." }));
  expect((await add(site, rest)).result.ok).toBe(false);
  harness.resetScript().facts = left;
  expect((await add(site, rest)).result.ok).toBe(true);
});

test("an empty site is not filled while no database or no web server answers", async () => {
  harness.script().facts = { interfaces: [] };
  await expectRefusal("first", "wordpress", "content_unknown");
  await expectRefusal("unseen", "", "content_unknown");
  harness.resetScript();
  for (const web of await harness.webs()) await harness.powerOff(web);
  await expectRefusal("first", "wordpress", "content_unknown");
});
