import { peerOf, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import { pluralize, joinWithAnd } from "#core/util/format.ts";
import { describeSqlError, type DatabaseState, type SlowWork, type SqlError } from "../ops/facts/database.ts";
import { countTransactions, difference, formatGtidRange, locallyWritten, positions } from "../ops/gtid.ts";
import {
  missingObservations,
  databaseStates,
  writableDatabases,
  type NodeObservation,
} from "#cluster/observation/observation.ts";
import { isOfKind, problem, createFinding, type Finding } from "#cluster/observation/finding.ts";

/** The observed MariaDB state of one database node; the state is `null` when MariaDB does not answer. */
export type DatabaseObservation = Pick<NodeObservation, "node" | "failure" | "database">;

/** Replication lag, in seconds, above which a database counts as degraded. The Nagios check has the same limit. */
const maxLagSeconds = 60;
/** Replication lag, in seconds, that is still normal: MariaDB reports whole seconds, and a slow write adds one more. */
export const usualLagSeconds = 2;

/**
 * Lists the problems of the database pair. Status, alerts, inspections and failovers all use this one list.
 * @param active name of the node that Pacemaker runs as the active database; `undefined` when that is unknown
 * @param earlier by node name, the node's `gtid_binlog_state` when `active` was first seen as the active database
 */
export function findDatabaseProblems(
  cluster: Cluster,
  observations: readonly DatabaseObservation[],
  active: string | undefined,
  earlier: Readonly<Record<string, string>> = {},
): Finding[] {
  const states = databaseStates(observations);
  return [
    ...checkWriters(observations, active),
    ...observations.flatMap(({ node: { name }, database }) =>
      valueIfKnown(database) === null
        ? [problem("database server", { node: name }, `MariaDB does not answer on ${name}`)]
        : [],
    ),
    ...states.flatMap(({ node, state }) => [
      ...findReplicaProblems(cluster, node, state),
      ...findOwnWrites(node, state, states.find((one) => one.node.name === active)?.state, active, earlier[node.name]),
      ...checkSettings(node, state),
    ]),
    ...missingObservations(observations, ({ database }) => database),
  ];
}

/** Why a database may lack writes of its peer. */
export const findReplicaProblems = (cluster: Cluster, node: Node, state: DatabaseState): Finding[] => [
  ...checkFilters(node, state),
  ...checkReplication(cluster, node, state),
];

function checkWriters(observations: readonly DatabaseObservation[], active: string | undefined): Finding[] {
  const writable = writableDatabases(observations);
  const [only] = writable;
  if (writable.length > 1)
    return [
      problem("database two", {}, `${joinWithAnd(writable)} both accept writes`, { level: "split", nodes: writable }),
    ];
  if (only !== undefined && active !== undefined && only !== active) {
    const message = `${only} accepts writes, but ${active} is the active database in Pacemaker`;
    return [problem("database stray", {}, message, { level: "split", nodes: [only, active] })];
  }
  if (only !== undefined) return [];
  const isComplete = observations.every(({ failure, database }) => failure === null && database?.known === true);
  // A database that could not be queried may well accept writes, as long as its standby still receives its binary log.
  const waiting = databaseStates(observations).filter(({ state }) => isComplete || state.source?.receives !== "Yes");
  const backlogs = waiting.flatMap(describeBacklog);
  if (backlogs.length > 0) return [problem("database none", {}, `no database accepts writes: ${backlogs.join("; ")}`)];
  if (!isComplete) return [];
  const answers = observations.some(({ node, database }) => node.name === active && valueIfKnown(database) !== null);
  if (!answers || active === undefined) return [problem("database none", {}, "no database accepts writes")];
  return [problem("database none", {}, `${active} is the active database, but read-only`, { nodes: [active] })];
}

/** Says how many received transactions a database must still apply before it can take over; empty if there are none. */
export function describeBacklog({ node, state }: { node: Node; state: DatabaseState }): string[] {
  const left = countBacklog(state);
  return left === 0 ? [] : [`${node.name} has ${pluralize(left, "transaction")} left to apply before it can take over`];
}

const countBacklog = ({ source, applied }: DatabaseState): number =>
  source?.applies === "Yes" ? Number(countTransactions(difference(positions(source.received), positions(applied)))) : 0;

/** Whether the server is a standby with more than the usual replication lag, so that it could not take over at once. */
export const isLagging = ({ readOnly, source }: DatabaseState): boolean =>
  readOnly && (source?.lag ?? 0) > usualLagSeconds;

/** Whether a finding reports replication lag, which delays a failover but does not make it unsafe. */
export const isAboutLag = (finding: Finding): boolean => isOfKind(finding, "database lag");

const slowWorkTexts: Readonly<Record<SlowWork, string>> = {
  lock: "it is waiting for a lock that one of its sessions holds",
  search: "it is searching for the rows to change, which is slow in a table without a key",
  alter: "it is replaying an ALTER TABLE",
};

/**
 * Describes a standby's replication lag, with the cause if one is known: `db2 is 7 s behind, with 90 transactions to
 * apply`.
 */
export function describeLag({ name }: Node, state: DatabaseState, knownCause?: string): string {
  const { lag, slowWork } = state.source ?? {};
  const left = countBacklog(state);
  const cause = knownCause ?? (slowWork && slowWorkTexts[slowWork]);
  const backlog = left === 0 ? "" : `, with ${pluralize(left, "transaction")} to apply`;
  return `${name} is ${lag ? `${lag} s ` : ""}behind${backlog}${cause === undefined ? "" : `; ${cause}`}`;
}

function checkLag(node: Node, state: DatabaseState): Finding[] {
  const lag = state.source?.lag ?? 0;
  const parts = { node: node.name };
  const wait = isLagging(state) && `a takeover would wait, because ${describeLag(node, state)}`;
  if (lag > maxLagSeconds)
    return [
      problem("database lag", parts, `${node.name} has ${lag} s of replication lag`, wait ? { reason: wait } : {}),
    ];
  return wait ? [problem("database lag", parts, wait, { level: "note" })] : [];
}

const describeError = (error: SqlError | null): string => (error === null ? "" : `: ${describeSqlError(error)}`);

/**
 * Reports present and past replication filters. Filtered writes count as applied, so no GTID position shows that they
 * are missing.
 */
function checkFilters({ name }: Node, { readOnly, source, wasFiltered }: DatabaseState): Finding[] {
  const reason = source?.filters?.join(", ");
  if (!readOnly)
    return reason ? [problem("database filter", { node: name }, `${name} has a replication filter`, { reason })] : [];
  if (reason === undefined && wasFiltered === undefined) return [];
  const finding = problem("database filtered", { node: name }, `${name} cannot take over, because it may lack rows`);
  return [
    {
      ...finding,
      reason: reason
        ? `it has the replication filter ${reason}`
        : "a replication filter or an unfinished repair has skipped some rows",
    },
  ];
}

/** Reports replication that is stopped, lags, is delayed, has the wrong source or does not use GTIDs. */
function checkReplication(cluster: Cluster, node: Node, state: DatabaseState): Finding[] {
  const { source } = state;
  const { name } = node;
  const peer = peerOf(cluster, node);
  const wrong = (message: string): Finding => problem("database replication", { node: name }, message);
  const stopped = (reason: string): Finding[] => [{ ...wrong(`${name} does not replicate`), reason }];
  if (source === null) return stopped("it has no replication source");
  const reasons: string[] = [];
  const word = source.receives === "No" ? "" : `, its state is ${source.receives}`;
  if (source.receives !== "Yes")
    reasons.push(`it is not receiving changes from ${peer?.name}${word}${describeError(source.receiveError)}`);
  if (source.applies !== "Yes")
    reasons.push(`it stopped applying changes at ${source.at}${describeError(source.applyError)}`);
  if (reasons.length > 0) return stopped(reasons.join("; "));
  if (source.host !== peer?.privateIp)
    return [wrong(`${name} replicates from ${source.host} instead of ${peer?.name}`)];
  if (!source.byGtid) return [wrong(`${name} does not replicate by GTID`)];
  if (source.delaySeconds !== undefined)
    return [
      problem(
        "database delayed",
        { node: name },
        `${name} applies writes ${source.delaySeconds} s late, because of MASTER_DELAY`,
      ),
    ];
  return checkLag(node, state);
}

/**
 * Finds errant transactions, which a standby database wrote itself: those that the active database lacks, or that are
 * new since the GTID state `earlier`. Replication copies such writes to the active database within a second; after
 * that, only the comparison with `earlier` reveals them.
 */
function findOwnWrites(
  { name }: Node,
  { written, domain, serverId }: DatabaseState,
  writer: DatabaseState | undefined,
  active: string | undefined,
  earlier: string | undefined,
): Finding[] {
  if (active === undefined || name === active) return [];
  const own = (known: string) => locallyWritten(difference(positions(written), positions(known)), domain, serverId);
  const fresh = earlier === undefined ? [] : own(earlier);
  const missing = writer === undefined ? [] : own(writer.written);
  const worst = countTransactions(fresh) >= countTransactions(missing) ? fresh : missing;
  if (worst.length === 0) return [];
  const where =
    missing.length > 0 ? `${active} lacks ${countTransactions(missing)} of them` : `${active} has replicated them`;
  const message = `errant transactions: ${name} wrote ${formatGtidRange(worst)}, although ${active} is the active database; ${where}`;
  return [problem("database errant", { node: name }, message)];
}

function checkSettings({ name, index }: Node, { autoIncrement, serverId, domain, semiSync }: DatabaseState): Finding[] {
  const { step, offset } = autoIncrement;
  const wrong = [
    ...(serverId === index ? [] : [`server_id ${serverId} instead of ${index}`]),
    ...(domain === index ? [] : [`gtid_domain_id ${domain} instead of ${index}`]),
    ...(step === 2 && offset === index
      ? []
      : [`auto-increment in steps of ${step} from ${offset} instead of 2 from ${index}`]),
  ];
  return [
    ...(wrong.length === 0 ? [] : [problem("database settings", { node: name }, `${name} has ${joinWithAnd(wrong)}`)]),
    // After an outage of the standby, semi-sync stays in this state until the next write, which may be hours away.
    ...(semiSync.source.includes("no replica")
      ? [createFinding("note", `no other database acknowledges the writes of ${name} yet`)]
      : []),
  ];
}
