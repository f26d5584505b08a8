// @module-tag ci
import { afterAll, beforeEach, expect, test } from "vitest";
import { Blueprint } from "#core/cluster/cluster.ts";
import { activeFlags, flagNames } from "#features/hosting/traffic/ops/flag-files.ts";
import { openClusterHarness } from "#test/integration/main/cluster-harness.ts";

const git = "https://git.example.org/shop.git";
const sites = [
  { name: "first", domains: ["first.example.org"], editable: true },
  { name: "drupal", domains: ["drupal.example.org"], app: "drupal", source: { git } },
  { name: "docs", domains: ["docs.example.org"], app: "static" },
];
const harness = await openClusterHarness(null, (blueprint) => Blueprint.parse({ ...blueprint, sites }));
afterAll(() => harness.remove());
beforeEach(() => void harness.resetScript());
await harness.type("/cluster build demo");

async function succeed(command: string) {
  const { result, runId } = await harness.type(command);
  expect(result, command).toMatchObject({ ok: true });
  return { ...result, plan: await harness.readPlan(runId) };
}

async function listFlags(lb: string, site: string): Promise<string[]> {
  const [flags] = await (await harness.node(lb)).read([activeFlags], { signal: new AbortController().signal });
  return Object.keys(flags).filter((name) => name.split(".")[1] === site);
}

/** What both balancers do with strangers. */
async function readGate(site: string): Promise<string> {
  const found = await Promise.all(["lb1", "lb2"].map((lb) => listFlags(lb, site)));
  return [...new Set(found.map((flags) => (flags.includes(flagNames.closed(site)) ? "closed" : "open")))].join(" and ");
}

const findLink = (text = "") => /https:\S+\/\.nonet\/pass\/([0-9a-f]{32})/.exec(text) ?? [];
const askLink = async (site: string) => findLink((await harness.ask(`/site link demo ${site}`)).result.text)[0];
const undoOf = ({ next }: Awaited<ReturnType<typeof succeed>>) =>
  next?.find(({ label }) => label === "Undo")?.command ?? "";

/** Checks that both balancers close a site before anything of it goes live. */
function expectClosedFirst(site: string): void {
  const { changes } = harness.script();
  const closings = changes.flatMap((change, at) => (change.endsWith(flagNames.closed(site)) ? at : []));
  // The switch makes the newest version, which keeps what it replaces.
  const ofSwitch = changes
    .filter((change) => new RegExp(String.raw`^web1 ${site} \d{14}$`).test(change))
    .toSorted()
    .at(-1);
  expect(new Set(closings.map((at) => changes[at])).size).toBe(2);
  expect(Math.max(...closings)).toBeLessThan(changes.indexOf(ofSwitch ?? ""));
}

test("the sites of a new cluster are closed, unless they are static, and status says so without an alarm", async () => {
  expect(await Promise.all(sites.map(({ name }) => readGate(name)))).toEqual(["closed", "closed", "open"]);
  // A site that was never deployed is open after an update of Nonet.
  await succeed("/site resume demo drupal");
  const deployed = await succeed("/site deploy demo drupal");
  expect([await readGate("drupal"), deployed.plan?.summary]).toEqual([
    "closed",
    expect.stringContaining("Closes drupal"),
  ]);
  expect(deployed.next?.map(({ command }) => command)).toContain("/site link demo drupal");
  expect(findLink(JSON.stringify(deployed))).toEqual([]);

  const key = findLink(await askLink("drupal"))[1] ?? "";
  harness.script().facts = { "site answer": { status: 500, complaint: null } };
  const ofSite = await succeed("/site status demo drupal");
  harness.resetScript();
  const ofCluster = await succeed("/cluster status demo");
  expect(ofCluster.data).toMatchObject({ sites: [{ state: "closed" }, { state: "closed" }, { state: "up" }] });
  for (const status of [ofSite, ofCluster]) {
    expect(`${status.verdict} ${status.text}`).toMatch(/drupal is closed|Closed to visitors.*drupal/);
    expect(status.next?.map(({ command }) => command)).toContain("/site resume demo drupal");
    expect(JSON.stringify(status)).not.toContain(key);
  }
  expect((await harness.ask("/cluster export demo")).result.text).not.toContain("closed");
});

test("a new WordPress is closed before it goes live, until its button is pressed", async () => {
  const { plan, text, next = [], data } = await succeed("/site add demo blog blog.example.org wordpress");
  expectClosedFirst("blog");
  const [privateLink, key = ""] = findLink(text);
  expect(data).toMatchObject({ isClosed: true, privateLink });
  expect(await askLink("blog")).toBe(privateLink);
  expect(plan?.summary).toContain("it can be reached only through its private link");
  expect(JSON.stringify(plan)).not.toContain(key);

  const opened = await succeed(next.find(({ label }) => label === "Open blog to everybody")?.command ?? "");
  expect(opened.plan?.impact).toContain("any visitor can become its administrator");
  expect([await readGate("blog"), await askLink("blog")]).toEqual(["open", undefined]);
  expect((await succeed("/cluster plan demo")).verdict).toContain("No changes");
});

test.each([
  ["code", `wordpress ${git}`, "closed"],
  ["packed", "php https://example.org/installer.zip", "closed"],
  ["moved", "php https://example.org/old.zip", "open"],
  ["pages", `static ${git}`, "open"],
])("/site add of %s, as %s, leaves it %s", async (site, options, gate) => {
  const { text } = await succeed(`/site add demo ${site} ${site}.example.org ${options}`);
  expect([await readGate(site), findLink(text).length > 0]).toEqual([gate, gate === "closed"]);
});

test("a site stays closed through a retry, a pause, a test copy, a build and a new balancer", async () => {
  harness.script().facts = { "site look": { state: "failed", why: "Could not resolve host: wordpress.org." } };
  const empty = await succeed("/site add demo later later.example.org wordpress");
  harness.resetScript();
  const retried = await succeed(empty.next?.[0]?.command ?? "");
  expect(findLink(retried.text)[0]).toBe(await askLink("later"));

  const paused = await succeed("/site pause demo later 5m installing");
  expect(JSON.stringify(paused)).not.toMatch(/site resume|\/pass\//);
  const copy = await succeed("/site copy demo later");
  expect(copy.text).toContain("first open its private link");
  await succeed(copy.next?.find(({ label }) => label === "Go live")?.command ?? "");
  for (const command of ["/cluster build demo", "/node replace demo lb2", "/failover lb demo"]) await succeed(command);
  expect(await readGate("later")).toBe("closed");
});

test("new secrets replace the private link, also on the balancers", async () => {
  const before = await askLink("later");
  await succeed("/cluster rekey demo");
  expect(await askLink("later")).not.toBe(before);
  expect((await succeed("/cluster plan demo")).verdict).toContain("No changes");
});

test("a database opens a site when it goes live, and the undo closes it first", async () => {
  await succeed("/site add demo first first.example.org wordpress");
  const preview = await succeed("/site import demo first old.zip preview");
  expect([await readGate("first"), findLink(preview.text)[0]]).toEqual(["closed", await askLink("first")]);
  const live = await succeed(preview.next?.[0]?.command ?? "");
  expect(live.plan?.summary).toContain("Opens first to all visitors");
  expect(await readGate("first")).toBe("open");

  harness.resetScript();
  const undone = await succeed(undoOf(live));
  expect(undone.plan?.summary).toContain("Closes first");
  expectClosedFirst("first");
  expect(await readGate("first")).toBe("closed");
});

test.each([
  ["one", "/site add demo one one.example.org wordpress"],
  ["two", "/site import demo two installer.zip"],
])("the empty site %s, which is open as after an update, is closed by %s", async (site, command) => {
  await succeed(`/site add demo ${site} ${site}.example.org`);
  await succeed(`/site resume demo ${site}`);
  harness.resetScript();
  await succeed(command);
  expectClosedFirst(site);

  // An application without a database is not closed again by each update of its files.
  await succeed(`/site resume demo ${site}`);
  await succeed(`/site import demo ${site} installer.zip`);
  expect(await readGate(site)).toBe("open");
});

test("a removed site leaves no pause, no link and no opening for the next of its name", async () => {
  const add = "/site add demo again again.example.org";
  const [link] = findLink((await succeed(add)).text);
  await succeed("/site pause demo again 1h moving");
  await succeed("/site remove demo again");
  expect(await listFlags("lb1", "again")).toEqual([]);
  expect(findLink((await succeed(add)).text)[0]).not.toBe(link);

  await succeed("/site resume demo again");
  await succeed("/site remove demo again");
  await succeed(add);
  expect(await readGate("again")).toBe("closed");
});

test("no installer goes live while a balancer cannot close it, and one that was out closes a new site when it is back", async () => {
  await succeed("/site resume demo again");
  await succeed("/node drain demo lb1 repairs");
  await harness.powerOff("lb1");
  const refused = await harness.type("/site import demo again installer.zip");
  expect(await harness.readFailure(refused.runId)).toMatchObject({ code: "cannot_close", node: "lb1" });

  await succeed("/site add demo meanwhile meanwhile.example.org wordpress");
  await succeed("/node rejoin demo lb1");
  expect(await readGate("meanwhile")).toBe("closed");
});

test("a build closes the sites that it adds, and all sites of a destroyed cluster", async () => {
  await harness.close();
  await harness.reopen((blueprint) =>
    Blueprint.parse({ ...blueprint, sites: [...sites, { name: "added", domains: ["added.example.org"] }] }),
  );
  expect((await succeed("/cluster build demo")).plan?.summary).toContain("Keeps added closed to visitors");
  expect(await Promise.all(["added", "moved"].map(readGate))).toEqual(["closed", "open"]);

  await succeed("/cluster destroy demo");
  await succeed("/cluster build demo empty");
  expect(await Promise.all(["moved", "docs"].map(readGate))).toEqual(["closed", "open"]);
});
