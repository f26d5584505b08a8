import { EventEmitter, once } from "node:events";
import { remindApprovers } from "./approval-calls.ts";
import type { Store } from "#store/sql/store.ts";

/** Milliseconds that a person waits for a card that is sent again. */
const renewMs = 10_000;
/** Milliseconds after which the card of an open question is sent again. */
const checkMs = 60_000;

/** Makes a card due whatever its message shows, also where chat had refused it for good. */
export const sendAgain = `delivered_at = null, failed = null, attempts = 0, next_at = 0, at = ?,
  told_seq = case when told_seq >= seq then seq - 1 else told_seq end`;

/** Sends cards again that show nothing new, because somebody may have deleted their messages. */
export class CardRenewal {
  readonly #store: Store;
  readonly #now: () => number;
  /** Emits the id of a row with that of its message. */
  readonly #sent = new EventEmitter<Record<string, [messageId: string]>>();
  #checkedAt = 0;

  /** `now` is in milliseconds since 1970. */
  constructor(store: Store, now: () => number) {
    this.#store = store;
    this.#now = now;
  }

  /** Call it whenever the card of a row was sent. */
  announce(id: string, messageId: string): void {
    this.#sent.emit(id, messageId);
  }

  /** Returns the id of the card's message once it is sent; `null` if that takes too long. `start` begins the delivery. */
  async renew(id: string, start: () => Promise<void>): Promise<string | null> {
    // What is under way may have begun before the message was deleted.
    await start();
    const sent = once(this.#sent, id, { signal: AbortSignal.timeout(renewMs) }).then(
      ([messageId]) => String(messageId),
      () => null,
    );
    await this.#store.run(`update outbox set ${sendAgain} where id = ?`, [this.#now(), id]);
    await start();
    return sent;
  }

  /** Makes the cards due that ask people something and were not sent for a while, with a reminder before it is too late. */
  async renewQuestions(): Promise<void> {
    const now = this.#now();
    // The last check lies in the future after the clock was set back.
    if (Math.abs(now - this.#checkedAt) < checkMs) return;
    this.#checkedAt = now;
    await remindApprovers(this.#store, now);
    await this.#store.run(
      `update outbox set ${sendAgain} where kind = 'card' and delivered_at <= ?
         and run_id in (select run_id from approvals where heard = 0 and verdict is null)`,
      [now, now - checkMs],
    );
  }
}
