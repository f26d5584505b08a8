// @module-tag ci
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { AccessConfig } from "#auth/access-config.ts";
import { submit, type CommandOutcome } from "#chat/console/client.ts";
import { readConfig } from "#config/config.ts";
import type { PlainCard } from "#core/cards/card.ts";
import { openBot, type Bot } from "#bot/bot.ts";
import { machineOwner, socketPath } from "#config/state-dir.ts";
import { openDemoEnvironment, type DemoEnvironment, demoConfigFor } from "#packages/demo/src/environment.ts";
import { commands } from "#config/registry/registry.ts";
import { liveConfig } from "#config/reload.ts";
import { simulatedAccess } from "#packages/demo/src/simulated-access.ts";

let environment: DemoEnvironment;
let bot: Bot;
let stateDir: string;

beforeAll(async () => {
  stateDir = await mkdtemp(join(tmpdir(), "nonet-test-"));
  environment = await openDemoEnvironment(true, () => undefined);
  const config = {
    ...(await readConfig({ NONET_CONFIG: "/dev/null" }, commands)),
    stateDir,
    ...demoConfigFor(environment),
    accessConfig: AccessConfig.parse({
      people: [
        { name: "bob", roles: ["operator"], console: "bob" },
        { name: "carol", roles: ["viewer"], console: "carol" },
      ],
    }),
  };
  bot = await openBot(await liveConfig(() => Promise.resolve(config)), simulatedAccess);
});

afterAll(async () => {
  await bot.close();
  await environment.remove();
  await rm(stateDir, { recursive: true, force: true });
});

/** Types a command at the console and approves its plan; `seen` gets every card until the end. */
const type = (
  text: string,
  user = machineOwner,
  seen: (card: PlainCard) => void = () => undefined,
): Promise<CommandOutcome> =>
  submit(socketPath(stateDir), text, user, {
    card: seen,
    ask: (card) => Promise.resolve(card.question?.approveWith ?? "yes"),
  });

/** Types a command; resolves with the first card that fits, and with its end. */
async function typeUntil(
  text: string,
  fits: (card: PlainCard) => boolean,
): Promise<{ card: PlainCard; end: Promise<CommandOutcome> }> {
  const { promise, resolve } = Promise.withResolvers<PlainCard>();
  const end = type(text, machineOwner, (card) => fits(card) && resolve(card));
  return { card: await Promise.race([promise, end.then((outcome) => outcome.card)]), end };
}

const idOf = (card: PlainCard): string =>
  /[0-9a-f]{8}/.exec(card.facts.find(([name]) => name === "run")?.[1] ?? "")?.[0] ?? "";

it("queues a build while the cluster is locked, and starts it after the unlock", { timeout: 120_000 }, async () => {
  expect((await type("/lock new disk")).result.verdict).toBe(
    "There is no cluster new. Did you mean /lock demo new disk?",
  );
  await expect(type("/lock demo new disk", "carol")).rejects.toThrow("needs the role operator");
  expect((await type("/lock demo bob's new disk", "bob")).result.verdict).toBe(
    "demo is locked: new changes are queued until /unlock demo.",
  );
  await expect(type("/lock demo mine")).rejects.toThrow(/demo is locked by bob since .* UTC: bob's new disk/);
  expect((await type("/cluster list")).result.text).toMatch(/^demo is locked by bob since .*: bob's new disk$/);
  const build = await typeUntil("/cluster build demo", ({ state }) => state === "waiting");
  await expect
    .poll(async () => (await type("/runs list demo")).result.table?.rows[0]?.[5])
    .toMatch(/^1st in the queue\. demo is locked by bob since .*: bob's new disk$/);
  await expect(type("/unlock demo")).rejects.toMatchObject({ hint: expect.stringContaining("give a reason") });
  expect((await type("/unlock demo the disk is in")).result.verdict).toContain("unlocked it: the disk is in");
  expect((await build.end).result).toMatchObject({ ok: true, data: { nodes: 9 } });
  await expect(type("/unlock demo")).rejects.toThrow("demo is not locked");
});

it("cancels a run at the next safe point, says what was changed, and resumes it", { timeout: 120_000 }, async () => {
  expect((await type("/cluster destroy demo")).result).toMatchObject({ ok: true });
  const atWork = ({ checklist }: PlainCard) => checklist.some(({ title }) => title.startsWith("Create "));
  const build = await typeUntil("/cluster build demo", atWork);
  const id = idOf(build.card);
  await expect(type(`/runs resume ${id}`)).rejects.toThrow("has not finished");
  await expect(type(`/runs cancel ${id}`, "carol")).rejects.toThrow("needs the role");
  expect((await type(`/runs cancel ${id}`, "bob")).result.verdict).toMatch(/stops after the current change/);
  const { result } = await build.end;
  expect(result).toMatchObject({ ok: false, data: { state: "cancelled" } });
  expect(result.verdict).toContain("bob cancelled it.");
  expect(result.verdict).toContain(`To continue, run /runs resume ${id}`);
  await expect(type(`/runs cancel ${id}`)).rejects.toThrow("has already finished: cancelled");
  await expect(type(`/runs resume ${id}`, "carol")).rejects.toThrow("/cluster build on demo needs the role operator");
  const resumed = await type(`/runs resume ${id}`);
  expect(resumed.result).toMatchObject({ ok: true, data: { nodes: 9 } });
  expect(resumed.card.facts).toContainEqual(["resumes", `run ${id}`]);
  await expect(type(`/runs resume ${idOf(resumed.card)}`)).rejects.toThrow("was successful");
  expect((await type(`/runs retry ${idOf(resumed.card)}`)).result).toMatchObject({ ok: true, data: { changed: 0 } });
  expect((await type(`/runs show ${id}`, "carol")).card.verdict).toContain("bob cancelled it.");
});

it("cancels a queued run immediately, and freezes all clusters", { timeout: 60_000 }, async () => {
  await type("/freeze outage of the provider", "bob");
  expect((await type("/cluster status demo")).result.text).toMatch(
    /^All clusters are frozen by bob since .*: outage of/,
  );
  const build = await typeUntil("/cluster build demo", ({ state }) => state === "waiting");
  const cancelled = await type(`/runs cancel ${idOf(build.card)}`);
  expect(cancelled.result.verdict).toBe(`Cancelled /cluster build demo, started by ${machineOwner}.`);
  expect((await build.end).result.verdict).toContain("cancelled it while it was queued. Nothing was changed.");
  await type("/unfreeze", "bob");
  expect((await type("/cluster build demo")).result).toMatchObject({ ok: true, data: { changed: 0 } });
});

it("explains ids that are unknown or too short", async () => {
  await expect(type("/runs show 00000000")).rejects.toThrow("There is no run 00000000.");
  await expect(type("/runs show 1234")).rejects.toThrow("the first 8 characters of its id");
});
