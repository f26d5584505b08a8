import { once } from "node:events";
import { newBot, runOf } from "#test/harness/lab/killed-bot.ts";
import { submit } from "#chat/console/client.ts";
import type { PlainCard } from "#core/cards/card.ts";
import { OpsError } from "#core/util/errors.ts";
import type { Result } from "#core/run/playbook.ts";
import { machineOwner } from "#config/state-dir.ts";

/**
 * Gives a command while the bot is killed (-9) in each of its steps, and another one goes on each time. No other bot may have the
 * store. Returns how the run ended, and the steps.
 */
export async function typeKilled(socket: string, text: string): Promise<{ result: Result; steps: string[] }> {
  const steps: string[] = [];
  const at: { run: string | null } = { run: null };
  let bot = await newBot();
  const card = ({ checklist, facts }: PlainCard): void => {
    const step = checklist.find(({ state, title }) => state === "running" && !steps.includes(title));
    at.run ??= runOf(facts);
    if (step === undefined || at.run === null || bot.killed) return;
    steps.push(step.title);
    bot.kill("SIGKILL");
  };
  const ask = ({ question }: PlainCard) => Promise.resolve(question?.approveWith ?? null);
  try {
    for (;;) {
      const gone = once(bot, "exit");
      try {
        const { result } = await submit(socket, at.run === null ? text : `/runs show ${at.run}`, machineOwner, {
          card,
          ask,
        });
        return { result, steps };
      } catch (error) {
        if (at.run === null || !(error instanceof OpsError) || error.code !== "bot_gone") throw error;
        await gone;
        bot = await newBot();
      }
    }
  } finally {
    // It holds the store until it has ended.
    const gone = once(bot, "exit");
    if (bot.kill("SIGKILL")) await gone;
  }
}
