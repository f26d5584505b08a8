import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { ids } from "#packages/fake-discord/src/sample.ts";
import { openDemoEnvironment, type DemoEnvironment } from "#packages/demo/src/environment.ts";
import { browserPath, openCamera, phone } from "#test/harness/chat/screenshots.ts";
import { buildIt, failOver, useIt } from "#test/harness/two-chats/session.ts";
import { openTwoChatsHarness, type TwoChatsHarness } from "#test/harness/two-chats/harness.ts";

let environment: DemoEnvironment;
let harness: TwoChatsHarness;

beforeAll(async () => {
  environment = await openDemoEnvironment(true, () => undefined);
  harness = await openTwoChatsHarness(environment);
});
afterAll(async () => {
  await harness.close();
  await environment.remove();
});

it("names who can no longer answer and a channel that others read, in the chat where that is safe", async () => {
  const team = await openTwoChatsHarness(environment);
  onTestFinished(() => team.close());
  const { bot, slack, discord } = team;
  const ops = slack.workspace.channels.get("C0OPS");
  if (ops !== undefined) ops.kind = "shared";
  slack.as("U0BOB").user.kind = "deleted";
  discord.admin.kick(ids.guild, ids.bob);
  const areMembers = (inSlack: string, inDiscord: string) =>
    Promise.all([bot.api.isMember({ via: "slack", id: inSlack }), bot.api.isMember({ via: "discord", id: inDiscord })]);
  expect(await areMembers("U0BOB", ids.bob)).toEqual([false, false]);
  expect(await areMembers("U0ALICE", ids.alice)).toEqual([true, true]);
  const alice = discord.as(ids.alice).in(ids.ops);
  alice.types("cluster build");
  const asked = "No longer in the chat: bob.";
  const notice = "People from another organisation can read #ops";
  await discord.until(() => team.discordCard(asked) !== undefined && team.discordCard(notice) !== undefined);
  await slack.until(() => team.slackCard("An answer is needed") !== undefined);
  const card = team.discordCard(asked);
  if (card !== undefined) alice.clicks(card, "Reject");
  await discord.until(() => team.discordCard("Rejected") !== undefined);
  // By then Slack has got three messages, and each was reason enough for the notice.
  await slack.until(() => team.slackCard("An answer is needed") === undefined);
  const { notices } = await bot.api.getOverview({ via: "discord", id: ids.alice, channel: ids.ops });
  expect(notices.filter(({ title }) => title === notice)).toMatchObject([{ count: 1 }]);
});

it("says in other channels that one takes no alarms, and delivers them once it is open again", async () => {
  const team = await openTwoChatsHarness(environment);
  onTestFinished(() => team.close());
  const { slack, discord } = team;
  const ops = slack.workspace.channels.get("C0OPS");
  if (ops === undefined) throw new Error("there is no channel");
  ops.archived = true;
  discord.as(ids.alice).in(ids.ops).types("cluster build");
  await discord.until(() => team.discordCard("#ops in Slack is not accepting messages from Nonet") !== undefined);
  expect(slack.messages("C0OPS")).toEqual([]);
  const ready = await fetch(`${team.bot.httpUrl}/readyz`);
  const note = expect.stringMatching(
    /^#ops in Slack is not accepting messages from Nonet since ..:.. UTC \(.*: That channel is/,
  );
  expect([ready.status, await ready.json()]).toMatchObject([200, { parts: { notices: { note } } }]);
  ops.archived = false;
  await slack.until(() => team.slackCard("#ops in Slack is not accepting messages from Nonet") !== undefined);
  await slack.until(() => team.slackCard("Approve") !== undefined);
});

// Without a browser, only the screenshots are left out, which prove that a phone shows all buttons at once.
it("follows and approves one run from both chats, with a complete bot", { timeout: 240_000 }, async () => {
  const folder = await mkdtemp(join(tmpdir(), "nonet-pictures-"));
  const screenshots = browserPath === undefined ? undefined : await openCamera(harness, folder, phone.width);
  await buildIt(harness, screenshots);
  await failOver(harness);
  await useIt(harness, screenshots);
  await screenshots?.close();
  expect(await readdir(folder)).toHaveLength(screenshots === undefined ? 0 : 19);
  await rm(folder, { recursive: true });
  expect(harness.slack.problems).toEqual([]);
  expect(harness.discord.problems).toEqual([]);
  expect(harness.slack.deliveries.filter(({ state }) => state !== "acked")).toEqual([]);
  expect(harness.discord.interactions.filter(({ late, unanswered }) => late || unanswered)).toEqual([]);
});
