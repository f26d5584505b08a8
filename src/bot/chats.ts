import { readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { withLastAnswer } from "#chat/cached.ts";
import type { DiscordOptions } from "#chat/discord/discord.ts";
import type { SlackOptions } from "#chat/slack/slack.ts";
import { listNoticeLinks } from "#chat/notice-links.ts";
import { findUnreachedPeople } from "#chat/unreached-people.ts";
import type { SlackSettings } from "#chat/settings.ts";
import type { Config } from "#config/config.ts";
import type { Command } from "#core/command/command.ts";
import type { Identity } from "#core/command/caller.ts";
import type { BotApi } from "#core/command/bot-api.ts";
import { describeFailure, toFailure } from "#core/util/errors.ts";
import type { NoticeInput } from "#core/monitoring/notice.ts";
import type { ChannelRef, Notifier } from "#core/run/notifier.ts";
import type { Log } from "#telemetry/log.ts";
import type { HealthChecks } from "#telemetry/health.ts";
import type { Routes } from "#telemetry/http.ts";
import { separateFirstWords } from "#config/registry/extension-names.ts";
import { systemClock } from "#engine/clock.ts";

/** All configured chats. */
export interface Chats {
  readonly notifiers: readonly Notifier[];
  /** Handlers for requests from a chat over HTTP, by path. */
  readonly routes: Routes;
  /** Whether a person's chat still lets them in. While it does not answer, its last word holds. */
  readonly isMember: (identity: Identity) => Promise<boolean>;
  /** See `findUnreachedPeople`. */
  readonly findUnreached: () => Promise<readonly string[]>;
  /** Connects; resolves once each chat is connected or has failed, with a sentence about each. Log and health show failures, too. */
  listen(api: BotApi): Promise<string[]>;
  /** Whether they are connected. */
  readonly vital: HealthChecks;
  close(): Promise<void>;
}

/** Where Slack sends signed requests. */
export const slackEventsPath = "/slack/events";

interface ChatOptions {
  readonly current: () => Config;
  readonly commands: readonly Command[];
  /** Those among them that come from the extension. */
  readonly custom?: readonly Command[];
  readonly log: Log;
  /** Called when a chat limits the rate of requests. */
  readonly onRateLimit: (chat: string) => void;
  /** Called when a message was for a channel that people of other organisations read. */
  readonly onShared: (channelRef: ChannelRef) => void;
}

/** Loads only the adapters that are configured. */
export async function openChats(options: ChatOptions): Promise<Chats> {
  const { current, commands, custom = [], log, onRateLimit, onShared } = options;
  const { chat, stateDir } = current();
  const idIn = (via: "slack" | "discord") => (name: string) =>
    current().accessConfig.people.find((person) => person.name === name)?.[via];
  const shared = { commands, log, now: Date.now, monotonic: systemClock.monotonic };
  const slack =
    chat.slack &&
    (await import("#chat/slack/slack.ts")).openSlack({
      ...shared,
      botToken: chat.slack.botToken,
      inbound: slackInbound(chat.slack),
      apiUrl: chat.slack.apiUrl,
      allowed: chat.slack,
      idOf: idIn("slack"),
      channels: () => current().accessConfig.channels.flatMap(({ slack: id }) => id ?? []),
      onRateLimit: () => onRateLimit("slack"),
      onShared,
    });
  const discord =
    chat.discord &&
    (await import("#chat/discord/discord.ts")).openDiscord({
      ...shared,
      ...chat.discord,
      commands: separateFirstWords(commands, custom),
      idOf: idIn("discord"),
      hasChannel: (id) => current().accessConfig.channels.some(({ discord: channel }) => channel === id),
      keep: createTextFile(join(stateDir, "discord-session.json")),
      onRateLimit: () => onRateLimit("discord"),
    });
  const pagerDuty =
    chat.pagerduty &&
    (await import("#chat/pagerduty/notifier.ts")).createPagerDutyNotifier({
      ...chat.pagerduty,
      linksOf: (notice) => listNoticeLinks(current(), notice),
    });
  const open = Object.entries({ slack, discord }).flatMap(([name, adapter]) => (adapter ? [{ name, adapter }] : []));
  // While a chat is away, the bot must stay usable: at night the consoles may be the only way in.
  const [isInSlack, isInDiscord] = [slack, discord].map((chat) =>
    withLastAnswer(async (id) => (await chat?.isMember(id)) ?? true, true),
  );
  return {
    isMember: async ({ via, id }) => {
      const isMember = via === "slack" ? isInSlack : via === "discord" ? isInDiscord : undefined;
      return (await isMember?.(id)) ?? true;
    },
    notifiers: [...open.map(({ adapter }) => adapter.notifier), ...(pagerDuty === null ? [] : [pagerDuty])],
    routes: slack?.http ? { [slackEventsPath]: slack.http } : {},
    findUnreached: () => findUnreachedPeople(current(), slack?.reach ?? null, Date.now()),
    listen: (api) =>
      Promise.all(open.map(({ name, adapter }) => connect(name, () => adapter.listen(api), current(), log))),
    vital: Object.fromEntries(open.map(({ name, adapter }) => [name, () => adapter.check()])),
    close: async () => void (await Promise.all(open.map(({ adapter }) => adapter.close()))),
  };
}

async function connect(name: string, listen: () => Promise<void>, { accessConfig }: Config, log: Log): Promise<string> {
  const title = name === "slack" ? "Slack" : "Discord";
  try {
    await listen();
    const channel = accessConfig.channels.find((one) => Reflect.get(one, name) !== undefined);
    return `Connected to ${title}. Type /cluster plan${channel === undefined ? " there" : ` in #${channel.name}`}.`;
  } catch (error) {
    // The other chats and the console must go on.
    const problem = `${title} is not connected: ${describeFailure(toFailure(error))}`;
    log.error({ failure: toFailure(error) }, problem);
    return `! ${problem}`;
  }
}

const nameOf = ({ accessConfig }: Config, channelRef: ChannelRef): string =>
  accessConfig.channels.find(({ slack, discord }) => [`slack:${slack}`, `discord:${discord}`].includes(channelRef))
    ?.name ?? channelRef;

/** Tells the team that other organisations read one of its channels. */
export function sharedChannelNotice(config: Config, channelRef: ChannelRef): NoticeInput {
  const name = nameOf(config, channelRef);
  return {
    topic: "watch",
    key: `shared:${channelRef}`,
    severity: "warning",
    cluster: null,
    title: `People from another organisation can read #${name}`,
    text: `Somebody shared the channel in Slack. Nonet no longer shows details there. Choose another channel in nonet.yaml, or stop sharing this one.`,
  };
}

function slackInbound({ appToken, signingSecret }: SlackSettings): SlackOptions["inbound"] {
  if (appToken !== null) return { kind: "socket", appToken };
  if (signingSecret !== null) return { kind: "http", signingSecret };
  throw new TypeError("Slack has neither an app token nor a signing secret");
}

/** Stores a text in a file that only its owner can read; `null` if it cannot be read. */
function createTextFile(path: string): DiscordOptions["keep"] {
  return {
    read: () => readFile(path, "utf8").catch(() => null),
    write: async (text) => {
      // Renamed into place, so that a crash leaves the old file or the new one.
      await writeFile(`${path}.new`, text, { mode: 0o600 });
      await rename(`${path}.new`, path);
    },
  };
}
