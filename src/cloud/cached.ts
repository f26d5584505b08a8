import type { LinodeClient } from "./client.ts";

/** Milliseconds for which an answer counts as true. */
const trueForMs = 10 * 60_000;

/**
 * For what changes a few times a year, and costs each plan a trip to the provider: asks again once the last answer is
 * ten minutes old. Callers never wait for one another's question, since each of them may give up.
 */
export function cached<T>(ask: (client: LinodeClient) => Promise<T>): (client: LinodeClient) => Promise<T> {
  let last: { readonly at: number; readonly answer: T } | undefined;
  return async (client) => {
    if (last === undefined || performance.now() - last.at > trueForMs)
      last = { answer: await ask(client), at: performance.now() };
    return last.answer;
  };
}
