import { expect, it } from "vitest";
import { nodesToSkip, backOff, timeoutsFor } from "../../../src/monitor/node-timeouts.ts";
import { aCluster } from "../../../harness/fixtures/cluster.ts";

it("a slow node is given the time it takes, and one that became slow is given more and more", () => {
  expect(timeoutsFor(2500, false).deadlineMs).toBe(7500);
  let pace = 800;
  for (let looks = 0; looks < 5; looks += 1) pace = backOff(pace);
  expect(timeoutsFor(pace, false).deadlineMs).toBe(10_000);
  expect(timeoutsFor(undefined, false).deadlineMs).toBe(10_000);
});

it("facts end before the round trip does", () => {
  for (const pace of [0, 1000, 2500, 9000]) {
    for (const isHeavy of [false, true]) {
      const { factSeconds, deadlineMs } = timeoutsFor(pace, isHeavy);
      expect(factSeconds * 1000).toBeLessThan(deadlineMs);
    }
  }
});

it("leaves a pair in peace whose looks take long, but never one of which a node is silent", () => {
  const cluster = aCluster();
  const asked = Object.fromEntries(cluster.nodes.map(({ name }) => [name, 1000]));
  const pace = { db1: 400, nfs1: 3000, nfs2: 500 };
  const at = (now: number, silent: string[] = [], isUnsure = false) => [
    ...nodesToSkip(cluster, { pace, asked, silent, isUnsure }, now),
  ];
  expect(at(6000)).toEqual(["nfs1", "nfs2"]);
  expect(at(6000, ["nfs2"])).toEqual([]);
  expect(at(13_000)).toEqual([]);
  const slow = { pace: { web1: 60_000 }, asked, silent: [], isUnsure: false };
  expect([...nodesToSkip(cluster, slow, 30_000)]).toEqual(["web1", "web2"]);
  expect([...nodesToSkip(cluster, slow, 31_000)]).toEqual([]);
  // Who is silent is not known to be gone yet: only its pair can tell.
  expect(at(60_000, ["lb1"], true)).toEqual(cluster.nodes.flatMap(({ name, role }) => (role === "lb" ? [] : [name])));
});
