import type { Result } from "#core/run/playbook.ts";
import { describeFailure, toFailure } from "#core/util/errors.ts";
import { toPlain } from "#core/util/text.ts";
import { readStoredFindings } from "./stored-findings.ts";
import { toJsonTable } from "./table.ts";

/** JSON that a terminal can show: JSON itself lets half of the control characters and all direction marks through. */
export const toJsonText = (value: unknown): string =>
  JSON.stringify(value).replaceAll(
    /[\u007F-\u009F\u061C\u200E\u200F\u202A-\u202E\u2066-\u2069]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );

/** One line of JSON for a command that was refused, or got no answer. */
export function toErrorJson(error: unknown): string {
  const { richMessage: _message, richHint: _hint, ...failure } = toFailure(error);
  return toJsonText({ ok: false, verdict: describeFailure(failure), failure });
}

/** One line of JSON: all that the command answered, and its data by their own keys. */
export function toJson({ result }: { readonly result: Result }): string {
  const { ok, verdict, text, diff } = toPlain(result);
  const table = result.table && toJsonTable(result.table);
  const data = readStoredFindings(result.data ?? null);
  return toJsonText({ ok, verdict, table, text, diff, ...(typeof data === "object" ? data : {}) });
}
