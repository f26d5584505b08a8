import { z } from "zod";
/** Last sequence number of each domain and server: `1-1` -> 120. */
export type Positions = ReadonlyMap<string, bigint>;

/** Reads `1-1-120,2-2-7`, which was checked when it was read from the server. */
export function positions(text: string): Positions {
  return new Map(
    text.split(",").flatMap((gtid) => {
      const [, place, sequence] = /^(\d+-\d+)-(\d+)$/.exec(gtid) ?? [];
      return place === undefined || sequence === undefined ? [] : [[place, BigInt(sequence)] as const];
    }),
  );
}

/** Transactions in a row of one domain and server. */
export interface GtidRange {
  /** `1-1`: domain and server. */
  readonly place: string;
  readonly from: bigint;
  readonly to: bigint;
}

/** What `a` has and `b` lacks, domain by domain. */
export function difference(a: Positions, b: Positions): GtidRange[] {
  return [...a].flatMap(([place, to]) => {
    const had = b.get(place) ?? 0n;
    return had < to ? [{ place, from: had + 1n, to }] : [];
  });
}

/** What was first written by one server into its own domain. */
export const locallyWritten = (all: readonly GtidRange[], domain: number, server: number): GtidRange[] =>
  all.filter(({ place }) => place === `${domain}-${server}`);

/** How many transactions. */
export const countTransactions = (segments: readonly GtidRange[]): bigint =>
  segments.reduce((sum, { from, to }) => sum + to - from + 1n, 0n);

/** `1-1-118 to 1-1-120`. */
export const formatGtidRange = (segments: readonly GtidRange[]): string =>
  segments
    .map(({ place, from, to }) => (from === to ? `${place}-${to}` : `${place}-${from} to ${place}-${to}`))
    .join(", ");

/** All that is in either, up to the higher number of each domain and server. */
export function unionPositions(a: Positions, b: Positions): Positions {
  return new Map([...a, ...[...b].filter(([place, to]) => (a.get(place) ?? 0n) < to)]);
}

/** What a server has: what it wrote into its binary log, and what it applied before that log began (after a re-seed). */
export const Holdings = z.object({
  /** `gtid_binlog_state`. */
  written: z.string(),
  /** `gtid_slave_pos`. */
  applied: z.string(),
});
export type Holdings = Readonly<z.infer<typeof Holdings>>;

export const holdings = ({ written, applied }: Holdings): Positions =>
  unionPositions(positions(written), positions(applied));

/** As the last transaction of each domain: what `gtid_slave_pos` takes. Domains ascend. */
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

/** A server, as the decision needs it whether replication may begin. */
export interface ReplicationPeer extends Holdings {
  readonly writes: boolean;
}

/** Why replication must not begin: what would flow in late, or be lost, and whose it is. */
export interface ReplicationRisk {
  /** Who has something that the other, whose word counts, lacks; `null` when the peer did not answer. */
  readonly whose: "own" | "peer" | null;
  readonly segments: readonly GtidRange[];
}

/**
 * Whether a server may begin to replicate from its peer. What the writer has, the other one may always catch up with;
 * what anybody else has and the writer lacks is an old transaction, and would be applied after newer writes.
 * Without a writer, one of them may be behind, but not each of them.
 * @param own read before the peer
 * @param later read after it, so that what is written meanwhile is not taken for a difference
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
