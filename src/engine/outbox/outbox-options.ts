import type { ChannelRef, Notifier } from "#core/run/notifier.ts";

/** A failed delivery: permanently (`gone`), or to be retried. */
export interface ChatFailure {
  readonly channelRef: ChannelRef;
  readonly gone: boolean;
  readonly error: unknown;
}

export interface OutboxOptions {
  /** The id of the state folder, which one process at a time can use. */
  readonly home: string;
  readonly notifiers: readonly Notifier[];
  /** Called before each look for due rows; it adds the notices of quiet hours that are over, and the calls whose time has come. */
  readonly prepare: () => Promise<void>;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  /** `noticeId` is `null` for messages about runs. */
  readonly onFailure: (
    failure: ChatFailure & { readonly id: string; readonly noticeId: string | null },
  ) => Promise<void>;
  /** Called after each card that a channel has taken. */
  readonly onDelivered: (channelRef: ChannelRef) => Promise<void>;
  readonly onError: (error: unknown) => void;
}
