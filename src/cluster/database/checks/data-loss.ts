import type { Cluster, Node } from "#core/cluster/cluster.ts";
import type { Observed } from "#core/cluster/fact.ts";
import type { DatabaseState } from "../ops/facts/database.ts";
import type { Updates } from "#cluster/machine/ops/facts/updates.ts";
import { difference, holdings, countTransactions, formatGtidRange } from "../ops/gtid.ts";
import { type DataLoss, refuseLoss, unknownLoss, noLoss } from "#cluster/observation/data-loss.ts";

/** State of both databases, and pending updates of the active one. */
export interface DatabasePairObservation {
  /** Read before `writer`, so that new writes do not look like a difference. */
  readonly own: Observed<DatabaseState | null>;
  readonly writer: Observed<DatabaseState | null>;
  readonly updates: Observed<Updates>;
}

/** Assesses whether rebuilding the standby database would lose data. */
export function assessDatabaseLoss(
  { blueprint }: Cluster,
  node: Node,
  active: Node,
  snapshot: DatabasePairObservation,
): DataLoss {
  const { name } = blueprint;
  if (!snapshot.writer.known || snapshot.writer.value === null) {
    const why = snapshot.writer.known ? "MariaDB does not answer there" : snapshot.writer.why;
    const hint = `Recover ${active.name} first; the new machine gets its data from there.`;
    return refuseLoss("peer_down", `The data of ${active.name} is unknown: ${why}.`, hint);
  }
  const pending = snapshot.updates.known ? snapshot.updates.value.updates : [];
  const newer = pending.find((update) => update.name.startsWith("mariadb-"));
  if (newer !== undefined) {
    const hint = `Run /cluster upgrade ${name} first. If ${node.name} is broken, install the update on ${active.name} by hand, which interrupts writes.`;
    const finding = `A new machine would get ${newer.name} ${newer.candidate}, but ${active.name} has ${newer.installed}; data cannot be copied between versions.`;
    return refuseLoss("other_version", finding, hint);
  }
  if (!snapshot.own.known || snapshot.own.value === null) {
    const why = snapshot.own.known ? "MariaDB does not answer there" : snapshot.own.why.replace(/\.$/, "");
    return unknownLoss(
      `The data of ${node.name} is unknown (${why}); whatever ${active.name} lacks will be lost permanently.`,
    );
  }
  const orphans = difference(holdings(snapshot.own.value), holdings(snapshot.writer.value));
  if (orphans.length === 0)
    return noLoss(
      `${active.name} has all the data of ${node.name}, and will hold the only copy until the rebuild is done.`,
    );
  const hint = `Save these transactions and synchronize both databases with /node rejoin ${name} ${node.name}, then run the command again.`;
  return refuseLoss(
    "only_copy",
    `${node.name} has ${countTransactions(orphans)} transactions that ${active.name} lacks (${formatGtidRange(orphans)}).`,
    hint,
  );
}
