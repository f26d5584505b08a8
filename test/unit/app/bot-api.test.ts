import { mkdtempSync } from "node:fs";
import { stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { z } from "zod";
import help from "#commands/help.ts";
import reviewsAck from "#commands/reviews-ack.ts";
import reviewsList from "#commands/reviews-list.ts";
import totpEnroll from "#commands/totp-enroll.ts";
import { createApprovalPolicy, openAuthorizer } from "#auth/authorize.ts";
import { AccessConfig } from "#auth/access-config.ts";
import { request, submit } from "#chat/console/client.ts";
import { createConsoleNotifier } from "#chat/console/notifier.ts";
import { serveConsole } from "#chat/console/server.ts";
import { createBotApi } from "#app/bot-api.ts";
import { release } from "#test/harness/fixtures/release.ts";
import { ClusterName } from "#core/cluster/cluster.ts";
import { command } from "#core/command/command.ts";
import type { BotApi } from "#core/command/bot-api.ts";
import { playbook } from "#core/run/playbook.ts";
import type { Engine } from "#engine/engine.ts";
import { console, slack } from "#test/harness/bot/people.ts";
import { freshDir, eventOf, never, openTestEngine, testPlan, type TestEngine } from "#test/harness/engine.ts";
import { plainText } from "#core/util/text.ts";

const scale = playbook({
  name: "scale",
  version: 1,
  input: z.object({ name: ClusterName, web: z.coerce.number() }),
  risk: "reversible",
  cluster: ({ name }) => name,
  plan: async (_context, { name, web }) => ({ ...testPlan("reversible", name), input: { name, web } }),
  run: () => Promise.resolve({ ok: true, verdict: "scaled" }),
});
const restart = playbook({
  ...scale,
  name: "restart",
  risk: "outage",
  input: z.object({ name: ClusterName }),
  plan: async (_context, { name }) => ({ ...testPlan("outage", name), playbook: "restart" }),
});
const wipe = playbook({
  ...restart,
  name: "wipe",
  risk: "dataloss",
  plan: async (_context, { name }) => ({ ...testPlan("dataloss", name), playbook: "wipe" }),
});
const commands = [
  help,
  reviewsList,
  reviewsAck,
  totpEnroll,
  command({ name: "cluster scale", summary: "", access: "operator", playbook: scale }),
  command({ name: "cluster restart", summary: "", access: "operator", playbook: restart }),
  command({ name: "cluster wipe", summary: "", access: "admin", playbook: wipe }),
];
const team = {
  people: [
    { name: "alice", roles: ["operator"], slack: "U1", console: "al" },
    { name: "bob", roles: ["operator"], slack: "U2" },
    { name: "dave", roles: ["scaler"], slack: "U4", console: "dave" },
  ],
  roles: { scaler: [{ allow: ["cluster scale"], where: { web: { max: 4 } } }] },
  channels: [{ name: "ops", slack: "C1" }],
};

let world: TestEngine;
let engine: Engine;
let api: BotApi;
let accessConfig: AccessConfig;

beforeEach(async () => {
  accessConfig = AccessConfig.parse(team);
  const authorizer = openAuthorizer({ current: () => accessConfig, owner: "root", commands });
  const playbooks = [scale, restart, wipe] as unknown as Parameters<typeof openTestEngine>[0];
  const place = { stateDir: freshDir(), databaseUrl: null };
  world = await openTestEngine(playbooks, {
    location: place,
    clusters: ["prod"],
    rules: createApprovalPolicy(authorizer, () => accessConfig),
  });
  engine = world.engine;
  api = createBotApi({ commands, release, services: world.services, engine, authorizer });
});
afterEach(() => world.close());

/** Starts a run and waits until it asks. */
async function asking(text: string, caller: Parameters<BotApi["submit"]>[1]): Promise<string> {
  const submitted = await api.submit(text, caller);
  if (submitted.kind !== "run") throw new Error("it started nothing");
  await eventOf(engine, submitted.runId, "approval.requested");
  return submitted.runId;
}

it("records people by name, whatever account they use", async () => {
  const runId = await asking("/cluster scale prod 3", slack("U1"));
  await api.answer(runId, console("al"), "yes");
  const view = await engine.finished(runId, never);
  expect(view).toMatchObject({ state: "done", actor: "alice", approval: { requester: "alice", by: "alice" } });
});

it("does not count another account of the requester as a second person", async () => {
  const runId = await asking("/cluster restart prod", slack("U1"));
  expect((await engine.view(runId))?.approval?.need.self).toBe(false);
  await expect(api.answer(runId, console("al"), "yes")).rejects.toMatchObject({ code: "needs_second_person" });
  await expect(api.answer(runId, slack("U9"), "yes")).rejects.toMatchObject({ code: "forbidden" });
  await expect(api.answer(runId, slack("U2", null), "yes")).rejects.toMatchObject({ code: "forbidden" });
  expect((await engine.view(runId))?.state).toBe("waiting");
  await api.answer(runId, slack("U2"), "yes");
  expect(await engine.finished(runId, never)).toMatchObject({ state: "done", approval: { by: "bob" } });
});

it("checks the current roles at each click", async () => {
  const runId = await asking("/cluster restart prod", slack("U1"));
  accessConfig = AccessConfig.parse({ ...team, people: team.people.slice(0, 1) });
  await expect(api.answer(runId, slack("U2"), "yes")).rejects.toMatchObject({ code: "forbidden" });
  accessConfig = AccessConfig.parse(team);
  await api.answer(runId, slack("U2"), "yes");
  expect(await engine.finished(runId, never)).toMatchObject({ state: "done" });
});

it("lets the requester approve an outage if there is no second person", async () => {
  accessConfig = AccessConfig.parse({ ...team, people: team.people.slice(0, 1) });
  const runId = await asking("/cluster restart prod", slack("U1"));
  expect((await engine.view(runId))?.approval?.need).toMatchObject({ self: true, alone: true });
  await api.answer(runId, slack("U1"), "yes");
  expect(await engine.finished(runId, never)).toMatchObject({ state: "done" });
});

it("lets a person with a limited role start and approve within its limits", async () => {
  await expect(api.submit("/cluster scale prod 5", slack("U4"))).rejects.toThrow("only with web of at most 4");
  const runId = await asking("/cluster scale prod 4", slack("U4"));
  await api.answer(runId, slack("U4"), "yes");
  expect(await engine.finished(runId, never)).toMatchObject({ state: "done", actor: "dave" });
});

it("lets the requester and possible approvers stop a run", async () => {
  const refused = await asking("/cluster restart prod", slack("U1"));
  await expect(api.answer(refused, slack("U4"), "no")).rejects.toMatchObject({ code: "forbidden" });
  await expect(api.cancel(refused, slack("U4"))).rejects.toMatchObject({ code: "forbidden" });
  await api.answer(refused, slack("U1"), "no");
  expect(await engine.finished(refused, never)).toMatchObject({ state: "rejected", approval: { by: "alice" } });
  const cancelled = await asking("/cluster restart prod", slack("U1"));
  await api.cancel(cancelled, slack("U2"));
  expect(await engine.finished(cancelled, never)).toMatchObject({ approval: { by: "bob" } });
  await expect(api.cancel("nothing", slack("U1"))).rejects.toMatchObject({ code: "no_such_run" });
  await expect(api.answer(cancelled, slack("U1"), "no")).rejects.toThrow("This was already rejected by bob.");
});

it("allows a break-glass approval if configured, and its review by another person", async () => {
  accessConfig = AccessConfig.parse({ ...team, breakGlass: true });
  const runId = await asking("/cluster restart prod", slack("U1"));
  await expect(api.answer(runId, slack("U1"), "break-glass")).rejects.toMatchObject({ code: "needs_reason" });
  await expect(api.answer(runId, slack("U2"), "break-glass now")).rejects.toMatchObject({ code: "no_break_glass" });
  await api.answer(runId, slack("U1"), "break-glass the site is down");
  expect(await engine.finished(runId, never)).toMatchObject({ state: "done", glass: { reason: "the site is down" } });
  const typed = async (text: string, caller: Parameters<BotApi["submit"]>[1]) => {
    const submitted = await api.submit(text, caller);
    return submitted.kind === "answer" ? submitted.result : undefined;
  };
  const [review = []] = (await typed("/reviews list", slack("U1")))?.table?.card?.rows ?? [];
  expect(review).toContain("just now");
  const id = review.at(-1) ?? "";
  await expect(typed(`/reviews ack ${id}`, console("al"))).rejects.toMatchObject({ code: "own_review" });
  expect((await typed(`/reviews ack ${id}`, slack("U2")))?.verdict).toContain(
    "by alice, whose reason was “the site is down”",
  );
  expect((await typed("/reviews list", slack("U1")))?.verdict).toBe("No open reviews.");
});

it("denies a break-glass approval without the right to approve", async () => {
  accessConfig = AccessConfig.parse({ ...team, breakGlass: true });
  const runId = await asking("/cluster restart prod", slack("U1"));
  accessConfig = AccessConfig.parse({
    ...accessConfig,
    people: [{ ...team.people[0], roles: ["viewer"] }, ...team.people.slice(1)],
  });
  await expect(api.answer(runId, slack("U1"), "break-glass now")).rejects.toMatchObject({ code: "forbidden" });
});

it("asks each of two people at a console once, and shows both the result", async () => {
  const admin = (name: string) => ({ name, roles: ["admin"], console: name });
  accessConfig = AccessConfig.parse({ people: [admin("alice"), admin("bob")] });
  const path = join(mkdtempSync(join(tmpdir(), "nonet-console-")), "console.sock");
  const stop = await serveConsole(api, path, createConsoleNotifier());
  try {
    const asked: string[] = [];
    const typed = (user: string, seen: () => void) =>
      submit(path, "/cluster wipe prod", user, {
        card: ({ question }) => plainText(question?.text ?? "").includes("approval 1 of 2") && seen(),
        ask: async ({ question }) => {
          asked.push(`${user}: ${question?.approveWith}`);
          return question?.approveWith ?? null;
        },
      });
    const one = Promise.withResolvers<void>();
    const alice = typed("alice", one.resolve);
    await one.promise;
    const both = await Promise.all([alice, typed("bob", () => undefined)]);
    expect(both.map(({ result }) => result.verdict)).toEqual(["scaled", "scaled"]);
    expect(asked).toEqual(["alice: prod", "bob: yes"]);
    expect(both[0].card.facts).toContainEqual(["approved", "by alice and bob"]);
  } finally {
    await stop();
  }
});

it("shows the secret of one-time codes at the console only, once", async () => {
  await expect(api.submit("/totp enroll", slack("U1"))).rejects.toMatchObject({ code: "console_only" });
  const submitted = await api.submit("/totp enroll", console("al"));
  expect(submitted).toMatchObject({ result: { text: expect.stringMatching(/^otpauth:\/\/totp\/Nonet:alice\?/) } });
  await expect(api.submit("/totp enroll", console("al"))).rejects.toMatchObject({ code: "enrolled" });
});

it("explains the options of a command only to people who can use it", async () => {
  await expect(api.submit("/cluster restart prod twice", slack("U4"))).rejects.toMatchObject({ code: "forbidden" });
  await expect(api.submit("/cluster restart prod twice", console("al"))).rejects.toMatchObject({ code: "bad_input" });
});

it("lists, completes and suggests only commands that the caller can use", async () => {
  const helped = async (caller: Parameters<BotApi["submit"]>[1]) => {
    const submitted = await api.submit("/help", caller);
    return submitted.kind === "answer" ? submitted.result.text?.match(/^\w+(?= )/gm) : [];
  };
  expect(await helped(slack("U4"))).toEqual(["cluster", "access"]);
  expect(await helped(slack("U4", null))).toEqual(["access"]);
  await expect(api.submit("/help", slack("U9"))).rejects.toMatchObject({ code: "forbidden" });
  expect(await api.submit("/cluster restrat prod", slack("U1"))).toMatchObject({
    shared: false,
    card: { actions: [{ id: "command:/cluster restart prod" }] },
  });
  const forViewer = JSON.stringify(await api.submit("/cluster restrat prod", slack("U4")));
  expect(forViewer).toContain("command:/help cluster ");
  expect(forViewer).not.toMatch(/restart|wipe/);
});

it("accepts any user of the machine at the console, whose socket only the owner can open", async () => {
  const path = join(mkdtempSync(join(tmpdir(), "nonet-console-")), "console.sock");
  const stop = await serveConsole(api, path, createConsoleNotifier());
  try {
    expect((await stat(path)).mode & 0o777).toBe(0o600);
    const usages = async (user: string) => request(path, { kind: "commands", user });
    expect(await usages("dave")).toMatchObject({
      usages: ["/help [topic…]", "/totp enroll", "/cluster scale [name] WEB"],
    });
    expect(await usages("root")).toMatchObject({ usages: { length: 7 } });
    expect(await usages("mallory")).toMatchObject({ usages: [] });
    const watcher = { card: () => undefined, ask: () => Promise.resolve("yes") };
    await expect(submit(path, "/cluster scale prod 9", "dave", watcher)).rejects.toThrow("only with web of at most 4");
    expect(await submit(path, "/cluster scale prod 3", "dave", watcher)).toMatchObject({ result: { ok: true } });
  } finally {
    await stop();
  }
});
