import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { submit } from "../../src/chat/console/client.ts";
import type { Card } from "../../src/core/cards/card.ts";
import { OpsError } from "../../src/core/util/errors.ts";
import type { Result } from "../../src/core/run/playbook.ts";
import { processRef, ended, signal } from "../../packages/lab/src/process.ts";
import { machineOwner } from "../../src/config/state-dir.ts";
import type { Harness } from "./cluster.ts";

/** Kills the bot in one step of a switchover, starts another one, and waits for the end of the run. */
interface Kill {
  readonly step: number;
  /** How the run ended, or the one that had no such step. */
  act(): Promise<Result>;
}

/**
 * One after the other from this step on, until a switchover had no further step. The demo's own bot is ended first, so that
 * none beside it uses its store.
 */
export async function* killedAtEachStep(harness: Harness, demo: string, first: number): AsyncGenerator<Kill> {
  await endBot(demo);
  let bot = await newBot();
  try {
    let more = true;
    for (let step = first; more; step += 1) {
      yield {
        step,
        async act() {
          const end = await killedIn(harness, step, bot);
          more = typeof end === "string";
          if (typeof end !== "string") return end;
          bot = await newBot();
          return harness.type(`/runs show ${end}`);
        },
      };
    }
  } finally {
    bot.kill("SIGKILL");
  }
}

async function endBot(demo: string): Promise<void> {
  const { pid } = JSON.parse(await readFile(join(demo, "nonet.pid"), "utf8")) as { pid: number };
  const bot = processRef(pid);
  if (bot === null) return;
  signal(bot, "SIGKILL");
  if (!(await ended(bot, 10_000))) throw new Error(`process ${pid} does not end`);
}

/** A bot on the store of the demo, to be killed. */
export async function newBot(): Promise<ChildProcess> {
  const child = spawn(process.execPath, [join(import.meta.dirname, "bot-child.ts")], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  const ended = once(child, "exit").then(() => Promise.reject(new Error("the bot ended before it was open")));
  await Promise.race([once(child.stdout, "data"), ended]);
  ended.catch(() => undefined);
  return child;
}

/** The run that a card is of. */
export const runOf = (facts: Card["facts"]): string | null =>
  /\S+(?=,)/.exec(facts.find(([name]) => name === "run")?.[1] ?? "")?.[0] ?? null;

/** Returns the run in whose so many-th step the bot was killed; how it ended when it had no such step. */
async function killedIn({ socket }: Harness, step: number, bot: ChildProcess): Promise<string | Result> {
  let run: string | null = null;
  const card = ({ checklist, facts }: Card) => {
    if (run !== null || checklist[step - 1]?.state !== "running") return;
    run = runOf(facts);
    bot.kill("SIGKILL");
  };
  const gone = once(bot, "exit");
  try {
    const ask = ({ question }: Card) => Promise.resolve(question?.approveWith ?? null);
    const { result } = await submit(socket, "/failover db demo", machineOwner, { card, ask });
    return result;
  } catch (error) {
    if (run === null || !(error instanceof OpsError) || error.code !== "bot_gone") throw error;
    await gone;
    return run;
  }
}
