import { z } from "zod";
import {
  difference,
  holdings,
  unionPositions,
  positions,
  slavePosition,
  Holdings,
  type GtidRange,
} from "../ops/gtid.ts";

/** The GTID positions of a database server, plus `start`, the GTID position at which its oldest binary log begins. */
export const ReplicaHistory = Holdings.extend({ start: z.string() });
export type ReplicaHistory = Readonly<z.infer<typeof ReplicaHistory>>;

/** The GTID ranges in which a database that rejoins its pair differs from the active database. */
export interface Divergence {
  /** Transactions that only the rejoining database has: they were committed there and never replicated. */
  readonly orphans: readonly GtidRange[];
  readonly missing: readonly GtidRange[];
  /**
   * Transactions that the rejoining database lacks, and that are no longer in the binary logs of the active database.
   */
  readonly forgotten: readonly GtidRange[];
}

export function divergence(node: ReplicaHistory, peer: ReplicaHistory): Divergence {
  const own = holdings(node);
  const others = holdings(peer);
  return {
    orphans: difference(own, others),
    missing: difference(others, own),
    forgotten: difference(unloggedTransactions(peer), own),
  };
}

/** Transactions that a server has applied, but no longer has in its binary logs. */
function unloggedTransactions({ start, written, applied }: ReplicaHistory): ReturnType<typeof holdings> {
  const logged = positions(written);
  const unlogged = [...positions(applied)].filter(([place, to]) => (logged.get(place) ?? 0n) < to);
  return unionPositions(positions(start), new Map(unlogged));
}

/**
 * Whether replication alone can synchronize a rejoining database with the active one, without a new copy of the data.
 */
export const canCatchUp = ({ orphans, forgotten }: Divergence): boolean =>
  orphans.length === 0 && forgotten.length === 0;

/** Where a server's binary logs hold its orphaned transactions, those that its peer lacks. */
export interface OrphanLocation {
  /**
   * Arguments for `mariadb-binlog`: the GTID position right before the orphaned transactions, and their GTID domains.
   */
  readonly start: string;
  readonly domains: string;
  /** Orphaned transactions that are no longer in the binary logs, and so cannot be saved. */
  readonly purged: readonly GtidRange[];
}

export function locateOrphans(node: ReplicaHistory, peer: ReplicaHistory): OrphanLocation {
  const { orphans } = divergence(node, peer);
  const before = new Map(orphans.filter(({ from }) => from > 1n).map(({ place, from }) => [place, from - 1n]));
  const domains = new Set(orphans.map(({ place }) => place.split("-")[0]));
  return {
    // mariadb-binlog refuses a start position before that of the oldest log, even in a domain that it is told to skip.
    start: slavePosition(unionPositions(before, positions(node.start))),
    domains: [...domains].join(","),
    purged: difference(unloggedTransactions(node), holdings(peer)),
  };
}
