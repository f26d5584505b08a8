import { setTimeout as sleep } from "node:timers/promises";
import pRetry from "p-retry";
import type { Client } from "discord.js";
import type { Command } from "#core/command/command.ts";
import type { BotApi } from "#core/command/bot-api.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import type { Log } from "#core/util/log.ts";
import { UndeliverableError, RateLimitedError, type Notifier } from "#core/run/notifier.ts";
import { cached } from "../cached.ts";
import { discordCommands } from "./commands.ts";
import { DiscordRejectedError } from "./errors.ts";
import { Gateway } from "./gateway.ts";
import { InteractionDispatcher } from "./dispatcher.ts";
import type { AllowedServer } from "./interaction.ts";
import { isInServer } from "./members.ts";
import { PerUserQueue } from "./per-user-queue.ts";
import { DiscordNotifier } from "./notifier.ts";
import { CommandRegistration } from "./register.ts";
import { DiscordRest, type DiscordRestOptions } from "./rest.ts";
import { type TextStore, Session } from "./session.ts";
import { Threads } from "./threads.ts";

export interface DiscordOptions extends DiscordRestOptions, AllowedServer {
  readonly commands: readonly Command[];
  /** A person's user id in Discord; `undefined` when the configuration has none. */
  readonly idOf: (name: string) => string | undefined;
  /** Whether the configuration names a channel. */
  readonly hasChannel: (id: string) => boolean;
  /** Stores the gateway's session. */
  readonly keep: TextStore;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  /** Milliseconds by a clock that never jumps. */
  readonly monotonic: () => number;
  readonly log: Log;
  /** Milliseconds between attempts to register the commands while the bot is not in the server. */
  readonly inviteCheckMs?: number;
}

/** The Discord adapter. */
export interface Discord {
  readonly notifier: Notifier;
  /** Whether this user is in the server. @throws OpsError when Discord does not answer. */
  readonly isMember: (user: string) => Promise<boolean>;
  /** Starts to receive interactions; resolves when connected. @throws OpsError when that can never succeed. */
  listen(api: BotApi): Promise<void>;
  /** @throws OpsError while no interactions can be received. */
  check(): void;
  /** Answers the received interactions, and keeps the session for the next process. */
  close(): Promise<void>;
}

/** Milliseconds for answering received interactions when the bot stops. */
const answerMs = 5000;
/** Attempts of a background task, and the minimum milliseconds between them. */
const retries = { count: 20, pauseMs: 5000 };

/** Creates the adapter; it connects to Discord only when it listens or sends. */
export function openDiscord(options: DiscordOptions): Discord {
  const { guild, commands, log } = options;
  const rest = new DiscordRest(options);
  const closing = new AbortController();
  const pause = (ms: number) => sleep(ms, undefined, { signal: closing.signal, ref: false }).catch(() => undefined);
  const retryLater = (task: () => Promise<unknown>) =>
    void retryUntilDone(task, closing.signal).catch((error: unknown) => {
      if (closing.signal.aborted) return;
      log.warn({ reason: toFailure(error).message }, "a background task in Discord was given up");
    });
  const threads = new Threads(rest);
  const notifier = new DiscordNotifier({ ...options, rest, threads, retryLater });
  let registration: CommandRegistration | undefined;
  let gateway: Gateway | undefined;
  let dispatcher: InteractionDispatcher | undefined;
  return {
    notifier,
    isMember: cached(options.monotonic, (user) => isInServer(rest, guild, user)),
    async listen(api) {
      const session = await Session.open(options.keep, log);
      const memory = { session, userQueue: new PerUserQueue(), lateReplies: new Map() };
      const parts = { ...options, rest, allowed: options };
      const interactions = (dispatcher = new InteractionDispatcher({ ...parts, ...memory, api, retryLater }));
      const declared = discordCommands(commands);
      const registering = (registration = new CommandRegistration({ ...parts, declared, pause }));
      const register = () => retryLater(() => registering.complete(closing.signal));
      const listenTo = (client: Client) => {
        interactions.listenTo(client);
        registering.listenTo(client, register);
      };
      gateway = new Gateway({ ...options, rest, session, sleep: pause, listenTo });
      register();
      await gateway.connect();
    },
    check() {
      rest.check();
      if (gateway === undefined)
        throw new OpsError({ code: "discord_deaf", message: "The connection to Discord is not open yet." });
      gateway.check();
      registration?.check();
    },
    async close() {
      await gateway?.close();
      await Promise.race([dispatcher?.idle(), pause(answerMs)]);
      closing.abort();
      rest.close();
    },
  };
}

/** Retries a task after network errors and rate limits. @throws the error when Discord rejects it, or at the last attempt. */
const retryUntilDone = (task: () => Promise<unknown>, signal: AbortSignal): Promise<unknown> =>
  pRetry(task, {
    retries: retries.count - 1,
    minTimeout: retries.pauseMs,
    factor: 1,
    signal,
    unref: true,
    shouldRetry: ({ error }) => !(error instanceof DiscordRejectedError || error instanceof UndeliverableError),
    async onFailedAttempt({ error, retryDelay }) {
      if (error instanceof RateLimitedError && error.afterMs > retryDelay)
        await sleep(error.afterMs - retryDelay, undefined, { signal, ref: false });
    },
  });
