import { isLoopback, type WebSettings } from "#chat/web/settings.ts";
import type { BotApi } from "#core/command/bot-api.ts";
import type { SignIns } from "#core/command/sign-in.ts";
import type { Log } from "#telemetry/log.ts";
import type { McpEndpoint, McpOptions } from "#chat/mcp/mcp.ts";
import { agentPath } from "#core/command/agent-access.ts";
import { systemClock } from "#engine/clock.ts";

export interface WebServer {
  readonly url: string;
  close(): Promise<void>;
}

interface WebParts extends Pick<McpOptions, "scrub" | "version"> {
  readonly api: BotApi;
  readonly signIns: SignIns;
  readonly hasAgents: () => boolean;
  readonly log: Log;
}

/** Serves the web console and, while there are agents, the MCP server. @throws OpsError `http_unusable` */
export async function serveWeb(settings: WebSettings, parts: WebParts): Promise<WebServer> {
  const { hasAgents, log } = parts;
  const [{ openWeb }, { listen }] = await Promise.all([import("#chat/web/web.ts"), import("#telemetry/http.ts")]);
  let url = settings.url ?? "http://localhost";
  const options = { ...parts, now: Date.now, monotonic: systemClock.monotonic, url: () => url };
  const web = openWeb(options);
  let mcp: Promise<McpEndpoint> | undefined;
  const serveAgent = async (request: Request): Promise<Response> => {
    if (!hasAgents())
      return new Response("The MCP server is off, because nonet.yaml lists no agent.\n", { status: 404 });
    // Loaded at the first request, so that no start waits for it.
    mcp ??= import("#chat/mcp/mcp.ts").then(({ openMcp }) => openMcp(options));
    return (await mcp).fetch(request);
  };
  const fetch: typeof web.fetch = (request, ...more) =>
    new URL(request.url).pathname === agentPath ? serveAgent(request) : web.fetch(request, ...more);
  const closeStreams = () => Promise.allSettled([web.close(), mcp?.then(({ close }) => close())]);
  try {
    const listener = await listen(fetch, settings, { what: "the web console", section: "web" });
    url = settings.url ?? listener.url;
    log.info({ url }, `The web console is at ${url}.`);
    if (!isLoopback(settings.host)) {
      const way =
        "Run the proxy on this machine and remove web.host from nonet.yaml, or keep others out of that network.";
      log.warn(
        `The web console accepts plain HTTP from other machines, so traffic from the proxy crosses the network unencrypted. ${way}`,
      );
    }
    // First the open event streams, so that pages reconnect instead of showing an error.
    return { url, close: () => closeStreams().then(listener.close) };
  } catch (error) {
    await web.close();
    throw error;
  }
}
