import { noticeCard } from "#core/cards/notice-card.ts";
import { platformOf } from "#core/command/channel-ref.ts";
import type { Notice, Route } from "#core/monitoring/notice.ts";
import { RateLimitedError, UndeliverableError, type Delivery, type Notifier } from "#core/run/notifier.ts";
import type { Clock } from "#core/run/services.ts";

/** Milliseconds that a call to a chat may take. */
const callTimeoutMs = 20_000;
/** Milliseconds after which a chat that has failed is tried again. */
const retryMs = 15_000;

export interface UnstoredAlarmOptions {
  readonly notifiers: readonly Notifier[];
  readonly clock: Pick<Clock, "monotonic">;
  readonly closing: AbortSignal;
  readonly onError: (error: unknown) => void;
}

/** How far the alarm has got in one channel. */
interface Placement {
  readonly route: Route;
  readonly notifier: Notifier;
  messageId: string | null;
  /** How many of the route's calls were made. */
  calls: number;
  retryAt: number;
  isFinished: boolean;
}

/**
 * Delivers an alarm and its all-clear from memory, as the outbox does from the store. Messages have keys that follow from the notice's id,
 * so another instance with the same notice posts nothing twice. The card has no buttons, because a click would have to be stored.
 */
export class UnstoredAlarm {
  readonly #options: UnstoredAlarmOptions;
  readonly #placements: readonly Placement[];
  readonly #raisedAt: number;
  #notice: Notice;
  #allClear: string | null = null;

  constructor(notice: Notice, routes: readonly Route[], options: UnstoredAlarmOptions) {
    this.#options = options;
    this.#notice = notice;
    this.#raisedAt = options.clock.monotonic();
    this.#placements = routes.flatMap((route) => {
      const notifier = options.notifiers.find(({ kind }) => kind === platformOf(route.channelRef));
      return notifier ? [{ route, notifier, messageId: null, calls: 0, retryAt: -Infinity, isFinished: false }] : [];
    });
  }

  get notice(): Notice {
    return this.#notice;
  }

  /** Whether all channels have got the all-clear, or will never take it. */
  get isFinished(): boolean {
    return this.#placements.every(({ isFinished }) => isFinished);
  }

  /** Has the next delivery show the resolved notice, and say `line` in the channel. */
  resolve(notice: Notice, line: string): void {
    this.#notice = notice;
    this.#allClear = line;
  }

  /** Sends what each channel lacks. Call it again and again, one call at a time. Never rejects. */
  async deliver(): Promise<void> {
    const { clock, onError } = this.#options;
    const due = this.#placements.filter(({ isFinished, retryAt }) => !isFinished && retryAt <= clock.monotonic());
    const deliverTo = (placement: Placement) =>
      this.#send(placement).catch((error: unknown) => {
        const isRateLimited = error instanceof RateLimitedError;
        placement.retryAt = clock.monotonic() + (isRateLimited ? error.afterMs : retryMs);
        placement.isFinished = error instanceof UndeliverableError;
        if (!isRateLimited) onError(error);
      });
    await Promise.all(due.map(deliverTo));
  }

  async #send(placement: Placement): Promise<void> {
    const { route, notifier } = placement;
    const card = { ...noticeCard(this.#notice), actions: [] };
    placement.messageId ??= await notifier.post(card, this.#createDelivery(route, "card"));
    if (this.#allClear !== null) {
      placement.messageId = await notifier.update(placement.messageId, card, this.#createDelivery(route, "resolved"));
      const line = { text: this.#allClear, tone: "result", mentions: [] } as const;
      await notifier.reply(line, placement.messageId, this.#createDelivery(route, "all-clear"));
      placement.isFinished = true;
      return;
    }
    for (const { afterMs, people } of route.calls.slice(placement.calls)) {
      if (this.#options.clock.monotonic() - this.#raisedAt < afterMs) return;
      const text = `Critical: ${this.#notice.title}. It needs attention now.`;
      const delivery = this.#createDelivery(route, `call:${afterMs}`);
      await notifier.reply({ text, tone: "news", mentions: people }, placement.messageId, delivery);
      placement.calls += 1;
    }
  }

  #createDelivery({ channelRef }: Route, name: string): Delivery {
    const signal = AbortSignal.any([AbortSignal.timeout(callTimeoutMs), this.#options.closing]);
    const key = `${name}:${this.#notice.id}:${channelRef}`;
    return { channelRef, key, mayBeDuplicate: true, runId: null, notice: this.#notice, actor: null, signal };
  }
}
