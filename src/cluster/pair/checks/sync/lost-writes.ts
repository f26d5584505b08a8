import { z } from "zod";
import type { Node } from "#core/cluster/cluster.ts";
import type { Loss } from "#core/run/loss.ts";
import type { GuardReport, SyncRecord } from "#cluster/pair/ops/facts/sync-state.ts";
import { formatSince, isAhead } from "./record.ts";

/**
 * The acknowledged writes that only one node of a pair has: `none`, `unknown`, or all since the given time, in seconds
 * since 1970.
 */
export const LostWrites = z.union([z.number(), z.enum(["none", "unknown"])]);
export type LostWrites = z.infer<typeof LostWrites>;

/**
 * Predicts, from the sync record, which acknowledged writes are lost if the survivor takes over from its dead peer.
 * @param report the report of the survivor's sync guard
 */
export function predictLostWrites(report: GuardReport, dead: string, survivor: string): LostWrites {
  const { record, error, complete } = report;
  if (record === null) return "unknown";
  if (isAhead(record, dead)) return record.ahead[dead] ?? "unknown";
  if (record.lost?.node === dead) return record.lost.since ?? "unknown";
  return error === null && (complete || isAhead(record, survivor)) ? "none" : "unknown";
}

/** The loss of giving up the data of a database or storage node, for a plan or a question. */
export function declareLostWrites(lost: LostWrites, { name, role }: Node): Loss {
  const kind = role === "db" ? "rows" : "files";
  return typeof lost === "number"
    ? { kind, since: lost * 1000, onlyOn: name }
    : { kind, onlyOn: name, isPossible: true };
}

export function describeLostWrites(lost: LostWrites, dead: Node, survivor: Node): string {
  if (lost === "none") return `According to the sync record, ${survivor.name} has every acknowledged write.`;
  const missing =
    lost === "unknown"
      ? `${survivor.name} may lack writes that ${dead.name} has acknowledged. It is not known how far back they go.`
      : `${survivor.name} lacks writes that ${dead.name} has acknowledged ${formatSince(lost)}.`;
  return `${missing} They will be lost: to keep them, bring ${dead.name} back instead.`;
}

/** Says, from the sync record, which of the writes that only a rejoining node has were acknowledged to clients. */
export function findAcknowledgedWrites(record: SyncRecord | undefined, node: string): LostWrites {
  if (record?.lost?.node === node) return record.lost.since ?? "unknown";
  return record === undefined || isAhead(record, node) ? "unknown" : "none";
}

export function describeAcknowledgedWrites(acknowledged: LostWrites): string {
  if (acknowledged === "unknown") return "Clients may have been told that these writes were saved.";
  if (acknowledged !== "none")
    return `Clients were told that these writes, made ${formatSince(acknowledged)}, were saved.`;
  return "No site was told that these writes were saved: they were still waiting for the peer's confirmation, or an administrator made them directly on the standby.";
}
