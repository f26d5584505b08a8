import type { Role } from "../../../../core/cluster/blueprint.ts";
import { valueIfKnown, type Observed } from "../../../../core/cluster/fact.ts";
import { formatDateTime } from "../../../../core/util/format.ts";
import type { GuardReport, SyncRecord, SyncState } from "../../ops/facts/sync-state.ts";

/** The pairs that hold data, and so have a sync record. */
export const dataRoles = ["db", "nfs"] as const;
export type DataRole = (typeof dataRoles)[number];
export const isDataRole = (role: Role): role is DataRole => role === "db" || role === "nfs";

/** `undefined` for a node that was not asked. */
export type ObservedSync = Observed<SyncState> | undefined;

/** `undefined` unless the guard runs and the node has answered. */
export function findReport(sync: ObservedSync): GuardReport | undefined {
  const state = valueIfKnown(sync);
  return typeof state === "object" ? state : undefined;
}

/** The record, from the nodes that admin1 answers. */
export const findCurrentRecord = (states: readonly ObservedSync[]): SyncRecord | undefined =>
  pickRecord(states.filter((sync) => findReport(sync)?.error === null));

/** The current record, or else the last one that a node has seen. */
export const findLastRecord = (states: readonly ObservedSync[]): SyncRecord | undefined =>
  findCurrentRecord(states) ?? pickRecord(states);

/** Nodes read the record seconds apart, so the more cautious report counts. */
function pickRecord(states: readonly ObservedSync[]): SyncRecord | undefined {
  const countAhead = ({ ahead }: SyncRecord) => Object.keys(ahead).length;
  const records = states.flatMap((sync) => findReport(sync)?.record ?? []);
  return records.toSorted((a, b) => countAhead(b) - countAhead(a))[0];
}

export const isAhead = (record: SyncRecord | undefined, node: string): boolean => record?.ahead[node] !== undefined;

export const awaitsShutdown = (record: SyncRecord | undefined, node: string): boolean =>
  record?.order?.node === node && record.order.step === "shutdown";

/** Whether a node may reset itself or lose its power at any moment. */
export const isBeingFenced = (record: SyncRecord | undefined, node: string): boolean =>
  record?.fenced === node || awaitsShutdown(record, node);

/** Whether a node would be refused the active role without its peer, because it may lack writes of that peer. */
export function needsPeer(sync: ObservedSync, node: string, peer: string): boolean {
  const record = findLastRecord([sync]);
  return isAhead(record, peer) || (findReport(sync)?.complete === false && !isAhead(record, node));
}

/** `since 2026-01-01 14:05 UTC`, from seconds since 1970. */
export const formatSince = (seconds: number | null | undefined): string =>
  `since ${typeof seconds === "number" ? formatDateTime(seconds * 1000) : "an unknown time"}`;
