import { expect, it } from "vitest";
import type { BotApi } from "#core/command/bot-api.ts";
import type { SignIns } from "#core/command/sign-in.ts";
import { openWeb } from "#chat/web/web.ts";
import { WebConfig } from "#chat/web/settings.ts";
import { serveWeb } from "#bot/web.ts";
import type { Log } from "#telemetry/log.ts";
import { listen } from "#telemetry/http.ts";
import { Visitor } from "#test/harness/web/client.ts";

const log = { info: () => undefined, warn: () => undefined, error: () => undefined };
const api = {
  nameOf: () => "alice",
  isMember: async () => isMember,
  watch: () => () => undefined,
} as Partial<BotApi> as BotApi;
let isMember = true;
const holder = { actor: "alice", identity: { via: "slack", id: "U1" } } as const;
const signIns = {
  end: async () => undefined,
  redeem: async () => ({ token: "a".repeat(43), holder }),
  holder: async () => holder,
} as Partial<SignIns> as SignIns;

it("sets a host-only secure cookie behind a proxy with TLS", async () => {
  const web = openWeb({
    api,
    signIns,
    log,
    now: Date.now,
    monotonic: () => performance.now(),
    url: () => "https://nonet.example.org",
  });
  const listener = await listen(web.fetch, { host: "127.0.0.1", port: 0 }, { what: "a test", section: "web" });
  const visitor = new Visitor(listener.url);
  const proxied = { host: "nonet.example.org", origin: "https://nonet.example.org" };
  const entered = await visitor.post("/api/sign-in", { token: "b".repeat(43) }, proxied);
  const [cookie = ""] = entered.headers["set-cookie"] ?? [];
  expect(cookie).toMatch(/^__Host-nonet=a{22}; Max-Age=43200; Path=\/; HttpOnly; Secure; SameSite=Strict$/);
  expect(entered.headers["strict-transport-security"]).toContain("max-age=31536000");
  visitor.cookie = cookie.split(";", 1)[0] ?? "";
  visitor.key = "a".repeat(21);
  expect(await visitor.get("/api/who", proxied)).toMatchObject({ status: 200 });
  // Whoever loses the chat account loses the session.
  isMember = false;
  expect(await visitor.get("/api/who", proxied)).toMatchObject({ status: 401 });
  isMember = true;
  visitor.cookie = visitor.cookie.replace("__Host-", "");
  expect(await visitor.get("/api/who", proxied)).toMatchObject({ status: 401 });
  // It answers only under its public address.
  expect(await visitor.get("/")).toMatchObject({ status: 421 });
  await web.close();
  await listener.close();
});

it("accepts plain HTTP only on the machine itself", () => {
  const read = (web: object) => WebConfig.web.safeParse(web);
  expect(read({})).toMatchObject({ data: { url: null, host: "127.0.0.1", port: 9323, channel: null } });
  expect(read({ url: "https://nonet.example.org/" })).toMatchObject({ data: { url: "https://nonet.example.org" } });
  expect(read({ url: "http://localhost:9323" }).success).toBe(true);
  expect(read({ url: "http://nonet.example.org" }).error?.message).toContain("use https://");
  expect(read({ url: "https://example.org/nonet" }).error?.message).toContain("without a path");
  expect(read({ host: "0.0.0.0" }).error?.message).toContain("url");
});

it.each([
  ["127.0.0.1", 0],
  ["0.0.0.0", 1],
])("says at the start when it listens for other machines: %s", async (host, warnings) => {
  const warned: string[] = [];
  const noting = { ...log, warn: (line: string) => warned.push(line) } as unknown as Log;
  const settings = { url: "https://nonet.example.org", host, port: 0, channel: null };
  const server = await serveWeb(settings, {
    api,
    signIns,
    log: noting,
    hasAgents: () => false,
    scrub: String,
    version: "0",
  });
  expect(
    warned.filter((line) => line.startsWith("The web console accepts plain HTTP from other machines")),
  ).toHaveLength(warnings);
  await server.close();
});
