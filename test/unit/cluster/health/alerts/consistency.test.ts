import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { matchesKeyPrefix } from "#core/monitoring/monitoring.ts";
import { listObservedProblems } from "#cluster/health/consistency/problems.ts";
import { clusterConsistency } from "#cluster/health/consistency/rows.ts";
import type { QuorumState } from "#cluster/pair/ops/facts/quorum.ts";
import { watchedNodes, type WatchedNodes } from "#test/harness/bot/monitored-nodes.ts";

import { cluster, faults, found, judge, keysOf, seenAt, without } from "./evaluate.ts";

it("a healthy cluster has no concern, and nothing of it is unknown", async () => {
  expect(await judge(watchedNodes(cluster))).toEqual({ alerts: [], unknown: [] });
});

describe("a node that does not answer", () => {
  const dead = (name: string) => (nodes: WatchedNodes) => void nodes.dead.add(name);
  it("is isolated when its pair does not see it either, which takes one look and is the only concern", async () => {
    const alerts = await found((nodes) => {
      dead("lb1")(nodes);
      without(nodes, "lb2", "lb1");
      nodes.tell<QuorumState>("lb2", "quorum state", (quorum) => ({ ...quorum, votes: 2 }));
    });
    expect(alerts).toMatchObject([
      {
        key: "node lb1 gone",
        severity: "critical",
        title: "lb1 is isolated: neither Nonet nor lb2 can reach it",
        confirmations: 1,
        facts: expect.arrayContaining([
          ["Linode", "running"],
          ["lb2", "does not see it"],
        ]),
      },
    ]);
  });
  it("is off when the provider says so", async () => {
    const alerts = await found((nodes) => {
      dead("db2")(nodes);
      nodes.machines.set("db2", "offline");
    });
    expect(alerts).toMatchObject([{ key: "node db2 gone", title: "db2 is offline at Linode", confirmations: 1 }]);
  });
  it("is reported by /cluster status under the key of its alert, so that the fault is listed once", async () => {
    const nodes = watchedNodes(cluster);
    dead("db2")(nodes);
    nodes.machines.set("db2", "offline");
    const observation = await seenAt(nodes);
    const [first] = listObservedProblems(observation, clusterConsistency(observation));
    expect(first).toMatchObject({ text: "db2 is offline at Linode", alertKey: "node db2 gone", condition: "down" });
  });
  it("may only be slow while its pair sees it", async () => {
    expect(await found(dead("nfs1"))).toMatchObject([{ key: "node nfs1 gone", severity: "warning", confirmations: 4 }]);
  });
  it("without a pair takes two looks", async () => {
    expect(await found(dead("web1"))).toMatchObject([{ key: "node web1 gone", severity: "warning", confirmations: 2 }]);
  });
  it("is one of nine when nobody answers, and that is one concern", async () => {
    const nodes = watchedNodes(cluster);
    for (const { name } of cluster.nodes) nodes.dead.add(name);
    const { alerts, unknown } = await judge(nodes);
    expect(alerts).toMatchObject([{ key: "reach", title: "no node of demo answers", confirmations: 2 }]);
    expect(alerts[0]?.text).toMatch(
      /9 of 9 machines are running, so Nonet's own address has probably changed: .* operators/,
    );
    expect(alerts[0]?.facts).toContainEqual(["operators", cluster.blueprint.operators.join(", ")]);
    expect(unknown.some((words) => matchesKeyPrefix(words, "node lb1 gone"))).toBe(true);
  });
});

/** What can break, and the key of what it is. */
describe("what breaks", () => {
  it.each(Object.entries(faults))("%s is found", async (key, fault) => {
    const alerts = await found(fault);
    const alert = alerts.find((one) => one.key === key);
    expect(alert).toBeDefined();
    expect(alert?.title).not.toMatch(/\.$/);
    expect(alert?.next?.command).toMatch(/ demo( \w+)?$/);
  });
  it("two writers are told whatever a run does", async () => {
    expect(await found((nodes) => faults["database two"]?.(nodes))).toContainEqual(
      expect.objectContaining({ key: "database two", severity: "critical", always: true }),
    );
  });
});

const facts = ["database state", "drbd state", "pacemaker status", "quorum state", "interfaces", "unit states", "wire"];
const blindness = fc.record({
  dead: fc.subarray(cluster.nodes.map(({ name }) => name)),
  hidden: fc.array(fc.tuple(fc.constantFrom(...cluster.nodes.map(({ name }) => name)), fc.constantFrom(...facts))),
});

describe("whatever cannot be read", () => {
  it("nothing that is well is taken for broken, but that nodes do not answer", async () => {
    await fc.assert(
      fc.property(blindness, async ({ dead, hidden }) => {
        const keys = await keysOf((nodes) => {
          for (const name of dead) nodes.dead.add(name);
          for (const [name, fact] of hidden) nodes.hide(name, fact);
        });
        expect(keys.filter((key) => key !== "reach" && !dead.some((name) => key === `node ${name} gone`))).toEqual([]);
      }),
      { numRuns: 60 },
    );
  });
  it.each(Object.entries(faults))("%s is never taken for healed", async (key, fault) => {
    await fc.assert(
      fc.property(blindness, async ({ dead, hidden }) => {
        const nodes = watchedNodes(cluster);
        fault(nodes);
        for (const name of dead) nodes.dead.add(name);
        for (const [name, fact] of hidden) nodes.hide(name, fact);
        const { alerts, unknown } = await judge(nodes);
        expect(alerts.some((one) => one.key === key) || unknown.some((words) => matchesKeyPrefix(words, key))).toBe(
          true,
        );
      }),
      { numRuns: 60 },
    );
  });
});

it.each([
  ["database replication db2", ["- applies: no", "+ applies: yes"]],
  ["database lag db2", ["- lag: 300 s", "+ lag: 0 s"]],
  ["database two", ["- writable: yes", "+ writable: no"]],
])("%s carries the lines that differ", async (key, lines) => {
  const alerts = await found((nodes) => faults[key]?.(nodes));
  expect(alerts.find((alert) => alert.key === key)?.diff).toEqual(["  # db2: - now, + expected", ...lines]);
});
