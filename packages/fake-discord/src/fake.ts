import { createServer } from "node:http";
import { getRequestListener } from "@hono/node-server";
import type { HttpBindings } from "@hono/node-server";
import { Admin } from "./admin.ts";
import { Commands } from "./commands.ts";
import { Faults } from "./faults.ts";
import type { Fault, FaultScope } from "./faults.ts";
import { Gateway } from "./gateway.ts";
import { Hub } from "./hub.ts";
import { Interactions } from "./interactions.ts";
import type { Interaction } from "./interactions.ts";
import { RateLimits } from "./limits.ts";
import type { BucketKind, Limit } from "./limits.ts";
import { Messages } from "./messages.ts";
import type { MessageRecord } from "./messages.ts";
import { pageRoutes } from "./page.ts";
import { Person, sendInteraction } from "./people.ts";
import type { Draft } from "./people.ts";
import { sampleState } from "./sample.ts";
import { buildApi } from "./server.ts";
import type { Exchange } from "./server.ts";
import type { RouteContext } from "./settings.ts";
import { Snowflakes } from "./snowflakes.ts";
import type { ChannelRecord, DiscordState } from "./state.ts";

/** How to start a Discord. */
export interface FakeDiscordOptions {
  /** 0 for any free one. */
  readonly port?: number;
  /** The bot's token. */
  readonly token?: string;
  /** Milliseconds since 1970. All limits and ages are measured with it. */
  readonly now?: () => number;
  /** By default the sample, with the `ids` of sample.ts. */
  readonly state?: DiscordState;
  /** Other limits than those observed. */
  readonly limits?: Partial<Record<BucketKind, Limit>>;
}

/** A strict Discord on 127.0.0.1: REST below `url`/api/v10, a gateway, and what people do. */
export class FakeDiscord {
  readonly state: DiscordState;
  readonly hub = new Hub();
  readonly gateway: Gateway;
  readonly admin: Admin;
  readonly limits: RateLimits;
  /** What the bot did that Discord refuses as malformed, or drops without a word. */
  readonly problems: string[] = [];
  /** Every request of the bot. */
  readonly exchanges: Exchange[] = [];
  readonly context: RouteContext;
  readonly #snowflakes: Snowflakes;
  readonly #faults = new Faults();
  readonly #server = createServer();
  #token: string | null;
  #url = "";

  constructor(options: FakeDiscordOptions) {
    const now = options.now ?? Date.now;
    const { hub } = this;
    const changed = () => hub.changed();
    const wrong = (line: string) => this.problems.push(line);
    const acceptsToken = (token: string) => token === this.#token;
    this.#token = options.token ?? "fake.discord.token";
    this.state = options.state ?? sampleState();
    const { state } = this;
    const snowflakes = new Snowflakes(now);
    this.#snowflakes = snowflakes;
    this.limits = new RateLimits(now, options.limits ?? {});
    const gatewayUrl = () => this.#url.replace(/^http/, "ws");
    const gateway = new Gateway({ state, snowflakes, now, changed, wrong, acceptsToken, url: gatewayUrl });
    this.gateway = gateway;
    const messages = new Messages({
      state,
      snowflakes,
      now,
      wrong,
      filesUrl: () => `${this.#url}/attachments`,
      emit: (event, data, guildId) => gateway.dispatch(event, data, guildId),
    });
    const interactions = new Interactions(state, messages, now, wrong);
    const commands = new Commands(state.application.id, snowflakes, now);
    const { limits } = this;
    this.context = { state, snowflakes, messages, interactions, commands, gateway, limits, now, gatewayUrl };
    this.admin = new Admin(this.context, hub);
    const exchanged = (exchange: Exchange) => {
      this.exchanges.push(exchange);
      changed();
    };
    const api = buildApi({ context: this.context, faults: this.#faults, acceptsToken, wrong, exchanged });
    const pages = pageRoutes(this);
    const fetch = (request: Request, env: unknown) =>
      new URL(request.url).pathname.startsWith("/api/")
        ? api.fetch(request, env as HttpBindings)
        : pages.fetch(request);
    const listener = getRequestListener(fetch);
    this.#server.on("request", (request, response) => void listener(request, response));
    gateway.listenOn(this.#server);
  }

  /** `http://127.0.0.1:PORT`, with the page. */
  get url(): string {
    return this.#url;
  }

  /** What a REST client takes as the address of the API: without the version. */
  get apiUrl(): string {
    return `${this.#url}/api`;
  }

  /** The bot's token; empty when it was revoked. */
  get token(): string {
    return this.#token ?? "";
  }

  /** Starts to listen. Rejects when the port is taken. */
  listen(port: number): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.#server.once("error", reject);
    this.#server.listen(port, "127.0.0.1", () => {
      const address = this.#server.address();
      if (typeof address === "object" && address !== null) this.#url = `http://127.0.0.1:${String(address.port)}`;
      resolve();
    });
    return promise;
  }

  /** A person; `discord.as(ids.alice).in(ids.ops).types("cluster status")`. */
  as(userId: string): { in: (channelId: string) => Person } {
    const options = { context: this.context, snowflakes: this.#snowflakes, hub: this.hub };
    return { in: (channelId) => new Person(options, userId, channelId) };
  }

  /** Sends an interaction that no client would send; see `sendInteraction`. */
  forge(draft: Draft, changes: Readonly<Record<string, unknown>> = {}): Interaction {
    const options = { context: this.context, snowflakes: this.#snowflakes, hub: this.hub };
    return sendInteraction(options, draft, changes);
  }

  /** What everybody sees in a channel or thread, oldest first. */
  messages(channelId: string): MessageRecord[] {
    return this.context.messages.in(channelId).filter(({ ephemeralFor }) => ephemeralFor === null);
  }

  /** The thread that began at a message. */
  thread(message: MessageRecord): ChannelRecord | undefined {
    return this.state.channels.get(message.id);
  }

  /** What only this person sees, wherever. */
  ephemeral(userId: string): MessageRecord[] {
    return this.context.interactions.ephemeral(userId);
  }

  /** Every interaction so far, oldest first. */
  get interactions(): readonly Interaction[] {
    return this.context.interactions.all;
  }

  /** Resolves once it is so; looked at after every request, gateway message and deed of a person. */
  until(met: () => boolean): Promise<void> {
    return this.hub.until(met);
  }

  /** Makes requests go wrong; returns how to end it. */
  inflict(fault: Fault, scope?: FaultScope): () => void {
    return this.#faults.inflict(fault, scope);
  }

  /** Nothing answers any more, neither API nor gateway; returns how to bring Discord back. */
  goDown(): () => void {
    const end = this.#faults.inflict({ kind: "down" });
    this.gateway.down = true;
    this.gateway.cut();
    return () => {
      end();
      this.gateway.down = false;
    };
  }

  /** Takes the token from the bot; with a new one it may come back. */
  revokeToken(next: string | null = null): void {
    this.#token = next;
    this.gateway.cut(4004);
    this.gateway.sessions.splice(0);
  }

  async close(): Promise<void> {
    this.gateway.close();
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }
}

/** Starts a Discord. Close it in the end. */
export async function openFakeDiscord(options: FakeDiscordOptions = {}): Promise<FakeDiscord> {
  const discord = new FakeDiscord(options);
  await discord.listen(options.port ?? 0);
  return discord;
}
