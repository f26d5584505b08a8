import { expect, onTestFinished, test } from "vitest";
import { openDemoChats, visitor } from "#packages/demo/src/browser/chats.ts";
import { faults } from "#packages/demo/src/browser/faults.ts";
import { agentName, configureDemo } from "#packages/demo/src/browser/settings.ts";
import { openStage } from "#packages/demo/src/browser/stage.ts";
import { submit } from "#chat/console/client.ts";
import { machineOwner, socketPath } from "#config/state-dir.ts";
import { Access, connectAgent } from "#test/harness/agents/client.ts";
import { reason, repairReplication } from "#test/harness/agents/repair-replication.ts";
import { openQuickEnvironment } from "#test/harness/bot/quick-environment.ts";
import { freshDir } from "#test/harness/engine.ts";

test("in the demo, an agent finds a stopped replication and proposes its repair, which a person approves in Slack", async () => {
  const [stateDir, environment, chats] = [freshDir(), await openQuickEnvironment(), await openDemoChats()];
  const variables = process.env;
  // The demo sets variables, which other tests of this process must not get.
  process.env = { ...variables };
  const config = await configureDemo(stateDir, environment, chats).finally(() => (process.env = variables));
  const stage = await openStage(config, 0);
  onTestFinished(async () => {
    await stage.bot.close();
    await Promise.all([environment.remove(), chats.slack.close(), chats.discord.close()]);
  });
  const person = { card: () => undefined, ask: () => Promise.resolve("yes") };
  const type = async (line: string) => (await submit(socketPath(stateDir), line, machineOwner, person)).result;
  await type("/cluster build prod");
  const world = (await stage.look()).world ?? expect.unreachable();
  await faults.find(({ id }) => id === "replication")?.inflict(world);
  await stage.bot.listen();

  await using agent = await connectAgent(Access.parse((await type(`/access token ${agentName}`)).data));
  expect(await agent.call("find_commands")).toMatchObject({
    clusters: [{ name: "prod", sites: ["shop"], health: { level: expect.not.stringMatching("healthy") } }],
    read: expect.arrayContaining([expect.stringMatching(/^\/inspect replication /)]),
    propose: expect.arrayContaining([expect.stringMatching(/^\/repair standby /)]),
  });
  const seen = await repairReplication(agent, chats.slack, visitor.slack, "prod");

  expect(seen).toMatchObject({
    found: { ok: false },
    command: "/repair standby prod",
    unapproved: { ok: false },
    result: { ok: true, state: "done" },
    repaired: { ok: true },
  });
  const card = seen.card.lines.join("\n");
  for (const part of [agentName, visitor.name, reason]) expect(card).toContain(part);
});
