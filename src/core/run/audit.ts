import type { Json } from "../util/json.ts";

/** An event for the audit log. */
export interface AuditEntry {
  /** `call`, `step.finished`. */
  readonly kind: string;
  /** Name of the person; `null` for unknown people and for events without one. */
  readonly actor: string | null;
  readonly cluster: string | null;
  /** Short and without secrets. Numbers must be integers, which all JSON serializers write alike. */
  readonly data: Json;
}

/** An entry with its position in the hash chain. */
export interface AuditRecord extends AuditEntry {
  /** 1, 2, … without gaps. */
  readonly seq: number;
  /** ISO 8601, UTC. */
  readonly at: string;
  /** Hash of the previous record; 64 zeros for the first one. */
  readonly prev: string;
  /** SHA-256 (hexadecimal) of the canonical JSON of all other fields. */
  readonly hash: string;
}

/** The newest record. */
export type AuditHead = Pick<AuditRecord, "seq" | "hash">;

/** The result of verifying the chain; `seq` is the first invalid record. */
export type AuditVerification =
  | { readonly ok: true; readonly head: AuditHead }
  | { readonly ok: false; readonly seq: number; readonly why: string };

/** Which records to find. All given conditions must hold. None is about `data`, which not every reader may see. */
export interface AuditQuery {
  readonly actor?: string;
  readonly cluster?: string;
  /** Without a kind, finished steps are left out unless `withSteps` is set: they outnumber all other records. */
  readonly kind?: string;
  readonly withSteps?: boolean;
  /** The last day, in UTC: `2026-01-31`. */
  readonly until?: string;
  /** Only records with a lower `seq`. */
  readonly before?: number;
}

/** The newest records that match a query. */
export interface AuditPage {
  /** Newest first. */
  readonly records: readonly AuditRecord[];
  /** The `before` of the next page; `null` on the last one. */
  readonly older: number | null;
  /** The values that occur in the whole log, sorted. */
  readonly choices: Readonly<Record<"actor" | "cluster" | "kind", readonly string[]>>;
}

/** The append-only audit log. Each record contains the hash of the previous one, so later changes are detected. */
export interface Audit {
  record(entry: AuditEntry): Promise<void>;
  head(): Promise<AuditHead>;
  /** Verifies the whole chain. `known`, a hash noted earlier or its beginning, must be part of it. */
  verify(known?: string): Promise<AuditVerification>;
  /** Records since a time (ISO 8601) or a `seq`, oldest first; at most `limit`. */
  records(since?: string | number, limit?: number): Promise<readonly AuditRecord[]>;
  search(query: AuditQuery): Promise<AuditPage>;
  /** When each person did something last (ISO 8601), as far as the newest 20,000 records tell. */
  lastUses(): Promise<ReadonlyMap<string, string>>;
}

/** The beginning of a hash, for people to compare. */
export const shortHash = (hash: string): string => hash.slice(0, 12);
