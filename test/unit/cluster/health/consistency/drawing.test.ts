import { expect, it } from "vitest";
import { notObserved } from "#core/cluster/fact.ts";
import { nodeTable } from "#cluster/health/consistency/node-table.ts";
import { drawObservation as draw } from "#test/harness/chat/sample-pictures.ts";
import type { NodeObservation, ClusterObservation } from "#cluster/observation/observation.ts";
import { edit, off, seen, split, unreachable } from "#test/harness/fixtures/observations.ts";
import type { HostState } from "#cluster/machine/ops/facts/host.ts";

const healthy = seen(["healthy"]);
const conditions = (of: ClusterObservation) =>
  Object.fromEntries(draw(of).nodes.map(({ name, condition }) => [name, condition]));

it("draws a healthy cluster as fine, with who has what", () => {
  const drawing = draw(healthy);
  expect(new Set([drawing.condition, ...Object.values(conditions(healthy))])).toEqual(new Set(["fine"]));
  expect(drawing.duties.map(({ what, holders, condition }) => [what, holders.join(), condition])).toEqual([
    ["address 198.18.0.18", "lb1", "fine"],
    ["address 10.10.0.20", "db1", "fine"],
    ["address 10.10.0.30", "nfs1", "fine"],
    ["active database", "db1", "fine"],
    ["DRBD primary", "nfs1", "fine"],
  ]);
  expect(drawing.nodes.find(({ name }) => name === "admin1")?.place).toBe("us-east");
});

it("has each pair in a row, the active node first, with load and lag", () => {
  const host = { known: true, value: { load: 0.42 } as HostState } as const;
  const lines = (of: ClusterObservation) =>
    nodeTable(
      draw(of),
      of.observations.map((one) => (one.failure === null ? { ...one, host } : one)),
    ).rows.map((row) => row.join(" "));
  expect(lines(healthy)).toEqual([
    "✓ lb1 0.4 ✓ lb2 0.4 –",
    "✓ web1 0.4 – – –",
    "✓ web2 0.4 – – –",
    "✓ db1 0.4 ✓ db2 0.4 0 s",
    "✓ nfs1 0.4 ✓ nfs2 0.4 –",
    "✓ admin1 0.4 – – –",
  ]);
  expect(lines(off(healthy, "db2"))).toContainEqual(expect.stringMatching(/ db1 0.4 ✗ db2 \? \?$/));
  expect(lines(unreachable(healthy, "web1"))).toContain("? web1 ? – – –");
});

it("takes the flows from the matrix", () => {
  const { flows } = draw(healthy);
  expect(flows).toContainEqual({ from: "internet", to: "lb", ports: "80, 443", network: "public" });
  expect(flows).toContainEqual({ from: "web", to: "db", ports: "3306", network: "vlan" });
  expect(flows).toContainEqual({ from: "nfs", to: "nfs", ports: "7788", network: "vlan" });
  expect(flows).toContainEqual({ from: "admin", to: "web", ports: "ping", network: "public" });
});

it("draws both of a split, and the rest as it is", () => {
  expect(draw(split())).toMatchObject({
    condition: "split",
    duties: [{ holders: ["lb1", "lb2"], condition: "split" }, {}, {}, {}, {}],
  });
  expect(conditions(split())).toMatchObject({ lb1: "split", lb2: "split", web1: "fine", admin1: "fine" });
});

it("draws as down only what is known to be off", () => {
  expect(conditions(off(healthy, "db2"))).toMatchObject({ db1: "fine", db2: "down" });
  expect(conditions(unreachable(healthy, "db2"))).toMatchObject({ db1: "fine", db2: "unknown" });
});

it("never draws as fine what is not known", () => {
  const facts = ["interfaces", "units", "quorum", "pair", "database", "drbd"] as const;
  for (const { node, ...look } of healthy.observations) {
    for (const fact of facts.filter((name) => look[name] !== undefined)) {
      const change: Partial<NodeObservation> = { [fact]: notObserved("it hung") };
      expect([node.name, fact, conditions(edit(healthy, node.name, change))[node.name]]).not.toContain("fine");
    }
  }
  const silent: ClusterObservation = { ...healthy, provider: notObserved("it answered 503") };
  expect(new Set(Object.values(conditions(silent)))).toEqual(new Set(["unknown"]));
});

it("draws two primary disks as a split", () => {
  const [first] = healthy.observations.filter(({ node }) => node.role === "nfs");
  const both = {
    ...healthy,
    observations: healthy.observations.map((one) => (one.node.role === "nfs" ? { ...one, drbd: first?.drbd } : one)),
  };
  expect(draw(both as ClusterObservation).duties.at(-1)).toMatchObject({ what: "DRBD primary", condition: "split" });
});
