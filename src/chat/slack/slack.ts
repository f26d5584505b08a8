import { App } from "@slack/bolt";
import type { HttpRoute } from "#core/util/http-route.ts";
import type { BotApi } from "#core/command/bot-api.ts";
import type { Command } from "#core/command/command.ts";
import type { ChannelRef, Notifier } from "#core/run/notifier.ts";
import type { Secret } from "#core/util/secret.ts";
import type { SlackReach } from "../unreached-people.ts";
import { CardLinks } from "./card-links.ts";
import { openSlackClient, webOptions } from "./client.ts";
import { addListeners } from "./listeners.ts";
import { createSlackNotifier } from "./notifier.ts";
import type { AllowedWorkspace } from "./origin.ts";
import { slackPeople } from "./people.ts";
import { createSlackReach } from "./reach.ts";
import { SlackReceiver, type ReceiverOptions } from "./receiver/receiver.ts";
import { Responder } from "./responder.ts";
import { hideFromOthers } from "./shared-channels.ts";

export interface SlackOptions extends ReceiverOptions {
  readonly botToken: Secret<string>;
  readonly allowed: AllowedWorkspace;
  readonly commands: readonly Command[];
  /** Ids of the configured channels. */
  readonly channels: () => readonly string[];
  /** A person's user id in Slack; `undefined` when the configuration has none. */
  readonly idOf: (name: string) => string | undefined;
  /** Called at every rate limit. */
  readonly onRateLimit: () => void;
  /** Called when a message was for a channel that people of other organisations read. */
  readonly onShared: (channelRef: ChannelRef) => void;
}

/** The Slack adapter. */
export interface SlackAdapter {
  readonly notifier: Notifier;
  /** Handles the requests that Slack signs; `null` with Socket Mode. */
  readonly http: HttpRoute | null;
  /** Whether this user is a full member of the workspace. @throws OpsError when Slack does not answer. */
  readonly isMember: (user: string) => Promise<boolean>;
  readonly reach: SlackReach;
  /** Starts to receive events; resolves when connected, or after a first failed attempt. It keeps trying then. */
  listen(api: BotApi): Promise<void>;
  /** @throws OpsError while no events can be received, or Slack rejects the token. */
  check(): void;
  /** Stops receiving events; resolves when all that were received are handled. */
  close(): Promise<void>;
}

/** Creates the adapter; it connects to Slack only when it listens or sends. */
export function openSlack(options: SlackOptions): SlackAdapter {
  const { botToken, apiUrl, allowed, log, now, monotonic } = options;
  const receiver = new SlackReceiver(options);
  const app = openApp(options, receiver);
  const slack = openSlackClient(botToken, options, app.client);
  const responder = new Responder({ slack, log, apiUrl });
  const cardLinks = new CardLinks({ slack, log });
  const people = slackPeople(slack, allowed, monotonic);
  const notifier = createSlackNotifier({
    slack,
    app: allowed.app,
    idOf: options.idOf,
    now,
    monotonic,
    log,
    onCard: (...card) => cardLinks.add(...card),
  });
  return {
    notifier: hideFromOthers(notifier, people, options.onShared),
    http: receiver.http,
    isMember: people.isMember,
    reach: createSlackReach(slack, people),
    async listen(api) {
      addListeners(app, { ...options, api, slack, responder, cardLinks, people });
      await app.start();
    },
    check() {
      const trouble = slack.trouble();
      if (trouble !== undefined) throw trouble;
      receiver.check();
    },
    async close() {
      await app.stop();
    },
  };
}

function openApp({ botToken, apiUrl, log }: SlackOptions, receiver: SlackReceiver): App {
  const clientOptions = webOptions(apiUrl, log);
  const app = new App({
    token: botToken.reveal(),
    receiver,
    clientOptions,
    logger: clientOptions.logger,
    // Without ids Bolt asks Slack for them at once, and an error would end the process. Only `ignoreSelf` needs them.
    botId: "",
    botUserId: "",
    ignoreSelf: false,
    // Nonet needs no memory of conversations.
    convoStore: false,
  });
  // The receiver logs it.
  app.error(async (error) => {
    throw error;
  });
  return app;
}
