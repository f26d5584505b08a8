import { request as plain, type IncomingMessage, type OutgoingHttpHeaders } from "node:http";
import { request as secure } from "node:https";
import { longestPause } from "./sampler.ts";
import { sendLoad } from "../serving/load.ts";

/** What visitors met. */
export interface Visits {
  readonly requests: number;
  /** Sentences, each with how often it was met. */
  readonly failures: Readonly<Record<string, number>>;
  /** When failures were met, in seconds since the beginning: how many in each second that had some. */
  readonly failedAt: Readonly<Record<number, number>>;
  /** Of the requests that were answered, in milliseconds. */
  readonly worstMs: number;
  /** What 95 of 100 of them took at most. */
  readonly p95Ms: number;
  /** The longest time between the ends of two successful requests, in milliseconds. */
  readonly longestGapMs: number;
}

/** How many got no whole page. */
export const countFailed = ({ failures }: Pick<Visits, "failures">): number =>
  Object.values(failures).reduce((sum, count) => sum + count, 0);

/**
 * Visitors who come at a steady pace, each over a connection of its own, however long those before them take.
 * @param urls asked in turn; certificates are not checked
 * @param perSecond how many come in a second
 * @param headers of each request
 * @returns ends the visits; resolves once all who came were answered or gave up
 */
export function startVisitors(
  urls: readonly string[],
  perSecond: number,
  headers: OutgoingHttpHeaders = {},
): () => Promise<Visits> {
  return sendVisitors(perSecond, (number) => findPageFailure(urls[number % urls.length] ?? "", headers));
}

/** The same for visitors who do anything. @param ask returns why the visitor of that number was not served, or `null` */
export function sendVisitors(
  perSecond: number,
  ask: (number: number) => Promise<string | null>,
): () => Promise<Visits> {
  const failures: Record<string, number> = {};
  const failedAt: Record<number, number> = {};
  const took: number[] = [];
  const begun = performance.now();
  const answered = [begun];
  const come = async (number: number): Promise<void> => {
    const start = performance.now();
    const failure = await ask(number);
    if (failure === null) {
      took.push(performance.now() - start);
      answered.push(performance.now());
      return;
    }
    failures[failure] = (failures[failure] ?? 0) + 1;
    const second = Math.floor((start - begun) / 1000);
    failedAt[second] = (failedAt[second] ?? 0) + 1;
  };
  let ended: number | undefined;
  const sending = sendLoad(perSecond, () => ended !== undefined, come);
  return async () => {
    ended = performance.now();
    const { length: requests } = await sending;
    const longestGapMs = Math.round(longestPause([...answered, ended]));
    const sorted = took.toSorted((a, b) => a - b).map(Math.round);
    const p95Ms = sorted[Math.ceil(sorted.length * 0.95) - 1] ?? 0;
    return { requests, failures, failedAt, worstMs: sorted.at(-1) ?? 0, p95Ms, longestGapMs };
  };
}

/** Why it is no whole page; `null` when it is one. */
export function findPageFailure(
  url: string,
  headers: OutgoingHttpHeaders = {},
  method = "GET",
  timeoutMs = 10_000,
): Promise<string | null> {
  return new Promise((resolve) => {
    const read = (response: IncomingMessage) => {
      response.resume();
      response.once("end", () => resolve(response.statusCode === 200 ? null : `status ${response.statusCode}`));
      response.once("error", ({ message }) => resolve(`cut off: ${message}`));
    };
    const options = { agent: false, timeout: timeoutMs, headers, method } as const;
    const request = url.startsWith("https:")
      ? secure(url, { ...options, rejectUnauthorized: false }, read)
      : plain(url, options, read);
    request.once("timeout", () => request.destroy(new Error(`no answer within ${timeoutMs} ms`)));
    request.once("error", ({ message }) => resolve(message)).end();
  });
}
