import { createInterface } from "node:readline";
import type { Socket } from "node:net";
import { z } from "zod";
import type { Failure } from "#core/util/errors.ts";
import type { PlainCard } from "#core/cards/card.ts";
import type { PlainResult } from "#core/run/playbook.ts";

/** Who sends a request: the user whose rights are used, and the one who logged in and types. */
const sender = { user: z.string(), login: z.string().optional() };

/**
 * A request of a console: JSON, one object per line, over a socket that only the bot's owner can open. The owner may use the
 * rights of any user.
 */
export const Request = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("submit"), text: z.string(), ...sender }),
  z.object({ kind: z.literal("decide"), runId: z.string(), word: z.string(), ...sender }),
  /** Cancels a run, unless it has got further than its plan. */
  z.object({ kind: z.literal("withdraw"), runId: z.string(), ...sender }),
  z.object({ kind: z.literal("commands"), ...sender }),
  z.object({ kind: z.literal("listen"), ...sender }),
]);
export type ConsoleUser = Pick<z.infer<typeof Request>, "user" | "login">;
export type Request = z.infer<typeof Request>;

/** The card of a run that has not ended. */
export interface CardResponse {
  readonly kind: "card";
  readonly runId: string;
  readonly card: PlainCard;
  /** Whether this request has started the run, and does not only follow it. */
  readonly isOwn?: boolean;
  /** Whether the question of the card needs the approval of somebody other than the sender. */
  readonly needsOther?: boolean;
}

/**
 * A response of the bot. `card` is sent at every change of a run, and `notice` after `listening`; the others end a request.
 */
export type Response =
  | CardResponse
  | { readonly kind: "end"; readonly card: PlainCard; readonly result: PlainResult; readonly runId: string | null }
  | { readonly kind: "failure"; readonly failure: Failure }
  | { readonly kind: "listening" }
  | { readonly kind: "notice"; readonly line: string }
  /** `isOpen`: the answer counts, and a second person has yet to approve. */
  | { readonly kind: "decided"; readonly isOpen?: boolean }
  | { readonly kind: "withdrawn"; readonly isCancelled: boolean }
  | { readonly kind: "commands"; readonly usages: readonly string[] };

/** Sends one message. */
export function send(socket: Socket, message: Request | Response): void {
  if (socket.writable) socket.write(`${JSON.stringify(message)}\n`);
}

/** Receives messages, in order. */
export function receive(socket: Socket, listener: (message: unknown) => void): void {
  const lines = createInterface({ input: socket });
  // It repeats the socket's errors, and one that nobody hears would end the process.
  lines.on("error", () => socket.destroy());
  lines.on("line", (line) => {
    try {
      listener(JSON.parse(line));
    } catch {
      // An incomplete line means that the other process has died.
      socket.destroy();
    }
  });
}
