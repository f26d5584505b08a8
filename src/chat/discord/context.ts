import type { Interaction } from "discord.js";
import type { BotApi } from "#core/command/bot-api.ts";
import type { Command } from "#core/command/command.ts";
import type { Log } from "#core/util/log.ts";
import type { ChannelCaller, AllowedServer } from "./interaction.ts";
import type { PerUserQueue } from "./per-user-queue.ts";
import type { DiscordRest } from "./rest.ts";
import type { Session } from "./session.ts";

/** Dependencies shared by all Discord handlers. */
export interface DiscordContext {
  readonly rest: DiscordRest;
  readonly allowed: AllowedServer;
  /** Whether the configuration names a channel. */
  readonly hasChannel: (id: string) => boolean;
  readonly commands: readonly Command[];
  readonly api: BotApi;
  readonly session: Session;
  readonly userQueue: PerUserQueue;
  /** The time of the last late reply, by person and channel. */
  readonly lateReplies: Map<string, number>;
  /** Runs a task in the background and retries it until it succeeds or is rejected. */
  readonly retryLater: (task: () => Promise<unknown>) => void;
  readonly log: Log;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  /** Milliseconds by a clock that never jumps. */
  readonly monotonic: () => number;
}

/** A request from a person. */
export interface Incoming<Kind extends Interaction = Interaction> {
  readonly interaction: Kind;
  readonly caller: ChannelCaller;
  /** Where they are: the caller's channel, or a thread of it. */
  readonly place: string;
}
