import { Blueprint } from "#core/cluster/cluster.ts";
import { consoleCaller } from "#core/command/caller.ts";
import type { Plan } from "#core/run/plan.ts";
import type { PlainResult } from "#core/run/playbook.ts";
import { openBot, type Bot } from "#bot/bot.ts";
import { readConfig, type Config } from "#config/config.ts";
import { demoConfigFor, type DemoEnvironment } from "#packages/demo/src/environment.ts";
import { commands } from "#config/registry/registry.ts";
import { liveConfig } from "#config/reload.ts";
import { openQuickEnvironment } from "./quick-environment.ts";
import { machineOwner } from "#config/state-dir.ts";

export interface SimulatedBot {
  readonly bot: Bot;
  /** Types a command at the console, approves what it asks, and returns its result. */
  readonly type: (text: string) => Promise<PlainResult>;
  /** The approved plan of the last run that `type` has started. */
  readonly readLastPlan: () => Promise<Plan | null | undefined>;
  readonly close: () => Promise<void>;
}

/**
 * A complete bot with its store in `stateDir`, and simulated nodes for the cluster `demo`, which is configured with `more`.
 * `settings` are other parts of the configuration.
 */
export async function openBotOnSimulatedNodes(
  stateDir: string,
  more: object = {},
  settings: Partial<Config> = {},
): Promise<SimulatedBot> {
  const environment = await openQuickEnvironment();
  const bot = await openBotIn(environment, stateDir, more, settings);
  return { ...bot, close: () => bot.close().then(() => environment.remove()) };
}

/** The same in an environment that outlives it. */
export async function openBotIn(
  environment: DemoEnvironment,
  stateDir: string,
  more: object = {},
  settings: Partial<Config> = {},
): Promise<SimulatedBot> {
  const rest = await readConfig({ NONET_CONFIG: "/dev/null" }, commands);
  const demo = demoConfigFor(environment);
  const clusters = demo.clusters.map((cluster) => Blueprint.parse({ ...cluster, ...more }));
  const config = { ...rest, stateDir, ...demo, clusters, ...settings };
  const bot = await openBot(await liveConfig(() => Promise.resolve(config)), environment.access);
  let closed: Promise<void> | undefined;
  let lastRun: string | undefined;
  return {
    bot,
    readLastPlan: async () =>
      lastRun === undefined ? undefined : (await bot.api.getRun(lastRun, consoleCaller(machineOwner))).approval?.plan,
    type: async (text) => {
      const caller = consoleCaller(machineOwner);
      const submitted = await bot.api.submit(text, caller);
      if (submitted.kind === "answer") return submitted.result;
      const { runId } = submitted;
      lastRun = runId;
      const end = Promise.withResolvers<PlainResult>();
      const answered = new Set<string>();
      bot.api.follow(
        runId,
        ({ card, result }) => {
          if (result !== null) end.resolve(result);
          if (card.question === null || answered.has(card.question.id)) return;
          answered.add(card.question.id);
          bot.api.answer(runId, caller, card.question.approveWith).catch(end.reject);
        },
        caller,
      );
      return end.promise;
    },
    close: () => (closed ??= bot.close()),
  };
}
