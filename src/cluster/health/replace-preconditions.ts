import type { Cluster, Node } from "../../core/cluster/cluster.ts";
import type { Failure } from "../../core/util/errors.ts";
import type { Observed } from "../../core/cluster/fact.ts";
import type { Risk } from "../../core/run/plan.ts";
import type { DatabaseState } from "../database/ops/facts/database.ts";
import type { DrbdState } from "../storage/ops/facts/drbd.ts";
import type { Updates } from "../machine/ops/facts/updates.ts";
import { difference, holdings, countTransactions, formatGtidRange } from "../database/ops/gtid.ts";

export interface DataLoss {
  readonly finding: string;
  /** `dataloss` when it is unknown whether the peer has all data. */
  readonly risk: Extract<Risk, "outage" | "dataloss">;
  /** The error code and what to do; absent when the disks can be deleted. */
  readonly refusal?: Pick<Failure, "code" | "hint">;
}

const noLoss = (finding: string): DataLoss => ({ finding, risk: "outage" });
const unknownLoss = (finding: string): DataLoss => ({ finding, risk: "dataloss" });
const refuse = (code: string, finding: string, hint: string): DataLoss => ({
  risk: "dataloss",
  finding,
  refusal: { code, hint },
});

/** Assesses what is lost by rebuilding a node that holds no site data. */
export const assessNodeLoss = ({ role }: Node): DataLoss =>
  noLoss(role === "admin" ? "The history and acknowledgements of Nagios will be lost." : "No site data is lost.");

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
    return refuse("peer_down", `The data of ${active.name} is unknown: ${why}.`, hint);
  }
  const pending = snapshot.updates.known ? snapshot.updates.value.updates : [];
  const newer = pending.find((update) => update.name.startsWith("mariadb-"));
  if (newer !== undefined) {
    const hint = `Run /cluster upgrade ${name} first. If ${node.name} is broken, install the update on ${active.name} by hand, which interrupts writes.`;
    const finding = `A new machine gets ${newer.name} ${newer.candidate}, but ${active.name} has ${newer.installed}; data cannot be copied between versions.`;
    return refuse("other_version", finding, hint);
  }
  if (!snapshot.own.known || snapshot.own.value === null) {
    const why = snapshot.own.known ? "MariaDB does not answer there" : snapshot.own.why.replace(/\.$/, "");
    return unknownLoss(`The data of ${node.name} is unknown (${why}); whatever ${active.name} lacks is lost for good.`);
  }
  const orphans = difference(holdings(snapshot.own.value), holdings(snapshot.writer.value));
  if (orphans.length === 0)
    return noLoss(`${active.name} has all data of ${node.name}, and the only copy until the rebuild is done.`);
  const hint = `Save them and synchronize both with /node rejoin ${name} ${node.name}, then run the command again.`;
  return refuse(
    "only_copy",
    `${node.name} has ${countTransactions(orphans)} transactions that ${active.name} lacks (${formatGtidRange(orphans)}).`,
    hint,
  );
}

/** Connection states in which the peer has all data. */
const syncedStates = new Set(["Connected", "SyncTarget", "PausedSyncT"]);

/** Assesses whether rebuilding the standby storage node would lose data. */
export function assessDiskLoss(
  { blueprint }: Cluster,
  node: Node,
  peer: Node,
  disk: Observed<DrbdState | null>,
): DataLoss {
  const state = disk.known ? disk.value : null;
  if (state !== null && syncedStates.has(state.connection)) {
    return noLoss(`${peer.name} has all data of ${node.name}, and the only copy until the rebuild is done.`);
  }
  if (state?.connection === "StandAlone") {
    const hint = `Compare both disks and choose the data to keep with /node rejoin ${blueprint.name} ${node.name}.`;
    return refuse(
      "only_copy",
      `The disks have diverged (split-brain): ${node.name} may have data that ${peer.name} lacks.`,
      hint,
    );
  }
  const why = disk.known ? `its disk is ${state?.connection ?? "not up"}` : disk.why.replace(/\.$/, "");
  return unknownLoss(`The data of ${node.name} is unknown (${why}); whatever ${peer.name} lacks is lost for good.`);
}
