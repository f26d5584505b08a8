import { valueIfKnown } from "#core/cluster/fact.ts";
import { toSingleLine } from "#core/util/format.ts";
import { syncGuardUnit, type SyncRecord } from "#cluster/pair/ops/facts/sync-state.ts";
import {
  missingObservations,
  primaryDisks,
  writableDatabases,
  type NodeObservation,
} from "#cluster/observation/observation.ts";
import { problem, createFinding, type Finding } from "#cluster/observation/finding.ts";
import { currentHolder } from "../readiness.ts";
import {
  awaitsShutdown,
  findCurrentRecord,
  findLastRecord,
  findReport,
  formatSince,
  isAhead,
  needsPeer,
  type DataRole,
} from "./record.ts";

/** The observations of one node that show its view of the sync record, and which node of the pair is active. */
type SyncObservation = Pick<NodeObservation, "node" | "failure" | "sync" | "pair" | "database" | "drbd">;

const contents: Readonly<Record<DataRole, string>> = { db: "the databases", nfs: "the files" };

/**
 * Lists the problems that keep a pair from a takeover without lost writes, the worst first. Status, alerts and
 * inspections all use this one list.
 */
export function findSyncProblems(cluster: string, role: DataRole, observations: readonly SyncObservation[]): Finding[] {
  const states = observations.map(({ sync }) => sync);
  // One reachable node is enough to know the sync record, so alerts can be raised and resolved while its peer is down.
  const reachable = observations.filter(({ failure }) => failure === null);
  return [
    ...observations.flatMap((own) => checkCopy(role, own, observations)),
    ...findRecordProblems(role, observations),
    ...observations.flatMap(({ node }) => checkFencing(role, findCurrentRecord(states), node.name)),
    ...observations.flatMap((own) => checkGuard(cluster, role, own)),
    ...missingObservations(reachable.length > 0 ? reachable : observations, ({ sync }) => sync),
  ];
}

/**
 * Reports a pair that cannot read its sync record on admin1, or whose record does not say which node has all writes.
 */
export function findRecordProblems(role: DataRole, observations: readonly SyncObservation[]): Finding[] {
  const [error] = observations.flatMap(({ node, sync }) => {
    const report = findReport(sync);
    if (report === undefined || (report.error === null && report.record !== null)) return [];
    return `${node.name}: ${toSingleLine(report.error ?? "no answer yet")}`;
  });
  if (error !== undefined) {
    return [
      problem("sync record", { role }, `the ${role} pair cannot read its sync record on admin1`, {
        reason: error,
        nodes: ["admin1"],
      }),
    ];
  }
  const record = findCurrentRecord(observations.map(({ sync }) => sync));
  if (record === undefined || !observations.every(({ node }) => isAhead(record, node.name))) return [];
  return [problem("sync undecided", { role }, `the sync record does not say which ${role} node has all writes`)];
}

/**
 * Reports a node that may lack writes which its peer has, and says so if the pair has no active node because it waits
 * for that peer.
 */
function checkCopy(role: DataRole, own: SyncObservation, both: readonly SyncObservation[]): Finding[] {
  const other = both.find((one) => one !== own);
  if (other === undefined) return [];
  const name = own.node.name;
  const peer = other.node.name;
  const record = findLastRecord([own.sync, other.sync]);
  const isIdle = hasNoActiveNode(both);
  if (isAhead(record, name)) {
    const isWaiting = isIdle && isAhead(record, peer) && own.failure === null && other.failure !== null;
    return isWaiting
      ? [problem("sync waits", { role, node: peer }, `${name} waits for ${peer}, which may have the only good copy`)]
      : [];
  }

  const isIncomplete = needsPeer(own.sync, name, peer) && findReport(other.sync)?.complete !== false;
  if (!isAhead(record, peer) && !isIncomplete) return [];
  const detail = isAhead(record, peer) ? ` ${formatSince(record?.ahead[peer])}` : `, until ${name} has caught up`;
  const copy = problem(
    "sync copy",
    { role, node: name },
    `only one good copy of ${contents[role]}: on ${peer}${detail}`,
  );
  if (!isIdle || own.failure !== null) return [copy];
  return [problem("sync waits", { role, node: peer }, `${name} waits for ${peer}, which has the only good copy`), copy];
}

/**
 * Whether the pair has no active node. A node that only the bot cannot reach still counts as active if Pacemaker on its
 * peer says so.
 */
function hasNoActiveNode(observations: readonly SyncObservation[]): boolean {
  if (writableDatabases(observations).length + primaryDisks(observations).length > 0) return false;
  const views = observations.flatMap(({ pair }) => valueIfKnown(pair) ?? []);
  return views.length > 0 && views.every((status) => status.online[currentHolder(status) ?? ""] !== true);
}

function checkFencing(role: DataRole, record: SyncRecord | undefined, name: string): Finding[] {
  if (awaitsShutdown(record, name))
    return [problem("sync fenced", { role, node: name }, `${name} is fenced, and Linode has yet to power it off`)];
  return record?.fenced === name
    ? [problem("sync fenced", { role, node: name }, `${name} is fenced until it has restarted`)]
    : [];
}

function checkGuard(cluster: string, role: DataRole, { node, sync }: SyncObservation): Finding[] {
  const state = valueIfKnown(sync);
  if (state === "stopped")
    return [problem("sync guard", { role, node: node.name }, `${syncGuardUnit} does not run on ${node.name}`)];
  if (state !== "absent") return [];
  return [createFinding("note", `/cluster build ${cluster} adds the protection against lost writes in a takeover`)];
}
