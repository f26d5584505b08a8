import { slackErrorCode } from "./errors.ts";

/** The message of the thread is gone, or the channel or the thread is closed for replies. */
const noThread: ReadonlySet<string> = new Set([
  "thread_not_found",
  "message_not_found",
  "cannot_reply_to_message",
  "restricted_action_non_threadable_channel",
  "restricted_action_thread_locked",
]);

/** Sends to a thread, or to the channel (`null`) where Slack accepts no replies. */
export async function sendToThread<T>(thread: string | null, send: (thread: string | null) => Promise<T>): Promise<T> {
  try {
    return await send(thread);
  } catch (error) {
    if (thread === null || !noThread.has(slackErrorCode(error) ?? "")) throw error;
    return send(null);
  }
}
