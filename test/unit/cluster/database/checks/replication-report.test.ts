import { describe, expect, it } from "vitest";
import { notObserved, type Observed } from "#core/cluster/fact.ts";
import { databaseState, type DatabaseState } from "#cluster/database/ops/facts/database.ts";
import { summarizeFindings } from "#cluster/observation/finding.ts";
import { difference, positions, countTransactions, formatGtidRange } from "#cluster/database/ops/gtid.ts";
import {
  describeMissing,
  replicationChanges,
  replicationTable,
  toReplicationSnapshot,
  type ReplicationSnapshot,
} from "#cluster/database/checks/replication-report.ts";
import { findDatabaseProblems, type DatabaseObservation } from "#cluster/database/checks/databases.ts";
import { recordedCluster, recordings, type Scene } from "#test/harness/fixtures/recorded.ts";

const cluster = recordedCluster();
const all = recordings(cluster).filter(({ kind }) => kind === "database");

type Edit = (state: DatabaseState) => DatabaseState;

/** What the databases of a scene said, with some of it changed. */
function looks(scene: Scene, edits: { db1?: Edit; db2?: Edit } = {}): DatabaseObservation[] {
  return all
    .filter((one) => one.scene === scene)
    .map(({ node, output }) => {
      const state = databaseState.parse(output);
      const edit = node.name === "db1" ? edits.db1 : edits.db2;
      const value = state === null || edit === undefined ? state : edit(state);
      return { node, failure: null, database: { known: true, value } };
    });
}

const judge = (scene: DatabaseObservation[], before?: ReplicationSnapshot, writer: string | undefined = "db1") => [
  ...findDatabaseProblems(cluster, scene, writer, before?.since),
  ...describeMissing(scene),
];
const message = (...asked: Parameters<typeof judge>) => judge(...asked).map((one) => one.message);
const observed = (looked: DatabaseObservation[], name: string, value: Observed<DatabaseState | null>) =>
  looked.map((look) => (look.node.name === name ? { ...look, database: value } : look));

it("two servers that replicate are consistent", () => {
  expect(judge(looks("healthy"))).toEqual([]);
  expect(replicationTable(looks("healthy"), "db1").rows.slice(0, 4)).toEqual([
    ["role", "active", "standby"],
    ["accepts writes", "yes", "no"],
    ["receives", "Yes", "Yes"],
    ["applies", "Yes", "Yes"],
  ]);
});

it("names a stopped replication, an errant transaction and a replica that accepts writes", () => {
  expect(message(looks("broken-replication"))).toEqual([
    "db1 and db2 both accept writes",
    "db1 does not replicate",
    "errant transactions: db2 wrote 2-2-1 to 2-2-2, although db1 is the active database; db1 lacks 2 of them",
    "db1 lacks 2 transactions of db2: 2-2-1 to 2-2-2",
  ]);
  expect(summarizeFindings(judge(looks("broken-replication")))).toMatch(/^split: db1 and db2 both accept writes/);
});

describe("errant transactions", () => {
  const clean = looks("healthy", {
    db1: (state) => ({ ...state, written: "1-1-2" }),
    db2: (state) => ({ ...state, written: "1-1-2" }),
  });
  const after = looks("healthy", {
    db1: (state) => ({ ...state, written: "1-1-2,2-2-1" }),
    db2: (state) => ({ ...state, written: "1-1-2,2-2-1" }),
  });
  it("are found by what was there before, once both servers have them", () => {
    const before = toReplicationSnapshot(clean, "db1", undefined);
    expect(message(after, before)).toEqual([
      "errant transactions: db2 wrote 2-2-1, although db1 is the active database; db1 has replicated them",
    ]);
  });
  it("are still told at the next look, until the writer is another one", () => {
    const first = toReplicationSnapshot(clean, "db1", undefined);
    const second = toReplicationSnapshot(after, "db1", first);
    expect(message(after, second)).toHaveLength(1);
    const moved = toReplicationSnapshot(after, "db2", second);
    expect(moved.since).toEqual({ db1: "1-1-2,2-2-1", db2: "1-1-2,2-2-1" });
  });
  it("are none if they come back after a crash has rolled them back", () => {
    const recovered = looks("healthy", {
      db1: (state) => ({ ...state, written: "1-1-2,2-2-1" }),
      db2: (state) => ({ ...state, written: "1-1-2" }),
    });
    expect(judge(after, toReplicationSnapshot(recovered, "db1", undefined))).toEqual([]);
  });
  it("of the writer are none", () => {
    const more = looks("healthy", {
      db1: (state) => ({ ...state, written: "1-1-9" }),
      db2: (state) => ({ ...state, written: "1-1-7" }),
    });
    expect(judge(more, toReplicationSnapshot(clean, "db1", undefined))).toEqual([
      { level: "note", isImpact: true, message: "db2 lacks 2 transactions of db1: 1-1-8 to 1-1-9" },
    ]);
  });
});

it.each<[string, Edit, string]>([
  ["read only writer", (state) => ({ ...state, readOnly: true }), "db1 is the active database, but read-only"],
  [
    "settings",
    (state) => ({ ...state, autoIncrement: { step: 1, offset: 1 } }),
    "db1 has auto-increment in steps of 1 from 1 instead of 2 from 1",
  ],
  ["same id", (state) => ({ ...state, serverId: 2 }), "db1 has server_id 2 instead of 1"],
  ["nobody", (state) => ({ ...state, source: null }), "db1 does not replicate: it has no replication source"],
  [
    "another way",
    (state) => ({ ...state, source: state.source && { ...state.source, byGtid: false } }),
    "db1 does not replicate by GTID",
  ],
  [
    "error",
    (state) => ({
      ...state,
      source: state.source && { ...state.source, applies: "No", applyError: { code: 1062, text: "Duplicate entry" } },
    }),
    "db1 does not replicate: it stopped applying changes at binlog.000001:838: Duplicate entry (error 1062)",
  ],
  [
    "lag",
    (state) => ({ ...state, source: state.source && { ...state.source, lag: 61 } }),
    "db1 has 61 s of replication lag",
  ],
])("%s", (_, db1, text) =>
  expect(
    judge(looks("healthy", { db1 })).map((one) =>
      [one.message, one.reason].filter((part) => part !== undefined).join(": "),
    ),
  ).toContain(text),
);

it("what is not known is unknown, and a server that does not answer is told", () => {
  const silent = observed(looks("healthy"), "db2", notObserved("it cannot be reached"));
  expect(judge(silent)).toEqual([{ level: "unknown", message: "db2: it cannot be reached", nodes: ["db2"] }]);
  expect(judge(observed(looks("healthy"), "db2", { known: true, value: null }))).toEqual([
    {
      level: "degraded",
      message: "MariaDB does not answer on db2",
      subject: expect.objectContaining({ key: "database server db2" }),
    },
  ]);
});

it("tells what is new since the last look", () => {
  const before = toReplicationSnapshot(looks("healthy"), "db1", undefined);
  const now = toReplicationSnapshot(looks("broken-replication"), "db1", before);
  const news = replicationChanges(before, now, 180_000);
  expect(news.join("\n")).toMatchInlineSnapshot(`
    "  # replication, now and 3 min ago
                db1    db2
      role      active standby
    - writable  yes    yes
        was     yes    no
    - receives  no     yes
        was     yes    yes
    - applies   no     yes
        was     yes    yes
    ~ lag       –      0 s
        was     0 s    0 s
      error     none   none
      semi-sync off    off"
  `);
  expect(replicationChanges(before, before, 0)).toEqual([]);
  expect(replicationChanges(undefined, now, 0)).toEqual([]);
});

it("an error is red while it lasts, and its end is green", () => {
  const fail: Edit = (state) => ({
    ...state,
    source: state.source && { ...state.source, applyError: { code: 1205, text: "Lock wait timeout exceeded" } },
  });
  const snapshot = (edits = {}) => toReplicationSnapshot(looks("healthy", edits), "db1", undefined);
  const listMarked = (before: ReplicationSnapshot, now: ReplicationSnapshot) =>
    replicationChanges(before, now, 0)
      .filter((line) => /^[-+]/.test(line))
      .map((line) => line.replaceAll(/ +/g, " "));
  expect(listMarked(snapshot(), snapshot({ db2: fail }))).toEqual(["- error none 1205"]);
  expect(listMarked(snapshot({ db2: fail }), snapshot())).toEqual(["+ error none none"]);
});

it("subtracts positions domain by domain", () => {
  const missing = difference(positions("1-1-120,2-2-7,3-3-1"), positions("1-1-118,2-2-9"));
  expect(formatGtidRange(missing)).toBe("1-1-119 to 1-1-120, 3-3-1");
  expect(countTransactions(missing)).toBe(3n);
});
