import { randomUUID } from "node:crypto";
import type { Announcement } from "#core/run/announcement.ts";
import { endSentence } from "#core/util/format.ts";
import type { Journal } from "./journal/journal.ts";
import { storeReply } from "./notices/notice-cards.ts";
import { selectNotices } from "./notices/notice-row.ts";

/** Stores an announcement as a notice that asks for nothing, so that it arrives also after a restart or an outage of the chat. */
export function storeAnnouncement(journal: Journal, announcement: Announcement, at: number): Promise<void> {
  const { actor, action, text, channelRefs, overruled } = announcement;
  // Each change is a message of its own, and no repetition of another.
  const key = `change:${randomUUID()}`;
  return journal.transaction(async (transaction) => {
    await transaction.raiseNotice(
      {
        topic: "watch",
        key,
        severity: "info",
        cluster: null,
        title: `${actor} ${action}`,
        text: endSentence(text),
        actor,
      },
      channelRefs.map((channelRef) => ({ channelRef, quiet: null, calls: [] })),
    );
    const [notice] = overruled.length === 0 ? [] : await selectNotices(transaction, "key = ?", [key]);
    if (notice === undefined) return;
    const reply = {
      name: "overruled",
      text: `${notice.title}, which overrides the permission that you gave.`,
      mentions: overruled,
    };
    for (const channelRef of channelRefs) await storeReply(transaction, notice, channelRef, reply, at);
  });
}
