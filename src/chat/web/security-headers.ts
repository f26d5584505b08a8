import type { MiddlewareHandler } from "hono";
import { secureHeaders } from "hono/secure-headers";

/** Allows pages to load only their own files, and to connect only to the bot. */
export const securityHeaders = (isHttps: boolean): MiddlewareHandler =>
  secureHeaders({
    contentSecurityPolicy: {
      defaultSrc: ["'none'"],
      scriptSrc: ["'self'"],
      connectSrc: ["'self'"],
      imgSrc: ["'self'"],
      styleSrc: ["'self'"],
      frameAncestors: ["'none'"],
      baseUri: ["'none'"],
      formAction: ["'none'"],
      requireTrustedTypesFor: ["'script'"],
      trustedTypes: ["lit-html"],
    },
    referrerPolicy: "no-referrer",
    xFrameOptions: "DENY",
    strictTransportSecurity: isHttps ? "max-age=31536000" : false,
    permissionsPolicy: { camera: false, geolocation: false, microphone: false },
  });

/** Values of `Sec-Fetch-Site` for requests of the page itself, and for typed addresses. */
const ownSites: ReadonlySet<string> = new Set(["same-origin", "none"]);

/**
 * Rejects requests that do not come from the console's own page. `Host` reveals foreign names that point at this machine (DNS
 * rebinding). `Origin` reveals requests of other sites: browsers send it with every POST, and forms cannot send JSON. `url`
 * returns the console's public address.
 */
export const requireSameOrigin =
  (url: () => string): MiddlewareHandler =>
  async (context, next) => {
    const { origin, host } = new URL(url());
    const { req } = context;
    if (req.header("host") !== host)
      return context.text(
        "The web console is at a different address. Use the one in the link from /console link.\n",
        421,
      );
    const reads = req.method === "GET" || req.method === "HEAD";
    const isJson = req.header("content-type")?.split(";", 1)[0] === "application/json";
    if (!reads && (req.header("origin") !== origin || !isJson)) {
      return context.text("Rejected: the request did not come from the page of the web console.\n", 403);
    }
    if (req.path.startsWith("/api/") && !ownSites.has(req.header("sec-fetch-site") ?? "none")) {
      return context.text("Rejected: the request came from another site.\n", 403);
    }
    return next();
  };
