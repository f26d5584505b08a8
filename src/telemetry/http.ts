import { once } from "node:events";
import { serve } from "@hono/node-server";
import { Hono } from "hono";
import { bodyLimit } from "hono/body-limit";
import { OpsError } from "#core/util/errors.ts";
import type { HttpRoute } from "#core/util/http-route.ts";
import type { HealthReport } from "./health.ts";
import type { Metrics } from "./metrics.ts";

export interface Address {
  readonly host: string;
  /** 0 for any free port. */
  readonly port: number;
}

/** An open HTTP server. */
export interface Listener {
  /** `http://127.0.0.1:9322`. */
  readonly url: string;
  readonly close: () => Promise<void>;
}

/** Routes by path. */
export type Routes = Readonly<Record<string, HttpRoute>>;

/**
 * Serves `/healthz` (the process is alive), `/readyz` (all checks pass; else 503 and the problems), `/metrics` and `routes`.
 * @throws OpsError `http_unusable`
 */
export async function serveHttp(
  address: Address,
  { registry }: Metrics,
  ready: () => Promise<HealthReport>,
  routes: Routes = {},
): Promise<Listener> {
  const app = new Hono();
  app.get("/healthz", (context) => context.json({ ok: true }));
  app.get("/readyz", async (context) => {
    const report = await ready();
    return context.json(report, report.ok ? 200 : 503);
  });
  app.get("/metrics", async (context) =>
    context.body(await registry.metrics(), 200, { "Content-Type": registry.contentType }),
  );
  for (const [path, { maxBodyBytes, handle }] of Object.entries(routes)) {
    const limit = bodyLimit({
      maxSize: maxBodyBytes,
      onError: (context) => context.text(`This request is too large: the limit is ${maxBodyBytes} bytes.\n`, 413),
    });
    app.all(path, limit, ({ req }) => handle(req.raw));
  }
  return listen(app.fetch, address, { what: "health and metrics", section: "http" });
}

/**
 * Listens at an address. Errors name the purpose (`what`) and the section of `nonet.yaml` with the address.
 * @throws OpsError `http_unusable`
 */
export async function listen(
  fetch: Hono["fetch"],
  { host, port }: Address,
  { what, section }: { readonly what: string; readonly section: string },
): Promise<Listener> {
  const server = serve({ fetch, hostname: host, port });
  await once(server, "listening").catch((cause: unknown) => {
    throw new OpsError({
      code: "http_unusable",
      message: `Cannot listen on ${host} port ${port} for ${what}: ${cause instanceof Error ? cause.message : String(cause)}.`,
      hint: `Choose another host or port under ${section}: in nonet.yaml, or stop the program that uses it.`,
      cause,
    });
  });
  const address = server.address();
  const openPort = typeof address === "object" && address !== null ? address.port : port;
  return {
    url: `http://${host.includes(":") ? `[${host}]` : host}:${openPort}`,
    close: async () => {
      const closed = once(server, "close");
      server.close();
      if ("closeAllConnections" in server) server.closeAllConnections();
      await closed;
    },
  };
}
