import { expect, test } from "vitest";
import { hourMs } from "#core/util/time-units.ts";
import { FakeClock, freshDir, never } from "#test/harness/engine.ts";
import { openWatched } from "./monitored-bot.ts";

/** Plays a run and two faults, with a jump between the faults. Returns the state of monitoring, with each date as its age. */
async function playWithJump(jumpMs: number) {
  const clock = new FakeClock();
  const { engine, failover, state, nodes, look, rounds, cluster } = await openWatched(
    { stateDir: freshDir(), databaseUrl: null },
    { clock },
  );
  await engine.finished((await engine.start(failover, { cluster: cluster.blueprint.name }, "alice")).runId, never);
  await look(2);
  nodes.dead.add("web1");
  await look(3);
  clock.jump(jumpMs);
  nodes.dead.add("web2");
  await look(3);

  const stored = await state.store.get("select memory from watches");
  const ages: unknown = JSON.parse(String(stored?.["memory"]), (name, value: unknown) => {
    // Words and facts name times of day, the drawing is dated to the minute, and uptimes are real.
    if (typeof value === "string" || ["facts", "drawing", "uptimeSeconds"].includes(name)) return undefined;
    return typeof value === "number" && Math.abs(value - clock.now()) < 3 * hourMs ? clock.now() - value : value;
  });
  return { ages, open: rounds.at(-1)?.open.map(({ key, since }) => [key, clock.now() - since]) };
}

test(
  "a jump of an hour, back or forward, changes no alert and no age that monitoring remembers",
  { tags: "ci" },
  async () => {
    const steady = await playWithJump(0);
    expect(steady.open).toEqual(
      expect.arrayContaining([
        ["node web1 gone", 25_000],
        ["node web2 gone", 10_000],
      ]),
    );
    expect(await playWithJump(-hourMs)).toEqual(steady);
    expect(await playWithJump(hourMs)).toEqual(steady);
  },
);

test("after a restart with a clock that is an hour behind, all nodes are asked at once", async () => {
  const [clock, location] = [new FakeClock(), { stateDir: freshDir(), databaseUrl: null }];
  const first = await openWatched(location, { clock });
  await first.look();
  await first.close();
  clock.jump(-hourMs);

  const { nodes, look, rounds } = await openWatched(location, { clock });
  nodes.dead.add("web1");
  await look();
  expect(rounds).toMatchObject([{ silent: ["web1"], schedules: expect.toSatisfy(hasNoneInFuture(clock.now())) }]);
});

const hasNoneInFuture = (now: number) => (schedules: readonly { readonly at: number }[]) =>
  schedules.every(({ at }) => at <= now);
