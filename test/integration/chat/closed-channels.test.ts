// @module-tag ci
import { expect, it } from "vitest";
import { ids } from "#packages/fake-discord/src/sample.ts";
import type { FakeMessage } from "#packages/fake-slack/src/workspace.ts";
import { openOnCall, type OnCallTeam } from "#test/harness/two-chats/on-call.ts";
import { textsIn } from "./slack/assertions.ts";

const onCall = { channel: "ops", on: ["watch"], mention: ["alice"] };
const channels = [
  { name: "ops", slack: "C0OPS" },
  { name: "dev", discord: ids.dev },
];

/** The newest message with this text in a channel of Slack. */
const inSlack = ({ slack }: OnCallTeam, channel: string, text: string): FakeMessage | undefined =>
  slack
    .messages(channel)
    .findLast((message) =>
      [message.text, textsIn(message.blocks).join(""), JSON.stringify(message.blocks)].some((one) =>
        one.includes(text),
      ),
    );
const inDiscord = ({ discord }: OnCallTeam, channel: string, text: string) =>
  discord.messages(channel).findLast((message) => message.text.replaceAll(/\\|\*\*/g, "").includes(text));

it("brings an alarm whose channel is archived to the people directly and to other channels, and there once it is open", async () => {
  const team = await openOnCall({ channels, notify: [onCall, { channel: "dev", on: ["audit"] }] });
  const { slack, discord, engine, api, clock, alarm, resolve, retry } = team;
  const ops = slack.workspace.channels.get("C0OPS");
  if (ops === undefined) throw new Error("there is no channel");
  ops.archived = true;
  await alarm("db1 is off");
  await slack.until(() => inSlack(team, "D0ALICE", "db1 is off") !== undefined);
  await discord.until(() => inDiscord(team, ids.dev, "db1 is off") !== undefined);
  await slack.until(() => inSlack(team, "D0ALICE", "#ops in Slack is not accepting messages from Nonet") !== undefined);
  clock.pass(60_000);
  const status = await api.submit("/watch status", { via: "slack", id: "U0ALICE", channel: "D0ALICE" });
  expect(status).toMatchObject({
    card: {
      verdict: expect.stringContaining("#ops in Slack is not accepting messages from Nonet."),
      text: expect.stringMatching(/since 00:00 UTC \(1 min\): That channel is archived.* Unarchive it/),
    },
  });
  await alarm("web1 is off");
  await slack.until(() => inSlack(team, "D0ALICE", "web1 is off") !== undefined);
  await resolve("web1 is off");
  ops.archived = false;
  await retry();
  await slack.until(() => inSlack(team, "C0OPS", "db1 is off") !== undefined);
  await expect.poll(() => engine.notices.closedChannels()).toEqual([]);

  const card = inSlack(team, "D0ALICE", "db1 is off");
  if (card === undefined) throw new Error("alice has no card");
  await slack.as("U0ALICE").in("D0ALICE").clicks(card, "Acknowledge");
  await slack.until(() => inSlack(team, "C0OPS", "alice is handling it") !== undefined);
  await slack.until(() => inSlack(team, "D0ALICE", "alice is handling it") !== undefined);
  expect(slack.messages("D0ALICE").filter(({ text }) => text.includes("db1 is off"))).toHaveLength(1);
  expect(inSlack(team, "C0OPS", "web1 is off")).toBeUndefined();
  expect([...slack.problems, ...discord.problems]).toEqual([]);
});

it("reaches people in Discord, where they can acknowledge it, and in another chat if they refuse direct messages", async () => {
  const team = await openOnCall({
    channels: [{ name: "ops", discord: ids.ops }],
    notify: [
      // oxlint-disable-next-line unicorn/no-thenable -- a key of the configuration
      { ...onCall, then: { after: "10m", mention: ["bob"] } },
      { channel: "ops", on: ["audit"] },
    ],
  });
  const { slack, discord, clock, alarm, engine } = team;
  discord.state.refusesDirectMessages.add(ids.bob);
  discord.admin.deleteChannel(ids.ops);
  await alarm("db1 is off");
  await discord.until(() => inDiscord(team, ids.dm, "It answers nobody") !== undefined);
  expect(inSlack(team, "D0ALICE", "db1 is off")).toBeUndefined();
  clock.pass(10 * 60_000);
  await slack.until(() => slack.workspace.messages.some(({ text }) => text.includes("db1 is off")));
  const [forBob] = slack.workspace.messages.filter(({ text }) => text.includes("db1 is off"));
  expect(slack.workspace.channels.get(forBob?.channel ?? "")?.members).toEqual(new Set(["U0NONET", "U0BOB"]));
  expect((await engine.notices.closedChannels()).map(({ title }) => title)).toEqual([
    "#ops in Discord is not accepting messages from Nonet",
    "bob in Discord is not accepting messages from Nonet",
  ]);
  const card = inDiscord(team, ids.dm, "db1 is off");
  if (card === undefined) throw new Error("alice has no card");
  discord.as(ids.alice).in(ids.dm).clicks(card, "Acknowledge");
  await discord.until(() => inDiscord(team, ids.dm, "alice is handling it") !== undefined);
  await slack.until(() => inSlack(team, forBob?.channel ?? "", "alice is handling it") !== undefined);
  expect([...slack.problems, ...discord.problems]).toEqual([]);
});

it("lets nobody acknowledge an alarm in a direct message who has left the server", async () => {
  const team = await openOnCall({ channels: [{ name: "ops", discord: ids.ops }], notify: [onCall] });
  const { discord, alarm } = team;
  discord.admin.deleteChannel(ids.ops);
  await alarm("db1 is off");
  await discord.until(() => inDiscord(team, ids.dm, "Next step") !== undefined);
  const card = inDiscord(team, ids.dm, "db1 is off");
  if (card === undefined) throw new Error("alice has no card");
  discord.admin.kick(ids.guild, ids.alice);
  const click = discord.as(ids.alice).in(ids.dm).clicks(card, "Acknowledge");
  await discord.until(() => click.original !== null);
  expect(click.original?.text).toContain("only for members of its server");
  expect(card.text).toContain("Next step");
});
