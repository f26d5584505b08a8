import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { notObserved, type Observed } from "#core/cluster/fact.ts";
import type { DatabaseState } from "../ops/facts/database.ts";
import type { OpenTransaction } from "../ops/facts/open-transactions.ts";
import { positions } from "../ops/gtid.ts";
import { findDatabaseProblems, type DatabaseObservation, describeLag, isLagging } from "./databases.ts";
import type { Finding } from "#cluster/observation/finding.ts";
import type { PlannedRoleMove } from "#cluster/pair/checks/move-preconditions.ts";
import { blockingFinding, findStop, type Precondition, type CheckOutcome } from "#cluster/observation/precondition.ts";
import { findWayOut } from "#cluster/observation/ways-out.ts";
import { describeLongWork, longSeconds } from "./open-work.ts";

/** State of both databases before a failover. */
export interface WriterObservation {
  readonly databases: readonly DatabaseObservation[];
  /** Open transactions and locks on the active database. */
  readonly work: Observed<readonly OpenTransaction[]>;
}

interface Pair {
  readonly cluster: string;
  readonly from: { readonly node: Node; readonly state: DatabaseState };
  readonly to: { readonly node: Node; readonly state: DatabaseState };
  readonly findings: readonly Finding[];
  readonly snapshot: WriterObservation;
}

/** The preconditions of a database failover, in the order in which they are shown to the operator. */
const checks: readonly {
  readonly name: string;
  readonly title: string;
  readonly check: (pair: Pair) => CheckOutcome;
}[] = [
  { name: "writer", title: "One writable database", check: checkWriter },
  { name: "replication", title: "Replication in both directions", check: checkReplication },
  { name: "lag", title: "Replication lag", check: checkLag },
  { name: "semi-sync", title: "Semi-synchronous replication", check: checkSemiSync },
  { name: "errant", title: "Errant transactions", check: checkErrant },
  { name: "work", title: "Long transactions and locks", check: checkWork },
];

/** Preconditions of a database failover, in addition to those of every pair. */
export function checkWriterMove(
  cluster: Cluster,
  { from, to }: PlannedRoleMove,
  snapshot: WriterObservation,
): Precondition[] {
  const { name } = cluster.blueprint;
  const active = requireState(name, from, snapshot.databases);
  const standby = requireState(name, to, snapshot.databases);
  if ("refusal" in active || "refusal" in standby) {
    const unknown = "refusal" in active ? active : standby;
    return [{ name: "databases", title: "Both databases answer", finding: "", ...unknown }];
  }
  const findings = findDatabaseProblems(cluster, snapshot.databases, from.name);
  const pair: Pair = { cluster: name, from: active, to: standby, findings, snapshot };
  return checks.map(({ name: check, title, check: run }) => ({ name: check, title, ...run(pair) }));
}

function requireState(cluster: string, node: Node, databases: readonly DatabaseObservation[]) {
  const { database = notObserved("it was not queried") } = databases.find((one) => one.node.name === node.name) ?? {};
  if (database.known && database.value !== null) return { node, state: database.value };
  return blockingFinding(
    "not_known",
    `The database state of ${node.name} is unknown: ${database.known ? "MariaDB does not answer." : database.why}`,
    `To make Pacemaker start MariaDB again: ${findWayOut("unused", cluster, node.name).command}.`,
  );
}

function checkWriter({ cluster, from, to, findings }: Pair) {
  const restart = `Restart ${to.node.name}, which stops its writes: ${findWayOut("stray", cluster, to.node.name).command}.`;
  const compare = `To make Pacemaker compare both databases: ${findWayOut("unused", cluster, from.node.name).command}.`;
  const open = `It was made read-only by hand. To accept writes again, run “mariadb -e 'SET GLOBAL read_only=0'” on ${from.node.name}.`;
  const stop = findStop(findings, [
    ["database two", "two_writers", () => restart],
    ["database stray", "no_writer", () => compare],
    ["database none", "no_writer", () => open],
  ]);
  return stop ?? { finding: `${from.node.name} accepts writes, ${to.node.name} is read-only.` };
}

function checkReplication({ cluster, to, findings }: Pair) {
  const repair = findWayOut("unequal", cluster, to.node.name).command;
  const way = `Synchronize both databases: ${repair}. /inspect replication ${cluster} shows the cause.`;
  const copy = `Remove the filter from the standby's configuration files, if it is there, and copy the data to the standby again: ${repair}.`;
  const stop = findStop(findings, [
    ["database filtered", "filtered", () => copy],
    ["database replication", "not_replicating", () => way],
    ["database delayed", "lags", () => `Remove the delay: ${repair}.`],
  ]);
  return stop ?? { finding: "All four replication threads run." };
}

function checkLag({ cluster, to: { node, state } }: Pair) {
  const lag = state.source?.lag ?? null;
  if (lag !== null) return { finding: describeCatchUp(node, state) ?? `${node.name}: ${lag} s.` };
  return blockingFinding(
    "lags",
    `The replication lag of ${node.name} is unknown.`,
    `See /inspect replication ${cluster}.`,
  );
}

/**
 * Tells the operator how a planned failover deals with the standby's replication lag; `undefined` if it does not lag.
 */
export const describeCatchUp = (node: Node, state: DatabaseState): string | undefined =>
  isLagging(state)
    ? `${describeLag(node, state)}. The failover waits while ${node.name} catches up; if it cannot, writes also pause for the remaining lag.`
    : undefined;

function checkSemiSync({ cluster, from, to }: Pair) {
  const { source } = from.state.semiSync;
  const { replica } = to.state.semiSync;
  if (source === "ON" && replica === "ON") return { finding: "ON: the standby acknowledges every write." };
  return blockingFinding(
    "not_semi_sync",
    `Semi-synchronous replication is ${source} on ${from.node.name} and ${replica} on ${to.node.name}, so ${to.node.name} may lack acknowledged writes.`,
    `It resumes with the next write once ${to.node.name} has caught up. If not, restore the settings with /cluster build ${cluster}.`,
  );
}

function checkErrant({ cluster, from, to, findings }: Pair) {
  const way = `To save these transactions and copy the data of ${from.node.name}: ${findWayOut("unequal", cluster, to.node.name).command}.`;
  const stop = findStop(findings, [["database errant", "errant", () => way]]);
  return stop ?? { finding: `None: ${from.node.name} has all transactions of ${to.node.name}.` };
}

function checkWork({ cluster, from, snapshot: { work } }: Pair) {
  if (!work.known) {
    const hint = `If the plugin that reports locks is missing, load it with /cluster build ${cluster}.`;
    return blockingFinding("not_known", `The open transactions of ${from.node.name} are unknown: ${work.why}`, hint);
  }
  return {
    finding: describeLongWork(work.value).join(" ") || `None older than ${longSeconds} s on ${from.node.name}.`,
  };
}

/** The GTID of the last transaction that originated on this server, such as `1-1-120`; empty when there is none. */
export function lastWritten({ written, domain, serverId }: DatabaseState): string {
  const place = `${domain}-${serverId}`;
  const last = positions(written).get(place);
  return last === undefined ? "" : `${place}-${last}`;
}
