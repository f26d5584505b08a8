/** The typed parts that go into `compose`. Times are milliseconds since 1970. */
import { formatDateTime, formatUtcTime } from "./format.ts";
import { fromParts, type Text } from "./text.ts";

/** `14:05 UTC`. */
export const asTime = (at: number): Text =>
  fromParts([{ kind: "time", text: formatUtcTime(at), at, hasDate: false, hasSeconds: false }]);

/** `2026-01-01 14:05 UTC`, or `text` where the time is not localized. */
export const asDateTime = (at: number, text: string = formatDateTime(at)): Text =>
  fromParts([{ kind: "time", text, at, hasDate: true, hasSeconds: false }]);

/** `2026-01-01 14:05:38 UTC`, or `14:05:38 UTC` without the date. */
export function asExactTime(at: number, { hasDate = true }: { readonly hasDate?: boolean } = {}): Text {
  const [date, time] = new Date(at).toISOString().slice(0, 19).split("T");
  const text = hasDate ? `${date} ${time} UTC` : `${time} UTC`;
  return fromParts([{ kind: "time", text, at, hasDate, hasSeconds: true }]);
}

/** A command that people can type: `/node rejoin prod db2`. Chats show it as code. */
export const asCommand = (text: string): Text => fromParts([{ kind: "command", text }]);

/** The name of the person who is to act. Chats show it in bold; it never notifies anybody. */
export const asName = (text: string): Text => fromParts([{ kind: "name", text }]);
