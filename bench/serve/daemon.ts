import { spawn } from "node:child_process";
import { once } from "node:events";

/** Starts a server that stays in the foreground. It ends with this process at the latest. */
export function openDaemon(...words: string[]) {
  const child = spawn("setpriv", ["--pdeathsig", "TERM", ...words], {
    stdio: ["ignore", "ignore", "inherit"],
    detached: true,
  });
  const ended = once(child, "exit");
  const signalAll = (signal: NodeJS.Signals): void => {
    if (child.pid !== undefined && child.exitCode === null && child.signalCode === null)
      process.kill(-child.pid, signal);
  };
  return {
    signalAll,
    async [Symbol.asyncDispose](): Promise<void> {
      signalAll("SIGKILL");
      await ended;
    },
  };
}
