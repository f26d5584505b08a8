import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { z } from "zod";
import type { PlainCard } from "#core/cards/card.ts";
import type { PlainResult } from "#core/run/playbook.ts";
import { compileCache } from "#test/harness/test-run/compile-cache.ts";
import { key } from "#test/harness/engine.ts";
import type { BotOptions } from "./bot.ts";
import type { Moment } from "#test/harness/update/crash-moments.ts";

/** How the run ended, as the bot's API reported it. */
export interface Ending {
  readonly runId: string;
  readonly card: PlainCard;
  readonly result: PlainResult;
}

/** A bot in a separate process. */
export interface Bot {
  readonly process: ChildProcess;
  /** The moments it has reported. */
  readonly moments: readonly Moment[];
  /** The run it follows; `null` until it has reported it. */
  readonly runId: () => string | null;
  /** How and where it has ended, with the last of its error output. */
  readonly describeEnd: () => string;
  /** Resolves at the first moment that matches. */
  passed(like: (moment: Moment) => boolean): Promise<void>;
  /** Resolves when the process has exited, with the end of the run or `null`. */
  readonly gone: Promise<Ending | null>;
}

const Told = z.union([
  z.object({ moment: z.string() }),
  z.object({ runId: z.string(), card: z.custom<PlainCard>(Boolean), result: z.custom<PlainResult>(Boolean) }),
  z.object({ runId: z.string() }),
]);

export function startBot(life: BotOptions): Bot {
  const child = spawn(process.execPath, [join(import.meta.dirname, "bot.ts"), JSON.stringify(life)], {
    stdio: ["ignore", "pipe", "pipe"],
    timeout: 120_000,
    env: { ...process.env, NONET_KEY: key, ...compileCache },
  });
  let errors = "";
  child.stderr.setEncoding("utf8").on("data", (text: string) => (errors += text));
  const moments: Moment[] = [];
  const watchers = new Set<(moment: Moment) => void>();
  let runId: string | null = null;
  let ending: Ending | null = null;
  const lines = createInterface({ input: child.stdout });
  lines.on("line", (line) => {
    const told = Told.parse(JSON.parse(line));
    if ("card" in told) ending = told;
    else if ("runId" in told) runId = told.runId;
    else {
      moments.push(told.moment);
      for (const watcher of watchers) watcher(told.moment);
    }
  });
  return {
    process: child,
    moments,
    runId: () => runId,
    describeEnd: () => `${child.signalCode ?? child.exitCode} after “${moments.at(-1)}”: ${errors.slice(-4000)}`,
    passed: (like) => {
      const { promise, resolve } = Promise.withResolvers<void>();
      watchers.add((moment) => like(moment) && resolve());
      if (moments.some(like)) resolve();
      return promise;
    },
    gone: Promise.all([once(child, "exit"), once(lines, "close")]).then(() => ending),
  };
}
