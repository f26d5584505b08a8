import { InteractionType } from "discord-api-types/v10";
import { expect, it } from "vitest";
import { Blueprint } from "#core/cluster/cluster.ts";
import type { Draft } from "#packages/fake-discord/src/people.ts";
import { never } from "#test/harness/engine.ts";
import { ids } from "#packages/fake-discord/src/sample.ts";
import { asking, openTeam, read, type Team } from "./harness.ts";

const click = (
  userId: string,
  customId: string,
  source: Draft["source"] = null,
  channelId: string = ids.ops,
): Draft => ({
  userId,
  channelId,
  type: InteractionType.MessageComponent,
  data: { component_type: 2, custom_id: customId },
  source,
});

const command = (userId: string, name = "freeze", channelId: string = ids.ops): Draft => ({
  userId,
  channelId,
  type: InteractionType.ApplicationCommand,
  data: { id: "1", name, type: 1, options: [{ name: "reason", type: 3, value: "a test" }] },
});

const approveOf = async ({ world }: Team, runId: string): Promise<string> => {
  const hash = (await world.engine.view(runId))?.approval?.hash ?? "";
  return `approve:${runId}:${hash.slice(0, 16)}`;
};

it("accepts a button only under its own card in its own channel", async () => {
  const team = await openTeam();
  const { discord, world } = team;
  const { card, runId } = await asking(team);
  const other = await asking(team, "cluster restart", "staging");
  const approve = await approveOf(team, runId);
  const forged = [
    click(ids.bob, "approve:everything", card),
    click(ids.bob, approve, other.card),
    click(ids.bob, approve, card, ids.dev),
    click(ids.bob, approve.replace(/[0-9a-f]{16}$/, "0123456789abcdef"), card),
    click(ids.bob, "", card),
  ];
  for (const draft of forged) {
    const sent = discord.forge(draft);
    await discord.until(() => sent.ack !== null);
    expect(sent.replies[0]?.ephemeralFor).toBe(ids.bob);
  }
  expect(await world.engine.view(runId)).toMatchObject({ state: "waiting" });
  expect(await world.engine.view(other.runId)).toMatchObject({ state: "waiting" });
  expect(discord.problems).toEqual([]);
});

it("accepts requests only from members of its own server", async () => {
  const { discord, world } = await openTeam();
  const alice = { id: ids.alice, username: "alice", bot: false };
  const rejected = [
    discord.forge(command(ids.alice, "freeze", ids.dm)),
    discord.forge(command(ids.alice, "freeze", ids.otherChannel)),
    discord.forge(command(ids.dora, "freeze", ids.otherChannel)),
    discord.forge(command(ids.alice), { guild_id: ids.otherGuild }),
    discord.forge(command(ids.alice), { guild_id: undefined }),
    discord.forge(command(ids.alice), { member: undefined, user: alice }),
    discord.forge(command(ids.alice), { member: { user: { ...alice, bot: true }, flags: 0 } }),
    discord.forge(command(ids.alice), { member: { user: alice, flags: 1 << 4 } }),
    discord.forge(command(ids.alice), { authorizing_integration_owners: { 1: ids.alice } }),
    discord.forge(command(ids.alice), { context: 2 }),
  ];
  await discord.until(() => rejected.every(({ ack }) => ack !== null));
  for (const { replies, userId } of rejected) {
    expect(read(replies[0])).toMatch(/^Nonet works only|cannot use Nonet/);
    expect(replies[0]?.ephemeralFor).toBe(userId);
  }
  const denied = async () => {
    const records = await world.engine.audit.records();
    const denials = records.filter(({ kind }) => kind === "call.denied");
    return denials.map(({ data }) => String(Reflect.get(Object(data), "by"))).toSorted();
  };
  await expect.poll(denied).toEqual(rejected.map(({ userId }) => `discord:${userId}`).toSorted());
  const foreign = discord.forge(command(ids.alice), { application_id: "901" });
  const unknown = discord.forge(command(ids.alice), { type: 99 });
  // discord.js fails at a button without its message.
  const broken = discord.forge(click(ids.alice, "approve:everything"));
  const stranger = discord.forge(command(ids.admin));
  await discord.until(() => stranger.original?.loading === false);
  expect(read(stranger.original)).toContain("freeze");
  expect([foreign.ack, unknown.ack, broken.ack]).toEqual([null, null, null]);
  expect(discord.messages(ids.ops)).toEqual([]);
  expect(discord.problems).toEqual([]);
});

it("knows who has left the server", async () => {
  const { bot, discord } = await openTeam();
  discord.admin.kick(ids.guild, ids.bob);
  expect([await bot.isMember(ids.alice), await bot.isMember(ids.bob)]).toEqual([true, false]);
});

it("handles an interaction once, however often Discord sends it", async () => {
  const team = await openTeam();
  const { discord } = team;
  const sent = discord.forge(command(ids.alice));
  for (let again = 0; again < 5; again += 1) discord.gateway.dispatch("INTERACTION_CREATE", sent.wire, ids.guild);
  const last = discord.as(ids.alice).in(ids.ops).types("help");
  await discord.until(() => last.original?.loading === false && discord.messages(ids.ops).length > 0);
  expect(discord.messages(ids.ops)).toHaveLength(1);
  expect(discord.problems).toEqual([]);
});

it("leaves an interaction to the process that acknowledged it first", async () => {
  const team = await openTeam();
  const { discord, api } = team;
  await team.another().listen(api);
  const sent = discord.forge(command(ids.alice));
  await discord.until(() => sent.replies.length === 0 && discord.messages(ids.ops).length === 1);
  await discord.until(() => discord.exchanges.some(({ code }) => code === 40_060));
  await team.bot.close();
  expect(discord.messages(ids.ops)).toHaveLength(1);
  expect(discord.problems).toEqual([`interaction ${sent.wire.id} was acknowledged twice`]);
});

it("makes one decision from a hundred clicks of two people, and acknowledges them all", async () => {
  const team = await openTeam();
  const { discord, world } = team;
  const { card, runId } = await asking(team);
  const approve = await approveOf(team, runId);
  const clicks = Array.from({ length: 100 }, (_, at) =>
    discord.forge(click(at % 2 === 0 ? ids.bob : ids.alice, approve, card)),
  );
  await discord.until(() => clicks.every(({ ack }) => ack !== null));
  expect(await world.engine.finished(runId, never)).toMatchObject({
    state: "done",
    approval: { by: "bob", votes: [] },
  });
  expect(clicks.filter(({ late }) => late)).toHaveLength(0);
  expect(discord.problems).toEqual([]);
});

it("acknowledges 500 simultaneous commands", async () => {
  const team = await openTeam();
  const { discord } = team;
  const alice = discord.as(ids.alice).in(ids.ops);
  const card = await team.api.submitForm("help", {}, { via: "discord", id: ids.alice, channel: ids.ops });
  team.api.submitForm = () => Promise.resolve(card);
  const sent = Array.from({ length: 500 }, () => alice.types("help"));
  await discord.until(() => sent.every(({ ack, late }) => ack !== null || late));
  expect(sent.filter(({ late }) => late)).toHaveLength(0);
  // On an overloaded machine an acknowledgement times out, and is repeated as in the next test.
  expect(discord.problems.filter((problem) => !problem.endsWith("was acknowledged twice"))).toEqual([]);
});

it("acknowledges again when Discord's answer is lost, and runs the command once", async () => {
  const team = await openTeam();
  const { discord } = team;
  discord.inflict({ kind: "lost" }, { method: "POST", path: /^\/interactions/, times: 1 });
  const sent = discord.forge(command(ids.alice));
  await discord.until(() => sent.replies.length === 0 && discord.messages(ids.ops).length === 1);
  // The stand-in cannot know that the first answer was lost.
  expect(discord.problems).toEqual([`interaction ${sent.wire.id} was acknowledged twice`]);
});

it("handles requests from a short outage late, and says so in the channel", async () => {
  const team = await openTeam();
  const { discord, world } = team;
  const { card, runId } = await asking(team);
  discord.gateway.down = true;
  discord.gateway.cut();
  const approved = discord.as(ids.bob).in(ids.ops).clicks(card, "Approve");
  const query = discord.as(ids.alice).in(ids.ops).types("help");
  const denied = discord.as(ids.carol).in(ids.ops).types("freeze", { reason: "a test" });
  team.pass(20_000);
  discord.gateway.down = false;
  expect(await world.engine.finished(runId, never)).toMatchObject({ state: "done", approval: { by: "bob" } });
  expect([approved.late, approved.ack]).toEqual([true, null]);
  await discord.until(() => discord.messages(ids.ops).filter((each) => read(each).includes("s late.")).length === 2);
  const late = discord.messages(ids.ops).filter((each) => read(each).includes("s late."));
  expect(new Set(late.flatMap(({ pings }) => pings.users))).toEqual(new Set([ids.alice, ids.carol]));
  expect(late.map(read).join(" ")).toMatch(/please run the command again/);
  expect(late.map(read).join(" ")).not.toMatch(/operator|admin|may not/);
  expect([query.ack, denied.ack]).toEqual([null, null]);
  expect(discord.problems).toEqual([]);
});

it("ignores clicks older than ten minutes", async () => {
  const team = await openTeam();
  const { discord, world } = team;
  const { card, runId } = await asking(team);
  const gate = Promise.withResolvers<void>();
  discord.inflict({ kind: "slow", until: gate.promise }, { path: /^\/interactions/, times: 1 });
  const sent = discord.as(ids.bob).in(ids.ops).clicks(card, "Approve");
  team.pass(11 * 60_000);
  gate.resolve();
  await discord.until(() => sent.late);
  await expect.poll(() => team.log.some(({ message }) => message.includes("too late"))).toBe(true);
  expect(await world.engine.view(runId)).toMatchObject({ state: "waiting" });
  expect(discord.messages(ids.ops)).toHaveLength(1);
});

it("suggests only values the caller has access to, within Discord's limits", async () => {
  const team = await openTeam();
  const { discord, world } = team;
  for (let at = 0; at < 40; at += 1)
    await world.state.clusters.configure(Blueprint.parse({ name: `prod${at}`, operators: ["198.18.0.1/32"] }));
  const suggested = async (who: string, name: string) =>
    discord.as(who).in(ids.ops).completes("cluster restart", { name }, "name");
  expect(await suggested(ids.alice, "prod")).toHaveLength(25);
  expect(await suggested(ids.alice, "prod39")).toEqual([{ name: "prod39", value: "prod39" }]);
  expect(await suggested(ids.carol, "prod")).toEqual([]);
  expect(await suggested(ids.admin, "prod")).toEqual([]);
  world.state.clusters.list = () => Promise.reject(new Error("the disk is gone"));
  expect(await suggested(ids.alice, "prod")).toEqual([]);
  expect(discord.problems).toEqual([]);
});
