import { beforeEach, expect, it, onTestFinished } from "vitest";
import { openSlackClient, type Slack } from "#chat/slack/client.ts";
import { createSlackNotifier } from "#chat/slack/notifier.ts";
import type { Card } from "#core/cards/card.ts";
import { OpsError } from "#core/util/errors.ts";
import { RateLimitedError, type Notifier } from "#core/run/notifier.ts";
import { Secret } from "#core/util/secret.ts";
import { dayMs } from "#core/util/time-units.ts";
import { TestClock } from "#packages/fake-slack/src/clock.ts";
import { openFakeSlack } from "#packages/fake-slack/src/open.ts";
import type { FakeSlack } from "#packages/fake-slack/src/slack.ts";
import { card, delivery, ended, textMessage } from "./sample-cards.ts";

let clock: TestClock;
let slack: FakeSlack;
let client: Slack;
let notifier: Notifier;
let limited: number;

beforeEach(async () => {
  clock = new TestClock();
  limited = 0;
  slack = await openFakeSlack({ clock, editWindow: dayMs });
  client = openSlackClient(new Secret(slack.tokens.bot), {
    apiUrl: slack.apiUrl,
    log: { info: () => undefined, warn: () => undefined, error: () => undefined },
    onRateLimit: () => (limited += 1),
  });
  notifier = restarted();
  onTestFinished(() => slack.close());
});

/** A notifier without memory, as after a restart. */
const restarted = (): Notifier =>
  createSlackNotifier({
    slack: client,
    app: "A0NONET",
    idOf: (name) => (name === "bob" ? "U0BOB" : undefined),
    onCard: () => undefined,
    now: () => clock.now(),
    monotonic: () => clock.now(),
    log: { warn: () => undefined },
  });

const methods = () => slack.calls.map(({ method }) => method);

it("posts a card once for each key, also after a restart", async () => {
  const id = await notifier.post(card(), delivery("card:1"));
  expect(await notifier.post(card(), delivery("card:1"))).toBe(id);
  expect(methods().filter((method) => method === "conversations.history")).toEqual([]);
  expect(await restarted().post(card(), delivery("card:1", { mayBeDuplicate: true }))).toBe(id);
  expect(await notifier.post(card(), delivery("card:2"))).not.toBe(id);
  expect(slack.messages("C0OPS")).toHaveLength(2);
});

it("finds the posted card when Slack's answer was lost", async () => {
  slack.faults.loseAnswers(1, ["chat.postMessage"]);
  await expect(notifier.post(card(), delivery("card:1"))).rejects.toThrow("fetch failed");
  const [message] = slack.messages("C0OPS");
  expect(await notifier.post(card(), delivery("card:1"))).toBe(message?.ts);
  expect(slack.messages("C0OPS")).toHaveLength(1);
});

it("finds a posted card among the messages of a busy channel, also after a restart", async () => {
  const chatter = (count: number) => {
    for (let left = count; left > 0; left -= 1) {
      clock.advance(1000);
      slack.workspace.post({ channel: "C0OPS", user: "U0BOB", text: "is it back?" });
    }
  };
  chatter(600);
  slack.faults.loseAnswers(1, ["chat.postMessage"]);
  await expect(notifier.post(card(), delivery("card:1"))).rejects.toThrow("fetch failed");
  const posted = slack.messages("C0OPS").at(-1)?.ts;
  chatter(600);
  expect(await notifier.post(card(), delivery("card:1"))).toBe(posted);
  expect(await restarted().post(card(), delivery("card:1", { mayBeDuplicate: true }))).toBe(posted);
});

it("posts a card again that Slack did not accept", async () => {
  slack.faults.fail(1, 503, ["chat.postMessage"]);
  await expect(notifier.post(card(), delivery("card:1"))).rejects.toThrow("503");
  expect(methods().filter((method) => method === "chat.postMessage")).toEqual([]);
  await notifier.post(card(), delivery("card:1"));
  expect(slack.messages("C0OPS")).toHaveLength(1);
});

it.each(["news", "file"] as const)("posts %s once to the thread, also when the answer was lost", async (tone) => {
  const id = await notifier.post(card(), delivery("card:1"));
  const call = tone === "file" ? "files.completeUploadExternal" : "chat.postMessage";
  slack.faults.loseAnswers(1, [call]);
  const message = textMessage({ tone, text: "a line\n".repeat(1000) });
  await expect(notifier.reply(message, id, delivery("line:1"))).rejects.toThrow("fetch failed");
  const messages = tone === "file" ? 2 : 1;
  await slack.until(() => slack.thread(id).length === messages);
  await notifier.reply(message, id, delivery("line:1"));
  expect(slack.thread(id)).toHaveLength(messages);
  if (tone === "file") expect(String(slack.thread(id)[1]?.files[0]?.content)).toBe(message.text);
  // Another process, after one that stopped before it stored the delivery.
  await restarted().reply(message, id, delivery("line:1", { mayBeDuplicate: true }));
  expect(slack.thread(id)).toHaveLength(messages);
});

it("posts results to the channel and news to the thread, and mentions only the given people", async () => {
  const id = await notifier.post(card(), delivery("card:1"));
  await notifier.reply(textMessage({ tone: "result", text: "prod was restarted" }), id, delivery("line:1"));
  await notifier.reply(
    textMessage({ text: "<!channel> @here <@U0ALICE> needs you", mentions: ["bob", "nobody"] }),
    id,
    delivery("line:2"),
  );
  expect(slack.messages("C0OPS").at(-1)?.text).toContain("prod was restarted");
  expect(slack.thread(id)).toHaveLength(1);
  expect(new Set(slack.workspace.pings.map(({ target }) => target))).toEqual(new Set(["U0BOB"]));
});

it.each(["a channel without threads", "a locked thread"])(
  "posts news of a run to %s, without its details",
  async (where) => {
    const id = await notifier.post(card(), delivery("card:1"));
    const [channel, message] = [slack.workspace.channels.get("C0OPS"), slack.workspace.find("C0OPS", id)];
    if (channel === undefined || message === undefined) throw new Error("there is no card");
    if (where === "a locked thread") message.locked = true;
    else channel.hasThreads = false;
    await notifier.reply(textMessage({ tone: "log", text: "a detail" }), id, delivery("line:1"));
    clock.advance(10_000);
    await notifier.reply(textMessage({ text: "who approves it?", mentions: ["bob"] }), id, delivery("line:2"));
    clock.advance(10_000);
    await notifier.reply(textMessage({ tone: "file", text: "a line\n".repeat(1000) }), id, delivery("line:3"));
    await notifier.reply(textMessage({ tone: "result", text: "prod was restarted" }), id, delivery("line:4"));
    await slack.until(() => slack.workspace.messages.some(({ files }) => files.length > 0));
    const texts = slack.workspace.messages.slice(1).map(({ text }) => text.slice(0, 28));
    expect(texts).not.toContain("a detail");
    expect(texts).toEqual(expect.arrayContaining(["<@U0BOB> who approves it?", "prod was restarted"]));
  },
);

it("continues in a single new message when the old one is deleted or too old", async () => {
  const id = await notifier.post(card(), delivery("card:1"));
  const message = slack.workspace.find("C0OPS", id);
  if (message === undefined) throw new Error("there is no message");
  slack.workspace.remove(message);
  const next = await notifier.update(id, card({ verdict: "step two" }), delivery("card:1:2"));
  expect(next).not.toBe(id);
  expect(await notifier.update(id, card({ verdict: "step three" }), delivery("card:1:3"))).toBe(next);
  expect(await restarted().update(id, ended, delivery("card:1:4"))).toBe(next);
  clock.advance(dayMs + 1);
  const last = await notifier.update(next, ended, delivery("card:1:5"));
  expect(slack.messages("C0OPS").map(({ ts }) => ts)).toEqual([next, last]);
  await notifier.reply(textMessage(), id, delivery("line:1"));
  expect(slack.messages("C0OPS")).toHaveLength(3);
});

it("limits progress to 40 updates a minute, but not urgent updates", async () => {
  const ids = await Promise.all([1, 2, 3].map((run) => notifier.post(card(), delivery(`card:${run}`))));
  const id = ids[0] ?? "";
  let busy = 0;
  const end = clock.now() + 60_000;
  for (let count = 0; clock.now() < end; count += 1) {
    await notifier.update(id, card({ verdict: `${count}` }), delivery(`card:1:${count}`)).catch((error: unknown) => {
      expect(error).toBeInstanceOf(RateLimitedError);
      busy += 1;
    });
    clock.advance(500);
  }
  expect(busy).toBeGreaterThan(0);
  const progress = methods().filter((method) => method === "chat.update").length;
  expect(progress).toBeGreaterThan(30);
  expect(progress).toBeLessThanOrEqual(40);
  for (let count = 0; count < 10; count += 1) await notifier.update(id, ended, delivery(`card:1:end${count}`));
  expect(limited).toBe(0);
});

it("sends nothing until a 429 is over, and then the end of a run before progress", async () => {
  const [one, two] = [await notifier.post(card(), delivery("card:1")), await notifier.post(card(), delivery("card:2"))];
  slack.faults.everythingIs429(1, 30, ["chat.update"]);
  const update = (id: string, shown: Card) =>
    notifier.update(id, shown, delivery(`${id}:${clock.now()}`)).then(
      () => 0,
      (error: unknown) => (error instanceof RateLimitedError ? error.afterMs : String(error)),
    );
  expect(await update(one, card())).toBe(30_000);
  expect(await update(two, ended)).toBe(30_000);
  clock.advance(30_000);
  expect([await update(one, card()), await update(two, ended)]).toEqual([2000, 0]);
  expect(limited).toBe(1);
});

it("limits posts for each channel separately", async () => {
  for (const run of [1, 2, 3]) await notifier.post(card(), delivery(`card:${run}`));
  await expect(notifier.post(card(), delivery("card:4"))).rejects.toMatchObject({
    name: "RateLimitedError",
    afterMs: 1000,
  });
  await notifier.post(card(), delivery("card:5", { channelRef: "slack:C0PRIVATE" }));
  clock.advance(1000);
  await notifier.post(card(), delivery("card:4"));
  expect(limited).toBe(0);
});

it("retries in a channel that the bot may be invited to, or that may be opened again", async () => {
  slack.workspace.channels.get("C0OPS")?.members.delete("U0NONET");
  const removed = await notifier.post(card(), delivery("card:1")).catch((error: unknown) => error);
  const unseen = await notifier
    .post(card(), delivery("card:2", { channelRef: "slack:C0NOWHERE" }))
    .catch((error: unknown) => error);
  for (const error of [removed, unseen]) {
    expect(error).toBeInstanceOf(OpsError);
    expect(String((error as OpsError).hint)).toContain("/invite @nonet");
  }
  slack.workspace.channels.get("C0OPS")?.members.add("U0NONET");
  expect(await notifier.post(card(), delivery("card:1"))).toBe(slack.messages("C0OPS")[0]?.ts);
  await expect(notifier.post(card(), delivery("card:3", { channelRef: "slack:C0OLD" }))).rejects.toMatchObject({
    code: "slack_is_archived",
  });
  Object.assign(slack.workspace.channels.get("C0OPS") ?? {}, { archived: true });
  const update = notifier.update(slack.messages("C0OPS")[0]?.ts ?? "", ended, delivery("card:1:2"));
  await expect(update).rejects.toMatchObject({ name: "ChannelClosedError", code: "slack_is_inactive" });
});

it("names a missing scope, and works without the optional one", async () => {
  slack.tokens.scopes = ["chat:write"];
  const id = await notifier.post(card(), delivery("card:1"));
  await expect(notifier.reply(textMessage({ tone: "file" }), id, delivery("line:1"))).rejects.toThrow(
    "It needs files:write.",
  );
});

it("reports a revoked token", async () => {
  const id = await notifier.post(card(), delivery("card:1"));
  expect(client.trouble()).toBeUndefined();
  slack.tokens.revoke("bot");
  await expect(notifier.update(id, ended, delivery("card:1:2"))).rejects.toMatchObject({ code: "slack_unauthorized" });
  expect(client.trouble()?.message).toContain("token_revoked");
});

it("stops waiting when the delivery is aborted, and searches before it posts again", async () => {
  const held = Promise.withResolvers<void>();
  const closing = new AbortController();
  slack.faults.answersWaitFor((method) => (method === "chat.postMessage" ? held.promise : Promise.resolve()));
  const posting = notifier.post(card(), delivery("card:1", { signal: closing.signal }));
  await slack.until(() => slack.messages("C0OPS").length === 1);
  closing.abort();
  await expect(posting).rejects.toThrow("did not answer in time");
  slack.faults.answersWaitFor(null);
  expect(await notifier.post(card(), delivery("card:1"))).toBe(slack.messages("C0OPS")[0]?.ts);
  held.resolve();
});
