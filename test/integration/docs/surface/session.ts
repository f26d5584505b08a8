import { mkdtemp, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { vi } from "vitest";
import type { RunState } from "../../../../src/core/command/bot-api.ts";
import { consoleCaller } from "../../../../src/core/command/caller.ts";
import { findCommand } from "../../../../src/core/command/parser.ts";
import type { Result } from "../../../../src/core/run/playbook.ts";
import { systemClock } from "../../../../src/engine/clock.ts";
import type { Bot } from "../../../../src/bot/bot.ts";
import { readConfig } from "../../../../src/config/config.ts";
import { commands } from "../../../../src/config/registry/registry.ts";
import { Secret } from "../../../../src/core/util/secret.ts";
import { databaseSessions } from "../../../../src/cluster/database/ops/facts/database-sessions.ts";
import { queuedMails } from "../../../../src/features/hosting/mail/ops/mail.ts";
import { storeBackups } from "../../../harness/backups/backed-up-cluster.ts";
import { openMeasuredEnvironment } from "../../../harness/bot/quick-environment.ts";
import { openBotIn } from "../../../harness/bot/simulated-bot.ts";
import { faultyAccess, noFaults, type NodeFaults } from "../../../harness/two-chats/faults.ts";

/** A bot with all features on simulated nodes, used by the admins alice and bob. */
export interface Session {
  readonly getBot: () => Bot;
  /** All answers so far, by the name of their command. */
  readonly answers: ReadonlyMap<string, readonly Result[]>;
  /** Runs a command to its end, with all approvals. */
  readonly type: (line: string, user?: string) => Promise<Result>;
  /** Starts a run of alice, and returns its id once it waits for an approval. */
  readonly request: (line: string) => Promise<string>;
  /** Stores backups, as simulated nodes do not. That takes a new bot. */
  readonly fillBuckets: () => Promise<void>;
  readonly close: () => Promise<void>;
}

const configuration = `
people:
  - { name: alice, console: alice, roles: [admin] }
  - { name: bob, console: bob, roles: [admin] }
agents: [{ name: assistant, person: alice, channel: ops }]
channels: [{ name: ops, slack: C0OPS }]
breakGlass: true
dataloss: { oneTimeCode: false }
web: {}
`;

const cluster = {
  nodes: { web: { count: 2, max: 3 } },
  sites: [
    {
      name: "shop",
      domains: ["shop.example.org"],
      source: { git: "https://git.example.org/shop.git" },
      commands: { clear: ["php", "clear.php"] },
    },
  ],
  mail: { relay: "smtp.example.net", user: "nonet" },
  nights: { hours: { from: "22:00", to: "07:00", timezone: "UTC" }, may: ["rejoin"] },
};

export async function openSession(): Promise<Session> {
  skipShortWaits();
  const folder = await mkdtemp(join(tmpdir(), "nonet-surface-"));
  await writeFile(join(folder, "nonet.yaml"), configuration);
  const { accessConfig, web } = await readConfig({ NONET_CONFIG: join(folder, "nonet.yaml") }, commands);
  const http = { host: "127.0.0.1", port: 0 };
  const settings = {
    accessConfig,
    http,
    web: web && { ...web, ...http },
    mailPassword: new Secret("simulated-password"),
  };
  const environment = await openMeasuredEnvironment();
  const faults = noFaults();
  simulateHeldMail(faults);
  simulateLongQuery(faults);
  const access = faultyAccess(environment.access, faults);
  const open = () => openBotIn({ ...environment, access }, folder, cluster, settings);
  let { bot } = await open();
  const answers = new Map<string, readonly Result[]>();
  return {
    getBot: () => bot,
    answers,
    close: () => bot.close().then(() => environment.remove()),
    async fillBuckets() {
      await bot.close();
      await storeBackups(environment, folder);
      ({ bot } = await open());
    },
    async type(line, user = "alice") {
      const submitted = await bot.api.submit(line, consoleCaller(user));
      const result = submitted.kind === "answer" ? submitted.result : await finishRun(bot, submitted.runId);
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
  for (const web of ["web1", "web2", "web3"]) {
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

/** Playbooks wait for two seconds at most. Such waits move the clock instead. */
function skipShortWaits(): void {
  const sleep = systemClock.sleep.bind(systemClock);
  let skipped = 0;
  vi.spyOn(systemClock, "now").mockImplementation(() => Date.now() + skipped);
  vi.spyOn(systemClock, "sleep").mockImplementation((milliseconds, signal) => {
    if (milliseconds > 2000) return sleep(milliseconds, signal);
    skipped += milliseconds;
    return sleep(0, signal);
  });
}

/** Resolves when a run has ended, or asks something. */
function waitForPeople({ api }: Bot, runId: string): Promise<RunState> {
  const { promise, resolve } = Promise.withResolvers<RunState>();
  const stop = api.follow(runId, (state) => {
    if (state.result !== null || state.card.question !== null) resolve(state);
  });
  return promise.finally(stop);
}

async function finishRun(bot: Bot, runId: string): Promise<Result> {
  const { card, result } = await waitForPeople(bot, runId);
  if (result !== null) return result;
  const run = await bot.api.getRun(runId, consoleCaller("alice"));
  if (run.approval?.risk === "dataloss" && !(run.approval.plan ?? run.approval.question)?.losses?.length)
    throw new Error(`${card.title} has the risk dataloss, and declares no loss`);
  const approver = run.approval?.votes.length === 0 ? "bob" : "alice";
  await bot.api.answer(runId, consoleCaller(approver), card.question?.approveWith ?? "yes");
  return finishRun(bot, runId);
}
