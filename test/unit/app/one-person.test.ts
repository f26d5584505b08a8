import { join } from "node:path";
import { afterEach, beforeEach, expect, it, onTestFinished } from "vitest";
import accessList from "#commands/access-list.ts";
import reviewsAck from "#commands/reviews-ack.ts";
import { createBotApi } from "#app/bot-api.ts";
import { release } from "#test/harness/fixtures/release.ts";
import { AccessConfig } from "#auth/access-config.ts";
import { createApprovalPolicy, openAuthorizer } from "#auth/authorize.ts";
import { submit } from "#chat/console/client.ts";
import { createConsoleNotifier } from "#chat/console/notifier.ts";
import { serveConsole } from "#chat/console/server.ts";
import type { BotApi } from "#core/command/bot-api.ts";
import { runCard } from "#core/cards/run-card.ts";
import { consoleCaller, type Caller, type Identity } from "#core/command/caller.ts";
import { command } from "#core/command/command.ts";
import { eventOf, freshDir, never, openTestEngine, restartPlaybook, type TestEngine } from "#test/harness/engine.ts";
import { slack } from "#test/harness/bot/people.ts";
import { toPlain } from "#core/util/text.ts";

const commands = [
  command({ name: "cluster restart", summary: "", access: "operator", playbook: restartPlaybook }),
  accessList,
  reviewsAck,
];
const accessConfig = AccessConfig.parse({
  people: [
    { name: "alice", roles: ["operator"], slack: "U1", console: "al" },
    { name: "bob", roles: ["operator"], slack: "U2", console: "bob" },
    { name: "carol", roles: ["viewer"], slack: "U3", console: "carol" },
    { name: "dave", roles: ["operator"], slack: "U4" },
  ],
  channels: [{ name: "ops", slack: "C1" }],
  breakGlass: true,
});

/** Slack has deactivated dave. */
const isMember = async ({ id }: Identity) => id !== "U4";

let world: TestEngine;
let api: BotApi;
beforeEach(async () => {
  const authorizer = openAuthorizer({ current: () => accessConfig, owner: "nonet", commands });
  world = await openTestEngine([restartPlaybook] as unknown as Parameters<typeof openTestEngine>[0], {
    location: { stateDir: freshDir(), databaseUrl: null },
    clusters: ["prod"],
    rules: createApprovalPolicy(
      authorizer,
      () => accessConfig,
      async ({ id }) => id !== "U4",
    ),
  });
  api = createBotApi({ commands, release, services: world.services, engine: world.engine, authorizer, isMember });
});
afterEach(() => world.close());

const alice = slack("U1");
const bob = slack("U2");
/** The owner of the machine, whom nobody knows, or who logged in as `login`. */
const owner = (login = "nonet") => consoleCaller("nonet", login);

async function ask(caller: Caller): Promise<string> {
  const submitted = await api.submit("/cluster restart prod", caller);
  if (submitted.kind !== "run") throw new Error("it started nothing");
  await eventOf(world.engine, submitted.runId, "approval.requested");
  return submitted.runId;
}
const refusal = { code: "needs_second_person" };
const recorded = async () => {
  const records = await world.engine.audit.records();
  return records.map(({ kind, actor, data }) => [kind, actor, Reflect.get(Object(data), "by")]);
};

it("is who logged in to the machine, also as its owner", async () => {
  const runId = await ask(owner("al"));
  await expect(api.answer(runId, alice, "yes")).rejects.toMatchObject(refusal);
  await expect(api.answer(runId, owner("al"), "yes")).rejects.toMatchObject(refusal);
  await expect(api.answer(runId, consoleCaller("bob", "al"), "yes")).rejects.toMatchObject(refusal);
  await api.answer(runId, bob, "yes");
  expect(await world.engine.finished(runId, never)).toMatchObject({ state: "done", actor: "alice" });
  expect(await recorded()).toEqual(
    expect.arrayContaining([
      ["call", "alice", "console:al as nonet"],
      ["answer.denied", "alice", "console:al as bob"],
    ]),
  );
});

it("is who logged in when the command comes over the console's socket", async () => {
  const path = join(freshDir(), "console.sock");
  onTestFinished(await serveConsole(api, path, createConsoleNotifier()));
  const progress = { card: () => undefined, ask: () => Promise.resolve(null) };
  await submit(path, "/access list", { user: "nonet", login: "al" }, progress);
  expect(await recorded()).toEqual([["call", "alice", "console:al as nonet"]]);
});

it("stays the owner of the machine with the rights of others", async () => {
  const runId = await ask(consoleCaller("al", "nonet"));
  await expect(api.answer(runId, consoleCaller("bob", "nonet"), "yes")).rejects.toMatchObject(refusal);
  await expect(api.answer(runId, owner(), "yes")).rejects.toMatchObject(refusal);
  expect(await world.engine.view(runId)).toMatchObject({ actor: "nonet" });
  expect(await recorded()).toContainEqual(["call", "nonet", "console:nonet as al"]);
});

it("may be any of the others while nobody knows who it is, so it takes one more", async () => {
  const runId = await ask(owner());
  await api.answer(runId, alice, "yes");
  expect(await world.engine.view(runId)).toMatchObject({ state: "waiting", approval: { need: { people: 2 } } });
  await expect(api.answer(runId, alice, "yes")).rejects.toMatchObject({ code: "already_answered" });
  await api.answer(runId, bob, "yes");
  expect(await world.engine.finished(runId, never)).toMatchObject({ state: "done", actor: "nonet" });
});

it("cannot be the second person for somebody else's run without a name", async () => {
  const runId = await ask(alice);
  await expect(api.answer(runId, owner(), "yes")).rejects.toMatchObject({
    ...refusal,
    message: expect.stringContaining("the account nonet may be shared"),
    hint: expect.stringContaining("Ask bob or dave"),
  });
  await api.answer(runId, owner("bob"), "yes");
  expect(await world.engine.finished(runId, never)).toMatchObject({ state: "done", approval: { by: "bob" } });
});

it("cannot review its own break-glass approval at the console, either", async () => {
  const runId = await ask(alice);
  await api.answer(runId, alice, "break-glass the site is down");
  const { review } = await eventOf(world.engine, runId, "glass.broken");
  const acknowledge = (caller: Caller) => api.submit(`/reviews ack ${review}`, caller);
  await expect(acknowledge(owner("al"))).rejects.toMatchObject({ code: "own_review" });
  await expect(acknowledge(consoleCaller("bob", "unknown"))).rejects.toMatchObject(refusal);
  await expect(acknowledge(owner("unknown"))).rejects.toMatchObject({
    ...refusal,
    message: expect.stringContaining("the account nonet may be shared"),
    hint: expect.stringContaining("Ask bob or dave"),
  });
  expect(await acknowledge(bob)).toMatchObject({ result: { verdict: expect.stringContaining("by alice") } });
});

it("may do what the owner may, under the owner's name, if that is more", async () => {
  const runId = await ask(owner("carol"));
  expect(await world.engine.view(runId)).toMatchObject({ actor: "nonet" });
  await api.cancel(runId, owner("carol"));
  expect(await world.engine.finished(runId, never)).toMatchObject({ state: "rejected" });
});

it("is named as gone when no chat lets that person in any more", async () => {
  const runId = await ask(alice);
  expect(await world.engine.view(runId)).toMatchObject({
    approval: { need: { who: ["bob", "dave"], gone: ["dave"] } },
  });
});

it("is listed with accounts, roles and last use, and with accounts that were closed", async () => {
  await ask(alice);
  const answer = await api.submit("/access list", owner());
  if (answer.kind !== "answer") throw new Error("it is no answer");
  expect(answer.result).toMatchObject({
    ok: false,
    verdict: "People with an entry in nonet.yaml: 4. Chat accounts of dave are closed: update nonet.yaml.",
    table: {
      rows: [
        ["alice", "operator", "slack:U1 console:al", "just now"],
        ["bob", "operator", "slack:U2 console:bob", "not recently"],
        ["carol", "viewer", "slack:U3 console:carol", "not recently"],
        ["dave", "operator", "slack:U4 (closed)", "not recently"],
      ],
    },
  });
  await expect(api.submit("/access list", alice)).rejects.toMatchObject({ code: "forbidden" });
});

it("takes two reviews where nobody knows who approved alone, as it may be one of the reviewers", async () => {
  const runId = await ask(owner("zoe"));
  await api.answer(runId, owner("zoe"), "break-glass the site is down");
  const { review } = await eventOf(world.engine, runId, "glass.broken");
  const { facts } = toPlain(runCard(await world.engine.finished(runId, never)));
  expect(Object.fromEntries(facts)["BREAK-GLASS"]).toContain("approved by nonet (login zoe) alone: the site is down");
  const records = await world.engine.audit.records();
  expect(records.find(({ kind }) => kind === "glass.broken")).toMatchObject({ actor: "nonet", data: { login: "zoe" } });
  const acknowledge = (caller: Caller) => api.submit(`/reviews ack ${review}`, caller);
  for (let times = 0; times < 2; times += 1)
    await expect(acknowledge(alice)).rejects.toThrow("a second person must also review it");
  expect(await world.engine.reviews.open()).toHaveLength(1);
  await acknowledge(bob);
  expect(await world.engine.reviews.open()).toEqual([]);
});
