import { nodesWith } from "#core/cluster/cluster.ts";
import { backupSettings } from "#features/backups/ops/backup-files.ts";
import type { BackupNote, BackupNotes } from "#features/backups/ops/facts/backup-notes.ts";
import type { LaterTransactions } from "#features/backups/ops/later-writes.ts";
import type { SimulatedFact } from "./cluster-facts.ts";
import {
  activeNodeOf,
  isRunning,
  setState,
  statesOf,
  statesOfRole,
  textOf,
  type NodeState,
  type SimulatedCluster,
} from "./cluster-state.ts";
import { historyOf } from "./history.ts";
import { transactionsOf, type Transactions } from "./transactions.ts";

/** When each simulated node was first asked for its backups; seconds since 1970. */
const beginnings = new WeakMap<NodeState, number>();

/** A backup that is in the buckets. */
export interface UploadedBackup {
  readonly kind: "databases" | "files";
  /** It has all that was written before this second since 1970. */
  readonly until: number;
  readonly transactions: Transactions;
}

const roleOf = { databases: "db", files: "nfs" } as const;

/** Tells the nodes of a backup that was put into the buckets for them. From then on, they make none by the clock. */
export function recordUpload(simulated: SimulatedCluster, kind: UploadedBackup["kind"], until: number): void {
  const backup: UploadedBackup = { kind, until, transactions: transactionsOf(simulated) };
  for (const { name } of nodesWith(simulated.cluster, roleOf[kind]))
    setState(simulated, name, "uploaded backup", kind, backup);
}

/** The second up to which runs have asked for backups, by their states. */
const findLastRequest = (requests: readonly Record<string, unknown>[]): number =>
  Math.max(0, ...requests.map(({ until }) => Number(until)));

/** The last uploaded backup, or a later one that a run has asked for; `undefined` if none was uploaded. */
export function findLatestBackup(
  simulated: SimulatedCluster,
  kind: UploadedBackup["kind"],
): UploadedBackup | undefined {
  const uploaded = statesOfRole(simulated, roleOf[kind], "uploaded backup")[0] as UploadedBackup | undefined;
  if (uploaded === undefined) return undefined;
  const asked = findLastRequest(statesOfRole(simulated, roleOf[kind], "started backup"));
  return asked > uploaded.until ? { kind, until: asked, transactions: transactionsOf(simulated) } : uploaded;
}

/** What a node has noted, once a build has given it the settings: as on a real pair, only the one whose turn it is does the work. */
function notesOf(simulated: SimulatedCluster, name: string, role: string): BackupNotes {
  const states = simulated.states.get(name);
  const kind = role === "db" ? "databases" : "files";
  if (states === undefined || textOf(simulated, name, backupSettings(kind)) === "") return {};
  const now = Math.floor(Date.now() / 1000);
  const history = historyOf(simulated);
  const since = history === undefined ? (beginnings.get(states) ?? now) : Math.floor(history.since / 1000);
  beginnings.set(states, since);
  const asked = findLastRequest(statesOf(simulated, name, "started backup"));
  const uploaded = findLatestBackup(simulated, kind)?.until;
  /** A job that ended at its last turn or when a run asked for it, and always well. */
  const noteEvery = (seconds: number): BackupNote => {
    const at = uploaded ?? Math.max(since, now - (now % seconds), asked);
    return { at, problem: null, until: at, since, stretches: [[since, at]] };
  };
  const isDue = (job: string) => isRunning(simulated, name, `nonet-backup-${job}.timer`);
  if (role === "nfs") return activeNodeOf(simulated, "nfs") === name && isDue("files") ? { files: noteEvery(900) } : {};
  const isWriter = activeNodeOf(simulated, "db") === name;
  return isWriter || !isDue("logs") ? {} : { copies: noteEvery(86_400), logs: noteEvery(300) };
}

/** Counts the transactions after a GTID position. */
function countLater(simulated: SimulatedCluster, position: string): LaterTransactions {
  const reached = position.split(",").reduce((sum, gtid) => sum + Number(gtid.split("-")[2] ?? 0), 0);
  const written = Object.values(transactionsOf(simulated)).reduce((sum, count) => sum + count, 0);
  const count = Math.max(0, written - reached);
  return { count, bytes: count * 300, hasGap: false };
}

/** Facts about backups, by name. */
export const backupFacts: Readonly<Record<string, SimulatedFact>> = {
  "backup notes": (simulated, { name, role }) => notesOf(simulated, name, role),
  // Simulated nodes have no data that could differ.
  "load report": () => null,
  "damaged files": () => ({}),
  "later transactions": (simulated, _node, position) => countLater(simulated, String(position)),
  "later files": (simulated, { name }) => (activeNodeOf(simulated, "nfs") === name ? { count: 0, bytes: 0 } : null),
  "export room": () => 20 * 1024 ** 3,
};
