import { createMcpHandler, McpServer } from "@modelcontextprotocol/server";
import { Hono, type Context } from "hono";
import { bodyLimit } from "hono/body-limit";
import type { ContentfulStatusCode } from "hono/utils/http-status";
import type { BotApi } from "#core/command/bot-api.ts";
import { agentCaller, type Caller } from "#core/command/caller.ts";
import type { Log } from "#core/util/log.ts";
import { createRequestLimits, maxRequestBytes, requestsPerMinute } from "./limits.ts";
import { addRunbooks, readRunbooks } from "./runbooks.ts";
import { addTools, instructions, type ToolContext } from "./tools.ts";

export interface McpOptions extends Pick<ToolContext, "scrub"> {
  /** All that agents can reach. Nothing in it answers an approval or presses a button. */
  readonly api: ToolContext["api"] & Pick<BotApi, "identifyAgent">;
  /** Returns the public address of the web console, such as `https://nonet.example.org`. */
  readonly url: () => string;
  readonly version: string;
  /** Milliseconds by a clock that never jumps. */
  readonly monotonic: () => number;
  readonly log: Log;
}

export interface McpEndpoint {
  readonly fetch: (request: Request) => Promise<Response>;
  readonly close: () => Promise<void>;
}

/** Serves the Model Context Protocol by Streamable HTTP. It keeps no sessions: each request shows its token, and gets a server of its own. */
export async function openMcp({ api, scrub, url, version, monotonic, log }: McpOptions): Promise<McpEndpoint> {
  const runbooks = await readRunbooks();
  const limits = createRequestLimits(monotonic);
  const handler = createMcpHandler(
    ({ authInfo }) => {
      if (authInfo === undefined) throw new TypeError("a request has reached the MCP server without an agent");
      const unchanging = { listChanged: false };
      const capabilities = { tools: unchanging, resources: unchanging };
      const server = new McpServer({ name: "nonet", version }, { instructions, capabilities });
      addTools(server, { api, scrub, limits, caller: agentCaller(authInfo.clientId) });
      addRunbooks(server, runbooks);
      return server;
    },
    // No list ever changes, so nobody needs a stream that would outlast the token.
    { maxSubscriptions: 0 },
  );

  const app = new Hono<{ Variables: { caller: Caller } }>();
  app.onError((error, context) => {
    log.error({ err: error }, "a request of an agent failed");
    return refuse(context, 500, "The request failed; the bot's log says why.");
  });
  app.use(async (context, next) => {
    context.header("Cache-Control", "no-store");
    // A foreign Host reveals DNS rebinding. Only browsers send an Origin.
    const { origin, host } = new URL(url());
    if (context.req.header("host") !== host) return refuse(context, 421, "The MCP server is at a different address.");
    if ((context.req.header("origin") ?? origin) !== origin)
      return refuse(context, 403, "The request came from another site.");

    const [, token] = /^Bearer +(\S+)$/i.exec(context.req.header("authorization") ?? "") ?? [];
    const caller = token === undefined ? undefined : await api.identifyAgent(token);
    if (caller === undefined) {
      context.header("WWW-Authenticate", `Bearer realm="nonet"${token === undefined ? "" : ', error="invalid_token"'}`);
      return refuse(
        context,
        401,
        "The token is missing or not valid. An admin can create one with /access token NAME, at the bot's console.",
      );
    }
    context.set("caller", caller);
    return next();
  });
  app.use(
    bodyLimit({
      maxSize: maxRequestBytes,
      onError: (context) => refuse(context, 413, `A request can have at most ${maxRequestBytes} bytes.`),
    }),
  );
  app.all("*", async (context) => {
    const { id: name } = context.var.caller;
    const request = context.req.raw;
    const waitSeconds = limits.count(name, await countMessages(request));
    if (waitSeconds === 0) return handler.fetch(request, { authInfo: { token: "", clientId: name, scopes: [] } });
    context.header("Retry-After", String(waitSeconds));
    return refuse(
      context,
      429,
      `An agent can make ${requestsPerMinute} requests a minute. Try again in ${waitSeconds} s.`,
    );
  });
  return { fetch: async (request) => app.fetch(request), close: handler.close };
}

/** Older versions of the protocol allow a batch of messages in one request. */
async function countMessages(request: Request): Promise<number> {
  const body: unknown = await request
    .clone()
    .json()
    .catch(() => null);
  return Array.isArray(body) ? Math.max(1, body.length) : 1;
}

/** An error of JSON-RPC without an id, as the transport prescribes. -32000 is the first code that is left to servers. */
const refuse = (context: Context, status: ContentfulStatusCode, message: string): Response =>
  context.json({ jsonrpc: "2.0", id: null, error: { code: -32_000, message } }, status);
