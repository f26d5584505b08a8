// @module-tag ci
import { beforeEach, expect, test } from "vitest";
import { computeStride } from "#test/harness/test-run/rounds.ts";
import { Blueprint } from "#core/cluster/cluster.ts";
import { builtStage, titles } from "#test/integration/main/cluster-harness.ts";

const describeSite = (name: string, more: object) => ({
  name,
  domains: [`${name}.example.org`],
  source: { git: `git@git.example.org:${name}.git` },
  ...more,
});
const sites = [
  describeSite("shop", { migrate: [["php", "migrate.php"]] }),
  describeSite("plain", { editable: true, server: "nginx" }),
  describeSite("fixed", { editable: false }),
];
const harness = await builtStage(null, (blueprint) => Blueprint.parse({ ...blueprint, sites }));
await harness.type("/site deploy demo shop v1");

const line = ".htaccess, line 2: “RewriteRule ^product/";
const rules = {
  "unfollowed in release": { count: 1, lines: [{ file: ".htaccess", line: 2, text: "Header set A b" }] },
};

const findSite = async (name: string) =>
  (await harness.clusters().blueprint("demo"))?.sites.find((site) => site.name === name);

/** The server in the blueprint, once it is certain that the nodes agree with it. */
async function readServer(name = "shop") {
  harness.resetScript();
  expect((await harness.type("/cluster plan demo")).result.verdict).toContain("No changes");
  return (await findSite(name))?.server;
}

beforeEach(async () => {
  if ((await findSite("shop"))?.server !== undefined) await harness.type("/site change demo shop server=default");
  harness.resetScript();
  // A release is named after its second, and simulated nodes remember the names of deleted ones.
  harness.passTime(1000);
});

test("a release that nginx can serve asks nothing", async () => {
  const { asked, result } = await harness.type("/site deploy demo shop v2");
  expect([asked.length, result.ok, result.text?.includes("Apache")]).toEqual([1, true, false]);
  expect((await findSite("shop"))?.server).toBeUndefined();
});

test("a release that needs Apache gets it after a question, before its code runs", async () => {
  const done = await harness.type("/site deploy demo shop htaccess");
  expect(done.asked[1]).toMatchObject({
    text: expect.stringContaining(line),
    question: { text: expect.stringContaining("Switch shop to Apache") },
  });
  expect(await harness.readRisk(done.runId)).toBe("outage");
  expect(done.result).toMatchObject({ ok: true, text: expect.stringContaining("shop now uses Apache") });
  const order = ["Check the .htaccess files", "Test shop with Apache on web2", "Run php migrate.php"];
  expect([...new Set(titles(done))].filter((title) => order.includes(title))).toEqual(order);
  expect([harness.script().failed, await readServer()]).toEqual([[], "apache"]);

  expect((await harness.type("/site deploy demo shop htaccess")).asked).toHaveLength(1);
});

test("without a yes, nothing is deployed and no node is set up", async () => {
  const done = await harness.type("/site deploy demo shop htaccess", ["yes", "no"]);
  expect(done.result).toMatchObject({
    ok: false,
    text: expect.stringContaining(line),
    next: [
      { command: expect.stringMatching(/^\/site deploy demo shop ref=htaccess commit=\w{40}$/) },
      { command: "/site change demo shop server=nginx" },
    ],
  });
  // The release is built, unpacked and deleted.
  expect(harness.script().changes).toEqual(Array(3).fill(expect.stringMatching(/^web1 shop [\d-]+$/)));
});

test.each(["broken", "broken-outside"])("a deploy of %s returns the site to nginx", async (ref) => {
  Object.assign(harness.script(), { facts: rules, skipWaits: true });
  const done = await harness.type(`/site deploy demo shop ${ref}`);
  expect(done.result).toMatchObject({ ok: false, text: expect.stringContaining("shop is back on nginx") });
  expect(titles(done)).toEqual(
    expect.arrayContaining(["Test shop with Apache on web2", "Delete the release that failed"]),
  );
  expect(await readServer()).toBeUndefined();
});

test("a line of the release that Apache refuses is named before the live site changes", async () => {
  harness.script().facts = { "site task": { ok: false, output: "public/.htaccess:3: SecFilterEngine Off (unknown)" } };
  const { runId } = await harness.type("/site deploy demo shop htaccess");
  expect(await harness.readFailure(runId)).toMatchObject({
    message: expect.stringContaining("SecFilterEngine"),
    hint: expect.stringContaining("Correct or delete these lines"),
  });
  expect(harness.script().changes.join()).not.toContain("nginx");
});

test("a live release that fails with Apache is named, with the way around it", async () => {
  const script = Object.assign(harness.script(), { skipWaits: true });
  script.facts = {
    get "site answer"() {
      return {
        status: script.changes.some((change) => /^web1 .*\.deployed\.conf$/.test(change)) ? 404 : 200,
        complaint: null,
      };
    },
  };
  const { runId } = await harness.type("/site deploy demo shop htaccess");
  expect((await harness.readFailure(runId))?.hint).toMatch(/server=nginx, deploy, .*server=apache/);
  expect(await readServer()).toBeUndefined();
});

test.each([
  ["plain", "run /site change demo plain server=apache", "nginx"],
  ["fixed", "set “server: apache” for fixed in nonet.yaml", undefined],
])("%s keeps nginx, and the result names the lines and the way to Apache", async (name, way, server) => {
  const { asked, result } = await harness.type(`/site deploy demo ${name} htaccess`);
  expect([asked.length, result.ok, (await findSite(name))?.server]).toEqual([1, true, server]);
  expect(result.text).toContain(line);
  expect(result.text).toContain(way);
});

test("a site that is added with such a repository gets Apache", async () => {
  const added = await harness.type("/site add demo wiki wiki.example.org php https://git.example.org/htaccess.git");
  expect([added.asked.length, await harness.readRisk(added.runId)]).toEqual([2, "reversible"]);
  expect([added.result.ok, await readServer("wiki")]).toEqual([true, "apache"]);
});

test("a scheduled deploy asks nobody, and its plan warns of that", async () => {
  harness.script().facts = { "unfollowed lines": rules["unfollowed in release"] };
  const runId = await harness.schedule("/site deploy demo shop htaccess in 2h");
  expect((await harness.readPlan(runId))?.warnings).toEqual([expect.stringContaining("it will not be deployed")]);
  await harness.close();
  harness.passTime(2 * 3600_000);
  await harness.reopen();
  // It starts only once monitoring has found the cluster healthy.
  await harness.listen();
  const { asked, result } = await harness.finishRun(runId);
  await harness.close();
  await harness.reopen();
  expect([asked, result.verdict]).toEqual([[], expect.stringContaining("needs Apache, which nobody has approved")]);
  expect((await findSite("shop"))?.server).toBeUndefined();
});

const stride = computeStride(3);

/** Kills the bot whenever it has made `stride` more changes, until the run has ended. */
async function runWithCrashes(command: string) {
  const runId = await harness.start(command);
  for (let crashes = 0; ; crashes += 1) {
    const crashed = Promise.withResolvers<null>();
    let changes = 0;
    harness.script().afterChange = () => {
      changes += 1;
      if (changes < stride) return Promise.resolve();
      crashed.resolve(null);
      return new Promise(() => undefined);
    };
    const done = await Promise.race([crashed.promise, harness.finishRun(runId)]);
    if (done !== null) return { ...done, crashes };
    await harness.close();
    await harness.reopen();
  }
}

test.each([
  ["/site deploy demo shop v3", "shop", true, "apache"],
  ["/site deploy demo shop broken", "shop", false, undefined],
  ["/site add demo news news.example.org php https://git.example.org/news.git", "news", true, "apache"],
])("%s goes on after each crash", { tags: "full", timeout: 900_000 }, async (command, site, ok, server) => {
  Object.assign(harness.script(), { facts: rules, skipWaits: true });
  const { runId, result, crashes } = await runWithCrashes(command);
  expect([result.ok, (await harness.readFailure(runId))?.message]).toEqual([ok, undefined]);
  expect(crashes * stride).toBeGreaterThan(10);
  expect(await readServer(site)).toBe(server);
});
