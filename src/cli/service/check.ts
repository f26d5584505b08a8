import { setTimeout as delay } from "node:timers/promises";
import { type Host, serviceError, serviceUser } from "./host.ts";
import { listUnreadable } from "./rights.ts";

/**
 * Says what state the service is in.
 * @throws OpsError `service_failed` if it does not run, runs with an old configuration, or could not start again
 */
export async function checkService(host: Pick<Host, "run" | "paths">, signal: AbortSignal): Promise<string> {
  const [unreadable, ...others] = await listUnreadable(host);
  if (unreadable !== undefined) {
    const files = others.length === 0 ? unreadable : `${unreadable} and ${others.length} more`;
    throw serviceError(
      `The user ${serviceUser} cannot read ${files}, so the next start fails.`,
      "Run nonet service install to fix this.",
    );
  }
  const { ActiveState: state = "", StatusText: status = "" } = await readState(host, signal);
  if (state === "active" && /^(Ready|$)/.test(status)) return "it runs";
  if (state === "active" || status.startsWith("Does not start")) throw serviceError(status);
  throw serviceError(
    `The service is not running (${state}).`,
    "Start it with systemctl start nonet; journalctl -u nonet -o cat has its log.",
  );
}

/** While it starts, it says nothing about the try before; after a crash, it says for a few seconds that it is ready. */
async function readState({ run }: Pick<Host, "run">, signal: AbortSignal): Promise<Record<string, string>> {
  const text = await run("systemctl", ["show", "nonet", "--property=ActiveState,StatusText"]);
  const state = Object.fromEntries(
    [...text.matchAll(/^(\w+)=(.*)$/gm)].map(([, name = "", value = ""]) => [name, value]),
  );
  const isSettled = state["ActiveState"] !== "activating" || state["StatusText"]?.startsWith("Does not start");
  if (isSettled) return state;
  await delay(500, undefined, { signal });
  return readState({ run }, signal);
}
