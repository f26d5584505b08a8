import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ClusterName } from "#core/cluster/cluster.ts";
import type { RunState, SubmitResult } from "#core/command/bot-api.ts";
import { consoleCaller } from "#core/command/caller.ts";
import { findCommand } from "#core/command/parser.ts";
import { isEmptyPlan } from "#core/run/plan.ts";
import type { PlainResult } from "#core/run/playbook.ts";
import type { Bot, NodeAccess } from "#bot/bot.ts";
import { readConfig, type Config } from "#config/config.ts";
import { commands } from "#config/registry/registry.ts";
import { Secret } from "#core/util/secret.ts";
import { databaseSessions } from "#cluster/database/ops/facts/database-sessions.ts";
import { queuedMails } from "#features/hosting/mail/ops/mail.ts";
import { storeBackups } from "#test/harness/backups/backed-up-cluster.ts";
import { openMeasuredEnvironment } from "#test/harness/bot/quick-environment.ts";
import { openBotIn } from "#test/harness/bot/simulated-bot.ts";
import { faultyAccess, noFaults, type NodeFaults } from "#test/harness/two-chats/faults.ts";
import { skipShortWaits, type QuickClock } from "./quick-clock.ts";

/** A bot with all features on simulated nodes, used by the admins alice and bob. */
export interface Session {
  readonly getBot: () => Bot;
  /** Has the store. */
  readonly folder: string;
  readonly webCount: number;
  readonly clock: QuickClock;
  /** All answers so far, by the name of their command. */
  readonly answers: ReadonlyMap<string, readonly PlainResult[]>;
  /** Runs a command to its end, with all approvals. */
  readonly type: (line: string, user?: string) => Promise<PlainResult>;
  /** Starts a run of alice, and returns its id once it waits for an approval. */
  readonly request: (line: string) => Promise<string>;
  /** Stores backups, as simulated nodes do not. That takes a new bot. */
  readonly fillBuckets: () => Promise<void>;
  readonly close: () => Promise<void>;
}

/** What differs from the smallest cluster, and from a bot without chats. */
export interface SessionOptions {
  readonly webCount?: number;
  /** Beside `shop`. */
  readonly moreSites?: readonly object[];
  /** Keys of `nonet.yaml`, and variables that connect chats. */
  readonly file?: object;
  readonly variables?: Readonly<Record<string, string>>;
  /** Whether monitoring leaves the cluster alone. */
  readonly isUnwatched?: boolean;
  readonly wrapAccess?: (access: NodeAccess) => NodeAccess;
}

export const maxWebCount = 20;

const configuration = {
  people: ["alice", "bob"].map((name) => ({ name, console: name, roles: ["admin"] })),
  agents: [{ name: "assistant", person: "alice", channel: "ops" }],
  channels: [{ name: "ops", slack: "C0OPS" }],
  breakGlass: true,
  dataloss: { oneTimeCode: false },
  web: {},
};

const describeCluster = (webCount: number, moreSites: readonly object[]) => ({
  nodes: { web: { count: webCount, max: Math.min(webCount + 1, maxWebCount) } },
  sites: [
    {
      name: "shop",
      domains: ["shop.example.org"],
      source: { git: "https://git.example.org/shop.git" },
      commands: { clear: ["php", "clear.php"] },
    },
    ...moreSites,
  ],
  mail: { relay: "smtp.example.net", user: "nonet" },
  nights: { hours: { from: "22:00", to: "07:00", timezone: "UTC" }, may: ["rejoin"] },
});

async function readSettings(
  folder: string,
  { file, variables, isUnwatched = false }: SessionOptions,
): Promise<Partial<Config>> {
  const path = join(folder, "nonet.yaml");
  await writeFile(path, JSON.stringify({ ...configuration, ...file }));
  const { accessConfig, web, chat, watch } = await readConfig({ NONET_CONFIG: path, ...variables }, commands);
  const http = { host: "127.0.0.1", port: 0 };
  const mailPassword = new Secret("simulated-password");
  return {
    accessConfig,
    chat,
    watch: { ...watch, off: isUnwatched ? [ClusterName.parse("demo")] : [] },
    http,
    web: web && { ...web, ...http },
    mailPassword,
  };
}

export async function openSession(options: SessionOptions = {}): Promise<Session> {
  const { webCount = 2, moreSites = [], wrapAccess = (access) => access } = options;
  const clock = skipShortWaits();
  const folder = await mkdtemp(join(tmpdir(), "nonet-tour-"));
  const settings = await readSettings(folder, options);
  const environment = await openMeasuredEnvironment();
  const faults = noFaults();
  simulateHeldMail(faults);
  simulateLongQuery(faults);
  const access = wrapAccess(faultyAccess(environment.access, faults));
  const open = () => openBotIn({ ...environment, access }, folder, describeCluster(webCount, moreSites), settings);
  let { bot } = await open();
  const answers = new Map<string, readonly PlainResult[]>();
  return {
    getBot: () => bot,
    folder,
    webCount,
    clock,
    answers,
    async close() {
      await bot.close().finally(clock.restore);
      await environment.remove();
      await rm(folder, { recursive: true, force: true });
    },
    async fillBuckets() {
      await bot.close();
      await storeBackups(environment, folder);
      ({ bot } = await open());
    },
    async type(line, user = "alice") {
      const result = await finishCommand(bot, await bot.api.submit(line, consoleCaller(user)));
      const { name } = findCommand(line, commands).command;
      answers.set(name, [...(answers.get(name) ?? []), result]);
      return result;
    },
    async request(line) {
      const submitted = await bot.api.submit(line, consoleCaller("alice"));
      if (submitted.kind === "answer") throw new Error(`${line} started no run: ${submitted.result.verdict}`);
      await waitForPeople(bot, submitted.runId);
      return submitted.runId;
    },
  };
}

/** Gives the commands about mail something to work on. */
function simulateHeldMail({ facts }: NodeFaults): void {
  const held = JSON.stringify([{ state: "held", at: 0, to: ["ann@example.org"], subject: "Order", text: "" }]);
  for (const web of Array.from({ length: maxWebCount }, (_, index) => `web${index + 1}`)) {
    facts.set(`${web} mail count`, () => 1);
    facts.set(`${web} queued mails`, () => queuedMails("shop").parse(held));
  }
}

/** The same for the commands about database sessions. */
function simulateLongQuery({ facts }: NodeFaults): void {
  const session = ["session", 1234, "shop", "10.10.0.21:4000", "Query", 90, "", "SELECT 1", 1];
  const sessions = databaseSessions.parse(`${JSON.stringify(session)}\ncomplete\n`);
  for (const db of ["db1", "db2"]) facts.set(`${db} database sessions`, () => sessions);
}

/** Resolves when a run has ended, or asks something. */
function waitForPeople({ api }: Bot, runId: string): Promise<RunState> {
  const { promise, resolve } = Promise.withResolvers<RunState>();
  const stop = api.follow(
    runId,
    (state) => {
      if (state.result !== null || state.card.question !== null) resolve(state);
    },
    consoleCaller("alice"),
  );
  return promise.finally(stop);
}

/** Gives all approvals that a command needs, and returns its result. */
export const finishCommand = async (bot: Bot, submitted: SubmitResult): Promise<PlainResult> =>
  submitted.kind === "answer" ? submitted.result : finishRun(bot, submitted.runId);

async function finishRun(bot: Bot, runId: string): Promise<PlainResult> {
  const { card, result } = await waitForPeople(bot, runId);
  if (result !== null) return result;
  const run = await bot.api.getRun(runId, consoleCaller("alice"));
  // An agent's proposal is approved even if it changes nothing.
  const isEmpty = run.approval?.plan != null && isEmptyPlan(run.approval.plan);
  if (run.approval?.risk === "dataloss" && !isEmpty && !(run.approval.plan ?? run.approval.question)?.losses?.length)
    throw new Error(`${card.title} has the risk dataloss, and declares no loss`);
  const approver = run.approval?.votes.length === 0 ? "bob" : "alice";
  await bot.api.answer(runId, consoleCaller(approver), card.question?.approveWith ?? "yes");
  return finishRun(bot, runId);
}
