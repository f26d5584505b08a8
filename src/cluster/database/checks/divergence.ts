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

/** Transactions of a database server, and where its binary logs begin. */
export const ReplicaHistory = Holdings.extend({ start: z.string() });
export type ReplicaHistory = Readonly<z.infer<typeof ReplicaHistory>>;

/** Difference between a returning database and the active one. */
export interface Divergence {
  /** Transactions that only the returning one has: committed there and never replicated. */
  readonly orphans: readonly GtidRange[];
  readonly missing: readonly GtidRange[];
  /** Those of `missing` that are no longer in the binary logs of the active one. */
  readonly forgotten: readonly GtidRange[];
}

export function divergence(node: ReplicaHistory, peer: ReplicaHistory): Divergence {
  const [own, others] = [holdings(node), holdings(peer)];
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

/** Whether replication alone is enough to synchronize both. */
export const canCatchUp = ({ orphans, forgotten }: Divergence): boolean =>
  orphans.length === 0 && forgotten.length === 0;

/** Where the transactions that only one server has are in its binary logs. */
export interface OrphanLocation {
  /** For `mariadb-binlog`: the position right before them, and their domains. */
  readonly start: string;
  readonly domains: string;
  /** Those that the logs no longer have, so that they cannot be saved. */
  readonly purged: readonly GtidRange[];
}

export function locateOrphans(node: ReplicaHistory, peer: ReplicaHistory): OrphanLocation {
  const { orphans } = divergence(node, peer);
  const before = new Map(orphans.filter(({ from }) => from > 1n).map(({ place, from }) => [place, from - 1n]));
  const domains = new Set(orphans.map(({ place }) => place.split("-")[0]));
  return {
    // The tool refuses a start before that of the oldest log, in any domain: also in those that it is told to skip.
    start: slavePosition(unionPositions(before, positions(node.start))),
    domains: [...domains].join(","),
    purged: difference(unloggedTransactions(node), holdings(peer)),
  };
}
