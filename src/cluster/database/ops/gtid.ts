import { z } from "zod";
/** A set of GTIDs, as a map from domain and server id to the last sequence number: `1-1` -> 120. */
export type Positions = ReadonlyMap<string, bigint>;

/**
 * Parses a GTID list such as `1-1-120,2-2-7`. Malformed entries are skipped; the text was validated when it was read
 * from the server.
 */
export function positions(text: string): Positions {
  return new Map(
    text.split(",").flatMap((gtid) => {
      const [, place, sequence] = /^(\d+-\d+)-(\d+)$/.exec(gtid) ?? [];
      return place === undefined || sequence === undefined ? [] : [[place, BigInt(sequence)] as const];
    }),
  );
}

/** Consecutive GTIDs of one domain and server; `from` and `to` are inclusive sequence numbers. */
export interface GtidRange {
  /** The GTID domain and the server id, such as `1-1`. */
  readonly place: string;
  readonly from: bigint;
  readonly to: bigint;
}

/** The GTID ranges that `a` contains and `b` lacks, one for each domain and server. */
export function difference(a: Positions, b: Positions): GtidRange[] {
  return [...a].flatMap(([place, to]) => {
    const had = b.get(place) ?? 0n;
    return had < to ? [{ place, from: had + 1n, to }] : [];
  });
}

/** Keeps the GTID ranges that originated on the given server, in the given domain. */
export const locallyWritten = (all: readonly GtidRange[], domain: number, server: number): GtidRange[] =>
  all.filter(({ place }) => place === `${domain}-${server}`);

/** Counts the transactions in these GTID ranges. */
export const countTransactions = (segments: readonly GtidRange[]): bigint =>
  segments.reduce((sum, { from, to }) => sum + to - from + 1n, 0n);

/** Formats GTID ranges for a message, such as `1-1-118 to 1-1-120`. */
export const formatGtidRange = (segments: readonly GtidRange[]): string =>
  segments
    .map(({ place, from, to }) => (from === to ? `${place}-${to}` : `${place}-${from} to ${place}-${to}`))
    .join(", ");

/** The union of two GTID sets: the higher sequence number for each domain and server. */
export function unionPositions(a: Positions, b: Positions): Positions {
  return new Map([...a, ...[...b].filter(([place, to]) => (a.get(place) ?? 0n) < to)]);
}

/**
 * The GTIDs of all transactions that a server has: those in its binary log, and those that it applied before that log
 * began (after a re-clone).
 */
export const Holdings = z.object({
  /** The server's `gtid_binlog_state`. */
  written: z.string(),
  /** The server's `gtid_slave_pos`. */
  applied: z.string(),
});
export type Holdings = Readonly<z.infer<typeof Holdings>>;

export const holdings = ({ written, applied }: Holdings): Positions =>
  unionPositions(positions(written), positions(applied));

/** Formats a GTID set as a value for `gtid_slave_pos`: the last GTID of each domain, in ascending order of domains. */
export function slavePosition(all: Positions): string {
  const last = new Map<string, { readonly gtid: string; readonly sequence: bigint }>();
  for (const [place, sequence] of all) {
    const [domain = ""] = place.split("-");
    if ((last.get(domain)?.sequence ?? 0n) < sequence) last.set(domain, { gtid: `${place}-${sequence}`, sequence });
  }
  return [...last]
    .toSorted(([a], [b]) => Number(a) - Number(b))
    .map(([, { gtid }]) => gtid)
    .join(",");
}

/**
 * Formats the `gtid_binlog_state` of a copy. A position names only the last server that wrote in each domain, so the source's
 * GTIDs of earlier servers are added; without them the copy would seem to lack those transactions for good. MariaDB takes the
 * last entry of a domain for its position.
 */
export function formatCopyState(position: Positions, source: Positions): string {
  const readDomain = (place: string) => Number(place.split("-")[0]);
  const ends = new Map([...position].map(([place, sequence]) => [readDomain(place), sequence]));
  const earlier = [...source].filter(([place, sequence]) => sequence < (ends.get(readDomain(place)) ?? 0n));
  return [...unionPositions(position, new Map(earlier))]
    .toSorted(([a, first], [b, second]) => readDomain(a) - readDomain(b) || Number(first - second))
    .map(([place, sequence]) => `${place}-${sequence}`)
    .join(",");
}

/** A server's GTIDs, and whether it accepts writes. */
export interface ReplicationPeer extends Holdings {
  readonly writes: boolean;
}

/**
 * Why replication must not be started: one server has old transactions that would be applied after newer writes, or be
 * lost.
 */
export interface ReplicationRisk {
  /**
   * Which server has the transactions in `segments`, which its counterpart lacks: this one or its peer. `null` when the
   * peer did not answer.
   */
  readonly whose: "own" | "peer" | null;
  readonly segments: readonly GtidRange[];
}

/**
 * Checks whether a server may start to replicate from its peer; `null` if it may. A read-only server may always catch
 * up with the writable one. But a transaction that only the read-only server has is old, and would be applied after
 * newer writes. If both or neither are writable, one may be behind, but they must not each lack transactions.
 * @param own this server's GTIDs, read before the peer's
 * @param later this server's GTIDs, read again after the peer's, so that writes in between are not taken for a
 *   difference
 */
export function findReplicationRisk(
  own: ReplicationPeer,
  peer: ReplicationPeer | null,
  later: ReplicationPeer,
): ReplicationRisk | null {
  if (peer === null) return holdings(own).size === 0 ? null : { whose: null, segments: [] };
  const onlyOwn = difference(holdings(own), holdings(peer));
  const onlyPeer = difference(holdings(peer), holdings(later));
  const ofOwn = { whose: "own", segments: onlyOwn } as const;
  const ofPeer = { whose: "peer", segments: onlyPeer } as const;
  if (own.writes && !peer.writes) return onlyPeer.length > 0 ? ofPeer : null;
  if (peer.writes && !own.writes) return onlyOwn.length > 0 ? ofOwn : null;
  return onlyOwn.length > 0 && onlyPeer.length > 0 ? ofOwn : null;
}
