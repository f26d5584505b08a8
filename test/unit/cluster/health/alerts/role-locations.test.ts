import { describe, expect, it } from "vitest";
import type { ChangingRun } from "#core/monitoring/monitoring.ts";
import type { DatabaseState } from "#cluster/database/ops/facts/database.ts";
import type { PairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import { checkRoleMoves, settledMs, type RoleLocations } from "#cluster/health/alerts/role-locations.ts";
import { checkConsistency } from "#cluster/health/alerts/consistency.ts";
import { watchedNodes, type WatchedNodes } from "#test/harness/bot/monitored-nodes.ts";

import { cluster, faults, homes, now, seenAt } from "./evaluate.ts";
import { toPlain } from "#core/util/text.ts";

describe("after a failover that nobody planned", () => {
  const at = Date.parse("2026-11-25T03:01:00Z");
  const before: RoleLocations = { ...homes, db: { node: "db1", seen: at - 41_000, moved: null } };
  function failover() {
    const nodes = watchedNodes(cluster);
    nodes.dead.add("db1");
    nodes.machines.set("db1", "offline");
    nodes.tell<DatabaseState>("db2", "database state", (state) => ({ ...state, readOnly: false }));
    const fenced = [{ target: "db1", action: "off", status: "success", by: "db2", at: "2026-11-25 03:00:50Z" }];
    nodes.tell<PairStatus>("db2", "pacemaker status", (pair) => ({
      ...pair,
      online: { db1: false, db2: true },
      fenced,
    }));
    return nodes;
  }

  it("is told who did what, why, for how long nobody did it, and how the node comes back", async () => {
    const { result } = checkRoleMoves(await seenAt(failover()), before, { now: at, changes: [] });
    expect(result.alerts).toMatchObject([
      {
        key: "moved db",
        title: "the active database changed from db1 to db2",
        text: "Pacemaker lost contact with db1, fenced it, and made db2 active. db1 is still powered off.",
        next: { command: "/node rejoin demo db1", label: "Rejoin db1" },
      },
    ]);
    expect(Object.fromEntries(toPlain(result.alerts[0]?.facts ?? []))).toMatchObject({
      now: "db2, since 03:01 UTC",
      interruption: "at most 41 s",
      fencing: "db1 was switched off by db2, 2026-11-25 03:00:50Z",
      Linode: "db1 is offline",
    });
  });

  it.each([
    [{ by: "alice", reason: "new disk", since: at - 9000, until: null }, []],
    [undefined, ["moved db"]],
  ])("blames a drain only if it succeeded, however soon its node is off", async (drain, keys) => {
    const seen = await seenAt(failover());
    const nodes = cluster.nodes.map((node) => (node.name === "db1" ? { ...node, drain } : node));
    const changes = [{ command: "/node drain demo db1", beganAt: at - 20_000, endedAt: at - 8000 }];
    const { result } = checkRoleMoves({ ...seen, cluster: { ...cluster, nodes } }, before, { now: at, changes });
    expect(result.alerts.map(({ key }) => key)).toEqual(keys);
  });

  it("is offered to bring the machine back that is off", async () => {
    const gone = checkConsistency(await seenAt(failover())).alerts.find(({ key }) => key === "node db1 gone");
    expect(gone?.next?.command).toBe("/node rejoin demo db1");
  });

  it("has replication that nobody started since compared first, and not blindly built", async () => {
    const nodes = watchedNodes(cluster);
    nodes.tell<DatabaseState>("db1", "database state", (state) => ({ ...state, readOnly: true }));
    nodes.tell<DatabaseState>("db2", "database state", (state) => ({
      ...state,
      readOnly: false,
      source: state.source && { ...state.source, receives: "No", applies: "No", lag: null },
    }));
    const found = checkConsistency(await seenAt(nodes)).alerts.find(({ key }) =>
      key.startsWith("database replication"),
    );
    expect(found?.next?.command).toBe("/repair standby demo");
  });
});

describe("what moved", () => {
  const run = (command: string, endedAt: number | null, beganAt = now - 60_000) => ({ command, beganAt, endedAt });
  const move = async (from: RoleLocations, changes: readonly ChangingRun[], at = now) => {
    const nodes = watchedNodes(cluster);
    faults["moved db"]?.(nodes);
    return checkRoleMoves(await seenAt(nodes), from, { now: at, changes });
  };
  it("belongs where a run moved it, which is news", async () => {
    const { result, planned, homes: after } = await move(homes, [run("/failover db demo", null)]);
    expect(result.alerts).toEqual([]);
    expect(planned).toEqual([{ role: "db", from: "db1", to: "db2", by: ["/failover db demo"] }]);
    expect(after.db).toEqual({ node: "db2", seen: now, moved: null });
  });
  it("belongs there also when the run has ended since, but not when it was seen in its place after the run", async () => {
    const from: RoleLocations = { ...homes, db: { node: "db1", seen: now - 30_000, moved: null } };
    const early = run("/cluster build demo", now - 40_000);
    const late = run("/failover db demo", now - 10_000);
    const after = await move(from, [run("/cluster upgrade demo", null), late, early]);
    expect(after).toMatchObject({
      result: { alerts: [] },
      planned: [{ by: ["/cluster upgrade demo", "/failover db demo"] }],
    });
    expect(await move(from, [early])).toMatchObject({ result: { alerts: [{ key: "moved db" }] }, planned: [] });
  });
  it("belongs where it is at the first look, and a day after it went there", async () => {
    expect((await move({}, [])).result.alerts).toEqual([]);
    const { homes: first, result } = await move(homes, []);
    expect(result.alerts).toMatchObject([{ key: "moved db" }]);
    const later = await move(first, [], now + settledMs);
    expect(later).toMatchObject({ result: { alerts: [] }, homes: { db: { node: "db2", moved: null } } });
  });

  const others = ["/failover nfs demo", "/site deploy demo shop", "/site remove demo shop", "/node reboot demo web1"];
  it.each([...others, "/install certificate demo", "/repair firewall demo"])(
    "is not put down to %s",
    async (command) => {
      const { result, planned } = await move(homes, [run(command, null)]);
      expect(planned).toEqual([]);
      // Nobody waits for the end of that run to hear of it.
      expect(result.alerts).toMatchObject([{ key: "moved db", always: true }]);
    },
  );

  it("is put down to no run that began later, which makes the new place the normal one if it is about this role", async () => {
    const { homes: after } = await move(homes, []);
    const later = (command: string) => move(after, [run(command, null, now + 5000)], now + 10_000);
    expect(await later("/site deploy demo shop")).toMatchObject({
      planned: [],
      result: { alerts: [{ key: "moved db" }] },
    });
    const rejoined = await later("/node rejoin demo db1");
    expect(rejoined).toMatchObject({
      planned: [],
      result: { alerts: [] },
      homes: { db: { node: "db2", moved: null } },
    });
  });

  const fence = (at: string) => (nodes: WatchedNodes) =>
    nodes.tell<PairStatus>("db2", "pacemaker status", (pair) => ({
      ...pair,
      fenced: [{ target: "db1", action: "reboot", status: "success", by: "db2", at }],
    }));
  const switchOff = (nodes: WatchedNodes) => void nodes.machines.set("db1", "offline");
  it.each([
    ["a failover whose old node was fenced", "/failover db demo", fence("2025-12-31 23:59:50Z"), false],
    ["a failover whose old node was fenced months ago", "/failover db demo", fence("2025-09-01 23:59:50Z"), true],
    ["a failover whose old node is off", "/failover db demo", switchOff, false],
    ["a build during which the node went off", "/cluster build demo", switchOff, false],
    ["a restart of the other node", "/node reboot demo db2", switchOff, false],
    ["a restart by power", "/node reboot demo db1", fence("2025-12-31 23:59:50Z"), true],
    ["another Linode plan", "/cluster scale demo", switchOff, true],
    ["a node that a person called dead", "/node confirm-dead demo db1", switchOff, true],
    ["a hard drill", "/cluster drill demo hard", fence("2025-12-31 23:59:50Z"), true],
    ["a drill whose old node was fenced", "/cluster drill demo", fence("2025-12-31 23:59:50Z"), false],
  ] as const)("after %s", async (_, command, fail, isPlanned) => {
    const nodes = watchedNodes(cluster);
    faults["moved db"]?.(nodes);
    fail(nodes);
    const { planned } = checkRoleMoves(await seenAt(nodes), homes, { now, changes: [run(command, null)] });
    expect(planned.map(({ by }) => by)).toEqual(isPlanned ? [[command]] : []);
  });
});
