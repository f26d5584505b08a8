import { expect, test } from "vitest";
import { aCluster, theNode } from "#test/harness/fixtures/cluster.ts";
import { drainBan } from "#cluster/pair/ops/drain.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import { activeNodeOf, setState, type SimulatedCluster } from "#sim/cluster-state.ts";
import { shareDrain, stopReplication, takeOverFrom } from "#sim/faults.ts";

test.for([
  ["runs", "db2"],
  ["has stopped", "db1"],
])("when db1 is lost and the replication of db2 %s, the role belongs to %s", ([replication, holder]) => {
  const cluster = aCluster();
  const simulated: SimulatedCluster = { cluster, states: new Map(cluster.nodes.map(({ name }) => [name, new Map()])) };
  setState(simulated, "db1", "pacemaker configuration", "db", {});
  if (replication === "has stopped") stopReplication(simulated, "db2", { code: 1205, text: "Lock wait timeout" });
  takeOverFrom(simulated, "db1");
  expect(activeNodeOf(simulated, "db")).toBe(holder);
});

test.for([
  ["has no end", null, "db1"],
  ["has ended", 1000, "db2"],
] as const)("when db1 is lost and the drain of db2 %s, the role belongs to the right node", ([, until, holder]) => {
  const cluster = aCluster();
  const simulated: SimulatedCluster = { cluster, states: new Map(cluster.nodes.map(({ name }) => [name, new Map()])) };
  setState(simulated, "db1", "pacemaker configuration", "db", {});
  // A drain is set through the peer of its node.
  const ban = desiredItem(drainBan, { resource: "db_writer", promoted: false, node: "db2", until });
  shareDrain(simulated, theNode(cluster, "db1"), ban);
  takeOverFrom(simulated, "db1");
  expect(activeNodeOf(simulated, "db")).toBe(holder);
});
