// @module-tag ci
import { afterAll, beforeAll, expect, it } from "vitest";
import { consoleCaller } from "#core/command/caller.ts";
import type { ActionResult, AuditRows, RunSummary, PageState, Problem } from "#core/command/web-protocol.ts";
import { openWebHarness, type WebHarness } from "#test/harness/web/harness.ts";
import { Visitor, type Answer } from "#test/harness/web/client.ts";
import { plainText } from "#core/util/text.ts";

let harness: WebHarness;
beforeAll(async () => {
  harness = await openWebHarness();
});
afterAll(() => harness.close());

async function signedIn(slackId: string): Promise<Visitor> {
  const visitor = new Visitor(harness.url);
  await visitor.signIn(await harness.linkFor(slackId));
  return visitor;
}

/** Runs a command and waits until it asks for approval. */
async function startAndWait(visitor: Visitor, text: string): Promise<RunSummary> {
  const outcome = await visitor.submit(text);
  const isIt = ({ id, card }: RunSummary) => outcome?.kind === "run" && id === outcome.runId && card.question !== null;
  const run = (await visitor.until(({ runs }) => runs.some(isIt))).runs.find(isIt);
  if (run === undefined) throw new Error("the run asks for no approval");
  return run;
}

function press(visitor: Visitor, { id, card }: RunSummary, label: string, filled: object = {}): Promise<Answer> {
  const action = card.actions.find((each) => each.label === label);
  return visitor.post("/api/press", { id: action?.id ?? "", on: id, filled });
}

const ended = (id: string) => (state: PageState) => state.ended.some((run) => run.id === id);

it("builds a cluster and shows its progress", async () => {
  const alice = await signedIn("U0ALICE");
  const run = await startAndWait(alice, "/cluster build demo");
  expect(run.card.question?.changes).toContain("Create db1, db2: g6-standard-1 in us-ord");
  const working = alice.until(({ runs }) => runs.some(({ card }) => card.checklist.length > 0));
  expect(await press(alice, run, "Approve")).toMatchObject({ status: 200, text: "null" });
  await working;
  const done = await alice.until((state) => state.run?.card.state === "done", `run=${run.id}`);
  expect(done.run?.card).toMatchObject({
    title: "/cluster build demo",
    verdict: expect.stringContaining("all checks passed"),
  });
  const picture = await alice.get(done.run?.picture?.src ?? "");
  expect(picture).toMatchObject({ status: 200, headers: { "content-type": "image/svg+xml" } });
  expect(picture.text).toMatch(/^<svg /);
  expect(await (await signedIn("U0DAVE")).get(done.run?.picture?.src ?? "")).toMatchObject({ status: 403 });
  // The old button is no longer valid.
  expect(await press(alice, run, "Approve")).toMatchObject({ status: 400, text: expect.stringContaining("already") });
});

it("does not count one person's approvals from console and web page twice", { timeout: 120_000 }, async () => {
  const alice = await signedIn("U0ALICE");
  const bob = await signedIn("U0BOB");
  const run = await startAndWait(alice, "/cluster destroy demo");
  expect(await press(alice, run, "Approve", { typed: "dem" })).toMatchObject({ status: 400 });
  expect(await press(alice, run, "Approve", { typed: "demo" })).toMatchObject({ status: 200 });
  const state = await bob.until(({ runs }) =>
    runs.some(({ card }) => plainText(card.question?.text ?? "").includes("alice")),
  );
  const [asking] = state.runs;
  if (asking === undefined) throw new Error("the run asks for no approval");
  expect(await press(alice, asking, "Approve", { typed: "demo" })).toMatchObject({ status: 400 });
  await expect(harness.bot.api.answer(run.id, consoleCaller("alice"), "demo")).rejects.toThrow(
    "You have already approved",
  );
  expect(await press(bob, asking, "Approve")).toMatchObject({ status: 200 });
  expect((await alice.until(ended(run.id))).ended[0]?.card.verdict).toContain("No machine is left");
});

it("shows and allows only what a person's roles permit", async () => {
  const alice = await signedIn("U0ALICE");
  const carol = await signedIn("U0CAROL");
  const dave = await signedIn("U0DAVE");
  const run = await startAndWait(alice, "/cluster build demo");
  expect((await carol.until(() => true)).runs).toHaveLength(1);
  expect(await press(carol, run, "Approve")).toMatchObject({ status: 403, text: expect.stringContaining("carol") });
  expect(await dave.until(() => true)).toMatchObject({ name: "dave", clusters: [], runs: [], ended: [], notices: [] });
  expect(await dave.until(() => true, `run=${run.id}`)).toMatchObject({ run: null, problem: { code: "forbidden" } });
  expect(await press(dave, run, "Reject")).toMatchObject({ status: 403 });
  expect(await dave.post("/api/submit", { text: "/cluster build demo" })).toMatchObject({ status: 403 });
  expect(await dave.get("/api/audit")).toMatchObject({ status: 403 });
  expect(await dave.get("/api/audit/records")).toMatchObject({ status: 403 });
  expect(JSON.parse((await carol.get("/api/audit")).text)).toMatchObject({ ok: true, verified: false });
  expect(await carol.get("/api/audit/records")).toMatchObject({ status: 403, text: expect.stringContaining("admin") });
  expect(JSON.parse((await alice.get("/api/audit/records?actor=carol&kind=call.denied")).text).rows).toMatchObject([
    { actor: "carol", details: expect.stringContaining("command: audit export") },
  ]);
  for (const query of ["until=yesterday", "before=-1", "before=1e99", "actor=%00"])
    expect(await alice.get(`/api/audit/records?${query}`), query).toMatchObject({ status: 400 });
  const verified = { ok: true, verified: true, verdict: expect.stringContaining("unbroken") };
  expect(JSON.parse((await alice.get("/api/audit?verify")).text)).toMatchObject(verified);
  expect(await press(alice, run, "Reject")).toMatchObject({ status: 200 });
  await alice.until(ended(run.id));
});

it("names the fields that a refusal is about, and records which settings were set and which removed", async () => {
  const alice = await signedIn("U0ALICE");
  const readProblem = ({ text }: Answer): Problem => JSON.parse(text).problem ?? JSON.parse(text);
  const submit = async (command: string, values: object) =>
    readProblem(
      await alice.post("/api/submit-form", { command, values: { cluster: "demo", site: "shop", ...values } }),
    );
  const save = (set: string, remove: string[] = []) => alice.post("/api/sites/demo/shop", { set, remove });
  const refusals = [
    [await submit("site pause", { duration: "soon" }), ["duration", "reason"]],
    [await submit("site change", { uploadMb: "lots", phpWorkers: "-1" }), ["uploadMb", "phpWorkers"]],
    [await submit("site change", { cron: "+often php a.php" }), ["cron"]],
    [await submit("site change", { mainDomain: "other.example.org" }), ["mainDomain"]],
    [await submit("site change", { site: "shpo" }), []],
    [readProblem(await save("A=1\nno setting")), ["set"]],
    [readProblem(await save("COMPOSER_AUTH=1")), ["set"]],
    [readProblem(await save(`A=${"x".repeat(30_000)}`)), ["set"]],
  ] as const;
  for (const [{ text, fields }, names] of refusals)
    expect(fields.map(({ name }) => name).toSorted(), text).toEqual(names.toSorted((a, b) => a.localeCompare(b)));

  await save("PAYMENT_KEY=sk_live_0123456789");
  await save("", ["PAYMENT_KEY"]);
  const { rows }: AuditRows = JSON.parse((await alice.get("/api/audit/records?cluster=demo&kind=call")).text);
  expect(rows.slice(0, 2).map(({ details }) => details)).toEqual([
    "command: site settings · cluster: demo · removed: PAYMENT_KEY · site: shop · by: web:alice",
    "command: site settings · cluster: demo · set: PAYMENT_KEY · site: shop · by: web:alice",
  ]);
});

it("ends a session at once when the configuration no longer names the person", async () => {
  const alice = await signedIn("U0ALICE");
  const bob = await signedIn("U0BOB");
  const run = await startAndWait(alice, "/cluster build demo");
  const events: string[] = [];
  const listening = (async () => {
    for await (const { event, data } of bob.live()) events.push(event === "over" ? `over ${data.why}` : event);
  })();
  await expect.poll(() => events).toContain("state");
  await harness.setPeople(["alice"]);
  await listening;
  expect(events.at(-1)).toBe("over signed-out");
  expect(await press(bob, run, "Approve")).toMatchObject({ status: 401 });
  await harness.setPeople(["alice", "bob", "carol", "dave"]);
  // The session does not come back.
  expect(await bob.get("/api/who")).toMatchObject({ status: 401 });
  await press(alice, run, "Reject");
  await alice.until(ended(run.id));
});

it("sends a reconnecting page only a changed state, also after a restart", async () => {
  const alice = await signedIn("U0ALICE");
  let last = "";
  for await (const { event, id } of alice.live()) {
    expect(event).toBe("state");
    last = id;
    break;
  }
  const next = async (headers: Record<string, string>, query = "") => {
    for await (const { event } of alice.live(query, headers)) return event;
    return "nothing";
  };
  // Nothing has changed: only a heartbeat.
  expect(await next({ "last-event-id": last })).toBe("beat");
  expect(await next({}, `last=${last}`)).toBe("beat");
  expect(await next({ "last-event-id": "older" })).toBe("state");
  const events: string[] = [];
  const listening = (async () => {
    for await (const { event, data } of alice.live()) events.push(event === "over" ? `over ${data.why}` : event);
  })();
  await expect.poll(() => events).toContain("state");
  await harness.stop();
  await harness.start();
  await listening.catch(() => undefined);
  expect(events.at(-1)).toBe("over stopping");
  expect(await next({ "last-event-id": last })).toBe("beat");
});

it("completes commands and options that the person may use", async () => {
  const complete = async (visitor: Visitor, line: string) =>
    JSON.parse((await visitor.post("/api/complete", { line })).text) as { from: number; items: { value: string }[] };
  const values = async (visitor: Visitor, line: string) =>
    (await complete(visitor, line)).items.map(({ value }) => value);
  const alice = await signedIn("U0ALICE");
  const carol = await signedIn("U0CAROL");
  expect(await values(alice, "/cluster de")).toEqual([
    "/cluster delete-copies ",
    "/cluster delete-retired ",
    "/cluster destroy ",
  ]);
  expect(await values(carol, "/cluster de")).toEqual([]);
  expect(await values(alice, "cluster li")).toEqual(["/cluster list"]);
  expect(await complete(alice, "/cluster build ")).toMatchObject({ from: 15, items: [{ value: "demo " }] });
  expect(await values(alice, "/cluster build cluster=d")).toEqual(["cluster=demo "]);
  expect(await values(alice, "/cluster build demo ")).toEqual(["empty "]);
  expect(await values(alice, "/inspect failover demo ")).toContain("db ");
  expect(await values(alice, "/failover lb demo ")).toEqual(["lb1 ", "lb2 "]);
  expect(await values(alice, "/failover lb demo to l")).toEqual(["lb1 ", "lb2 "]);
  expect(await values(alice, '/lock "de')).toEqual([]);
});

it("returns the answer to a command", async () => {
  const carol = await signedIn("U0CAROL");
  const outcome: ActionResult = await carol.submit("/cluster list");
  expect(outcome).toMatchObject({
    kind: "answer",
    card: { title: "/cluster list", table: { columns: ["cluster", "nodes", "health", "checked"] } },
  });
  expect(await carol.post("/api/submit", { text: "/nonsense" })).toMatchObject({
    status: 400,
    text: expect.stringContaining("There is no command /nonsense"),
  });
});

it("lets people with access acknowledge a notice", async () => {
  const alice = await signedIn("U0ALICE");
  const carol = await signedIn("U0CAROL");
  const dave = await signedIn("U0DAVE");
  await alice.submit("/failover db");
  const [notice] = (await carol.until(({ notices }) => notices.length > 0)).notices;
  if (notice === undefined) throw new Error("there is no notice");
  expect(notice.card.title).toContain("failover db demo");
  const acknowledge = notice.card.actions.find(({ label }) => label === "Acknowledge")?.id ?? "";
  const press = (visitor: Visitor, on: string) => visitor.post("/api/press", { id: acknowledge, on, filled: {} });
  expect(await press(dave, notice.id)).toMatchObject({ status: 403 });
  expect(await press(carol, "another")).toMatchObject({ status: 400 });
  expect(await press(carol, notice.id)).toMatchObject({ status: 200 });
  expect(await press(alice, notice.id)).toMatchObject({ status: 400 });
  await alice.until(({ notices }) => notices.length === 0);
});

it("gives the page a command without its secrets, to keep as a draft", async () => {
  const alice = await signedIn("U0ALICE");
  const started = await alice.submit("/site run demo shop secret=hunter2hunter2 write php a.php {secret}");
  if (started?.kind !== "run") throw new Error(`no run: ${JSON.stringify(started)}`);
  expect(started.lineWithoutSecrets).toMatch(/^\/site run demo shop write php a\.php \S+$/);
  expect(started.lineWithoutSecrets).not.toContain("hunter2");
  const again = await alice.submit(started.lineWithoutSecrets ?? "");
  if (again?.kind !== "run") throw new Error(`no run: ${JSON.stringify(again)}`);
  for (const { runId } of [started, again]) await alice.submit(`/runs cancel ${runId}`);
  await alice.until(({ runs }) => runs.length === 0);
});
