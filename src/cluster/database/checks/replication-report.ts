import type { Node } from "#core/cluster/cluster.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import { selectColumns, createComparisonTable, type Table } from "#core/cards/table.ts";
import { endSentence, formatAgo, nameSome } from "#core/util/format.ts";
import type { DatabaseState } from "../ops/facts/database.ts";
import { databaseStates } from "#cluster/observation/observation.ts";
import { usualLagSeconds, type DatabaseObservation } from "./databases.ts";
import { findWorstLevel, type Finding, createFinding } from "#cluster/observation/finding.ts";
import {
  difference,
  positions,
  countTransactions,
  formatGtidRange,
  slavePosition,
  unionPositions,
} from "../ops/gtid.ts";
import { troubleOf } from "#cluster/observation/ways-out.ts";
import { formatHeading, markLine } from "#core/cards/diff-hunks.ts";

/** The replication state that `/inspect replication` stores, so that its next run can show what has changed. */
export interface ReplicationSnapshot {
  /** Name of the active database node; `null` when unknown. */
  readonly writer: string | null;
  /** By node name, the GTID position of the node's binary log when `writer` was first seen as the active database. */
  readonly since: Readonly<Record<string, string>>;
  /** By node name, the state of its MariaDB server; `null` when unknown. */
  readonly states: Readonly<Record<string, DatabaseState | null>>;
}

/**
 * Describes a pair in which one database is down, such as `db2 is off; db1 is active and alone`; `undefined` unless
 * exactly one of the two answers.
 * @param machineOf returns the status of a node's machine at Linode
 */
export function describeAbsence(
  observations: readonly DatabaseObservation[],
  machineOf: (node: Node) => string,
): string | undefined {
  const absent = observations.find(({ failure, database }) => failure !== null || valueIfKnown(database) === null);
  const [left] = databaseStates(observations);
  if (absent === undefined || left === undefined) return undefined;
  const { name } = absent.node;
  const trouble = troubleOf(machineOf(absent.node));
  const loss = trouble === "silent" ? `${name} does not answer` : `${name} is ${trouble === "host" ? "off" : trouble}`;
  // The silent node may be unreachable only for the bot, while its peer still replicates from it.
  const isAlone = absent.failure === null || trouble !== "silent" || left.state.source?.receives !== "Yes";
  const rest = `${left.state.readOnly ? "read-only" : "active"} and ${isAlone ? "alone" : "still connected to it"}`;
  return `${absent.failure === null ? `MariaDB does not answer on ${name}` : loss}; ${left.node.name} is ${rest}`;
}

/**
 * Turns findings about replication into a chat message. The `verdict` names a database that is down, or else the worst
 * problem and the missing transactions; the other findings become `lines`.
 */
export function explainReplication(findings: readonly Finding[], absence?: string) {
  const worst = findWorstLevel(findings);
  const problems = findings.filter(({ level }) => level === worst);
  const cause = problems.find(({ reason }) => reason !== undefined) ?? problems[0];
  if (cause === undefined) return undefined;
  const describe = ({ message, reason }: Finding) => (reason === undefined ? message : `${message}: ${reason}`);
  const missing = findings.filter(({ isImpact = false }) => isImpact);
  const first = absence === undefined ? [cause, ...missing].map(describe) : [absence];
  const rest = [...new Set(findings.map(describe))].filter((line) => !first.includes(line));
  return { verdict: first.map(endSentence).join(" "), lines: rest };
}

/**
 * Lists, for each database, the GTID ranges of its peer that it lacks. These are only notes, because a working replica
 * is always slightly behind.
 */
export function describeMissing(observations: readonly DatabaseObservation[]): Finding[] {
  const states = databaseStates(observations);
  return states.flatMap(({ node, state }) => {
    const other = states.find((one) => one.node.name !== node.name);
    const missing = difference(positions(other?.state.written ?? ""), positions(state.written));
    if (other === undefined || missing.length === 0) return [];
    const message = `${node.name} lacks ${countTransactions(missing)} transactions of ${other.node.name}: ${formatGtidRange(missing)}`;
    return [{ level: "note", message, isImpact: true }];
  });
}

export function replicationTable(observations: readonly DatabaseObservation[], writer: string | undefined): Table {
  const cells = (name: string, of: (state: DatabaseState, node: Node) => string): string[] => [
    name,
    ...observations.map(({ node, database }) => {
      const state = valueIfKnown(database);
      if (state === undefined) return "unknown";
      return state === null ? "no answer" : of(state, node);
    }),
  ];
  const none = (text: string) => (text === "" ? "–" : text);
  const nodes = observations.map(({ node }) => node.name);
  const table = createComparisonTable(nodes, [
    cells("role", (_, { name }) => (writer === undefined ? "unknown" : name === writer ? "active" : "standby")),
    cells("accepts writes", ({ readOnly }) => (readOnly ? "no" : "yes")),
    cells("receives", ({ source }) => source?.receives ?? "no source"),
    cells("applies", ({ source }) => source?.applies ?? "–"),
    cells("lag", ({ source }) => (source?.lag === null || source === null ? "unknown" : `${source.lag} s`)),
    cells("written", ({ written }) => none(written)),
    cells("applied", ({ applied }) => none(applied)),
    cells("next event", ({ source }) => source?.at ?? "–"),
    cells("auto-increment", ({ autoIncrement: { step, offset } }) => `${offset}, ${offset + step}, …`),
    cells("semi-sync", ({ semiSync }) => `source ${semiSync.source}, replica ${semiSync.replica}`),
  ]);
  // The chat message has no column for a database that does not answer, because a finding already reports that.
  const answering = databaseStates(observations).map(({ node }) => node.name);
  const card = selectColumns(table.card ?? table, ["what", ...answering]);
  return { ...table, card: answering.length === 0 ? { ...card, rows: [] } : card };
}

/** Builds the replication state that an inspection stores for the next inspection to compare with. */
export function toReplicationSnapshot(
  observations: readonly DatabaseObservation[],
  writer: string | undefined,
  before: ReplicationSnapshot | undefined,
): ReplicationSnapshot {
  const states = Object.fromEntries(
    observations.map(({ node, database }) => [node.name, valueIfKnown(database) ?? null]),
  );
  const kept = writer !== undefined && before?.writer === writer ? before.since : {};
  // A node gets its own commits that it lost in a crash back from the active database. Adding the active database's
  // GTIDs keeps those commits from looking like new errant transactions.
  const ofWriter = positions(states[writer ?? ""]?.written ?? "");
  const now = Object.entries(states).flatMap(([name, state]) =>
    state === null ? [] : [[name, slavePosition(unionPositions(positions(state.written), ofWriter))] as const],
  );
  return { writer: writer ?? null, since: { ...Object.fromEntries(now), ...kept }, states };
}

/**
 * The rows of the table that compares replication between two inspections, each with a function that formats its cell.
 * GTID positions are left out, because every write changes them.
 */
const comparedRows: Readonly<Record<string, (state: DatabaseState) => string>> = {
  writable: ({ readOnly }) => (readOnly ? "no" : "yes"),
  receives: ({ source }) => source?.receives.toLowerCase() ?? "no",
  applies: ({ source }) => source?.applies.toLowerCase() ?? "no",
  lag: ({ source }) => (typeof source?.lag === "number" ? `${source.lag} s` : "–"),
  error: ({ source }) => String((source?.applyError ?? source?.receiveError)?.code ?? "none"),
  "semi-sync": ({ semiSync: { source } }) => ({ ON: "on", OFF: "off" })[source] ?? "stalled",
};

/**
 * By row label, a test of whether a cell of the replication table shows a fault. `role` is `active`, `standby` or
 * `unknown`.
 */
const wrongCells: Readonly<Record<string, (cell: string, role: string) => boolean>> = {
  writable: (cell, role) => role === (cell === "yes" ? "standby" : "active"),
  receives: (cell) => cell !== "yes",
  applies: (cell) => cell !== "yes",
  lag: (cell, role) => role === "standby" && Number.parseInt(cell) > usualLagSeconds,
  error: (cell) => cell !== "none",
  "semi-sync": (cell) => cell === "stalled",
};

/** For each row of the replication table, whether one of its cells shows a fault. The first row holds the roles. */
function findWrongRows(rows: readonly (readonly string[])[]): boolean[] {
  const [, ...roles] = rows[0] ?? [];
  return rows.map(([label = "", ...cells]) => cells.some((cell, at) => wrongCells[label]?.(cell, roles[at] ?? "")));
}

/**
 * Formats the replication state of both databases side by side. A row that has changed since the last inspection has
 * its earlier values below it. Rows that are wrong now, or right again, are marked. Empty if nothing has changed.
 * @param age milliseconds since the last inspection
 */
export function replicationChanges(
  before: ReplicationSnapshot | undefined,
  now: ReplicationSnapshot,
  age: number,
): string[] {
  if (before === undefined) return [];
  const nodes = Object.keys(now.states);
  // Only nodes that answered both inspections are compared; a database that went down or came back is reported
  // elsewhere.
  const known = nodes.filter((name) => now.states[name] !== null && before.states[name] !== null);
  if (listRows(before, known).join() === listRows(now, known).join()) return [];
  const old = listRows(before, nodes);
  const fresh = listRows(now, nodes);
  const wasWrong = findWrongRows(old);
  const isWrong = findWrongRows(fresh);
  const rows = fresh.flatMap((row, at) => {
    const [label = "", ...cells] = row;
    const earlier = old[at]?.slice(1) ?? cells;
    const judgement = isWrong[at] === true ? "wrong" : wasWrong[at] === true ? "right" : "undecided";
    const marked = [markLine(judgement, label), ...cells];
    if (earlier.join() !== cells.join()) return [marked, ["    was", ...earlier]];
    return [judgement === "wrong" ? marked : [`  ${label}`, ...cells]];
  });
  const all = [["", ...nodes], ...rows];
  const widths = all[0]?.map((_, column) => Math.max(...all.map((row) => row[column]?.length ?? 0))) ?? [];
  const lines = all.map((row) =>
    row
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join(" ")
      .trimEnd(),
  );
  return [formatHeading(`replication, now and ${age < 60_000 ? "before" : formatAgo(age)}`), ...lines];
}

function listRows({ writer, states }: ReplicationSnapshot, nodes: readonly string[]): string[][] {
  const roles = nodes.map((name) => (writer === null ? "unknown" : name === writer ? "active" : "standby"));
  const compared = Object.entries(comparedRows).map(([label, describe]) => [
    label,
    ...nodes.map((name) => (states[name] ? describe(states[name]) : "unknown")),
  ]);
  return [["role", ...roles], ...compared];
}

export function describeUnprotected(tables: readonly string[]): Finding[] {
  if (tables.length === 0) return [];
  const message = `not protected against lost writes, because the engine is not InnoDB: ${nameSome([...new Set(tables)])}`;
  return [createFinding("note", `${message}; convert with ALTER TABLE … ENGINE=InnoDB`)];
}
