import { isInService, isOnlyEntrance, peerOf } from "#core/cluster/cluster.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import { observationsOfRole, type ClusterObservation, type NodeObservation } from "#cluster/observation/observation.ts";
import { findLastRecord, findReport, isAhead, needsPeer } from "#cluster/pair/checks/sync/record.ts";
import { fenceDevice } from "#cluster/pair/desired/fencing.ts";
import type { PairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import { syncGuardUnit } from "#cluster/pair/ops/facts/sync-state.ts";
import { findObstacles } from "#cluster/pair/ops/pacemaker-obstacles.ts";

/** Why a standby may lack acknowledged writes. */
export type MissingWrites =
  | "replication stopped"
  | "filtered"
  | "disks apart"
  | "MariaDB stopped"
  | "DRBD stopped"
  | "behind";

/** Why Pacemaker does not use a node that is online. */
export type PacemakerRefusal = "standby" | "maintenance mode" | "constraints" | "failures" | "no promotion score";

/** What keeps the standby of a pair from taking over. */
export type TakeoverObstacle =
  | { readonly code: "unreachable" }
  | { readonly code: "no floating address" }
  | { readonly code: "missing writes"; readonly cause: MissingWrites }
  | { readonly code: "no admin"; readonly lacks: "quorum" | "sync record" }
  | { readonly code: "out of service" }
  | { readonly code: "service stopped"; readonly unit: string }
  | { readonly code: "pacemaker"; readonly cause: PacemakerRefusal }
  | { readonly code: "no quorum" }
  | { readonly code: "fencing failed" };

/**
 * Answers “can this standby take over from its peer?” with the obstacle, or with `undefined` if none is known. Of
 * several obstacles it returns the one that is hardest to remove, so that nobody is told to end a drain in vain.
 * What every takeover passes through, such as a pending fencing or a backlog of replication, is no obstacle.
 */
export function findTakeoverObstacle(
  observation: ClusterObservation,
  standby: NodeObservation,
): TakeoverObstacle | undefined {
  const { cluster, observations } = observation;
  if (standby.failure !== null) return { code: "unreachable" };
  const peer = observations.find(({ node }) => node.name === peerOf(cluster, standby.node)?.name);
  if (peer !== undefined && isOnlyEntrance(cluster, peer.node)) return { code: "no floating address" };
  if (peer !== undefined && mayLackWrites(standby, peer))
    return { code: "missing writes", cause: explainMissingWrites(standby) };
  const lacks = peer?.failure == null ? undefined : findLackOfAdmin(observation, standby);
  if (lacks !== undefined) return { code: "no admin", lacks };
  if (!isInService(standby.node)) return { code: "out of service" };
  const unit = findStoppedUnit(standby);
  if (unit !== undefined) return { code: "service stopped", unit };
  if (valueIfKnown(standby.quorum)?.quorate === false) return { code: "no quorum" };
  const status = valueIfKnown(standby.pair);
  if (status === undefined || peer === undefined) return undefined;
  const cause = findRefusal(status, standby.node.name);
  if (cause !== undefined) return { code: "pacemaker", cause };
  return hasFencingFailed(status, peer.node.name) ? { code: "fencing failed" } : undefined;
}

/** Whether an obstacle can end without anybody's help: votes and scores change, and Pacemaker repeats what has failed. */
export const mayPass = (obstacle: TakeoverObstacle): boolean =>
  obstacle.code === "no quorum" ||
  obstacle.code === "fencing failed" ||
  (obstacle.code === "pacemaker" && (obstacle.cause === "failures" || obstacle.cause === "no promotion score"));

/** The damage that keeps a standby from catching up with its peer until somebody repairs it, if there is any. */
export function findBrokenReplication({ database, drbd }: NodeObservation): MissingWrites | undefined {
  const state = valueIfKnown(database);
  if (state?.readOnly === true) {
    // Without an error, the node restarts its replication by itself.
    if (state.source?.applies === "No" && state.source.applyError !== null) return "replication stopped";
    if (state.wasFiltered !== undefined || state.source?.filters !== undefined) return "filtered";
  }
  return valueIfKnown(drbd)?.connection === "StandAlone" ? "disks apart" : undefined;
}

/** Follows the rules of the sync guard, which refuses to promote such a node. */
function mayLackWrites(standby: NodeObservation, peer: NodeObservation): boolean {
  const record = findLastRecord([standby.sync, peer.sync]);
  if (isAhead(record, peer.node.name)) return true;
  // A peer that answers can still send what the standby lacks.
  if (isAhead(record, standby.node.name) || peer.failure === null) return false;
  if (needsPeer(standby.sync, standby.node.name, peer.node.name)) return true;
  // The guard's report is some seconds old, so the state of the data counts as well.
  const [database, disk] = [valueIfKnown(standby.database), valueIfKnown(standby.drbd)];
  if (database === null || disk === null) return true;
  if (disk !== undefined) return disk.disk === "Inconsistent" || disk.disk === "Outdated";
  return findBrokenReplication(standby) !== undefined;
}

function explainMissingWrites(standby: NodeObservation): MissingWrites {
  const [database, disk] = [valueIfKnown(standby.database), valueIfKnown(standby.drbd)];
  if (database === null) return "MariaDB stopped";
  if (disk === null) return "DRBD stopped";
  return findBrokenReplication(standby) ?? (database?.source?.applies === "No" ? "replication stopped" : "behind");
}

/** What a node without its peer needs from admin1, and does not get. */
function findLackOfAdmin(
  observation: ClusterObservation,
  { quorum, sync }: NodeObservation,
): "quorum" | "sync record" | undefined {
  const givesNoVote = observationsOfRole(observation, "admin").every(
    ({ failure, units }) => failure !== null || isStopped(valueIfKnown(units)?.["corosync-qnetd"]),
  );
  if (givesNoVote && valueIfKnown(quorum)?.quorate === false) return "quorum";
  return findReport(sync)?.error == null ? undefined : "sync record";
}

const isStopped = (state: string | undefined): boolean => state === "inactive" || state === "failed";

/** MariaDB is left out, because Pacemaker starts it. */
function findStoppedUnit({ units, sync }: NodeObservation): string | undefined {
  if (valueIfKnown(sync) === "stopped") return syncGuardUnit;
  return Object.entries(valueIfKnown(units) ?? {}).find(([unit, state]) => unit !== "mariadb" && isStopped(state))?.[0];
}

function findRefusal(status: PairStatus, name: string): PacemakerRefusal | undefined {
  const [obstacle] = findObstacles(status, name).filter((one) => one !== "failed actions");
  if (obstacle !== undefined) return obstacle;
  // A single failure does not keep a resource off a node, and a takeover needs no running fence device.
  const devices = Object.keys(status.online).map((node) => fenceDevice({ name: node }));
  const isExhausted = status.exhausted?.some(({ node, resource }) => node === name && !devices.includes(resource));
  return isExhausted === true ? "failures" : undefined;
}

/** Whether the last attempt to fence a node has failed, and no other one is under way. */
function hasFencingFailed({ fenced }: PairStatus, name: string): boolean {
  const attempts = fenced.filter(({ target }) => target === name).toSorted((a, b) => a.at.localeCompare(b.at));
  return attempts.at(-1)?.status === "failed" && attempts.every(({ status }) => status !== "pending");
}
