// @module-tag ci
import { expect, it } from "vitest";
import { DrillMove } from "#cluster/health/drills/drill-results.ts";
import type { DatabaseState } from "#cluster/database/ops/facts/database.ts";
import type { DrbdState } from "#cluster/storage/ops/facts/drbd.ts";
import type { PairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import type { Transition } from "#cluster/pair/ops/facts/simulated-failover.ts";
import type { ProbeMeasurement } from "#cluster/outage/ops/outage-probe.ts";
import type { Probe } from "#core/cluster/outage.ts";
import type { Result } from "#core/run/playbook.ts";
import { builtRejoinStage } from "../node/rejoin-harness.ts";

const harness = await builtRejoinStage();

/** Changes what a node reports of a fact. */
// oxlint-disable-next-line no-unnecessary-type-parameters
function tell<T>(node: string, fact: string, change: (value: T) => unknown): void {
  harness.play().told.set(`${node} ${fact}`, change);
}

/** Changes the measurement of web1, which probes the database and the files. */
function measure(change: Partial<Probe>, more: Partial<ProbeMeasurement> = {}): void {
  tell<ProbeMeasurement>("web1", "outage", (measurement) => ({
    ...measurement,
    ...more,
    probes: measurement.probes.map((probe) => (probe.name === "write" ? { ...probe, ...change } : probe)),
  }));
}

/** Calls `react` once a role has been moved for the first time. */
function afterMoveOf(role: string, react: () => void): void {
  harness.play().changed = (what) => what === `${role}1 placement` && react();
}

const listMoves = ({ data }: Result): string[] =>
  DrillMove.array()
    .parse((data as { moves: unknown }).moves)
    .map(({ from, to, hard, ok }) => `${from} ${hard ? "cut, " : ""}to ${to}${ok ? "" : " failed"}`);

const listDisruptions = (): string[] => harness.play().changes.filter((change) => /placement|fenced|off$/.test(change));

const readStatus = async () => (await harness.type("/cluster status demo")).result;

it("says in the status that no pair of a new cluster has failed over", async () => {
  expect(await readStatus()).toMatchObject({
    text: expect.stringContaining("Last proven failover: lb, db, and nfs never."),
    data: { failoverProofs: { lb: null, db: null, nfs: null } },
  });
});

it("stops when a write is lost, says what to type, and counts only the pair before as proven", async () => {
  afterMoveOf("db", () => measure({}, { rows: { acknowledged: 20, lost: 2, duplicated: 0 } }));
  const { result } = await harness.type("/cluster drill demo");
  expect(result).toMatchObject({
    ok: false,
    verdict:
      "The drill stopped at the failover from db1 to db2. Of 20 acknowledged test writes, 2 were lost and 0 duplicated.",
    text: expect.stringContaining("db2 is the active database; it was db1.\nNot drilled: nfs."),
    next: [{ command: "/inspect replication demo" }],
    manualStep: "/failover db demo to db1",
  });
  expect(listMoves(result)).toEqual(["lb1 to lb2", "lb2 to lb1", "db1 to db2 failed"]);
  expect(result.table?.card?.rows.at(-1)).toEqual(["✗ db", "0 ms", "0", "2"]);
  expect(listDisruptions()).toHaveLength(3);
  expect((await readStatus()).text).toContain("Last proven failover: lb just now (drill); db and nfs never.");
});

it("counts a failover as a proof, unless it lost a write", async () => {
  measure({}, { rows: { acknowledged: 20, lost: 1, duplicated: 0 } });
  await harness.type("/failover nfs demo");
  harness.calm();
  await harness.type("/failover db demo to db1");
  expect((await readStatus()).data).toMatchObject({
    failoverProofs: { lb: { by: "drill" }, db: { by: "failover" }, nfs: null },
  });
});

it("moves each pair over and back to the node that was active, after one approval", async () => {
  measure({ longestGapMs: 1240, failed: 7 });
  const { result, asked } = await harness.type("/cluster drill demo");
  expect(asked).toHaveLength(1);
  expect(result).toMatchObject({
    ok: true,
    verdict: "Each pair of demo failed over and back. No write was lost, and the longest gap was 1.2 s.",
  });
  expect(listMoves(result).join()).toBe("lb1 to lb2,lb2 to lb1,db1 to db2,db2 to db1,nfs2 to nfs1,nfs1 to nfs2");
  expect(listDisruptions()).toHaveLength(6);
  // The last drill got no further than the load balancers.
  expect(result.table?.card?.rows.slice(2, 6)).toEqual([
    ["lb back", "1.2 s", "7", "0"],
    ["(last)", "(0 ms)", "(0)", "(0)"],
    ["db over", "1.2 s", "7", "0"],
    ["db back", "1.2 s", "7", "0"],
  ]);
  expect(await readStatus()).toMatchObject({ ok: true, text: expect.stringContaining("and nfs just now (drill).") });
});

it("cuts the power of each active node in a hard drill, brings it back, and compares with no other kind", async () => {
  const { result, asked } = await harness.type("/cluster drill hard");
  expect(JSON.stringify(asked)).toContain("Power off db1; db2 takes over");
  expect(result).toMatchObject({ ok: true, text: expect.stringMatching(/\nNo earlier hard drill to compare with\.$/) });
  expect(listDisruptions()).toEqual([
    "lb1 off",
    "lb1 placement vip",
    "db2 fenced peer db1",
    "db1 placement db_writer",
    "nfs1 fenced peer nfs2",
    "nfs1 placement drbd-clone",
  ]);
  expect(await readStatus()).toMatchObject({ ok: true, data: { failoverProofs: { db: { by: "hard drill" } } } });
});

it.each<[string, () => void, RegExp]>([
  [
    "a standby database does not replicate",
    () => tell<DatabaseState>("db2", "database state", (state) => ({ ...state, source: null })),
    /db2 cannot take over from db1\. .*replica/,
  ],
  [
    "a disk is not in sync",
    () => tell<DrbdState>("nfs1", "drbd state", (state) => ({ ...state, disk: "Inconsistent" })),
    /nfs1 cannot take over from nfs2\. Problem with the disks/,
  ],
  [
    "a standby does not answer",
    () => harness.play().silent.add("nfs1"),
    /nfs1 cannot take over from nfs2\. The state of nfs1 is unknown.*\/node reboot demo nfs1/,
  ],
  [
    "a standby cannot fence",
    () => tell("db2", "fence trial", () => "the token has expired"),
    /db2 cannot fence its peer: the token has expired/,
  ],
  [
    "Pacemaker would not use a standby",
    () => tell<Transition>("lb2", "transition", (transition) => ({ ...transition, after: {} })),
    /lb2 cannot take over from lb1\. .*no node would have the lb address/,
  ],
  ["admin1 could not measure", () => harness.play().silent.add("admin1"), /A drill needs a healthy cluster.*admin1/],
])("refuses before any change when %s", async (_, breakIt, cause) => {
  breakIt();
  const { result, asked } = await harness.type("/cluster drill demo");
  expect(result).toMatchObject({ ok: false, verdict: expect.stringMatching(cause) });
  expect(result.verdict).toContain("Nothing was changed.");
  expect([...asked, ...harness.play().changes]).toEqual([]);
});

it.each<[string, () => void, string]>([
  ["requests still fail", () => measure({ isOpen: true }), "Requests still failed after the failover: writes."],
  ["nothing was measured", () => tell("web1", "outage", () => null), "Not measured: writes, reads, and files."],
])("stops when %s after a failover", async (_, breakIt, cause) => {
  breakIt();
  const { result } = await harness.type("/cluster drill demo");
  expect(result).toMatchObject({ ok: false, verdict: expect.stringContaining(cause) });
  expect(listMoves(result)).toEqual(["lb1 to lb2 failed"]);
  harness.calm();
  expect((await harness.type(result.next?.[0]?.command ?? "")).result.verdict).toContain("lb1 is now the active");
});

it("cuts no power when its probes do not start", async () => {
  // A program that stays absent however often it is written.
  harness.play().held.set("admin1 file", {});
  harness.play().changed = () => void harness.play().held.set("admin1 file", {});
  const { result } = await harness.type("/cluster drill demo hard");
  expect(result.verdict).toContain(
    "The failover was not started, because it cannot be measured. admin1 cannot run probes",
  );
  expect(listDisruptions()).toEqual([]);
});

it("cuts no power when the standby has broken since the approval", async () => {
  afterMoveOf("lb", () => tell<DatabaseState>("db2", "database state", (state) => ({ ...state, source: null })));
  const { result } = await harness.type("/cluster drill demo hard");
  expect(result.verdict).toMatch(/^The drill stopped at the power cut of db1\. .*db2 cannot take over from db1\./);
  expect(result.text).toContain("The same nodes are active as before.");
  expect(listDisruptions()).toEqual(["lb1 off", "lb1 placement vip"]);
});

it("boots a node again whose standby does not take over", async () => {
  harness.play().changed = (what) =>
    what === "lb1 off" && tell<PairStatus>("lb2", "pacemaker status", (status) => ({ ...status, running: {} }));
  const { result, card } = await harness.type("/cluster drill demo hard");
  expect(result.verdict).toContain("lb2 did not take over within 5 minutes, so lb1 was booted again.");
  expect(card.checklist.map(({ sentence }) => sentence)).toContain("Booted lb1, which was offline.");
  expect(listDisruptions()).toEqual(["lb1 off"]);
});
