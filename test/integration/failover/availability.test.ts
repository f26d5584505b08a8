// @module-tag ci
import { describe, expect, it } from "vitest";
import { aloneSince, createReport } from "#test/harness/fixtures/sync-state.ts";
import type { DatabaseState } from "#cluster/database/ops/facts/database.ts";
import type { PairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import { buildSyncStage } from "./sync-harness.ts";

const harness = await buildSyncStage();
const tell = (what: string, answer: (usual: never) => unknown) => harness.play().told.set(what, answer);
const readQuestion = async (command: string) => (await harness.type(command, ["no"])).asked[0]?.question?.text;

describe("/node replace of admin1", () => {
  const command = "/node replace demo admin1";
  const loseDb2 = (quorate: boolean) => {
    harness.loseNode("db2");
    tell("db1 pacemaker status", (status: PairStatus) => ({ ...status, quorate, online: { db1: true, db2: false } }));
  };

  it("is planned although every pair lacks its vote", async () => {
    harness.loseNode("admin1");
    for (const node of ["lb1", "lb2", "db1", "db2", "nfs1", "nfs2"])
      tell(`${node} quorum state`, () => ({ quorate: true, votes: 2, expected: 3 }));
    expect(await readQuestion(command)).toContain("All pairs have both nodes");
  });

  it("is planned when a pair waits for it", async () => {
    harness.loseNode("admin1");
    loseDb2(false);
    expect(await readQuestion(command)).toContain("db cannot get quorum without it");
  });

  it("is the only replacement that need not wait for a host that is down", async () => {
    harness.loseNode("admin1", "stopped");
    expect(await readQuestion(command)).toContain("so that /cluster build creates a new one");
    harness.loseNode("db2", "stopped");
    expect(await harness.readVerdict("/node replace demo db2")).toContain("Linode is repairing its host");
  });

  it("is refused while a database serves by its vote, even if Nonet cannot reach it", async () => {
    harness.loseNode("admin1");
    loseDb2(true);
    expect(await harness.readVerdict(command)).toContain("the db pair could lose its quorum");
  });
});

describe("/node confirm-dead of the only good copy, which answers over SSH", () => {
  const command = "/node confirm-dead demo db1";
  function breakMariadb(state: string): void {
    const failure = { resource: "mariadb", task: "start", node: "db1", result: "error", reason: "", at: "" };
    harness.tellSync("db", createReport({ ahead: { db1: aloneSince } }));
    tell("db1 unit states", (units: object) => ({ ...units, mariadb: state }));
    tell("db1 pacemaker status", (status: PairStatus) => ({ ...status, failures: [failure] }));
  }

  it("gives up a MariaDB that does not start, with the approvals for losing data", async () => {
    breakMariadb("failed");
    const { asked } = await harness.type(command);
    expect(asked[0]?.question).toMatchObject({
      approveWith: "demo",
      text: expect.stringContaining("powered off and on"),
    });
    expect(harness.play().changes).toEqual(["db2 accepted loss db1"]);
  });

  it("gives up one of two that a new admin1 cannot tell apart, but not while one serves", async () => {
    const failures = [{ resource: "db_writer", task: "start", node: "db1", result: "error", reason: "", at: "" }];
    harness.tellSync("db", createReport({ ahead: { db1: null, db2: null } }));
    tell("db1 pacemaker status", (status: PairStatus) => ({ ...status, failures }));
    expect(await harness.readVerdict(command)).toContain("it answers over SSH");
    tell("db1 pacemaker status", (status: PairStatus) => ({ ...status, failures, running: { db_writer: [] } }));
    expect(await readQuestion(command)).toContain("the new admin1 does not know which were acknowledged");
  });

  it("does not give up one that is still recovering", async () => {
    breakMariadb("activating");
    expect(await harness.readVerdict(command)).toContain("it answers over SSH");
  });
});

it.each([
  ["No", true],
  ["Yes", false],
])("status says how much a standby has left to apply, unless it still receives: %s", async (receives, isSaid) => {
  harness.loseNode("db1");
  tell("db2 database state", (state: DatabaseState) => ({
    ...state,
    applied: "1-1-100",
    source: { ...state.source, receives, received: "1-1-142" },
  }));
  const verdict = await harness.readVerdict("/cluster status demo");
  expect(verdict.includes("no database accepts writes: db2 has 42 transactions left to apply")).toBe(isSaid);
});

it("/failover nfs names another mount of the disk, and changes nothing", async () => {
  tell("nfs1 disk holders", () => [{ path: "/mnt/b", pid: null }]);
  expect(await harness.readVerdict("/failover nfs demo")).toContain("The disk of nfs1 is also mounted at /mnt/b.");
  expect(harness.play().changes).toEqual([]);
});

it("/inspect replication names tables that are not protected", async () => {
  tell("db1 unprotected tables", () => ["site.sessions"]);
  const { result } = await harness.type("/inspect replication demo");
  expect(result.text).toMatch(/not protected against lost writes.*site\.sessions/);
});

it("/cluster upgrade names a source that failed", async () => {
  tell("web1 dead sources", () => ["https://vendor.example.org/apt"]);
  const { result } = await harness.type("/cluster upgrade demo");
  expect(result).toMatchObject({
    ok: true,
    verdict: expect.stringContaining("https://vendor.example.org/apt on web1"),
  });
});

it("a drill that refuses raises no critical notice", async () => {
  harness.loseNode("db2");
  expect((await harness.type("/cluster drill demo")).result.ok).toBe(false);
  expect(await harness.listSeverities("drill")).toEqual(["warning"]);
});

it("/failover db without web servers says that the role has moved, and what was not checked", async () => {
  for (const web of ["web1", "web2"]) harness.loseNode(web);
  expect(await harness.readVerdict("/failover db demo")).toMatch(
    /^db2 is now the active database, but .* could not be checked/,
  );
});

// Last, because the cluster stays without admin1.
it("/node replace leaves an admin1 behind whose host is down, and offers the build that creates another one", async () => {
  harness.loseNode("admin1", "stopped");
  const { result } = await harness.type("/node replace demo admin1");
  expect(result).toMatchObject({ ok: true, next: [{ command: "/cluster build demo" }] });
  expect(result.manualStep).toMatch(/^delete nonet-left-\d+ in Linode's Cloud Manager/);
  harness.play().statuses.clear();
  harness.play().silent.clear();
  expect(await readQuestion("/cluster build demo")).toContain("Creates 1 machine");
});
