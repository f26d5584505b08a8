import { noticeCard } from "#core/cards/notice-card.ts";
import type { Notice } from "#core/monitoring/notice.ts";
import { UndeliverableError, type Delivery, type Notifier } from "#core/run/notifier.ts";
import { plainText } from "#core/util/text.ts";

/** An open console. */
interface Listener {
  /** The person at the console; strangers (`null`) get no notices. */
  readonly name: string | null;
  /** See `BotApi.viewNotice`. */
  readonly viewNotice: (notice: Notice) => Promise<Notice | undefined>;
  readonly onNotice: (line: string) => void;
}

/** Sends notices about other people's actions to the open consoles of this process. */
export interface ConsoleNotifier extends Notifier {
  /** Returns a function that stops it. */
  listen(listener: Listener): () => void;
}

export function createConsoleNotifier(): ConsoleNotifier {
  const listeners = new Set<Listener>();
  const notify = async (line: string, { actor, notice }: Delivery): Promise<void> => {
    if (notice === undefined) return;
    for (const { name, viewNotice, onNotice } of listeners) {
      const visible = name === null || name === actor ? undefined : await viewNotice(notice);
      if (visible !== undefined) onNotice(visible === notice ? line : noticeCard(visible).title);
    }
  };
  return {
    kind: "console",
    minUpdateIntervalMs: 0,
    listen: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    post: async ({ title, verdict }, delivery) => {
      if (delivery.runId !== null) throw new UndeliverableError("consoles follow their runs directly");
      await notify(verdict === "" ? title : `${title}. ${plainText(verdict)}`, delivery);
      return delivery.key;
    },
    // Printed lines cannot change; `/notices list` shows the current state.
    update: async (messageId) => messageId,
    reply: ({ text }, _messageId, delivery) => notify(text, delivery),
  };
}
