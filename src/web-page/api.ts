import type { Problem } from "../core/command/web-protocol.ts";
import { withSessionKey } from "./session-key.ts";

/** An error response of the bot, with a message for the user. */
export class RequestError extends Error {
  readonly status: number;
  readonly fields: Problem["fields"];

  constructor(status: number, { text, fields = [] }: Partial<Problem>) {
    super(text ?? `The bot answered with HTTP ${status}.`);
    this.status = status;
    this.fields = fields;
  }
}

export const problemOf = (error: unknown): Problem => ({
  text: error instanceof Error ? error.message : String(error),
  fields: error instanceof RequestError ? error.fields : [],
});

/** Sends a request to the bot: POST with a body, GET without. @throws RequestError */
export async function fetchJson<T>(path: string, body?: object): Promise<T> {
  const init =
    body === undefined
      ? {}
      : { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) };
  const response = await fetch(withSessionKey(path), init).catch(() => {
    throw new RequestError(0, {
      text: "The bot cannot be reached. It may have received the request: check the current state before you try again.",
    });
  });
  if (response.ok) return (await response.json()) as T;
  throw new RequestError(response.status, (await response.json().catch(() => ({}))) as Partial<Problem>);
}
