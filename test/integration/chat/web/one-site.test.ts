// @module-tag full
import { afterAll, beforeAll, expect, test } from "vitest";
import { webCaller } from "#core/command/caller.ts";
import { examplesOf } from "#core/command/examples.ts";
import type { ActionResult, PageState } from "#core/command/web-protocol.ts";
import { isFinished } from "#core/run/run-events.ts";
import { openAgencyHarness, type AgencyHarness } from "#test/harness/web/agency.ts";
import { Visitor } from "#test/harness/web/client.ts";
import { plainText } from "#core/util/text.ts";

/** The names, domains and people of the other sites, and the reason of a lock. */
const foreign = /.{0,120}(zebra|stripes|quokka|island|erin\b|new disk).{0,120}/gi;
const findForeign = (sent: unknown): string[] => JSON.stringify(sent).match(foreign) ?? [];
const ofShop = "cluster=demo&site=shop";

let agency: AgencyHarness;
let foreignRun: string;
beforeAll(async () => {
  agency = await openAgencyHarness();
  // Its failure leaves a notice.
  agency.faults.changes.set("web1", { code: "action_failed", message: "The pool of zebra did not start." });
  foreignRun = (await agency.finish(await agency.start("/site deploy demo zebra"))).id;
  agency.faults.changes.clear();
  await agency.finish(await agency.start("/site pause demo quokka 2h moving"));
}, 120_000);
afterAll(() => agency.close());

async function signIn(person: string): Promise<Visitor> {
  const visitor = new Visitor(agency.url);
  await visitor.signIn(await agency.linkFor(person));
  return visitor;
}

const readState = (visitor: Visitor, query = ""): Promise<PageState> => visitor.until(() => true, query);
const listButtons = async (visitor: Visitor, query = ofShop) =>
  (await readState(visitor, query)).sitePage?.actions.map(({ label }) => label);

function runIdOf(result: ActionResult): string {
  if (result?.kind !== "run") throw new Error(`no run: ${JSON.stringify(result)}`);
  return result.runId;
}

async function pressSiteButton(visitor: Visitor, command: string, filled = {}): Promise<string> {
  const values = { cluster: "demo", site: "shop", ...filled };
  return runIdOf(JSON.parse((await visitor.post("/api/submit-form", { command, values })).text));
}

async function readHome(user: string): Promise<string> {
  const person = agency.slack.as(user);
  const before = person.home?.hash;
  await person.opensHome();
  await agency.slack.until(() => person.home !== null && person.home.hash !== before);
  return JSON.stringify(person.home?.view);
}

test("an admin sees what the other tests search for", async () => {
  const alice = await signIn("alice");
  const state = await readState(alice);
  expect(state.sites.map(({ site }) => site)).toEqual(["shop", "zebra", "quokka"]);
  expect(findForeign(state.notices)).not.toEqual([]);
  expect(findForeign(state.ended)).not.toEqual([]);
  expect(findForeign(await readHome("U0ALICE"))).not.toEqual([]);
  // It is paused, and has no repository.
  expect(await listButtons(alice, "cluster=demo&site=quokka")).toEqual(["Resume", "Read logs"]);
  expect(await listButtons(alice, "cluster=demo&site=zebra")).toEqual([
    "Deploy",
    "Roll back",
    "Open to visitors",
    "Read logs",
  ]);
});

test.for([
  ["bob", ["Deploy", "Roll back", "Pause", "Read logs"]],
  ["carol", []],
  ["dave", ["Deploy", "Roll back", "Pause", "Read logs"]],
] as const)("%s sees shop with its runs, and nothing of other sites or of nodes", async ([person, buttons]) => {
  const visitor = await signIn(person);
  const state = await readState(visitor, ofShop);
  expect(state).toMatchObject({ clusters: [], notices: [], locks: [], mayReadAudit: false, sites: [{ site: "shop" }] });
  expect(state.ended.map(({ card }) => card.title)).toContainEqual(expect.stringContaining("/site deploy demo shop"));
  expect(state.sitePage?.actions.map(({ label }) => label)).toEqual(buttons);
  expect(state.sitePage?.mayConfigure).toBe(buttons.length > 0);

  const sent: unknown[] = [state, await readState(visitor, `run=${foreignRun}&cluster=demo&site=zebra`)];
  const paths = [
    "audit",
    "audit?verify",
    "audit/records",
    "sites/demo/zebra",
    "clusters/demo/1/picture.svg",
    `runs/${foreignRun}/picture.svg`,
  ];
  for (const path of paths) {
    const { status, text } = await visitor.get(`/api/${path}`);
    expect([path, status]).toEqual([path, expect.toBeOneOf([403, 404])]);
    sent.push(text);
  }
  for (const { name } of agency.bot.api.commandsFor(webCaller("alice")))
    for (const line of [`/${name} `, `/${name} demo `]) sent.push((await visitor.post("/api/complete", { line })).text);
  const runs = ["show", "details", "cancel", "retry", "resume"].flatMap((verb) =>
    [foreignRun.slice(0, 8), "demo", "all", "1", "2"].map((id) => `/runs ${verb} ${id}`),
  );
  const mistakes = [
    "/site status",
    "/site status demo",
    "/site status demo zebr",
    "/site status zebr",
    "/site status dmeo qokka",
  ];
  const others = [
    "/status zebr",
    "/zebr",
    "/deploy zbra",
    "/site logs",
    "/site deploy demo shop2",
    "/cluster build",
    "/runs list",
    "/notices list",
  ];
  for (const text of [...runs, ...mistakes, ...others]) sent.push((await visitor.post("/api/submit", { text })).text);
  expect(findForeign(sent)).toEqual([]);
  expect(JSON.stringify(sent)).not.toMatch(/\b(lb|db|nfs|admin)\d\b/);

  const ask = async (site: string) => (await visitor.post("/api/submit", { text: `/site status demo ${site}` })).text;
  expect(await ask("zebra")).toBe(await ask("nowhere"));
});

test("a customer follows and approves a deploy, which does not say why the cluster is locked", async () => {
  const bob = await signIn("bob");
  const alice = webCaller("alice");
  await agency.bot.api.submit("/lock demo new disk for zebra", alice);
  const runId = await pressSiteButton(bob, "site deploy");
  const locked = await bob.until(
    ({ run }) => plainText(run?.card.verdict ?? "").includes("in the queue"),
    `run=${runId}`,
  );
  expect(locked.run?.card.verdict).toContain("until an operator unlocks the cluster");
  expect(findForeign([locked, await readHome("U0BOB")])).toEqual([]);
  await agency.bot.api.submit("/unlock demo", alice);

  const asked = await bob.until(({ sitePage }) => sitePage?.runs[0]?.card.question != null, ofShop);
  const approve = asked.sitePage?.runs[0]?.card.actions.find(({ label }) => label === "Approve");
  expect((await bob.post("/api/press", { id: approve?.id, on: runId, filled: {} })).status).toBe(200);
  expect((await agency.until(runId, isFinished)).result?.ok).toBe(true);
});

test("the Home tab pauses a site through a form, the channel gets the plan, and both places then offer to resume", async () => {
  const { slack } = agency;
  const bob = slack.as("U0BOB");
  expect(await readHome("U0CAROL")).not.toContain("site:demo");
  const home = await readHome("U0BOB");
  expect(home).not.toContain("Clusters");
  expect(findForeign(home)).toEqual([]);
  if (bob.home === null) throw new Error("there is no home tab");
  const beforePause = { ...bob.home };
  await bob.clicks(beforePause, "Pause");
  await slack.until(() => bob.modal !== null);
  if (bob.modal === null) throw new Error("there is no form");
  expect((await bob.submits(bob.modal, { duration: "soon", reason: "Stocktaking" })).trouble).toMatch(/^duration: /);
  await bob.submits(bob.modal, { duration: "2h", reason: "Stocktaking" });
  await slack.until(() => JSON.stringify(bob.modal).includes("/archives/C0OPS/"));
  await slack.until(() => agency.slackCard("Stocktaking") !== undefined);

  const [pause] = (await agency.bot.api.getOverview(webCaller("bob"))).runs;
  expect(pause).toMatchObject({ actor: "bob", state: "waiting", input: { site: "shop", duration: "2h" } });
  await agency.finish(pause?.id ?? "");
  const visitor = await signIn("bob");
  expect(await listButtons(visitor)).toEqual(["Deploy", "Roll back", "Resume", "Read logs"]);
  await bob.clicks(beforePause, "Pause");
  await slack.until(() => JSON.stringify(bob.modal).includes("no longer applies to shop"));
  expect(JSON.stringify(bob.home?.view)).toContain("site resume");

  await agency.finish(await pressSiteButton(visitor, "site resume"));
  expect(await listButtons(visitor)).toContain("Pause");
  await readHome("U0BOB");
  await bob.clicks(bob.home, "Read logs");
  await slack.until(() => JSON.stringify(bob.modal).includes("shop has answered no requests"));
  expect(slack.problems).toEqual([]);
});

test("the status of one failing site names no problem of a node", async () => {
  const carol = await signIn("carol");
  agency.faults.unreachable.add("db2");
  agency.faults.facts.set("admin1 site answer", (answer: object) => ({ ...answer, status: 502 }));
  const runId = runIdOf(await carol.submit("/site status demo shop"));
  await agency.until(runId, isFinished);
  agency.faults.unreachable.clear();
  agency.faults.facts.clear();
  const sent = JSON.stringify((await readState(carol, `run=${runId}`)).run);
  expect(sent).toContain("The cluster demo has a problem");
  expect(sent).not.toContain("db2");
});

test("no plan, result or error of a command for shop names another site", { timeout: 120_000 }, async () => {
  const bob = await signIn("bob");
  const examples = agency.bot.api
    .commandsFor(webCaller("bob"))
    .filter(({ name }) => name.startsWith("site "))
    .toSorted((a, b) => Number(a.name === "site remove") - Number(b.name === "site remove"))
    .flatMap((command) => examplesOf(command))
    .map((line) => line.replace(" prod", " demo"));
  const lines = [
    "/site change demo shop domains=+stripes.example.org",
    "/site add demo shop island.example.org",
    ...examples,
  ];
  const sent: unknown[] = [];
  const runIds: string[] = [];
  const collect = async (text: string) => {
    const answer = await bob.post("/api/submit", { text });
    // What bob has typed comes back.
    const hideTyped = (value: unknown) =>
      JSON.stringify(value).replaceAll(/(stripes|island)\.example/g, (domain) =>
        text.includes(domain) ? "typed" : domain,
      );
    sent.push(hideTyped(answer.text));
    const result: ActionResult = JSON.parse(answer.text);
    if (result?.kind !== "run") return;
    runIds.push(result.runId);
    await agency.until(result.runId, (run) => isFinished(run) || run.state === "waiting");
    sent.push(hideTyped(await agency.bot.api.getRun(result.runId, webCaller("bob"))));
    await agency.finish(result.runId);
    sent.push(hideTyped(await agency.bot.api.getRun(result.runId, webCaller("bob"))));
  };
  for (const line of lines) await collect(line);
  // The site is gone now.
  for (const id of runIds.slice(0, 4)) await collect(`/runs retry ${id}`);
  expect(runIds.length).toBeGreaterThan(10);
  expect(findForeign(sent)).toEqual([]);
});
