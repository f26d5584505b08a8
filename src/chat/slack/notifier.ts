import { createHash } from "node:crypto";
import { WebAPIRateLimitedError, type WebClient } from "@slack/web-api";
import type { Card } from "#core/cards/card.ts";
import type { Log } from "#core/util/log.ts";
import {
  canWait,
  RateLimitedError,
  PartialDeliveryError,
  type Delivery,
  type Notifier,
  type TextMessage,
} from "#core/run/notifier.ts";
import { withTimeout } from "#core/util/with-timeout.ts";
import { pictureFile } from "#render/message/files.ts";
import { isDetail } from "#render/message/text-message.ts";
import { sendOrShorten } from "../short-card.ts";
import { slackMessage, type SlackMessage } from "./card.ts";
import type { Slack } from "./client.ts";
import { postDirectMessage } from "./direct-message.ts";
import { slackErrorCode, toDeliveryError } from "./errors.ts";
import { fileName, metadataOf, IdempotentPosts, type MessageLocation } from "./idempotent-posts.ts";
import { NewBlocks } from "./new-blocks.ts";
import { Pictures } from "./pictures.ts";
import { RateBudget } from "./rate-budget.ts";
import { toSlackTextMessage } from "./text-message.ts";
import { sendToThread } from "./threads.ts";

export interface SlackNotifierOptions {
  readonly slack: Slack;
  /** Id of the Slack app, by which the bot recognises its own messages. */
  readonly app: string;
  /** A person's user id in Slack. */
  readonly idOf: (name: string) => string | undefined;
  /** Called with the id of the message when the card of a run was posted. */
  readonly onCard: (runId: string, channel: string, messageId: string) => void;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  /** Milliseconds by a clock that never jumps. */
  readonly monotonic: () => number;
  readonly log: Pick<Log, "warn">;
}

/** Slack allows an app 50 updates a minute; progress uses at most 40 of them, in bursts of ten. */
const updateRate = { burst: 10, perMinute: 30 };
/** Slack allows one message a second per channel, and short bursts. */
const postRate = { burst: 3, perMinute: 60 };
/** Milliseconds between two updates of one card. */
const minUpdateIntervalMs = 2500;
/** Milliseconds Slack needs to process a picture. */
const pictureMs = 2000;

/** The message was deleted, is too old, or belongs to another app: the card continues in a new one. */
const notEditable: ReadonlySet<string> = new Set(["message_not_found", "edit_window_closed", "cant_update_message"]);

/** Without previews of links, which might show internal pages in the channel. */
const withoutPreviews = { unfurl_links: false, unfurl_media: false, mrkdwn: false };

/** Posts cards and messages to Slack's channels. */
export function createSlackNotifier(options: SlackNotifierOptions): Notifier {
  const sender = new Sender(options);
  const deliver = <T>(work: Promise<T>): Promise<T> =>
    work.catch((error: unknown) => {
      throw toDeliveryError(error);
    });
  return {
    kind: "slack",
    minUpdateIntervalMs,
    post: (card, delivery) => sendOrShorten(card, (sent) => deliver(sender.postCard(sent, delivery))),
    update: (messageId, card, delivery) =>
      sendOrShorten(card, (sent) => deliver(sender.updateCard(messageId, sent, delivery))),
    postDirect: (card, user, delivery) =>
      sendOrShorten(card, (sent) => deliver(postDirectMessage(options, sent, user, delivery))),
    reply: (message, messageId, delivery) => deliver(sender.reply(message, messageId, delivery)),
  };
}

/** A message or file that is posted once. */
interface Post {
  readonly location: MessageLocation;
  readonly key: string;
  readonly isUrgent: boolean;
  readonly send: (web: WebClient) => Promise<string>;
}

class Sender {
  readonly #options: SlackNotifierOptions;
  readonly #posts: IdempotentPosts;
  readonly #pictures: Pictures;
  readonly #newBlocks = new NewBlocks();
  readonly #updateBudget: RateBudget;
  /** By channel. */
  readonly #postBudgets = new Map<string, RateBudget>();

  constructor(options: SlackNotifierOptions) {
    const { slack, app, now, log } = options;
    this.#options = options;
    this.#posts = new IdempotentPosts(slack, app, now);
    this.#pictures = new Pictures(slack, log);
    this.#updateBudget = new RateBudget(updateRate, options.monotonic);
  }

  /** `key` identifies the message, where that is not the key of the delivery. */
  postCard(card: Card, delivery: Delivery, key = delivery.key): Promise<string> {
    const location = { channel: channelOf(delivery), thread: null };
    return this.#sendCard(card, null, delivery, async (message) => {
      const post = { location, key, isUrgent: isUrgent(card), send: postMessage(location, key, message) };
      const messageId = await this.#post(post, delivery);
      if (delivery.runId !== null) this.#options.onCard(delivery.runId, location.channel, messageId);
      return messageId;
    });
  }

  async updateCard(ts: string, card: Card, delivery: Delivery): Promise<string> {
    const channel = channelOf(delivery);
    const urgent = isUrgent(card);
    takeFrom(this.#updateBudget, urgent);
    try {
      return await this.#sendCard(card, ts, delivery, async (message) => {
        await this.#call(this.#updateBudget, urgent, delivery, (web) => web.chat.update({ channel, ts, ...message }));
        return ts;
      });
    } catch (error) {
      if (!notEditable.has(slackErrorCode(error) ?? "")) throw error;
      // The same key for every replacement of this message, so that there is only one.
      return this.postCard(card, { ...delivery, mayBeDuplicate: true }, `instead-of:${ts}`);
    }
  }

  async reply(message: TextMessage, messageId: string, delivery: Delivery): Promise<void> {
    const channel = channelOf(delivery);
    await sendToThread(message.tone === "result" ? null : messageId, async (thread) => {
      // Details would flood a channel without threads.
      if (thread !== null || !isDetail(message)) await this.#sendText(message, { channel, thread }, delivery);
    });
  }

  async #sendText(message: TextMessage, location: MessageLocation, delivery: Delivery): Promise<void> {
    const { key } = delivery;
    const { channel, thread } = location;
    const urgent = !canWait(message);
    const ids = message.mentions.flatMap((name) => this.#options.idOf(name) ?? []);
    const { files, ...content } = toSlackTextMessage(message, ids);
    const post = { location, key, isUrgent: urgent, send: postMessage(location, key, content) };
    const id = await this.#post(post, delivery);
    const picture = message.drawing === undefined ? null : await pictureFile(message.drawing, "light");
    for (const { name: title, data } of picture === null ? files : [picture]) {
      const fileKey = `${key}:file`;
      await sendToThread(thread ?? id, async (fileThread) => {
        const send = async (web: WebClient) => {
          const upload = { channel_id: channel, filename: fileName(fileKey, title), title, file: data };
          await web.filesUploadV2(fileThread === null ? upload : { ...upload, thread_ts: fileThread });
          return fileKey;
        };
        const fileLocation = { channel, thread: fileThread };
        // Put off, it would never get its turn: each retry spends that on the text again.
        await this.#post({ location: fileLocation, key: fileKey, isUrgent: true, send }, delivery);
      });
    }
  }

  async #post({ location, key, isUrgent: urgent, send }: Post, delivery: Delivery): Promise<string> {
    const budget = this.#postBudgets.get(location.channel) ?? new RateBudget(postRate, this.#options.monotonic);
    this.#postBudgets.set(location.channel, budget);
    takeFrom(budget, urgent);
    return this.#posts.post(key, location, delivery.mayBeDuplicate, () => this.#call(budget, urgent, delivery, send));
  }

  async #call<T>(
    budget: RateBudget,
    urgent: boolean,
    { signal }: Delivery,
    work: (web: WebClient) => Promise<T>,
  ): Promise<T> {
    try {
      const call = this.#options.slack.call(urgent ? "urgent" : "lossy", work);
      // Slack may have posted it all the same.
      return await withTimeout(signal, call, (cause) => new Error("Slack did not answer in time", { cause }));
    } catch (error) {
      if (error instanceof WebAPIRateLimitedError) budget.stop(error.retryAfter * 1000);
      throw error;
    }
  }

  /**
   * Sends a card; `send` returns the id of its message. The text does not wait for the picture: until that is uploaded, the
   * card is sent without it, and `PartialDeliveryError` makes the outbox send it again.
   * @param ts the message that shows the card so far
   */
  async #sendCard(
    card: Card,
    ts: string | null,
    delivery: Delivery,
    send: (message: SlackMessage) => Promise<string>,
  ): Promise<string> {
    const { key } = delivery;
    const { picture } = card;
    const channel = channelOf(delivery);
    const sendWith = (pictureFileId: string | null) => {
      const now = this.#options.now();
      // Slack wants new block ids at each update, also when one is sent again.
      const revision = createHash("sha256").update(`${key} ${pictureFileId} ${now}`).digest("hex").slice(0, 12);
      // A picture that Slack still processes is refused in the same words as a block that it does not know.
      if (pictureFileId !== null) return send(slackMessage(card, { now, revision, pictureFileId }));
      return this.#newBlocks.send((usesNewBlocks) => slackMessage(card, { now, revision, usesNewBlocks }), send);
    };
    if (picture === null) return sendWith(null);
    const started = ts === null ? undefined : this.#pictures.find(picture, { channel, ts });
    if (started?.id != null && started.retriesLeft > 0) {
      try {
        return await sendWith(started.id);
      } catch (error) {
        if (slackErrorCode(error) !== "invalid_blocks") throw error;
      }
    }
    const messageId = await sendWith(null);
    const message = { channel, ts: messageId };
    const upload = this.#pictures.find(picture, message) ?? this.#pictures.start(picture, message);
    if (upload.retriesLeft === 0) return messageId;
    upload.retriesLeft -= 1;
    throw new PartialDeliveryError(pictureMs, messageId);
  }
}

/** @throws RateLimitedError when the budget is used up. */
function takeFrom(budget: RateBudget, urgent: boolean): void {
  const wait = budget.take(urgent);
  if (wait > 0) throw new RateLimitedError(wait);
}

/** Whether people wait for the card or should notice it: it asks something, or the run has ended. */
const isUrgent = ({ question, endedAt }: Card): boolean => question !== null || endedAt !== null;

const channelOf = ({ channelRef }: Delivery): string => channelRef.slice("slack:".length);

/** Posts a message and returns its id. */
const postMessage =
  ({ channel, thread }: MessageLocation, key: string, message: SlackMessage) =>
  async (web: WebClient): Promise<string> => {
    const thread_ts = thread === null ? {} : { thread_ts: thread };
    const metadata = metadataOf(key);
    const { ts } = await web.chat.postMessage({ channel, ...thread_ts, ...message, ...withoutPreviews, metadata });
    if (ts === undefined) throw new Error("Slack returned no id for the posted message");
    return ts;
  };
