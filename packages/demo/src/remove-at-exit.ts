import { rmSync } from "node:fs";

const folders = new Set<string>();

/** Removes a folder when this process ends, also by Ctrl-C or a closed terminal. */
export function removeAtExit(folder: string): void {
  if (folders.size === 0) {
    process.once("exit", () => folders.forEach((each) => rmSync(each, { recursive: true, force: true })));
    // Without a listener, a signal ends the process without its event `exit`.
    for (const [signal, code] of [
      ["SIGINT", 130],
      ["SIGTERM", 143],
      ["SIGHUP", 129],
    ] as const)
      process.once(signal, () => process.exit(code));
  }
  folders.add(folder);
}
