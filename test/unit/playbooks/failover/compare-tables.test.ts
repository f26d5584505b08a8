import { expect, it } from "vitest";
import type { Observed } from "../../../../src/core/cluster/fact.ts";
import type { Json } from "../../../../src/core/util/json.ts";
import type { Checksums } from "../../../../src/cluster/ops/facts/checksums.ts";
import { compareTables } from "../../../../playbooks/failover/steps/compare-tables.ts";
import type { PlanContext } from "../../../../src/core/run/playbook.ts";
import { recordedCluster } from "../../../../harness/fixtures/recorded.ts";

const minute = 60_000;

/** Two databases with these tables, and a clock that can be moved on. */
function world(of: Record<string, Observed<Checksums>>, later = of) {
  let now = Date.parse("2026-11-25T12:00:00Z");
  let kept: { at: string; facts: Json } | undefined;
  let asked = 0;
  const services = {
    clock: { now: () => now },
    snapshots: {
      last: async () => kept,
      keep: async (_: string, __: string, facts: Json) => void (kept = { at: new Date(now).toISOString(), facts }),
    },
    connect: (_: string, { name }: { name: string }) => ({
      read: async () => {
        asked += 1;
        return [[(asked > 2 ? later : of)[name]]];
      },
    }),
  };
  const context = { services, signal: AbortSignal.any([]) } as unknown as PlanContext;
  const cluster = recordedCluster();
  return { look: () => compareTables(context, cluster), pass: (ms: number) => (now += ms), asked: () => asked };
}
const known = (value: Checksums): Observed<Checksums> => ({ known: true, value });

it("says which tables differ, and still says so while they are not compared again", async () => {
  const { look, pass, asked } = world({ db1: known({ a: "1", b: "2" }), db2: known({ a: "1", b: "3", c: "4" }) });
  const [found] = await look();
  expect(found).toMatchObject({
    level: "degraded",
    message: expect.stringMatching(/differ between the databases.*: b, c \(compared just now\)/),
  });
  pass(4 * minute);
  const [again] = await look();
  expect(again).toMatchObject({
    level: "degraded",
    message: expect.stringMatching(/differ between the databases.*: b, c \(compared 4 min/),
  });
  expect(asked()).toBe(4);
  pass(6 * minute);
  await look();
  expect(asked()).toBe(8);
});

it("never takes what one database did not tell for the same", async () => {
  const { look, pass } = world({ db1: known({ a: "1" }), db2: { known: false, why: "table checksums was not told" } });
  expect(await look()).toEqual([{ level: "unknown", message: "db2: table checksums was not told" }]);
  pass(minute);
  expect(await look()).toMatchObject([{ level: "unknown" }]);
});

it("notes that all is the same", async () => {
  const { look } = world({ db1: known({ a: "1" }), db2: known({ a: "1" }) });
  expect(await look()).toEqual([{ level: "note", message: "1 table identical on both databases (compared just now)" }]);
});

it("leaves out a table that is being written to, unless one database does not get the writes", async () => {
  const first = { db1: known({ a: "1", orders: "2" }), db2: known({ a: "1", orders: "3" }) };
  const busy = world(first, { db1: known({ a: "1", orders: "4" }), db2: known({ a: "1", orders: "5" }) });
  const message = expect.stringMatching(/^1 table identical .* being written to: orders$/);
  expect(await busy.look()).toEqual([{ level: "note", message }]);
  const stuck = world(first, { ...first, db1: known({ a: "1", orders: "4" }) });
  expect(await stuck.look()).toMatchObject([{ level: "degraded" }]);
});
