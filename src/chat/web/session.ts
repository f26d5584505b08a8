import { getConnInfo } from "@hono/node-server/conninfo";
import { Hono, type Context } from "hono";
import { deleteCookie, getCookie, setCookie } from "hono/cookie";
import { z } from "zod";
import type { BotApi } from "#core/command/bot-api.ts";
import { webCaller, type Caller } from "#core/command/caller.ts";
import type { SignedIn } from "#core/command/web-protocol.ts";
import type { Log } from "#core/util/log.ts";
import type { SignIns } from "#core/command/sign-in.ts";

/** Seconds a browser keeps the cookie; the bot may end the session sooner. */
const maxAge = 12 * 3600;
/** Wrong links per address and minute that are answered and logged one by one. Links have 256 random bits. */
const maxAttempts = 20;
/** Addresses counted separately per minute; further ones share a counter. */
const maxAddresses = 10_000;

/**
 * The sessions of the web console. Browsers send a cookie to every port of a host, so the cookie has only the first half
 * of a session's token. The page keeps the other half in the storage of its origin, and sends it as the parameter `key`,
 * because pictures and event streams cannot send a header. Neither half is of use alone.
 */
export interface Sessions {
  /** The signed-in person; `undefined` without a valid session. Checked at every request, so that lost rights end at once. */
  callerOf(context: Context): Promise<Caller | undefined>;
  /** Signs in with the token of a link. Returns `undefined` when the link is invalid. */
  begin(context: Context, link: string): Promise<SignedIn | undefined>;
  end(context: Context): Promise<void>;
}

/** `isHttps` tells how people reach the web console. */
export function openSessions(signIns: SignIns, api: BotApi, isHttps: () => boolean): Sessions {
  // Browsers accept cookies with this prefix only over HTTPS, for this host and all paths.
  const prefix = () => (isHttps() ? "host" : undefined);
  const tokenOf = (context: Context) => {
    const cookie = getCookie(context, "nonet", prefix());
    const key = context.req.query("key");
    return cookie === undefined || key === undefined ? undefined : cookie + key;
  };
  return {
    callerOf: async (context) => {
      const token = tokenOf(context);
      const holder = token === undefined ? undefined : await signIns.holder(token);
      if (token === undefined || holder === undefined) return undefined;
      const isNamed = api.nameOf(holder.identity) === holder.actor;
      if (isNamed && (await api.isMember(holder.identity))) return webCaller(holder.actor);
      // The chat account that requested the link was deactivated, or is no longer this person's.
      await signIns.end(token);
      return undefined;
    },
    begin: async (context, link) => {
      const session = await signIns.redeem(link);
      if (session === undefined) return undefined;
      const { token, holder } = session;
      const options = { path: "/", httpOnly: true, sameSite: "Strict", secure: isHttps(), maxAge } as const;
      const middle = Math.ceil(token.length / 2);
      setCookie(context, "nonet", token.slice(0, middle), isHttps() ? { ...options, prefix: "host" } : options);
      return { name: holder.actor, key: token.slice(middle) };
    },
    end: async (context) => {
      const token = tokenOf(context);
      if (token !== undefined) await signIns.end(token);
      deleteCookie(context, "nonet", { path: "/", secure: isHttps(), ...(isHttps() && { prefix: "host" as const }) });
    },
  };
}

const Link = z.strictObject({ token: z.string().regex(/^[A-Za-z0-9_-]{43}$/) });

/** The routes for signing in and out, which need no session. */
export function signInRoutes(
  sessions: Sessions,
  { log, monotonic }: { readonly log: Log; readonly monotonic: () => number },
): Hono {
  const app = new Hono();
  const mayTry = limitAttempts(monotonic);
  app.post("/sign-in", async (context) => {
    const { address = "?" } = getConnInfo(context).remote;
    const link = Link.safeParse(await context.req.json().catch(() => null));
    const signedIn = link.success ? await sessions.begin(context, link.data.token) : undefined;
    if (signedIn !== undefined) {
      const { name } = signedIn;
      log.info({ name }, `${name} signed in at the web console`);
      return context.json(signedIn);
    }
    // Only wrong links count: behind a proxy all people have one address, and nobody may keep the others out.
    if (!mayTry(address)) {
      const text = "Too many sign-in attempts. Wait a minute, then try again.";
      return context.json({ code: "too_often", text }, 429);
    }
    log.warn({ address }, "a sign-in at the web console failed: invalid link");
    const text = "This link was already used or is older than 5 minutes. Get a new one with /console link";
    return context.json({ code: "bad_link", text }, 403);
  });
  app.post("/sign-out", async (context) => {
    await sessions.end(context);
    return context.json({});
  });
  return app;
}

/** Returns a function that counts an attempt and tells whether it is allowed. */
function limitAttempts(monotonic: () => number): (address: string) => boolean {
  const counts = new Map<string, number>();
  let startedAt = monotonic();
  return (address) => {
    if (monotonic() - startedAt >= 60_000) {
      counts.clear();
      startedAt = monotonic();
    }
    const key = counts.has(address) || counts.size < maxAddresses ? address : "others";
    const count = (counts.get(key) ?? 0) + 1;
    counts.set(key, count);
    return count <= maxAttempts;
  };
}
