import { AsyncLocalStorage } from "node:async_hooks";
import { setTimeout as delay } from "node:timers/promises";
import { baseRequest } from "@linode/api-v4";
import { z } from "zod";
import type { CloudContext } from "../core/cloud.ts";
import { OpsError } from "../core/errors.ts";
import { pluralize } from "../core/format.ts";
import type { Secret } from "../core/secret.ts";
import { cloudError, retryable, classifyError, type CallFailure, parseAnswer } from "./errors.ts";
import { pageSchema } from "./schemas.ts";

/** How to reach the API. */
export interface LinodeOptions {
  /** Null when none is configured: every call then says so. */
  readonly token: Secret<string> | null;
  /** Where `/v4` is; Linode's own by default. */
  readonly baseUrl?: string;
  /** How often a long job is polled, and the first pause before a call is repeated. One second by default. */
  readonly pollMs?: number;
  /** How long one request may take. */
  readonly timeoutMs?: number;
  /** How long a job of a Linode (deploy, boot, delete) may take. */
  readonly jobMs?: number;
  /** Hears of every request that was sent. */
  readonly onCall?: (call: LinodeCall) => void;
}

/** One request to the API. */
export interface LinodeCall {
  /** `GET`, `POST` … */
  readonly method: string;
  /** HTTP status of the answer; null when there was none. */
  readonly status: number | null;
}

/** Sends one request with a function of the client package. */
type Send = () => Promise<unknown>;

interface Scope extends Omit<Required<LinodeOptions>, "token"> {
  readonly token: string;
  readonly signal: AbortSignal;
}

const scopes = new AsyncLocalStorage<Scope>();
const host = "https://api.linode.com";
const defaults = { baseUrl: host, pollMs: 1000, timeoutMs: 30_000, jobMs: 15 * 60_000, onCall: () => undefined };

/*
 * The package keeps one global HTTP client, appends an interceptor for each token it is given and lets the first one
 * win, and has no timeout. So its own `setToken` is never used: this one interceptor gives every request what the
 * client that sends it says, which also lets two clients with two tokens live side by side.
 */
baseRequest.interceptors.request.use((config) => {
  const scope = scopes.getStore();
  if (scope === undefined) throw new Error("A request to Linode was made outside of the client.");
  const url = new URL(config.url ?? "", host);
  if (url.origin !== host) throw new Error(`A request to Linode went to ${url.origin}.`);
  config.url = scope.baseUrl.replace(/\/$/, "") + url.pathname + url.search;
  config.headers.set("Authorization", `Bearer ${scope.token}`);
  config.timeout = scope.timeoutMs;
  config.signal = scope.signal;
  // By itself, it would show a proxy the token; Node.js's own connections go through a tunnel.
  config.proxy = false;
  return config;
});

const sentWith = z.object({ config: z.object({ method: z.string() }) });

/** Tells the client that sent it; `sent` is the answer or the error. */
function account(sent: unknown, status: number | null): void {
  const parsed = sentWith.safeParse(sent);
  if (parsed.success) scopes.getStore()?.onCall({ method: parsed.data.config.method.toUpperCase(), status });
}

baseRequest.interceptors.response.use(
  (answer) => {
    account(answer, answer.status);
    return answer;
  },
  (error: unknown) => {
    account(error, classifyError(error)?.status ?? null);
    throw error;
  },
);

/**
 * A call that keeps failing is sent this often in all; with pauses that double it takes about half a minute. Linode counts requests by the
 * minute and may not say when that ends, so a call goes on for longer then.
 */
const attempts = { usual: 6, limited: 8 };
const longestUsualPause = 32;
/** No pause is longer than this, whatever the API asks for. */
const longestPauseMs = 120_000;

/** Sends the requests of one method of `Cloud`, with a token, a deadline and a retry policy, and checks what comes back. */
export class LinodeClient {
  readonly context: CloudContext;
  readonly #options: Required<LinodeOptions>;

  constructor(options: LinodeOptions, context: CloudContext) {
    this.context = context;
    this.#options = { ...defaults, ...options };
  }

  /**
   * Sends until it is answered. Rejects with an `OpsError`, or with the signal's reason.
   * @param what completes "Could not …"
   * @param found for requests that must not be carried out twice. When it is unknown whether one was, this checks: what it
   * finds is the result; with null the request is sent again.
   */
  async call<T>(what: string, schema: z.ZodType<T>, send: Send, found?: () => Promise<T | null>): Promise<T> {
    const { jobMs, pollMs } = this.#options;
    const busyUntil = Date.now() + jobMs;
    for (let attempt = 1; ; attempt += 1) {
      const outcome = await this.#once(send);
      if (!("failure" in outcome)) return parseAnswer(what, schema, outcome.answer);
      const retry = retryable(outcome.failure);
      const most = outcome.failure.status === 429 ? attempts.limited : attempts.usual;
      const spent = retry?.kind === "busy" ? Date.now() >= busyUntil : attempt >= most;
      if (retry === null || spent) throw cloudError(what, outcome.failure, [this.#requireToken()]);
      const usual =
        retry.kind === "busy" ? this.#pollPause(attempt) : pollMs * Math.min(2 ** (attempt - 1), longestUsualPause);
      const pause = retry.waitMs ?? usual;
      if (retry.kind !== "busy") {
        const trouble = outcome.failure.status === 429 ? "is rate-limiting requests" : "is not responding";
        this.context.report(`the Linode API ${trouble}, waiting ${Math.ceil(pause / 1000)} s`);
      }
      await this.#pause(Math.min(pause, longestPauseMs));
      const done = retry.kind === "maybe" ? await found?.() : null;
      if (done !== undefined && done !== null) return done;
    }
  }

  /** The same for a request whose answer says nothing. */
  async send(what: string, send: Send, isDone?: () => Promise<boolean>): Promise<void> {
    await this.call(what, z.unknown(), send, async () => (await isDone?.()) || null);
  }

  /** All items of a collection, page by page. */
  async all<T>(
    what: string,
    schema: z.ZodType<T>,
    send: (params: { page: number; page_size: number }) => Promise<unknown>,
  ): Promise<T[]> {
    const items: T[] = [];
    for (let page = 1, pages = 1; page <= pages; page += 1) {
      const answer = await this.call(what, pageSchema, () => send({ page, page_size: 100 }));
      pages = answer.pages;
      items.push(...answer.data.map((item) => parseAnswer(what, schema, item)));
    }
    return items;
  }

  /**
   * Polls until `check` returns something. `what` completes "waiting for …".
   * @throws OpsError `cloud_stuck` when that takes longer than a job may
   */
  async pollUntil<T>(what: string, check: () => Promise<T | null | false>): Promise<T> {
    const { jobMs } = this.#options;
    const until = Date.now() + jobMs;
    for (let poll = 1; ; poll += 1) {
      const result = await check();
      if (result !== null && result !== false) return result;
      if (Date.now() >= until)
        throw new OpsError({
          code: "cloud_stuck",
          message: `Timed out after ${pluralize(Math.round(jobMs / 60_000), "minute")} waiting for ${what}.`,
          hint: "Check the Linode's events in Cloud Manager, then run the same command again.",
        });
      await this.#pause(this.#pollPause(poll));
    }
  }

  /** Milliseconds to wait after this poll, counted from 1: short at first, because many jobs take less than `pollMs`. */
  #pollPause(poll: number): number {
    const { pollMs } = this.#options;
    return Math.min(pollMs, (pollMs / 16) * 2 ** (poll - 1));
  }

  /** Waits, and rejects with the signal's reason when it aborts. */
  #pause(ms: number): Promise<void> {
    const { signal } = this.context;
    return delay(ms, undefined, { signal }).catch(() => signal.throwIfAborted());
  }

  async #once(send: Send): Promise<{ answer: unknown } | { failure: CallFailure }> {
    const { signal } = this.context;
    signal.throwIfAborted();
    const scope = { ...this.#options, token: this.#requireToken(), signal };
    try {
      return { answer: await scopes.run(scope, send) };
    } catch (thrown) {
      signal.throwIfAborted();
      const failure = classifyError(thrown);
      if (failure === null) throw thrown;
      return { failure };
    }
  }

  #requireToken(): string {
    const token = this.#options.token?.reveal() ?? "";
    if (token !== "") return token;
    throw new OpsError({
      code: "cloud_no_token",
      message: "No token for the Linode API is configured.",
      hint: "Create a personal access token in Linode's Cloud Manager and set LINODE_TOKEN to it.",
    });
  }
}

/** For requests that the client package cannot send; `path` follows `/v4`. */
export const requestRaw = (method: string, path: string, data?: unknown) =>
  baseRequest.request<unknown>({ url: `${host}/v4${path}`, method, data });
