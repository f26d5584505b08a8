import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import type { PlainCard } from "#core/cards/card.ts";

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
export const runOf = (facts: PlainCard["facts"]): string | null =>
  /\S+(?=,)/.exec(facts.find(([name]) => name === "run")?.[1] ?? "")?.[0] ?? null;
