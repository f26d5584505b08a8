// @module-tag ci
import { expect, test } from "vitest";
import { Blueprint } from "#core/cluster/cluster.ts";
import { builtStage } from "#test/integration/main/cluster-harness.ts";

const sites = [
  { name: "shop", domains: ["shop.example.org"] },
  { name: "fixed", domains: ["fixed.example.org"], editable: false },
];
const harness = await builtStage(null, (blueprint) => Blueprint.parse({ ...blueprint, sites }));

const rule = { file: "a/.htaccess", line: 7, text: "Header set X-A\n<b>" };
const unfollowed = { "unfollowed lines": { count: 9, lines: [rule] } };

/** The server in the blueprint, once it is certain that the nodes agree with it. */
async function readServer(name = "shop") {
  Object.assign(harness.script(), { facts: {}, factsByNode: {} });
  expect((await harness.type("/cluster plan demo")).result.verdict).toContain("No changes");
  return (await harness.clusters().blueprint("demo"))?.sites.find((site) => site.name === name)?.server;
}

/** Has the page of shop answer with this status on a web server once that has got Apache. */
function answerWithApache(web: string, status: number): void {
  const script = harness.script();
  script.factsByNode = {
    [web]: {
      get "site answer"() {
        const isChanged = script.changes.some((change) => change === `${web} /etc/nginx/sites/shop.direct.conf`);
        return { status: isChanged ? status : 200, complaint: null };
      },
    },
  };
}

test("the status names the lines that nginx does not follow, and offers Apache where a command can give it", async () => {
  harness.script().facts = unfollowed;
  const { result } = await harness.type("/site status demo");
  expect(result.text).toContain(
    "Web server of shop: nginx, which does not follow 9 lines of .htaccess:\n  a/.htaccess, line 7: “Header set X-A <b>”\n  and 8 more",
  );
  expect(result.text).toContain("set “server: apache” for fixed in nonet.yaml");
  expect(result.next?.map(({ command }) => command)).toEqual(["/site change demo shop server=apache"]);
  expect([result.ok, harness.script().changes]).toEqual([true, []]);
});

test("a site gets Apache, and nginx again", async () => {
  harness.script().facts = unfollowed;
  const { runId, result } = await harness.type("/site change demo shop server=apache");
  const plan = await harness.readPlan(runId);
  expect(plan).toMatchObject({ risk: "outage", summary: expect.stringContaining("a/.htaccess, line 7") });
  expect([result.ok, await readServer()]).toEqual([true, "apache"]);
  expect((await harness.type("/site status demo shop")).result.text).toContain("Web server of shop: Apache");

  expect((await harness.type("/site change demo shop server=default")).result.ok).toBe(true);
  expect(await readServer()).toBeUndefined();
});

test("a line that Apache refuses is named, and the site keeps nginx", async () => {
  harness.script().facts = { "site task": { ok: false, output: ".htaccess:3: SecFilterEngine Off (unknown)" } };
  const { runId } = await harness.type("/site change demo shop server=apache");
  expect((await harness.readFailure(runId))?.message).toContain(".htaccess:3: SecFilterEngine Off");
  expect(harness.script().changes.join()).not.toContain("nginx");
  expect(await readServer()).toBeUndefined();
});

test.each([
  ["web1", 404],
  ["web2", 404],
  ["web2", 500],
])("a change is taken back everywhere if %s answers %i with Apache", async (web, status) => {
  harness.script().skipWaits = true;
  answerWithApache(web, status);
  const { runId } = await harness.type("/site change demo shop server=apache check=/up");
  expect((await harness.readFailure(runId))?.state).toContain("shop is back on nginx, with its former options.");
  expect(await readServer()).toBeUndefined();
});

test("a site that nonet.yaml locks is changed only there", async () => {
  expect(await harness.refuse("/site change demo fixed server=apache")).toContain(
    "has “editable: false” in nonet.yaml",
  );
  const refused = await harness.type("/site import demo fixed old.zip server=apache");
  expect((await harness.readFailure(refused.runId))?.code).toBe("bad_site");

  const { runId } = await harness.type("/site import demo fixed htaccess.zip");
  expect((await harness.readPlan(runId))?.warnings).toEqual([expect.stringMatching(/line 2: .* in nonet\.yaml/)]);
  expect(await readServer("fixed")).toBeUndefined();
});

test("an import without such lines leaves the server alone", async () => {
  const { runId } = await harness.type("/site import demo shop old.zip");
  expect(JSON.stringify(await harness.readPlan(runId))).not.toContain("Apache");
  expect(await readServer()).toBeUndefined();
});

test("an import chooses Apache, says why, and its undo returns to nginx", async () => {
  const { runId, result } = await harness.type("/site import demo shop htaccess.zip");
  expect(await harness.readPlan(runId)).toMatchObject({
    summary: expect.stringContaining(
      "shop will use Apache, because nginx does not follow 1 line of .htaccess (.htaccess, line 2: “RewriteRule ^product/",
    ),
  });
  expect([result.ok, await readServer()]).toEqual([true, "apache"]);

  const undone = await harness.type(result.next?.find(({ label }) => label === "Undo")?.command ?? "");
  expect([undone.result.ok, await readServer()]).toEqual([true, undefined]);
  expect(undone.result.next?.at(-1)?.command).toMatch(/ server=apache$/);
});

test("an import that fails returns to nginx", async () => {
  const script = harness.script();
  script.facts = {
    get "site task"() {
      return { ok: !script.changes.some((change) => change.endsWith("-prepare")), output: "The dump is damaged." };
    },
  };
  const { result } = await harness.type("/site import demo shop htaccess.zip");
  expect(result).toMatchObject({
    ok: false,
    text: expect.stringContaining("shop is back on nginx, with its former options"),
  });
  expect(await readServer()).toBeUndefined();
});

test("an import that is cancelled returns to nginx", async () => {
  const runId = await harness.start("/site import demo shop htaccess.zip");
  harness.script().afterChange = async (_target, changed) => {
    if (changed.some((key) => key.endsWith("-prepare"))) await harness.cancel(runId);
  };
  expect((await harness.finishRun(runId)).result.ok).toBe(false);
  expect(await readServer()).toBeUndefined();
});

test("a preview says that the live site has Apache too, and how to end that", async () => {
  const { runId, result } = await harness.type("/site import demo shop htaccess.zip preview");
  expect((await harness.readPlan(runId))?.summary).toMatch(/^The live site switches to Apache first and stays on it/);
  expect(result.verdict).toContain("the live site keeps its content, and is served by Apache");
  expect(result.text).toContain("/site change demo shop server=default");
  expect(await readServer()).toBe("apache");
});

test("a site that is set to nginx keeps it, with a warning", async () => {
  await harness.type("/site change demo shop server=nginx");
  const { runId } = await harness.type("/site import demo shop htaccess.zip");
  expect((await harness.readPlan(runId))?.warnings).toEqual([expect.stringMatching(/line 2: .* server=apache\.$/)]);
  expect(await readServer()).toBe("nginx");
});

test.each([
  ["wiki", "htaccess.zip", "apache"],
  ["news", "plain.zip", undefined],
])("%s, added with %s, gets the server %s", async (name, archive, server) => {
  const { runId, result } = await harness.type(
    `/site add demo ${name} ${name}.example.org php https://a.example/${archive}`,
  );
  expect((await harness.readPlan(runId))?.summary).toContain("The site uses Apache only if");
  expect(result.text?.includes(".htaccess, line 2")).toBe(server === "apache");
  expect([result.ok, await readServer(name)]).toEqual([true, server]);
});
