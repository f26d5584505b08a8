import type { Card, PlainCard } from "#core/cards/card.ts";
import { UndeliverableError, type Delivery, type Notifier, type TextMessage } from "#core/run/notifier.ts";
import { toPlain } from "#core/util/text.ts";

/** A message in a fake chat. */
export interface FakeMessage {
  readonly id: string;
  /** The channel. */
  readonly place: string;
  readonly runId: string | null;
  /** Every state it has shown, oldest first. */
  /** As plain text; the tests of the chats cover spans. */
  readonly cards: PlainCard[];
  /** Replies but for the log. */
  readonly lines: string[];
  /** Log lines. */
  readonly log: string[];
  /** Names of mentioned people, in order. */
  readonly mentions: string[];
}

/**
 * How the chat answers: `lost` accepts and then loses the connection, `refusing` rejects for good, `silent` accepts and
 * never answers.
 */
type Behavior = "well" | "down" | "lost" | "refusing" | "silent";

/**
 * A strict chat with channels `fake:…`. It accepts nothing twice, nothing for an unknown message, no older state after a
 * newer one, and one call at a time for each card; `problems` lists violations.
 */
export class FakeNotifier implements Notifier {
  readonly kind = "fake";
  minUpdateIntervalMs = 0;
  readonly messages: FakeMessage[] = [];
  /** The key of every accepted call, with repetitions. */
  readonly keys: string[] = [];
  readonly problems: string[] = [];
  /** The number of rejected calls. */
  refused = 0;
  behavior: Behavior = "well";
  readonly #byKey = new Map<string, FakeMessage>();
  readonly #busyCards = new Set<string>();
  #waiting: { readonly isMet: () => boolean; readonly resolve: () => void }[] = [];

  /** Resolves once the condition is met; checked after each call. */
  waitUntil(isMet: () => boolean): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#waiting.push({ isMet, resolve });
    this.#checkConditions();
    return promise;
  }

  post(card: Card, delivery: Delivery): Promise<string> {
    return this.#accept(delivery, () => {
      const known = this.#byKey.get(delivery.key);
      if (known !== undefined) return known.id;
      const { channelRef: place, runId } = delivery;
      const id = `m${this.messages.length + 1}`;
      const message = { id, place, runId, cards: [toPlain(card)], lines: [], log: [], mentions: [] };
      this.messages.push(message);
      this.#byKey.set(delivery.key, message);
      return id;
    });
  }

  update(messageId: string, card: Card, delivery: Delivery): Promise<string> {
    return this.#accept(delivery, () => {
      const message = this.#find(messageId, delivery);
      const last = message.cards.at(-1);
      if (last !== undefined && progressOf(card) < progressOf(last)) this.problems.push(`${delivery.key} is older`);
      message.cards.push(toPlain(card));
      return message.id;
    });
  }

  reply({ text, tone, mentions }: TextMessage, messageId: string, delivery: Delivery): Promise<void> {
    return this.#accept(delivery, () => {
      if (this.keys.filter((key) => key === delivery.key).length > 1) return;
      const message = this.#find(messageId, delivery);
      if (tone === "log" || tone === "timeline") message.log.push(...text.split("\n"));
      else message.lines.push(text);
      message.mentions.push(...mentions);
    });
  }

  #find(id: string, { channelRef, runId, key }: Delivery): FakeMessage {
    const message = this.messages.find(
      (candidate) => candidate.id === id && candidate.place === channelRef && candidate.runId === runId,
    );
    if (message !== undefined) return message;
    this.problems.push(`${key} is for an unknown message`);
    throw new UndeliverableError("there is no such message");
  }

  async #accept<T>(delivery: Delivery, apply: () => T): Promise<T> {
    const { behavior } = this;
    const card = `${delivery.channelRef} ${delivery.runId ?? delivery.key}`;
    if (this.#busyCards.has(card)) this.problems.push(`${delivery.key} came during another call`);
    if (behavior === "down" || behavior === "refusing") {
      this.refused += 1;
      this.#checkConditions();
      throw behavior === "down" ? new Error("connect ECONNREFUSED") : new UndeliverableError("channel_not_found");
    }
    this.#busyCards.add(card);
    this.keys.push(delivery.key);
    const result = apply();
    // Takes a turn of the event loop, so that concurrent calls overlap.
    await new Promise(setImmediate);
    this.#busyCards.delete(card);
    this.#checkConditions();
    if (behavior === "lost") throw new Error("socket hang up");
    if (behavior === "silent")
      await new Promise((_resolve, reject) => delivery.signal.addEventListener("abort", reject));
    return result;
  }

  #checkConditions(): void {
    for (const { isMet, resolve } of this.#waiting) if (isMet()) resolve();
    this.#waiting = this.#waiting.filter(({ isMet }) => !isMet());
  }
}

/** Grows with every step that starts or ends, and with the end of the run. */
function progressOf({ checklist, endedAt }: Card): number {
  return checklist.length + checklist.filter((step) => step.endedAt !== null).length + (endedAt === null ? 0 : 1);
}
