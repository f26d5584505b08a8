import { describe, expect, test } from "vitest";
import { evaluateChecks, findOutdatedCheck, nextDueCheck } from "#monitor/evaluate-checks.ts";
import type { CheckStates } from "#cluster/observation/periodic-check.ts";
import { listPeriodicChecks } from "#monitor/periodic-checks.ts";
import type { Generation } from "#core/cluster/generation.ts";
import type { Services } from "#core/run/services.ts";
import { aCluster } from "#test/harness/fixtures/cluster.ts";
import { features } from "#bot/features.ts";

const periodicChecks = listPeriodicChecks(features);

const [minuteMs, hourMs] = [60_000, 3_600_000];
const start = Date.parse("2026-12-01T12:00:00Z");
const names = periodicChecks.map(({ name }) => name);

/** Which check each of 5000 rounds takes, and when. All checks ran last at one time. */
function takeTurns(seconds: number, lastAt: number) {
  let last: CheckStates = Object.fromEntries(names.map((name) => [name, { at: lastAt, keep: null }]));
  return Array.from({ length: 5000 }, (_, round) => {
    const at = start + round * seconds * 1000;
    const name = nextDueCheck(periodicChecks, last, at)?.name;
    if (name !== undefined) last = { ...last, [name]: { at, keep: null } };
    return { name, at };
  });
}

describe.each([
  ["after a run", 0],
  ["after a day without the bot", start - 24 * hourMs],
])("periodic checks, %s", (_, lastAt) => {
  test.each([2, 10, 20, 25, 30, 60])("measure load within five minutes, with a round every %i s", (seconds) => {
    const turns = takeTurns(seconds, lastAt);
    const measured = turns.flatMap(({ name, at }) => (name === "sites" ? [at] : []));
    const times = [start, ...measured, turns.at(-1)?.at ?? Infinity];
    const gaps = times.slice(1).map((at, index) => at - (times[index] ?? 0));
    expect(Math.max(...gaps) / minuteMs).toBeLessThan(5);
  });

  test.each([2, 30, 180, 3600])("all get a turn, with a round every %i s", (seconds) => {
    const taken = new Set(takeTurns(seconds, lastAt).map(({ name }) => name));
    expect(names.filter((name) => !taken.has(name))).toEqual([]);
  });
});

test("the check of retired machines is due once when they are back, however recently it ran", async () => {
  const cluster = aCluster();
  const { blueprint } = cluster;
  const generations: Generation[] = [];
  const services = { clusters: { generations: { list: () => Promise.resolve(generations) } } } as unknown as Services;
  const last: CheckStates = Object.fromEntries(names.map((name) => [name, { at: start, keep: null }]));
  expect(await findOutdatedCheck(services, cluster, periodicChecks, last)).toBeUndefined();

  // No machine of this generation is left to be retired.
  const inventory = { cluster: blueprint.name, nodes: {}, publicAddress: null };
  generations.push({ state: "retired", blueprint, inventory, recoveryPoint: { databases: 1, position: "", files: 1 } });
  const due = await findOutdatedCheck(services, cluster, periodicChecks, last);
  const external = { known: true, value: [blueprint.regions.cluster] } as const;
  const input = { cluster, now: start, last, external, unreachable: [], isExplained: false };
  const { result, schedules } = evaluateChecks(periodicChecks, due, [], input);
  expect(result.alerts.map(({ key }) => key)).toEqual(["retired writes"]);
  expect(await findOutdatedCheck(services, cluster, periodicChecks, schedules)).toBeUndefined();
});
