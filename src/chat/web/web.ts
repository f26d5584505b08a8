import { setTimeout as delay } from "node:timers/promises";
import { Hono, type Context } from "hono";
import { bodyLimit } from "hono/body-limit";
import { HTTPException } from "hono/http-exception";
import { streamSSE } from "hono/streaming";
import { maxCommandLength } from "#core/command/input-limit.ts";
import type { BotApi } from "#core/command/bot-api.ts";
import { toFailure } from "#core/util/errors.ts";
import type { Log } from "#core/util/log.ts";
import type { SignIns } from "#core/command/sign-in.ts";
import { apiRoutes, toErrorBody, type AuthenticatedRequest } from "./api.ts";
import { streamState } from "./event-stream.ts";
import { files } from "./files.ts";
import { securityHeaders, requireSameOrigin } from "./security-headers.ts";
import { openSessions, signInRoutes, type Sessions } from "./session.ts";
import { createStateReader } from "./state.ts";

export interface WebOptions {
  readonly api: BotApi;
  readonly signIns: SignIns;
  /** Returns the console's public address, such as `https://nonet.example.org`. First called at the first request. */
  readonly url: () => string;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  /** Milliseconds by a clock that never jumps. */
  readonly monotonic: () => number;
  readonly log: Log;
}

export interface WebConsole {
  readonly fetch: Hono["fetch"];
  /** Tells all pages that the bot is stopping, and ends their streams within half a second. */
  readonly close: () => Promise<void>;
}

/** Bytes per request. */
const maxBytes = 32 * 1024;

const closeTimeoutMs = 500;

/** Creates the web console, for people who have signed in with a link from chat or console. */
export function openWeb(options: WebOptions): WebConsole {
  const { api, url, log } = options;
  const isHttps = () => url().startsWith("https:");
  const stopping = new AbortController();
  const sessions = openSessions(options.signIns, api, isHttps);
  const changes = openChangeEvents(api);
  const streams = new Set<Promise<void>>();
  const app = new Hono();
  app.use((...request) => securityHeaders(isHttps())(...request));
  app.use(requireSameOrigin(url));
  const tooLarge = {
    code: "bad_input",
    text: `A request can have at most ${maxBytes / 1024} kB, and a command ${maxCommandLength.toLocaleString("en-US")} characters.`,
  };
  app.use(bodyLimit({ maxSize: maxBytes, onError: (context) => context.json(tooLarge, 413) }));
  app.onError((error, context) => {
    if (error instanceof HTTPException) return context.text(`${error.message}\n`, error.status);
    const { failure, status } = toErrorBody(error);
    if (status === 500) log.error({ err: error }, "a request to the web console failed");
    return context.json(failure, status);
  });
  app.notFound((context) => context.text("There is no such page.\n", 404));
  app.route("/", files());
  app.use("/api/*", async (context, next) => {
    context.header("Cache-Control", "no-store");
    await next();
  });
  app.route("/api", signInRoutes(sessions, options));
  const live = liveRoute({ ...options, sessions, changes, stopping, streams });
  app.route("/api", authenticatedRoutes(sessions, apiRoutes(api, changes.emit), live));
  return {
    fetch: app.fetch,
    close: async () => {
      changes.close();
      stopping.abort();
      await Promise.race([Promise.all(streams), delay(closeTimeoutMs)]);
    },
  };
}

/** Routes that need a session. */
function authenticatedRoutes(
  sessions: Sessions,
  routes: Hono<AuthenticatedRequest>,
  live: (context: Context<AuthenticatedRequest>) => Response,
): Hono<AuthenticatedRequest> {
  const app = new Hono<AuthenticatedRequest>();
  app.use(async (context, next) => {
    const caller = await sessions.callerOf(context);
    if (caller === undefined) return context.json({ code: "signed_out", text: "You are not signed in." }, 401);
    context.set("caller", caller);
    await next();
  });
  app.get("/who", (context) => context.json({ name: context.var.caller.id }));
  app.get("/live", live);
  app.route("/", routes);
  return app;
}

interface LiveOptions extends Pick<WebOptions, "api" | "log" | "now"> {
  readonly sessions: Sessions;
  readonly changes: ReturnType<typeof openChangeEvents>;
  readonly stopping: AbortController;
  /** Open streams. */
  readonly streams: Set<Promise<void>>;
}

/** The event stream of a page. `run` is the id of the run it shows, `cluster` and `site` name its site, and `last` is the id of the last event it has received. */
function liveRoute({ api, log, now, sessions, changes, stopping, streams }: LiveOptions) {
  return (context: Context<AuthenticatedRequest>): Response => {
    const { req, var: variables } = context;
    // Keeps proxies from buffering events.
    context.header("X-Accel-Buffering", "no");
    const { run = null, cluster, site } = req.query();
    const siteRef = cluster === undefined || site === undefined ? null : { cluster, site };
    const streamContext = {
      readState: createStateReader(api, variables.caller, run, siteRef),
      isSignedIn: async () => (await sessions.callerOf(context)) !== undefined,
      onChange: changes.subscribe,
      lastId: req.header("last-event-id") ?? req.query("last"),
      stopping: stopping.signal,
      now,
    };
    // The last event is sent only when the response is closed.
    const closed = new Promise<void>((resolve) => void context.env.outgoing.once("close", resolve));
    streams.add(closed);
    void closed.then(() => streams.delete(closed));
    return streamSSE(context, (stream) =>
      streamState(stream, streamContext).catch((error: unknown) => {
        // The page notices the end of its stream and reconnects.
        log.error({ failure: toFailure(error) }, "an event stream of the web console failed");
      }),
    );
  };
}

/** Notifies all pages of changes in runs, and of actions on other pages. */
function openChangeEvents(api: BotApi) {
  const listeners = new Set<() => void>();
  const emit = () => listeners.forEach((listener) => listener());
  const close = api.watch(emit);
  return {
    emit,
    close,
    subscribe: (listener: () => void) => {
      listeners.add(listener);
      return () => void listeners.delete(listener);
    },
  };
}
