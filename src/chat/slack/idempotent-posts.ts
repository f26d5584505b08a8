import { z } from "zod";
import { BoundedMap } from "../bounded-map.ts";
import type { Slack } from "./client.ts";
import { slackErrorCode, isRejected } from "./errors.ts";

/** Type of the metadata of Nonet's messages. The whole workspace can read it, so it holds only the key. */
const eventType = "nonet_said";

/** Milliseconds within which a message may be delivered again. */
const retryWindowMs = 24 * 3600_000;
/** Milliseconds by which Slack's clock may differ from this machine's. */
const clockSkewMs = 5 * 60_000;
/** Messages per page of a search; Slack allows 999. */
const pageSize = 500;
/** Keys remembered by this process. */
const maxKeys = 2000;

export interface MessageLocation {
  readonly channel: string;
  /** Id of the thread's first message; `null` for the channel itself. */
  readonly thread: string | null;
}

/** Metadata by which a message is found again. */
export const metadataOf = (key: string) => ({ event_type: eventType, event_payload: { key } });

const toStem = (key: string): string => `nonet-${key.replaceAll(/[^A-Za-z0-9-]/g, "-")}`;

/** Name by which an uploaded file is found again. Slack shows a file by the ending, which is that of its title. */
export const fileName = (key: string, title: string): string => toStem(key) + title.slice(title.lastIndexOf("."));

const Message = z.object({
  ts: z.string(),
  app_id: z.string().optional(),
  bot_profile: z.object({ app_id: z.string().optional() }).optional(),
  metadata: z
    .object({ event_payload: z.object({ key: z.string() }) })
    .optional()
    .catch(undefined),
  files: z
    .array(z.object({ name: z.string().nullish() }))
    .optional()
    .catch(undefined),
});

const Page = z.object({ messages: z.array(Message).default([]) });

/** Posts each message once, even when Slack's answer to an earlier attempt was lost. */
export class IdempotentPosts {
  readonly #slack: Slack;
  readonly #app: string;
  readonly #now: () => number;
  /** By key: the id of the message, or the time of the first attempt while it is unknown whether Slack has posted it. */
  readonly #ids = new BoundedMap<string, string | number>(maxKeys);

  constructor(slack: Slack, app: string, now: () => number) {
    this.#slack = slack;
    this.#app = app;
    this.#now = now;
  }

  /**
   * Posts under a key unless that was done before; returns the id of the message. After an attempt with unknown outcome, by
   * this process or another one (`mayBeDuplicate`), it first searches the channel.
   */
  async post(
    key: string,
    location: MessageLocation,
    mayBeDuplicate: boolean,
    send: () => Promise<string>,
  ): Promise<string> {
    const known = this.#ids.get(key);
    if (typeof known === "string") return known;
    const since = known ?? (mayBeDuplicate ? this.#now() - retryWindowMs : undefined);
    const found = since === undefined ? undefined : await this.#find(key, location, since);
    if (found === undefined) this.#ids.set(key, known ?? this.#now());
    try {
      const id = found ?? (await send());
      this.#ids.set(key, id);
      return id;
    } catch (error) {
      if (isRejected(error)) this.#ids.delete(key);
      throw error;
    }
  }

  async #find(key: string, { channel, thread }: MessageLocation, since: number): Promise<string | undefined> {
    // Without `latest`, Slack would begin with the oldest messages.
    const [oldest, latest] = [since - clockSkewMs, this.#now() + clockSkewMs].map((time) => String(time / 1000));
    const range = { channel, oldest, latest, limit: pageSize, include_all_metadata: true };
    const [method, options] =
      thread === null ? ["conversations.history", range] : ["conversations.replies", { ...range, ts: thread }];
    try {
      return await this.#slack.call("urgent", async (web) => {
        for await (const page of web.paginate(method, options)) {
          const found = Page.parse(page).messages.find((message) => this.#hasKey(message, key));
          if (found !== undefined) return found.ts;
        }
        return undefined;
      });
    } catch (error) {
      // Without the right to search, a duplicate is better than a missing message.
      if (slackErrorCode(error) === "missing_scope") return undefined;
      throw error;
    }
  }

  #hasKey({ app_id, bot_profile, metadata, files }: z.infer<typeof Message>, key: string): boolean {
    if (files?.some(({ name }) => name?.startsWith(`${toStem(key)}.`)) === true) return true;
    return (app_id ?? bot_profile?.app_id) === this.#app && metadata?.event_payload.key === key;
  }
}
