import { expect, test } from "vitest";
import { aCluster, theNode } from "#test/harness/fixtures/cluster.ts";
import { catchUp } from "#playbooks/steps/database/catch-up.ts";
import type { Fact } from "#core/cluster/fact.ts";

const cluster = aCluster();

/** db1 writes a transaction each second, and db2 applies `speed` of them. Returns the outcome, and how many are missing then. */
async function follow(backlog: number, speed: number) {
  let seconds = 0;
  const countApplied = () => Math.min(backlog + seconds, Math.floor(speed * seconds));
  function answer(node: string, { name, query }: Fact<unknown>): unknown {
    if (name === "together")
      return (query as Fact<unknown>[]).map((fact) => ({ known: true, value: answer(node, fact) }));
    if (name === "open work") return [];
    if (name === "position reached") return countApplied() >= Number(String(query).slice(4));
    const written = `1-1-${backlog + seconds}`;
    if (node === "db1") return { readOnly: false, domain: 1, serverId: 1, written };
    return { applied: `1-1-${countApplied()}`, source: { applies: "Yes", received: written } };
  }
  const services = {
    clock: {
      now: () => seconds * 1000,
      monotonic: () => seconds * 1000,
      sleep: async (ms: number) => void (seconds += ms / 1000),
    },
    connect: (_cluster: string, { name }: { name: string }) => ({
      read: async (facts: Fact<unknown>[]) => facts.map((fact) => answer(name, fact)),
    }),
  };
  const { ok } = await catchUp({ services, report: () => undefined } as never, cluster, theNode(cluster, "db2"));
  return { ok, missing: backlog + seconds - countApplied() };
}

test.each([
  ["gains for over an hour is waited for", 4000, 2, { ok: true, missing: 0 }],
  ["only keeps pace is as close as it gets", 7, 1, { ok: true, missing: 7 }],
  ["falls behind is not waited for without end", 7, 0.8, { ok: true }],
  ["applies nothing has not caught up", 7, 0, { ok: false }],
])("a standby that %s", async (_name, backlog, speed, outcome) => {
  expect(await follow(backlog, speed)).toMatchObject(outcome);
});
