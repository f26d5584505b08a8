import type { Node } from "../core/cluster.ts";
import { valueIfKnown } from "../core/fact.ts";
import { createComparisonTable, type Table } from "../core/cards/table.ts";
import { formatAgo } from "../core/format.ts";
import type { DatabaseState } from "../ops/facts/database.ts";
import { databaseStates } from "./consistency/observation.ts";
import type { DatabaseObservation } from "./databases.ts";
import type { Finding } from "./finding.ts";
import { difference, positions, countTransactions, formatGtidRange } from "../ops/gtid.ts";

/** What an inspection stores for the next one. */
export interface ReplicationSnapshot {
  /** The active database; `null` when unknown. */
  readonly writer: string | null;
  /** By node, its written transactions when `writer` was first seen as active. */
  readonly since: Readonly<Record<string, string>>;
  /** By node, its state; `null` when unknown. */
  readonly states: Readonly<Record<string, DatabaseState | null>>;
}

/** Transactions that each database lacks of the other one. A working replica is always slightly behind. */
export function describeMissing(observations: readonly DatabaseObservation[]): Finding[] {
  const states = databaseStates(observations);
  return states.flatMap(({ node, state }) => {
    const other = states.find((one) => one.node.name !== node.name);
    const missing = difference(positions(other?.state.written ?? ""), positions(state.written));
    if (other === undefined || missing.length === 0) return [];
    const message = `${node.name} lacks ${countTransactions(missing)} transactions of ${other.node.name}: ${formatGtidRange(missing)}`;
    return [{ level: "note", message }];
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
  return createComparisonTable(nodes, [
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
}

/** What to store for the next inspection. */
export function toReplicationSnapshot(
  observations: readonly DatabaseObservation[],
  writer: string | undefined,
  before: ReplicationSnapshot | undefined,
): ReplicationSnapshot {
  const states = Object.fromEntries(
    observations.map(({ node, database }) => [node.name, valueIfKnown(database) ?? null]),
  );
  const kept = writer !== undefined && before?.writer === writer ? before.since : {};
  const now = Object.entries(states).flatMap(([name, state]) =>
    state === null ? [] : [[name, state.written] as const],
  );
  return { writer: writer ?? null, since: { ...Object.fromEntries(now), ...kept }, states };
}

/** Changes since the last inspection, a line each. @param age milliseconds */
export function replicationChanges(
  before: ReplicationSnapshot | undefined,
  now: ReplicationSnapshot,
  age: number,
): string[] {
  if (before === undefined) return [];
  const lines = Object.keys({ ...before.states, ...now.states }).flatMap((name) => {
    const [old, fresh] = [flatten(before.states[name]), flatten(now.states[name])];
    return Object.keys({ ...old, ...fresh }).flatMap((field) => {
      const [was, is] = [old[field] ?? "nothing", fresh[field] ?? "nothing"];
      return was === is ? [] : [`~ ${name} ${field}: ${was} → ${is}`];
    });
  });
  const writer =
    before.writer === now.writer
      ? []
      : [`~ active database: ${before.writer ?? "unknown"} → ${now.writer ?? "unknown"}`];
  const all = [...writer, ...lines];
  return all.length === 0 ? [] : [`  since the last inspection, ${formatAgo(age)}:`, ...all];
}

/** Fields by their path: `source receives`. */
function flatten(value: object | null | undefined, path = ""): Record<string, string> {
  const found: Record<string, string> = {};
  for (const [name, part] of Object.entries(value ?? {}) as [string, unknown][]) {
    const key = path === "" ? name : `${path} ${name}`;
    if (typeof part === "object" && part !== null) Object.assign(found, flatten(part, key));
    else if (typeof part === "string" ? part !== "" : part !== null)
      found[key] = typeof part === "string" ? part : JSON.stringify(part);
  }
  return found;
}
