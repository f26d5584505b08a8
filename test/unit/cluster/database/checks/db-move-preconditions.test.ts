import { expect, test } from "vitest";
import { databaseState, type DatabaseState } from "#cluster/database/ops/facts/database.ts";
import { hasApplied } from "#cluster/database/ops/facts/applied-position.ts";
import { notObserved, type Observed } from "#core/cluster/fact.ts";
import {
  checkWriterMove,
  lastWritten,
  type WriterObservation,
} from "#cluster/database/checks/db-move-preconditions.ts";
import { recordedCluster, recordings } from "#test/harness/fixtures/recorded.ts";
import { theNode } from "#test/harness/fixtures/cluster.ts";
import { aTransaction } from "#test/harness/fixtures/open-transaction.ts";

const cluster = recordedCluster();
const move = { role: "db", from: theNode(cluster, "db1"), to: theNode(cluster, "db2") } as const;

function recorded(name: string): DatabaseState {
  const found = recordings(cluster).find(
    ({ kind, scene, node }) => kind === "database" && scene === "healthy" && node.name === name,
  );
  const state = databaseState.parse(found?.output ?? "");
  if (state === null) throw new Error("the healthy recording has no answer");
  return state;
}

/** The healthy pair of the lab, as it is since writes are acknowledged by both. */
const db1: DatabaseState = { ...recorded("db1"), semiSync: { source: "ON", replica: "OFF" } };
const db2: DatabaseState = { ...recorded("db2"), semiSync: { source: "OFF", replica: "ON" } };
const known = <T>(value: T) => ({ known: true, value }) as const;

interface Told extends Partial<Omit<WriterObservation, "databases">> {
  readonly from?: Observed<DatabaseState | null>;
  readonly to?: Observed<DatabaseState | null>;
}
const check = ({ from = known(db1), to = known(db2), ...told }: Told) =>
  checkWriterMove(cluster, move, {
    databases: [
      { node: move.from, failure: null, database: from },
      { node: move.to, failure: null, database: to },
    ],
    work: known([]),
    ...told,
  });
const refusals = (told: Told) =>
  check(told).flatMap(({ finding, refusal }) => (refusal === undefined ? [] : [`${refusal.code}: ${finding}`]));
const behind = (state: DatabaseState, more: object): DatabaseState => {
  if (state.source === null) throw new Error("it replicates from nobody");
  return { ...state, source: { ...state.source, ...more } };
};

test("a healthy pair may move, and each check says what it found", () => {
  expect(refusals({})).toEqual([]);
  expect(check({}).map(({ finding }) => finding)).toEqual([
    "db1 accepts writes, db2 is read-only.",
    "All four replication threads run.",
    "db2: 0 s.",
    "ON: the standby acknowledges every write.",
    "None: db1 has all transactions of db2.",
    "None older than 5 s on db1.",
  ]);
});

test.each([
  ["no answer", { from: known(null) }, "not_known: The database state of db1 is unknown: MariaDB does not answer."],
  ["a silent node", { to: notObserved("no route") }, "not_known: The database state of db2 is unknown: no route"],
  [
    "a closed writer",
    { from: known({ ...db1, readOnly: true }) },
    "no_writer: db1 is the active database, but read-only.",
  ],
  ["two writers", { to: known({ ...db2, readOnly: false }) }, "two_writers: db1 and db2 both accept writes."],
  [
    "a stopped thread",
    { to: known(behind(db2, { applies: "No" })) },
    "not_replicating: db2 does not replicate: it stopped applying changes at binlog.000001:838.",
  ],
  [
    "the way back stopped",
    { from: known(behind(db1, { receives: "Connecting" })) },
    "not_replicating: db1 does not replicate: it is not receiving changes from db2, its state is Connecting.",
  ],
  [
    "writes nobody acknowledges",
    { from: known({ ...db1, semiSync: { source: "ON, but no replica acknowledges", replica: "OFF" } }) },
    "not_semi_sync: Semi-synchronous replication is ON, but no replica acknowledges on db1 and ON on db2, so db2 may lack acknowledged writes.",
  ],
  [
    "an errant transaction",
    { to: known({ ...db2, written: "1-1-1,2-2-2" }) },
    "errant: Errant transactions: db2 wrote 2-2-1 to 2-2-2, although db1 is the active database; db1 lacks 2 of them.",
  ],
] as [string, Told, string][])("%s keeps the writer where it is", (_name, snapshot, refusal) => {
  expect(refusals(snapshot)).toEqual([refusal]);
});

test("lag, long transactions and locks are no reason", () => {
  const work = known([aTransaction(), aTransaction({ kind: "table lock", table: "site.orders" })]);
  expect(refusals({ work, to: known(behind(db2, { lag: 400 })) })).toEqual([]);
});

test("what the writer wrote itself is what the other one must have", () => {
  expect(lastWritten({ ...db1, written: "2-2-7,1-1-120" })).toBe("1-1-120");
  expect(lastWritten({ ...db1, written: "2-2-7" })).toBe("");
});

test("a position is reached, not reached, or not known", () => {
  expect(hasApplied("1-1-120", 10).parse("0\n")).toBe(true);
  expect(hasApplied("1-1-120", 10).parse("-1\n")).toBe(false);
  expect(() => hasApplied("1-1-120", 10).parse("NULL\n")).toThrow("did not wait");
});
