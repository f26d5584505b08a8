import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { notObserved, valueIfKnown, type Observed } from "#core/cluster/fact.ts";
import type { PairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import { isFine, summarizeFindings, type Finding } from "#cluster/observation/finding.ts";
import { clusterConsistency } from "#cluster/health/consistency/rows.ts";
import type { ClusterObservation } from "#cluster/observation/observation.ts";
import { mutation } from "#test/harness/fixtures/mutations.ts";
import { framed, toldBy } from "#test/harness/fixtures/recorded.ts";
import { all, edit, recordedIn, seen, split, unreachable, whole } from "#test/harness/fixtures/observations.ts";

const row = (of: ClusterObservation, what: string) => {
  const found = clusterConsistency(of).find((one) => one.what.startsWith(what));
  if (found === undefined) throw new Error(`there is no row ${what}`);
  return found;
};
const verdict = (of: ClusterObservation, what: string) => summarizeFindings(row(of, what).findings);
const findings = (of: ClusterObservation): Finding[] => clusterConsistency(of).flatMap((one) => [...one.findings]);

it("what was recorded of a healthy cluster is consistent", () => {
  expect(summarizeFindings(findings(seen(["healthy"])))).toBe("consistent");
});

describe("a healthy pair", () => {
  const healthy = seen(["healthy"]);
  it.each(["lb address", "db address", "active database", "lb pair", "db pair", "lb1", "db2", "admin1"])(
    "%s is consistent",
    (what) => expect(verdict(healthy, what)).toBe("consistent"),
  );
  it("tells what each source says", () => {
    expect(row(healthy, "lb address")).toMatchObject({
      what: "lb address 198.18.0.18",
      provider: "lb1, shared with lb2",
      pacemaker: "lb1",
      node: "lb1",
      wire: "lb1",
    });
    expect(row(healthy, "active database")).toMatchObject({ pacemaker: "db1", node: "db1" });
  });
});

describe("fencing", () => {
  const healthy = seen(["healthy"]);
  const [db1] = healthy.observations.filter(({ node }) => node.name === "db1");
  const told = (change: Partial<PairStatus>): ClusterObservation => {
    const pair = valueIfKnown(db1?.pair ?? notObserved("nothing"));
    if (pair === undefined) throw new Error("the pair of db1 was not recorded");
    return edit(healthy, "db1", { pair: { known: true, value: { ...pair, ...change } } });
  };
  it("tells who would switch off whom", () => {
    expect(row(healthy, "fencing").pacemaker).toBe(
      "lb off, db on (db1 by db2, db2 by db1), nfs on (nfs1 by nfs2, nfs2 by nfs1)",
    );
  });
  it("that is off where it should be on is degraded", () => {
    expect(verdict(told({ fencing: false }), "fencing")).toBe(
      "degraded: fencing of the db pair is disabled, which differs from the blueprint",
    );
  });
  it("without what does it is degraded, unless nobody is there to do it", () => {
    expect(verdict(told({ running: {} }), "fencing")).toBe(
      "degraded: db1 cannot be fenced: fence_db1 does not run; db2 cannot be fenced: fence_db2 does not run",
    );
    const alone = { online: { db1: true, db2: false }, running: { fence_db2: [{ node: "db1", role: "Started" }] } };
    expect(verdict(told(alone), "fencing")).toBe("consistent");
  });
  it("that failed is told in words", () => {
    const event = { target: "db2", action: "off", status: "failed", at: "2026-11-25 13:25:26Z" };
    expect(verdict(told({ fenced: [event] }), "fencing")).toBe(
      "degraded: db2 could not be switched off, 2026-11-25 13:25:26Z",
    );
  });
});

describe("what does not agree", () => {
  const healthy = seen(["healthy"]);
  it("two holders are a split", () => {
    expect(verdict(split(), "lb address")).toBe("split: lb1 and lb2 both have 198.18.0.18");
  });
  it("two who answer are a split, also when neither is known", () => {
    const strange = { "198.18.0.18": ["f2:3c:95:0d:b0:51", "00:00:00:00:00:09"], "10.10.0.20": [], "10.10.0.30": [] };
    const wire = edit(healthy, "lb2", { wire: { known: true, value: strange } });
    expect(verdict(wire, "lb address")).toContain("an unknown device (00:00:00:00:00:09) and lb1 both answer");
  });
  it("silence at the public address points to BGP, and on the VLAN to ARP", () => {
    const wire = { known: true, value: { "198.18.0.18": [], "10.10.0.20": [], "10.10.0.30": [] } } as const;
    const silent = { ...healthy, observations: healthy.observations.map((one) => ({ ...one, wire })) };
    expect(verdict(silent, "lb address")).toContain("BGP");
    expect(verdict(silent, "lb address")).not.toContain("ARP");
    expect(verdict(silent, "db address")).toContain("ARP");
  });
  it("an address Linode does not give to its holder is degraded", () => {
    const known = healthy.provider.known ? healthy.provider.value : undefined;
    const addresses = { lb1: { own: [], shared: [] }, lb2: { own: ["198.18.0.18"], shared: [] } };
    const moved: ClusterObservation = {
      ...healthy,
      provider: { known: true, value: { machines: known?.machines ?? {}, addresses } },
    };
    expect(verdict(moved, "lb address")).toContain("lb1 has 198.18.0.18, but Linode does not route it there");
  });
  it("a provider that cannot be asked is unknown, and so is all that hangs on it", () => {
    const silent: ClusterObservation = { ...healthy, provider: notObserved("it answered 503") };
    expect(verdict(silent, "lb address")).toBe("unknown: Linode does not answer (it answered 503)");
    expect(verdict(silent, "db address")).toBe("consistent");
  });
  it("a node that is unreachable is unknown", () => {
    const silent = unreachable(healthy, "db2");
    expect(verdict(silent, "db2")).toBe("unknown: db2 is unreachable");
    expect(verdict(silent, "active database")).toBe("unknown: db2 is unreachable");
    expect(row(silent, "active database").node).toBe("db1, db2 unknown");
  });
});

it("tells two writers and a replication that stopped", () => {
  const broken = seen(["broken-replication", "healthy"]);
  expect(verdict(broken, "active database")).toBe(
    "split: db1 and db2 both accept writes; db1 does not replicate; errant transactions: db2 wrote 2-2-1 to 2-2-2, although db1 is the active database; db1 lacks 2 of them",
  );
});

it("tells a node that was cut off by both its own word and the others'", () => {
  const isolated = seen(["isolated", "healthy"]);
  expect(verdict(isolated, "lb pair")).toMatch(
    /^degraded: lb1 has no quorum; lb2 sees 2 of 3 votes; lb1 does not see lb2 in its pair/,
  );
  expect(verdict(isolated, "lb address")).toMatch(/^split: lb1 and lb2 disagree where vip runs/);
});

it("tells that a node takes part and would not take over", () => {
  const observation = seen(["healthy"]).observations.find(({ node }) => node.name === "nfs1");
  const pair = observation?.pair;
  if (pair?.known !== true) throw new Error("nfs1 told nothing of its pair");
  const forgot = edit(seen(["healthy"]), "nfs1", {
    pair: { known: true, value: { ...pair.value, promotable: ["nfs1"] } },
  });
  expect(verdict(forgot, "nfs pair")).toBe("degraded: Pacemaker would not promote nfs2: it has no promotion score");
});

it("tells failed actions in words", () => {
  const overloaded = seen(["overloaded", "healthy"]);
  expect(verdict(overloaded, "failed actions")).toContain(
    "nfs_server did not stop on nfs1 (error: Failed to unmount a bind mount), 2026-11-25 13:38:51Z",
  );
});

it.each([["overloaded"], ["isolated"], ["broken-replication"]] as const)(
  "whatever comes back, %s is never consistent",
  { timeout: 120_000 },
  async (scene) => {
    const scenes = [scene, "healthy", "overloaded"] as const;
    await fc.assert(
      fc.property(fc.constantFrom(...recordedIn(scenes)), mutation, mutation, (one, a, b) => {
        const [observed] = toldBy([one.fact], b(framed([a(one.output)])));
        expect(isFine(findings(seen(scenes, { one, observed })))).toBe(false);
      }),
      { numRuns: 3500, seed: 7 },
    );
  },
);

it("whatever comes back, one replica that accepts writes is never consistent", { timeout: 120_000 }, async () => {
  const open = all.find(
    ({ scene, node, kind }) => `${scene} ${node.name} ${kind}` === "broken-replication db2 database",
  );
  if (open === undefined) throw new Error("it was not recorded");
  const others = recordedIn(["healthy"]).filter((one) => !(one.node.name === "db2" && one.kind === "database"));
  await fc.assert(
    fc.property(fc.constantFrom(open, ...others), mutation, (one, mutate) => {
      const [observed] = toldBy([one.fact], framed([mutate(one.output)]));
      const database = (one === open ? observed : whole.get(open)) as Observed<never>;
      expect(isFine(findings(edit(seen(["healthy"], { one, observed }), "db2", { database })))).toBe(false);
    }),
    { numRuns: 3000, seed: 13 },
  );
});
