import { expect, onTestFinished } from "vitest";
import { z } from "zod";
import clusterList from "#commands/cluster-list.ts";
import freeze from "#commands/freeze.ts";
import help from "#commands/help.ts";
import runsCancel from "#commands/runs-cancel.ts";
import runsDetails from "#commands/runs-details.ts";
import runsResume from "#commands/runs-resume.ts";
import runsShow from "#commands/runs-show.ts";
import unfreeze from "#commands/unfreeze.ts";
import { createApprovalPolicy, openAuthorizer } from "#auth/authorize.ts";
import { AccessConfig } from "#auth/access-config.ts";
import { createBotApi } from "#app/bot-api.ts";
import { release } from "#test/harness/fixtures/release.ts";
import { openDiscord, type Discord, type DiscordOptions } from "#chat/discord/discord.ts";
import { ClusterName } from "#core/cluster/cluster.ts";
import { command } from "#core/command/command.ts";
import type { BotApi } from "#core/command/bot-api.ts";
import { type Run, playbook } from "#core/run/playbook.ts";
import { Secret } from "#core/util/secret.ts";
import { freshDir, openTestEngine, testPlan, type TestEngine } from "#test/harness/engine.ts";
import { type FakeDiscord, type FakeDiscordOptions, openFakeDiscord } from "#packages/fake-discord/src/fake.ts";
import type { MessageRecord } from "#packages/fake-discord/src/messages.ts";
import { ids } from "#packages/fake-discord/src/sample.ts";

/** The text of a message without the backslashes that escape Discord's markup. */
export const read = (message: MessageRecord | null | undefined): string =>
  (message?.text ?? "").replaceAll(/\\(?=[^\w\s]|_)/g, "");

/** What `cluster restart` does after its approval; a test may give it something else to do. */
export type Work = (run: Run) => Promise<void>;

interface LogEntry {
  readonly level: "info" | "warn" | "error";
  readonly message: string;
  readonly context: object;
}

/** The Discord stand-in, a bot with a real engine, and a clock that can be advanced. */
export interface Team {
  readonly discord: FakeDiscord;
  readonly world: TestEngine;
  readonly api: BotApi;
  readonly log: LogEntry[];
  /** The stored session of the gateway. */
  kept: string | null;
  /** Number of reported rate limits. */
  rateLimits: number;
  /** The current adapter. */
  bot: Discord;
  /** Replaces the adapter, as a restart does; the engine stays. */
  restart(): Promise<void>;
  /** Creates another adapter with its own session; it does not listen yet. */
  another(changes?: Partial<DiscordOptions>): Discord;
  /** Advances the clock of Discord and of the bot. */
  pass(milliseconds: number): void;
  now(): number;
  /** The newest message of a channel with this text. */
  find(text: RegExp | string, channel?: string): MessageRecord;
}

/** The bot waits this long between its first two sessions, unless the clock is advanced. */
export const identifyPauseMs = 5000;

/** Rate limits that only tests about them reach. */
const wideLimit = { count: 10_000, ms: 1000 };
const wideLimits = { create: wideLimit, edit: wideLimit, webhook: wideLimit };

/** Starts a run as alice in `ops`, and waits until its card asks for approval. */
export async function asking(
  team: Team,
  command: "cluster restart" | "cluster wipe" = "cluster restart",
  name = "prod",
): Promise<{ readonly card: MessageRecord; readonly runId: string }> {
  const { discord, world } = team;
  const before = new Set((await world.engine.latest(null)).runs.map(({ id }) => id));
  discord.as(ids.alice).in(ids.ops).types(command, { name });
  const title = `${command.slice("cluster ".length)} ${name}`;
  await discord.until(() =>
    discord.messages(ids.ops).some((each) => read(each).includes(title) && read(each).includes("Approver")),
  );
  const card = team.find(title);
  const run = (await world.engine.latest(null)).runs.find(({ id }) => !before.has(id));
  const runId = run?.id ?? "";
  await stored(team, runId, card.id);
  return { card, runId };
}

/** Waits until the engine has stored the message as the card of the run. */
export async function stored({ world }: Team, runId: string, messageId: string): Promise<void> {
  await expect
    .poll(() => world.engine.placements.messageOf(runId, `discord:${ids.ops}`), { interval: 5 })
    .toBe(messageId);
}

const input = z.object({ name: ClusterName, size: z.coerce.number().int().min(1).max(9).optional() });

function playbooks(work: { now: Work }) {
  const restart = playbook({
    name: "restart",
    version: 1,
    input,
    risk: "outage",
    cluster: ({ name }) => name,
    plan: async (_context, { name }) => ({ ...testPlan("outage", name), playbook: "restart" }),
    run: async (run) => {
      await work.now(run);
      return { ok: true, verdict: "All nodes are back." };
    },
  });
  const wipe = playbook({
    ...restart,
    name: "wipe",
    risk: "dataloss",
    plan: async (_context, { name }) => ({ ...testPlan("dataloss", name), playbook: "wipe" }),
  });
  return [restart, wipe] as const;
}

const accessConfig = AccessConfig.parse({
  people: [
    { name: "alice", roles: ["admin"], discord: ids.alice },
    { name: "bob", roles: ["admin"], discord: ids.bob },
    { name: "carol", roles: ["viewer"], discord: ids.carol },
  ],
  channels: [
    { name: "ops", discord: ids.ops },
    { name: "private", discord: ids.hidden },
  ],
});

/** Opens the harness and closes it after the test. */
export async function openTeam(
  options: FakeDiscordOptions & { readonly work?: Work; readonly clusters?: readonly string[] } = {},
): Promise<Team> {
  let offset = 0;
  // A stopped clock, so that a busy machine does not answer too late.
  const startedAt = Date.now();
  const now = () => (options.now?.() ?? startedAt) + offset;
  const discord = await openFakeDiscord({ limits: wideLimits, ...options, now });
  onTestFinished(() => discord.close());
  const work = { now: options.work ?? (async () => undefined) };
  const [restart, wipe] = playbooks(work);
  const commands = [
    help,
    clusterList,
    freeze,
    unfreeze,
    runsShow,
    runsCancel,
    runsDetails,
    runsResume,
    command({ name: "cluster restart", summary: "Restart all nodes", access: "operator", playbook: restart }),
    command({ name: "cluster wipe", summary: "Empty all disks", access: "admin", playbook: wipe }),
  ];
  const authorizer = openAuthorizer({ current: () => accessConfig, owner: "root", commands });
  const notifiers: Discord["notifier"][] = [];
  const log: LogEntry[] = [];
  const write = (level: LogEntry["level"]) => (context: object, message: string) =>
    void log.push({ level, message, context });
  const idOf = (name: string) => accessConfig.people.find((each) => each.name === name)?.discord;
  const adapter: DiscordOptions = {
    token: new Secret(discord.token),
    apiUrl: discord.apiUrl,
    guild: ids.guild,
    application: ids.application,
    commands,
    idOf,
    hasChannel: (id) => accessConfig.channels.some(({ discord: channel }) => channel === id),
    keep: { read: async () => team.kept, write: async (text) => void (team.kept = text) },
    now,
    monotonic: now,
    log: { info: write("info"), warn: write("warn"), error: write("error") },
    onRateLimit: () => (team.rateLimits += 1),
  };
  const bot = openDiscord(adapter);
  // The engine keeps its notifiers, so this one passes calls on to the current adapter.
  const notifier: Discord["notifier"] = {
    kind: "discord",
    minUpdateIntervalMs: bot.notifier.minUpdateIntervalMs,
    post: (...args) => team.bot.notifier.post(...args),
    update: (...args) => team.bot.notifier.update(...args),
    reply: (...args) => team.bot.notifier.reply(...args),
  };
  notifiers.push(notifier);
  const world = await openTestEngine([restart, wipe] as unknown as Parameters<typeof openTestEngine>[0], {
    location: { stateDir: freshDir(), databaseUrl: null },
    notifiers,
    clusters: ["prod", "staging"],
    rules: createApprovalPolicy(authorizer, () => accessConfig),
  });
  onTestFinished(() => world.close());
  const { engine, services } = world;
  const api = createBotApi({ commands, release, services, engine, authorizer });
  const team: Team = {
    discord,
    world,
    api,
    log,
    kept: null,
    rateLimits: 0,
    bot,
    now,
    async restart() {
      await team.bot.close();
      team.bot = openDiscord(adapter);
      await team.bot.listen(api);
    },
    another(changes = {}) {
      const emptyStore = { read: async () => null, write: async () => undefined };
      const other = openDiscord({ ...adapter, keep: emptyStore, ...changes });
      onTestFinished(() => other.close());
      return other;
    },
    pass: (milliseconds) => void (offset += milliseconds),
    find(text, channel = ids.ops) {
      const found = discord
        .messages(channel)
        .findLast((each) => (typeof text === "string" ? read(each).includes(text) : text.test(read(each))));
      if (found === undefined)
        throw new Error(
          `no message like ${String(text)} in ${discord
            .messages(channel)
            .map((each) => each.text)
            .join("\n---\n")}`,
        );
      return found;
    },
  };
  await bot.listen(api);
  onTestFinished(() => team.bot.close());
  await discord.until(() => discord.context.commands.of(ids.guild).length > 0);
  return team;
}
