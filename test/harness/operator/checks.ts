import { isBadNews, namesNode, type Message } from "./channel.ts";
import { listOffers } from "./player.ts";
import type { Truth } from "./simulated-world.ts";

export interface Violation {
  readonly code:
    | "no_new_message"
    | "no_mention"
    | "false_all_clear"
    | "false_alarm"
    | "outage_not_red"
    | "node_not_named"
    | "old_headline"
    | "missing_button"
    | "vain_wait"
    | "false_takeover"
    | "screen_too_good"
    | "screen_too_bad"
    | "refused_button"
    | "stale_button"
    | "circle"
    | "dead_end";
  readonly detail: string;
}

/** Compares the last message of a quiet channel with the real state. */
export function checkLastMessage(last: Message | undefined, { isServed, off, wrong }: Truth): Violation[] {
  if (last === undefined) return [];
  const detail = `the last message is “${last.lines[0]}”; really: ${wrong.join(", ") || "all is well"}`;
  if (wrong.length === 0) return isBadNews(last) ? [{ code: "false_alarm", detail }] : [];
  // People have drained these nodes on purpose, so good news is true.
  if (wrong.every((one) => one.startsWith("drained "))) return [];
  if (last.sign === "success") return [{ code: "false_all_clear", detail }];
  if (!isServed && last.sign !== "alarm" && last.sign !== "failure") return [{ code: "outage_not_red", detail }];
  return off.every((node) => namesNode(last, node)) ? [] : [{ code: "node_not_named", detail }];
}

/**
 * The buttons that are left over in the channel of a healthy cluster. Good news may keep one, such as an undo, unless it is a repair.
 * @param repairs the labels that bad news has offered
 */
export const checkLeftButtons = (messages: readonly Message[], repairs: ReadonlySet<string>): Violation[] =>
  messages.flatMap((message) => {
    const { sign, buttons, lines } = message;
    const isGood = sign === "success" || sign === "information";
    const offered = listOffers(message).filter(({ button }) => !isGood || repairs.has(button.label));
    const left = sign === "alarm" || sign === "warning" ? buttons : offered.map(({ button }) => button);
    const detail = `all is well, but “${lines[0]}” offers ${left.map(({ label }) => `[${label}]`).join(" ")}`;
    return left.length === 0 ? [] : [{ code: "stale_button", detail }];
  });
