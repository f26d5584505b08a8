import { randomUUID } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import { platformOf } from "#core/command/channel-ref.ts";
import {
  canWait,
  ChannelClosedError,
  RateLimitedError,
  UndeliverableError,
  PartialDeliveryError,
  type Delivery,
  type Notifier,
} from "#core/run/notifier.ts";
import { CardRenewal } from "./card-renewal.ts";
import { addTimeline, cardForOutboxRow } from "./card-projection.ts";
import { batchMessages, undeliverableReason, wasPosted } from "./batches.ts";
import { moveNotice, postCard } from "./direct-messages.ts";
import type { OutboxOptions } from "./outbox-options.ts";
import { addStanding, ResultGate } from "./standing.ts";
import { ofAgentAlone } from "../runs/agent-limits.ts";
import { startPollingLoop } from "../polling-loop.ts";
import { textOrNull, type Row, type Store } from "#store/sql/store.ts";
import { findNotice } from "../notices/notice-row.ts";

/** Milliseconds between polls for deliveries to retry; new ones start at once. */
const pollIntervalMs = 1000;
const flushPollMs = 50;
/** Milliseconds a process may hold a row; its calls to a notifier time out before. */
const leaseMs = 30_000;
const callTimeoutMs = 20_000;
/** Milliseconds to wait after a failed attempt, doubled each time. */
const backoffMs = { first: 1000, longest: 60_000 };
/** More than a day at the longest backoff. */
const maxAttempts = 1500;
/** Milliseconds after which replies that gave way to a card are tried again. */
const giveWayMs = 100;
/** Replies give way to a card that is due within so many milliseconds: a rate limit puts it off by one or two seconds. */
const dueSoonMs = 5000;

/** Delivers outbox rows to chat, in order for each card, with retries. Several processes may deliver from one store. */
export class Outbox {
  readonly #store: Store;
  readonly #options: OutboxOptions;
  readonly #closing = new AbortController();
  readonly #loop: ReturnType<typeof startPollingLoop>;
  readonly #holder: string;
  readonly #underway = new Map<string, Promise<void>>();
  /** Cards of agents go last and one at a time, so that they never fill a channel's queue ahead of an alert. */
  readonly #placesWithProposal = new Set<string>();
  readonly #renewal: CardRenewal;
  readonly #gate: ResultGate;
  /** SQL condition for channels that the notifiers of this process serve. */
  readonly #isServed: string;
  #hasReleased = false;

  constructor(store: Store, options: OutboxOptions) {
    this.#store = store;
    this.#options = options;
    this.#renewal = new CardRenewal(store, options.now);
    this.#gate = new ResultGate(store);
    this.#holder = `${options.home}:${randomUUID()}`;
    const channels = options.notifiers.map(({ kind }) => `place = '${kind}' or place like '${kind}:%'`);
    this.#isServed = channels.length === 0 ? "1 = 0" : `(${channels.join(" or ")})`;
    this.#loop = startPollingLoop(() => this.#startDue(), pollIntervalMs, options.onError);
    this.wake();
  }

  /** Call it when rows may have been added. */
  wake(): void {
    this.#loop.wake();
  }

  /** Starts to deliver all cards that are due, side by side: a slow channel delays no other. */
  async #startDue(): Promise<boolean> {
    if (!this.#hasReleased) await this.#releaseOldLeases();
    this.#hasReleased = true;
    await this.#options.prepare();
    await this.#renewal.renewQuestions();
    const due = await this.#store.all(
      `select id, place, case when exists (select 1 from runs where runs.id = run_id and ${ofAgentAlone}) and kind = 'card'
           then 1 else 0 end as is_proposal
       from outbox where delivered_at is null and failed is null and kind <> 'line' and ${this.#isServed}
         and ${this.#hasPassed("next_at")} and ${this.#hasPassed("held_until")} order by is_proposal, at limit 100`,
    );
    for (const row of due) {
      const place = String(row["place"]);
      const isProposal = Number(row["is_proposal"]) === 1;
      if (isProposal && this.#placesWithProposal.has(place)) continue;
      if (isProposal) this.#placesWithProposal.add(place);
      void this.#start(String(row["id"])).then(() => {
        if (isProposal) this.#placesWithProposal.delete(place);
        return this.#loop.wake();
      });
    }
    return false;
  }

  /**
   * An SQL condition: the wait or the lease of a row is over. A moment that is further ahead than any wait lasts was stored before the clock
   * was set back.
   */
  #hasPassed(column: "next_at" | "held_until"): string {
    const { now } = this.#store;
    const intervalsMs = this.#options.notifiers.map(({ minUpdateIntervalMs }) => minUpdateIntervalMs);
    return `(${column} <= ${now} or ${column} > ${now} + ${Math.max(backoffMs.longest, ...intervalsMs)})`;
  }

  /** Delivers a row, unless that is under way already. Never rejects. */
  #start(id: string): Promise<void> {
    const started = this.#underway.get(id);
    if (started !== undefined || this.#closing.signal.aborted) return started ?? Promise.resolve();
    const delivery = this.#deliver(id)
      .catch(this.#options.onError)
      .finally(() => this.#underway.delete(id));
    this.#underway.set(id, delivery);
    return delivery;
  }

  /** Sends the card of a row again. Returns the id of its message, a new one if the old is gone; `null` if it takes long. */
  renew(id: string): Promise<string | null> {
    return this.#renewal.renew(id, () => this.#start(id));
  }

  /** Releases the rows that an earlier process of this state folder held. */
  #releaseOldLeases(): Promise<void> {
    const release = "update outbox set held_until = 0 where held_until > 0 and holder like ?";
    return this.#store.run(release, [`${this.#options.home}:%`]);
  }

  /** Milliseconds for which the oldest row has waited that this process could deliver; 0 when there is none. */
  async age(): Promise<number> {
    const row = await this.#store.get(
      `select min(at) as oldest from outbox where delivered_at is null and failed is null and ${this.#isServed}
         and not (kind = 'line' and next_at > 0)`,
    );
    const oldest = row?.["oldest"] ?? null;
    return oldest === null ? 0 : Math.max(0, this.#options.now() - Number(oldest));
  }

  /** Resolves once the card of each notice is posted or has failed three times, or when the signal is aborted. */
  async flushNotices(signal: AbortSignal): Promise<void> {
    const unposted = `select id from outbox where kind = 'notice' and message_id is null and delivered_at is null
      and failed is null and attempts < 3 and ${this.#isServed} limit 1`;
    while (!signal.aborted && (await this.#store.get(unposted)) !== undefined) await delay(flushPollMs);
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#loop.stop();
    await Promise.all(this.#underway.values());
  }

  async #deliver(id: string): Promise<void> {
    const { now } = this.#store;
    const row = await this.#store.get(
      `update outbox set holder = ?, held_until = ${now} + ${leaseMs}
       where id = ? and ${this.#hasPassed("held_until")} and delivered_at is null and failed is null returning *`,
      [this.#holder, id],
    );
    if (row === undefined) return;
    try {
      const messageId = textOrNull(row["message_id"]);
      // After a post without an answer the same state is posted again: the platform may have it already.
      const seq = Number(messageId === null ? (row["posting"] ?? row["seq"]) : row["seq"]);
      const isCurrent = messageId !== null && seq <= Number(row["told_seq"]);
      if (!isCurrent) await this.#gate.pass(row, seq);
      await this.#sendReplies(isCurrent ? row : await this.#sendCard(row, messageId, seq), seq);
      await this.#markDelivered(row, seq);
    } catch (error) {
      return this.#recordFailure(row, error);
    }
    await this.#options.onDelivered(String(row["place"]));
  }

  /** Posts or updates the card; returns the row with its message. */
  async #sendCard(row: Row, known: string | null, seq: number): Promise<Row> {
    const id = String(row["id"]);
    const { card, ...about } = await cardForOutboxRow(this.#store, row, seq, this.#options.now());
    const delivery = { ...this.#deliveryFor(row, known === null ? id : `${id}:${seq}`, wasPosted(row)), ...about };
    if (known === null) await this.#store.run("update outbox set posting = ? where id = ?", [seq, id]);
    const notifier = this.#notifierFor(row);
    const { channelRef, messageId } =
      known === null
        ? await postCard(notifier, card, delivery)
        : { channelRef: delivery.channelRef, messageId: await notifier.update(known, card, delivery) };
    if (channelRef !== delivery.channelRef) await moveNotice(this.#store, row, channelRef);
    await this.#store.run(
      "update outbox set message_id = ?, posting = null, told_seq = ?, told_at = ? where id = ? and holder = ?",
      [messageId, seq, this.#options.now(), id, this.#holder],
    );
    this.#renewal.announce(id, messageId);
    return { ...row, place: channelRef, message_id: messageId };
  }

  /** Sends the messages below the card, up to this event of its run or change of its notice. */
  async #sendReplies(row: Row, seq: number): Promise<void> {
    const messageId = String(row["message_id"]);
    const pending = await this.#store.all(
      `select * from outbox where (run_id = ? or notice_id = ?) and place = ? and kind = 'line' and seq <= ?
         and next_at = 0 and delivered_at is null and failed is null order by seq, tone`,
      [row["run_id"] ?? null, row["notice_id"] ?? null, row["place"] ?? null, seq],
    );
    for (const { first, last, message: stored, ids } of batchMessages(pending)) {
      const id = String(first["id"]);
      const message = await addStanding(this.#store, row, first, stored);
      if (canWait(message) && (await this.#isCardWaiting(row))) throw new RateLimitedError(giveWayMs);
      // A retry under the same key must have the same content.
      await this.#store.run("update outbox set posting = ? where id = ?", [last, id]);
      const whole = await addTimeline(this.#store, row, message);
      const noticeId = textOrNull(row["notice_id"]);
      const notice = noticeId === null ? undefined : await findNotice(this.#store, noticeId);
      const delivery = { ...this.#deliveryFor(row, id, wasPosted(first)), ...(notice && { notice }) };
      const reply = this.#notifierFor(row).reply(whole, messageId, delivery);
      const failure = await reply.then(() => null, undeliverableReason);
      if (failure !== null) await this.#report(first, true, failure);
      await this.#store.run(
        `update outbox set delivered_at = ?, failed = ? where id in (${ids.map(() => "?").join(", ")})`,
        [this.#options.now(), failure, ...ids],
      );
    }
  }

  /**
   * Whether a new card, an alert or an approval waits for the channel of a row, whose rate limit they share with its replies.
   * One whose delivery fails holds nothing up.
   */
  async #isCardWaiting(row: Row): Promise<boolean> {
    const waiting = await this.#store.get(
      `select id from outbox where place = ? and id <> ? and delivered_at is null and failed is null and kind <> 'line'
         and (message_id is null or urgent_seq > told_seq) and attempts = 0 and next_at <= ${this.#store.now} + ${dueSoonMs}
       limit 1`,
      [String(row["place"]), String(row["id"])],
    );
    return waiting !== undefined;
  }

  /** Newer states stay due: urgent ones now, others after the platform's minimum interval. */
  async #markDelivered(row: Row, seq: number): Promise<void> {
    const now = this.#options.now();
    const { minUpdateIntervalMs } = this.#notifierFor(row);
    await this.#store.run(
      `update outbox set attempts = 0, holder = null, held_until = 0,
         next_at = case when urgent_seq > ? then 0 else ${this.#store.now} + ${minUpdateIntervalMs} end,
         delivered_at = case when seq = ? and told_seq = ? then cast(? as bigint) end,
         at = case when seq = ? then at else ? end
       where id = ? and holder = ?`,
      [seq, seq, seq, now, seq, now, String(row["id"]), this.#holder],
    );
  }

  async #recordFailure(row: Row, error: unknown): Promise<void> {
    const isRateLimited = error instanceof RateLimitedError;
    const attempts = Number(row["attempts"]) + (isRateLimited ? 0 : 1);
    // An alarm waits for its channel as long as it is open.
    const isPatient = error instanceof ChannelClosedError && textOrNull(row["notice_id"]) !== null;
    const gone = error instanceof UndeliverableError || (attempts >= maxAttempts && !isPatient);
    // A notifier remembers a longer rate limit itself, and refuses again without asking the chat.
    const wait = Math.min(backoffMs.longest, isRateLimited ? error.afterMs : backoffMs.first * 2 ** (attempts - 1));
    const messageId = error instanceof PartialDeliveryError ? error.messageId : null;
    await this.#store.run(
      `update outbox set attempts = ?, next_at = ${this.#store.now} + ${wait}, failed = ?, holder = null, held_until = 0,
         message_id = coalesce(?, message_id)
       where id = ? and holder = ?`,
      [attempts, gone ? String(error) : null, messageId, String(row["id"]), this.#holder],
    );
    if (!isRateLimited) await this.#report(row, gone, error);
  }

  #report(row: Row, gone: boolean, error: unknown): Promise<void> {
    const id = String(row["id"]);
    const channelRef = String(row["place"]);
    const noticeId = textOrNull(row["notice_id"]);
    return this.#options.onFailure({ id, channelRef, noticeId, gone, error });
  }

  #notifierFor(row: Row): Notifier {
    const notifier = this.#options.notifiers.find(({ kind }) => kind === platformOf(String(row["place"])));
    if (notifier === undefined) throw new TypeError(`no notifier for ${String(row["place"])}`);
    return notifier;
  }

  #deliveryFor(row: Row, key: string, mayBeDuplicate: boolean): Delivery {
    const signal = AbortSignal.any([AbortSignal.timeout(callTimeoutMs), this.#closing.signal]);
    const runId = textOrNull(row["run_id"]);
    const actor = textOrNull(row["actor"]);
    return { channelRef: String(row["place"]), key, mayBeDuplicate, runId, actor, signal };
  }
}
