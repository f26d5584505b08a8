import type { Bot } from "./bot.ts";

/** How long running steps have to finish, and the whole shutdown. Milliseconds. */
export interface ShutdownTimeouts {
  readonly drainMs: number;
  readonly exitMs: number;
}

const defaultTimeouts: ShutdownTimeouts = { drainMs: 8000, exitMs: 9500 };

/** Ctrl-C reaches a child of npm twice: from the terminal and from npm. Signals this close together count as one. */
const sameSignalMs = 300;

/** Resolves at the first SIGINT or SIGTERM; a second one exits immediately. */
export function waitForStopSignal(): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  let first: number | undefined;
  const onSignal = () => {
    first ??= performance.now();
    if (performance.now() - first > sameSignalMs) process.exit(1);
    resolve();
  };
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.on(signal, onSignal);
  return promise;
}

/** Stops the bot and exits with 0 within `exitMs`. Steps that did not finish continue at the next start. */
export async function shutDown(bot: Bot, { drainMs, exitMs }: ShutdownTimeouts = defaultTimeouts): Promise<never> {
  setTimeout(() => process.exit(0), exitMs);
  try {
    await bot.drain(drainMs);
    await bot.close();
  } catch (error) {
    console.error("Nonet did not shut down cleanly:", error);
  }
  process.exit(0);
}
