import { describe, expect, it } from "vitest";
import {
  withOutageMeasurement,
  withOutageMeasurementPerNode,
  readOutageProbes,
  startOutageProbes,
} from "#playbooks/steps/measure-outage.ts";
import { OpsError } from "#core/util/errors.ts";
import { plainText } from "#core/util/text.ts";
import { withFencingToken } from "#core/run/fencing-token.ts";
import { runInParallel, type Run } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import { timelineOf } from "#core/cards/run-card.ts";
import type { RunView } from "#core/run/run-events.ts";
import { simulatedTarget } from "#sim/target.ts";
import { aCluster } from "#test/harness/fixtures/cluster.ts";

const cluster = aCluster();
const down = (node: string) => new OpsError({ code: "unreachable", node, message: "it does not answer" });

/** A run on simulated nodes, and the sentences of its steps. */
function aRun() {
  const states = new Map(cluster.nodes.map(({ name }) => [name, new Map<string, object>()]));
  const dead = new Set<string>();
  const sentences: string[] = [];
  const fencingToken = { run: "run-1", epoch: 1, storeId: "store-1", actor: "alice" };
  const reach = withFencingToken((_cluster, node) => {
    const known = cluster.nodes.find(({ name }) => name === node.name);
    const held = states.get(node.name);
    if (known === undefined || held === undefined || dead.has(node.name)) throw down(node.name);
    return simulatedTarget(known, held, () => Promise.resolve({ cluster, states }), 0);
  }, fencingToken);
  const services = { connect: reach, clock: { now: () => Date.now() } } as unknown as Services;
  const { signal } = new AbortController();
  const run: Run = {
    id: "0f3a9c21-5b1e-4e0e-8d3a-111111111111",
    actor: "alice",
    services,
    async step(_name, work) {
      const { sentence, value } = await work({ services, signal, shutdownSignal: signal, report: () => undefined });
      sentences.push(plainText(sentence));
      return value as never;
    },
    ask: () => Promise.reject(new Error("nobody is asked")),
    parallel: runInParallel,
  };
  return { run, states, dead, sentences };
}

const units = (states: Map<string, Map<string, object>>, about = "") =>
  [...states].flatMap(([node, held]) => (held.has(`outage meter/0f3a9c21${about}`) ? [node] : []));
const nodeNamed = (name: string) => {
  const node = cluster.nodes.find((one) => one.name === name);
  if (node === undefined) throw new Error(`there is no ${name}`);
  return node;
};

describe("a measurement", () => {
  it("is made by admin and one web server, once however often it is begun, and told in one line", async () => {
    const { run, states, sentences } = aRun();
    await startOutageProbes(run, cluster);
    await startOutageProbes(run, cluster);
    expect(units(states)).toEqual(["web1", "admin1"]);
    const outage = await readOutageProbes(run, cluster);
    const line =
      "Longest outage: page 0 ms, writes 0 ms, reads 0 ms, files 0 ms; failed requests: 0 of 80. Acknowledged writes: 20, 0 lost, 0 duplicated.";
    expect(sentences).toEqual([
      "admin1 probes the page every 50 ms. web1 probes writes, reads and files every 50 ms.",
      "admin1 probes the page every 50 ms. web1 probes writes, reads and files every 50 ms.",
      line,
    ]);
    expect(outage.doubts).toEqual([]);
  });

  it("goes on from the next web server where the first is dead", async () => {
    const { run, states, dead, sentences } = aRun();
    dead.add("web1");
    await startOutageProbes(run, cluster);
    expect(units(states)).toEqual(["web2", "admin1"]);
    expect(sentences[0]).toContain("web1 cannot run probes: it does not answer web2 probes writes");
    const outage = await readOutageProbes(run, cluster);
    expect(outage.probes.map(({ name }) => name)).toEqual(["page", "write", "read", "file"]);
  });

  it("says what is not known when the web server dies meanwhile", async () => {
    const { run, dead, sentences } = aRun();
    await startOutageProbes(run, cluster);
    dead.add("web1");
    await readOutageProbes(run, cluster);
    expect(sentences[1]).toBe(
      "Longest outage: page 0 ms, writes unknown, reads unknown, files unknown; failed requests: 0 of 20. Not measured: writes, reads, and files. web1: it does not answer",
    );
  });

  it("is the last line of a result, part of its data and of its picture", async () => {
    const { run } = aRun();
    const moved = { ok: true, verdict: "Moved.", text: "As it should be.", data: { to: "db2" } } as const;
    const work = () => Promise.resolve(moved);
    const result = await withOutageMeasurement(run, cluster, work);
    expect(result.text?.split("\n").map((line) => line.slice(0, 15))).toEqual(["As it should be", "Longest outage:"]);
    expect(result.data).toMatchObject({ to: "db2", outage: { write: { gap_ms: 0, failed: 0, over: true }, lost: 0 } });
    const view = { result, steps: [], queuedAt: "2026-11-25T12:00:00Z", finishedAt: "2026-11-25T12:01:00Z" };
    const { probes } = timelineOf({ ...view, playbook: "scale", cluster: "demo" } as unknown as RunView);
    expect(probes).toEqual(result.outage?.probes);
  });

  it("is never made by the node that is worked on", async () => {
    const { run, states, dead } = aRun();
    const [web1, admin1] = [nodeNamed("web1"), nodeNamed("admin1")];
    const result = await withOutageMeasurementPerNode(run, cluster, async (measure) => {
      await measure(web1, () => Promise.resolve(dead.add("web1")));
      dead.delete("web1");
      await measure(admin1, () => Promise.resolve(dead.add("admin1")));
      return { ok: true, verdict: "Both are back." };
    });
    expect([units(states, "web1"), units(states, "admin1")]).toEqual([["web2", "admin1"], ["web1"]]);
    expect(result.text).toContain("files 0 ms; failed requests: 0 of 160. Acknowledged writes: 40, 0 lost");
    expect(result.outage?.doubts).toEqual([]);
  });

  it("is told when the work fails, as far as anybody noticed something", async () => {
    const { run, dead, sentences } = aRun();
    const fail = (isWebDead: boolean) => () => {
      if (isWebDead) dead.add("web1");
      return Promise.reject(new OpsError({ code: "x", message: "No.", state: "Half." }));
    };
    await expect(withOutageMeasurement(run, cluster, fail(false))).rejects.toMatchObject({ state: "Half." });
    expect(sentences.at(-1)).toMatch(/^Longest outage: page 0 ms, /);
    await expect(withOutageMeasurement(run, cluster, fail(true))).rejects.toMatchObject({
      message: "No.",
      state: expect.stringMatching(/^Half\. Not measured: writes, reads, and files\./),
    });
  });
});
