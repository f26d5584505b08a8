import { isLoopback, type WebSettings } from "../chat/web/settings.ts";
import type { BotApi } from "../core/command/bot-api.ts";
import type { SignIns } from "../core/command/sign-in.ts";
import type { Log } from "../telemetry/log.ts";

export interface WebServer {
  readonly url: string;
  close(): Promise<void>;
}

/** Serves the web console. @throws OpsError `http_unusable` */
export async function serveWeb(settings: WebSettings, api: BotApi, signIns: SignIns, log: Log): Promise<WebServer> {
  const [{ openWeb }, { listen }] = await Promise.all([import("../chat/web/web.ts"), import("../telemetry/http.ts")]);
  let url = settings.url ?? "http://localhost";
  const web = openWeb({ api, signIns, log, now: Date.now, url: () => url });
  try {
    const listener = await listen(web.fetch, settings, { what: "the web console", section: "web" });
    url = settings.url ?? listener.url;
    log.info({ url }, `The web console is at ${url}.`);
    if (!isLoopback(settings.host)) {
      const way =
        "Run the proxy on this machine and remove web.host from nonet.yaml, or keep others out of that network.";
      log.warn(`Plain HTTP is taken from other machines: what the proxy in front sends crosses the network. ${way}`);
    }
    // First the open event streams, so that pages reconnect instead of showing an error.
    return { url, close: () => web.close().then(listener.close) };
  } catch (error) {
    await web.close();
    throw error;
  }
}
