import { request as plain, type Agent, type IncomingHttpHeaders, type OutgoingHttpHeaders } from "node:http";
import { request as secure } from "node:https";
import { text } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";

/** What one visitor got. */
export interface Answer {
  /** 0 if the visitor gave up, or the answer was cut off. */
  readonly status: number;
  /** Why there is no status, such as `ECONNRESET`. */
  readonly errorCode?: string | undefined;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
  /** When it was asked for, by `performance.now()`. */
  readonly at: number;
  readonly ms: number;
}

export interface Question {
  readonly method?: string;
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: string | Buffer;
  readonly patienceMs?: number;
  /** Makes the visitor leave, instead of its patience. */
  readonly signal?: AbortSignal;
  readonly localAddress?: string;
  /** Without one, each visitor has a connection of its own. */
  readonly agent?: Agent | false;
}

/** Asks for a page. Certificates are not checked. */
export function askPage(url: string, { body, patienceMs = 90_000, ...rest }: Question = {}): Promise<Answer> {
  const at = performance.now();
  const options = {
    agent: false,
    rejectUnauthorized: false,
    maxHeaderSize: 2 ** 16,
    signal: AbortSignal.timeout(patienceMs),
    ...rest,
  };
  return new Promise((resolve) => {
    const end = (answer: Partial<Answer>) =>
      resolve({ status: 0, headers: {}, body: "", ...answer, at, ms: performance.now() - at });
    const fail = ({ code }: NodeJS.ErrnoException) => end({ errorCode: code });
    const request = (url.startsWith("https:") ? secure : plain)(url, options, (response) => {
      text(response).then(
        (page) => end({ status: response.statusCode ?? 0, headers: response.headers, body: page }),
        fail,
      );
    });
    request.on("error", fail).end(body);
  });
}

/** Visitors who come at a steady rate, however long the others take, until `isOver`. Resolves when all have their answers. */
export async function sendLoad<T>(
  perSecond: number,
  isOver: (sent: number) => boolean,
  ask: (number: number) => Promise<T>,
): Promise<T[]> {
  const begun = performance.now();
  const asked: Promise<T>[] = [];
  while (!isOver(asked.length)) {
    asked.push(ask(asked.length));
    const earlyMs = begun + (asked.length * 1000) / perSecond - performance.now();
    if (earlyMs > 0) await setTimeout(earlyMs);
  }
  return Promise.all(asked);
}

/** The same for a time. */
export const sendLoadFor = (
  seconds: number,
  perSecond: number,
  ask: (number: number) => Promise<Answer>,
): Promise<Answer[]> => sendLoad(perSecond, (sent) => sent >= seconds * perSecond, ask);

/** The same for as long as some work takes. */
export async function sendLoadDuring(
  work: () => Promise<unknown>,
  perSecond: number,
  ask: (number: number) => Promise<Answer>,
): Promise<Answer[]> {
  let isOver = false;
  const [answers] = await Promise.all([sendLoad(perSecond, () => isOver, ask), work().finally(() => (isOver = true))]);
  return answers;
}

/** `{ 200: 300, 503: 1200 }` */
export function countStatuses(answers: readonly Answer[]): Record<number, number> {
  const groups = Map.groupBy(answers, ({ status }) => status);
  return Object.fromEntries([...groups].map(([status, { length }]) => [status, length]));
}
