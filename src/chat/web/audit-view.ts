import { z } from "zod";
import type { BotApi } from "#core/command/bot-api.ts";
import type { Caller } from "#core/command/caller.ts";
import type { AuditRow, AuditRows, AuditState } from "#core/command/web-protocol.ts";
import { shortHash, type AuditQuery, type AuditRecord } from "#core/run/audit.ts";
import type { Json } from "#core/util/json.ts";

const Name = z
  .string()
  .regex(/^\P{Cc}{1,200}$/u)
  .exactOptional();

/** An `AuditQuery` as the parameters of a URL. */
export const AuditParameters = z.object({
  actor: Name,
  cluster: Name,
  kind: Name,
  withSteps: z.stringbool().exactOptional(),
  until: z.iso.date().exactOptional(),
  before: z.coerce.number().int().positive().exactOptional(),
});

/**
 * The head of the audit log or, with `verified`, the result of checking all records, which takes longer with each year.
 * They come from `/audit head` and `/audit verify`: the same access rights apply, and these commands are audited.
 * @throws OpsError a denial
 */
export async function readAuditState(api: BotApi, caller: Caller, verified: boolean): Promise<AuditState> {
  const command = verified ? "audit verify" : "audit head";
  const submitted = await api.submitForm(command, {}, caller);
  if (submitted.kind !== "answer") throw new TypeError(`/${command} returned no answer`);
  return { ok: submitted.result.ok, verdict: submitted.result.verdict, verified };
}

/** @throws OpsError a denial */
export async function readAuditRows(api: BotApi, caller: Caller, query: AuditQuery): Promise<AuditRows> {
  const { records, ...page } = await api.searchAudit(query, caller);
  return { ...page, rows: records.map(toRow) };
}

type Fields = Readonly<Record<string, Json>>;

const toFields = (value: Json | undefined, name: string): Fields =>
  typeof value === "object" && !Array.isArray(value) ? { ...(value as Fields | null) } : { [name]: value ?? null };

/** The details begin with the command and its options. The digest is left out: it is only of use with an export. */
function toRow({ seq, at, kind, actor, cluster, data }: AuditRecord): AuditRow {
  const { run, command = null, playbook = null, input, digest: _digest, ...rest } = toFields(data, "data");
  const options = toFields(input, "input");
  // `settings` repeats the names in `set` and `removed`. Records of 0.4.0 have only that list.
  const shownOptions = "removed" in options ? { ...options, settings: null } : options;
  const details = [{ command, playbook }, shownOptions, rest]
    .flatMap((fields) => Object.entries<Json>(fields))
    .map(([name, value]) => [name, formatValue(value)])
    .flatMap(([name, text]) => (text === "" ? [] : [`${name}: ${text}`]))
    .join(" · ")
    .replaceAll(/\b[0-9a-f]{64}\b/g, shortHash);
  const runId = typeof run === "string" ? run : null;
  return { seq, at, kind, actor: actor ?? "", cluster: cluster ?? "", runId, details };
}

function formatValue(value: Json): string {
  if (Array.isArray(value)) return value.map(formatValue).join(", ");
  if (value === null) return "";
  return typeof value === "string" ? value : JSON.stringify(value);
}
