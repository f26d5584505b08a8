import { contentPath } from "#cluster/storage/desired/content.ts";
import { nodesWith, type Node } from "#core/cluster/cluster.ts";
import type { DesiredItem } from "#core/cluster/operation.ts";
import { loadedDatabases } from "#features/backups/ops/loaded-databases.ts";
import { restoredDatabases, type RestoredPoint } from "#features/backups/ops/restored-databases.ts";
import { restoredStorage } from "#features/backups/ops/restored-files.ts";
import { chosenCopyRelease } from "#features/hosting/sites/ops/copy-release.ts";
import { createdVersion, deletedVersion, switchedVersion } from "#features/hosting/sites/ops/site-version.ts";
import { findLatestBackup, type UploadedBackup } from "./backups.ts";
import { setState, stateName, statesOf, type SimulatedCluster } from "./cluster-state.ts";
import { formatPosition, transactionsOf } from "./transactions.ts";

/** The operations whose states stand for files of the sites, and the history that says which site has visitors. */
const siteContent = [
  "built release",
  "deleted release",
  "history",
  ...[createdVersion, switchedVersion, deletedVersion, chosenCopyRelease].map(({ name }) => name),
].map((operation) => stateName(operation, ""));

function copySiteContent(source: SimulatedCluster, restored: SimulatedCluster): void {
  for (const { name: node, role } of source.cluster.nodes) {
    for (const [name, state] of source.states.get(node) ?? []) {
      const isOnStorage = role === "web" && name.includes(`/${contentPath}/`);
      if (isOnStorage || siteContent.some((start) => name.startsWith(start)))
        restored.states.get(node)?.set(name, state);
    }
  }
}

export const isRestoreStep = ({ operation }: DesiredItem): boolean =>
  [restoredStorage, restoredDatabases, loadedDatabases].some(({ name }) => name === operation.name);

/**
 * Brings the data of `source` to a cluster whose node has just applied a step of a restore.
 * @param source the machines that have uploaded the backups
 */
export function followRestore(
  source: SimulatedCluster,
  restored: SimulatedCluster,
  node: string,
  { operation }: DesiredItem,
): void {
  const kind = operation.name === restoredStorage.name ? "files" : "databases";
  const backup = findLatestBackup(source, kind);
  if (backup === undefined) return;
  setState(restored, node, "fetched backup", kind, backup);
  if (operation.name === restoredStorage.name) copySiteContent(source, restored);
  if (operation.name === loadedDatabases.name)
    for (const { name } of nodesWith(restored.cluster, "db"))
      setState(restored, name, "transactions", "all", backup.transactions);
}

/** How far a node has restored: to the second that was asked for, or else to the latest backup. Without one, it lacks nothing. */
function findRestored(
  simulated: SimulatedCluster,
  node: string,
  kind: UploadedBackup["kind"],
): Omit<UploadedBackup, "kind"> {
  const operation = kind === "files" ? restoredStorage : restoredDatabases;
  const [{ moment } = {}] = statesOf(simulated, node, operation.name);
  const fetched = simulated.states.get(node)?.get(stateName("fetched backup", kind)) as UploadedBackup | undefined;
  const until = typeof moment === "number" ? moment : (fetched?.until ?? Math.floor(Date.now() / 1000));
  return { until, transactions: fetched?.transactions ?? transactionsOf(simulated) };
}

export function readRestoredPoint(simulated: SimulatedCluster, { name }: Node): RestoredPoint {
  const { until, transactions } = findRestored(simulated, name, "databases");
  const position = formatPosition(transactions);
  return { id: "simulated", moment: "counted", until, position, copied: until, tables: 1, differences: [] };
}

export const readRestoredBackupStart = (simulated: SimulatedCluster, { name }: Node): number =>
  findRestored(simulated, name, "files").until;
