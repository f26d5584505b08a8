import { refuseForeignRequest } from "#packages/page-guard.ts";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { getRequestListener } from "@hono/node-server";
import { Hono } from "hono";
import { mount } from "hono/mount";
import { z } from "zod";
import { pageRoutes as discordRoutes } from "#packages/fake-discord/src/page.ts";
import { pageRoutes as slackRoutes } from "#packages/fake-slack/src/page/routes.ts";
import { channel, visitor, type DemoChats } from "./chats.ts";
import { readDiscordLine } from "./discord-line.ts";
import { faults } from "./faults.ts";
import { caller, type Stage } from "./stage.ts";
import { describeScene } from "./view.ts";

const types: Readonly<Record<string, string>> = {
  "index.html": "text/html",
  "style.css": "text/css",
  "app.js": "text/javascript",
};

function serveFile(name: string): Response {
  const type = Object.hasOwn(types, name) ? types[name] : undefined;
  if (type === undefined) return new Response("Not found", { status: 404 });
  const policy = "default-src 'self'; img-src data:; frame-ancestors 'none'";
  const headers = { "content-type": `${type}; charset=utf-8`, "content-security-policy": policy };
  return new Response(readFileSync(new URL(`page/${name}`, import.meta.url), "utf8"), { headers });
}

/** The pages of both stand-ins, under the demo's own address, so that one tunnel reaches everything. */
function addChats(app: Hono, { bot }: Stage, chats: DemoChats): void {
  const slack = slackRoutes(chats.slack);
  const discord = discordRoutes(chats.discord, (text) => readDiscordLine(text, bot.api.commandsFor(caller)));
  app.get("/open/slack", (c) => c.redirect(`/slack/?who=${visitor.slack}&at=${channel.slack}`));
  app.get("/open/discord", (c) => c.redirect(`/discord/?as=${visitor.discord}&in=${channel.discord}`));
  app.all("/page/*", (c) => slack.fetch(c.req.raw));
  app.all(
    "/slack/*",
    mount((request) => slack.fetch(request)),
  );
  app.all(
    "/discord/*",
    mount((request) => discord.fetch(request)),
  );
}

function createRoutes(stage: Stage, chats: DemoChats): Hono {
  const app = new Hono();
  app.use(async (c, next) => refuseForeignRequest(c.req.raw) ?? next());
  app.get("/", () => serveFile("index.html"));
  app.get("/demo/view", async (c) => c.json(describeScene(await stage.look())));
  app.get("/demo/:file", (c) => serveFile(c.req.param("file")));
  app.post("/demo/faults/:id", async (c) => {
    // A foreign page cannot send JSON without a CORS preflight, which is not answered.
    if (c.req.header("content-type") !== "application/json") return c.text("Unsupported Media Type", 415);
    const fault = faults.find(({ id }) => id === c.req.param("id"));
    if (fault === undefined) return c.notFound();
    const obstacle = await stage.press(fault);
    return obstacle === undefined ? c.body(null, 204) : c.text(obstacle, 409);
  });
  app.get("/open/console", async (c) => {
    const answer = await stage.bot.api.submit("/console link", caller);
    return c.redirect(
      z.object({ result: z.object({ data: z.object({ link: z.url() }) }) }).parse(answer).result.data.link,
    );
  });
  addChats(app, stage, chats);
  return app;
}

/** Serves the demo's page on 127.0.0.1. */
export async function openDemoServer(stage: Stage, chats: DemoChats, port: number) {
  const listener = getRequestListener(createRoutes(stage, chats).fetch);
  const server = createServer((request, response) => void listener(request, response));
  await once(server.listen(port, "127.0.0.1"), "listening");
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    async close() {
      server.close().closeAllConnections();
      await once(server, "close");
    },
  };
}
