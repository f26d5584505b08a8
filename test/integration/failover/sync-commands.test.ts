// @module-tag ci
import { type HttpAnswer } from "#cluster/machine/ops/facts/http.ts";
import { beforeEach, describe, expect, it } from "vitest";
import { OpsError } from "#core/util/errors.ts";
import type { DatabaseState } from "#cluster/database/ops/facts/database.ts";
import type { DrbdState } from "#cluster/storage/ops/facts/drbd.ts";
import type { SyncState } from "#cluster/pair/ops/facts/sync-state.ts";
import { aloneSince, createReport } from "#test/harness/fixtures/sync-state.ts";
import { buildSyncStage } from "./sync-harness.ts";

const harness = await buildSyncStage();

const since = "since 2026-12-28 11:06 UTC";
const reportAhead = (node: string) => createReport({ ahead: { [node]: aloneSince } });
const lateShutdown = createReport({ ahead: { db1: aloneSince }, order: { node: "db2", step: "shutdown" } });

/** The databases report one state so many times, and then another one. */
function tellInTurn(before: SyncState, times: number, after: SyncState): void {
  let reads = 0;
  harness.tellSync("db", () => {
    reads += 1;
    return reads > times ? after : before;
  });
}

it.each<[string, string, SyncState]>([
  ["/failover db demo", "db2 is fenced", lateShutdown],
  ["/failover db demo", "db2 is fenced", createReport({ fenced: "db2" })],
  ["/failover db demo", "nonet-sync-guard.service does not run", "stopped"],
  ["/node replace demo db1", `db2 may lack writes that db1 has acknowledged ${since}`, reportAhead("db1")],
  ["/node replace demo db2", "db2 may have the only good copy", reportAhead("db2")],
  [
    "/node reboot demo db2",
    "Writes would be blocked while db1 runs without its peer",
    createReport({}, { error: "timed out" }),
  ],
])("%s refuses: %s", async (command, reason, state) => {
  harness.tellSync("db", state);
  expect(await harness.readVerdict(command)).toContain(reason);
  expect(harness.play().changes).toEqual([]);
});

it("/cluster build does not recreate the only good copy before its loss is accepted", async () => {
  harness.tellSync("db", reportAhead("db1"));
  harness.loseNode("db1", "gone");
  expect(await harness.readVerdict("/cluster build demo")).toContain(`db2 may lack this node's writes ${since}`);
});

it("/node rejoin starts a Pacemaker that has ended", async () => {
  const play = harness.play();
  await harness.switchOff("db2");
  play.held.set("db2 systemd unit", { running: false });
  play.told.set("db2 pacemaker status", () => {
    throw new OpsError({ code: "unreadable_fact", message: "Reading pacemaker status failed (exit status 102)." });
  });
  play.changed = (what) => {
    if (what === "db2 systemd unit") play.told.clear();
  };
  expect(await harness.readVerdict("/node rejoin demo db2")).toContain("db2 is back in service");
  expect(play.changes).toContainEqual(expect.stringContaining("db2 systemd unit"));
});

it("/failover waits for a record that is about to clear", async () => {
  tellInTurn(reportAhead("db1"), 4, createReport());
  expect((await harness.type("/failover db demo", ["no"])).asked).toHaveLength(1);
});

it("/failover waits for a web server that the standby balancer leaves out for a moment", async () => {
  let reads = 0;
  harness.play().told.set("lb2 http get", (answers: readonly HttpAnswer[]) => {
    if (answers.length > 1) reads += 1;
    return reads > 3 ? answers : answers.map(() => answers[0]);
  });
  expect((await harness.type("/failover lb demo", ["no"])).asked).toHaveLength(1);
  expect(reads).toBe(4);
});

it("/node reboot says that nobody takes over from the only good copy", async () => {
  harness.tellSync("db", reportAhead("db1"));
  harness.loseNode("db1", "running");
  const { asked } = await harness.type("/node reboot demo db1", ["no"]);
  expect(asked[0]?.question?.text).toContain("It has the only good copy of the data, so its peer does not take over");
});

describe("/node rejoin", () => {
  it.each([
    ["a late shutdown", lateShutdown],
    ["the record to clear", reportAhead("db1")],
  ])("waits for %s", async (_name, state) => {
    tellInTurn(state, 20, createReport());
    expect(await harness.readVerdict("/node rejoin demo db2")).toContain("db2 is back in service");
  });

  it("changes nothing while the shutdown is outstanding", async () => {
    harness.tellSync("db", lateShutdown);
    const { asked, result } = await harness.type("/node rejoin demo db2");
    expect(asked[0]?.question?.text).toContain("Waits until admin1 has powered db2 off");
    expect(result.verdict).toContain("its fencing did not end within 10 minutes");
    expect(harness.play().changes).toEqual([]);
  });

  describe.each([
    ["db", ["yes", "no"]],
    ["nfs", ["yes", "demo", "no"]],
  ])("of a %s node with writes of its own", (role, answers) => {
    const node = `${role}2`;
    beforeEach(() => {
      const { told } = harness.play();
      told.set(`${node} database state`, (state: DatabaseState) => ({ ...state, written: "2-2-3" }));
      told.set(`${node} drbd state`, (state: DrbdState) => ({ ...state, connection: "StandAlone" }));
    });

    it.each<[string, SyncState]>([
      ["No site was told", reportAhead(`${role}1`)],
      [`Clients were told that these writes, made ${since}`, createReport({ lost: { node, since: aloneSince } })],
      ["may have been told", createReport({ lost: { node, since: null } })],
      ["may have been told", createReport({ ahead: { [`${role}1`]: null, [node]: null } })],
      ["may have been told", createReport({}, { error: "timed out" })],
      ["may have been told", "absent"],
    ])("says “%s” (%#)", async (words, state) => {
      harness.tellSync(role, state);
      const { asked } = await harness.type(`/node rejoin demo ${node}`, answers);
      expect(asked.at(-1)?.question?.text).toContain(words);
    });

    it("does not offer to discard the only good copy", async () => {
      harness.tellSync(role, reportAhead(node));
      expect(await harness.readVerdict(`/node rejoin demo ${node}`)).toContain("because it has the only good copy");
    });
  });
});

describe("/node confirm-dead", () => {
  const command = "/node confirm-dead demo db1";
  const setAwaited = (awaited: boolean) => harness.play().held.set("db2 node death", { node: "db1", awaited });
  beforeEach(() => {
    harness.loseNode("db1");
    setAwaited(false);
  });

  it.each([
    [`db2 lacks writes that db1 has acknowledged ${since}`, reportAhead("db1")],
    ["It is not known how far back they go", createReport({ ahead: { db1: null, db2: null } })],
    ["It is not known how far back they go", createReport({}, { complete: false })],
  ])("accepts the loss although Pacemaker does not wait: %s", async (words, state) => {
    harness.tellSync("db", state);
    const { asked } = await harness.type(command);
    expect(asked[0]?.question?.text).toContain(words);
    expect(asked[0]?.question?.approveWith).toBe("demo");
    expect(harness.play().changes).toEqual(["db2 accepted loss db1"]);
  });

  it("says when nothing is lost", async () => {
    setAwaited(true);
    const { asked } = await harness.type(command);
    expect(asked[0]?.question?.text).toContain("According to the sync record, db2 has every acknowledged write.");
  });

  it("only tells Pacemaker where no guard is installed", async () => {
    setAwaited(true);
    harness.tellSync("db", "absent");
    await harness.type(command);
    expect(harness.play().changes).toEqual(["db2 node death db1"]);
  });

  it("asks again when the loss changes during the approval", async () => {
    setAwaited(true);
    tellInTurn(createReport(), 1, reportAhead("db1"));
    const { asked } = await harness.type(command, ["demo", "no"]);
    expect(asked[1]?.question?.text).toContain(since);
  });

  it.each([
    ["an approved plan", true],
    ["a plan without changes", false],
  ])("accepts no loss that appears after %s", async (_name, isAwaited) => {
    setAwaited(isAwaited);
    tellInTurn(createReport(), 2, reportAhead("db1"));
    expect(await harness.readVerdict(command)).toContain("The sync record has changed since the plan");
    expect(harness.play().changes).toEqual([]);
  });
});
