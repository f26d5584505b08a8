import postgres from "postgres";
import { expect, onTestFinished, test } from "vitest";
import { minuteMs } from "#core/util/time-units.ts";
import { graceMs } from "#engine/store-alarm/store-alarm.ts";
import { Monitor } from "#monitor/monitor.ts";
import type { Store } from "#store/sql/store.ts";
import { freshDir, never, secondInstance } from "#test/harness/engine.ts";
import { onPostgres } from "#test/harness/store/stores.ts";
import { open } from "../engine/notice-routes.ts";
import { openWatched } from "./monitored-bot.ts";

const routesFor: NonNullable<Parameters<typeof open>[0]["routesFor"]> = ({ topic }) =>
  topic === "watch" ? [{ channelRef: "slack:C1", quiet: null, calls: [{ afterMs: 0, people: ["alice"] }] }] : [];

/** Lets the file grow no more, and uses up the space in it. SQLite then fails as it does on a full disk. Returns what frees it. */
async function fill(store: Store): Promise<() => Promise<void>> {
  await store.run("create table filler (bytes blob)");
  await store.get("pragma max_page_count = 1");
  const add = () => store.run("insert into filler values (zeroblob(3000))").then(() => true);
  while (await add().catch(() => false));
  return async () => void (await store.get("pragma max_page_count = 1000000"));
}

test("a full store is announced once; when it has room again, so is that, and then the fault that was missed", async () => {
  const watched = await openWatched({ stateDir: freshDir(), databaseUrl: null }, { routesFor });
  const { engine, state, clock, nodes, notifier, titles } = watched;
  const monitor = new Monitor({ ...watched.parts, onError: () => undefined }, never);
  const runRounds = async (count: number) => {
    for (let round = 0; round < count; round += 1) {
      clock.pass(10_000);
      await monitor.begin();
      await monitor.rest();
      await engine.storeAlarm.check();
    }
  };
  const free = await fill(state.store);
  nodes.dead.add("web1");

  await runRounds(8);
  expect(titles()).toEqual(["Nonet cannot store anything"]);
  const [message] = notifier.messages;
  expect(message?.cards).toMatchObject([{ sign: "alarm", actions: [] }]);
  expect(message?.cards[0]?.verdict).toMatch(
    /nonet\.db is full\. .*reports no faults.* Free some space on the store's disk/,
  );
  expect(message?.mentions).toEqual(["alice"]);

  await free();
  // No check of the store comes between these rounds.
  await watched.look(3);
  await notifier.waitUntil(() => notifier.messages.length === 2);
  expect(titles()[1]).toContain("web1");
  expect(message?.cards.at(-1)).toMatchObject({ title: "Nonet can store again", state: "done" });
  expect(message?.lines.slice(1)).toEqual([expect.stringMatching(/^✓ Nonet can store again, after 1 min/)]);
  const kinds = notifier.keys.map((key) => key.split(":")[0]);
  expect(kinds.slice(0, 5)).toEqual(["card", "call", "resolved", "all-clear", "notice"]);
});

test("a store that fails for a few seconds calls nobody", async () => {
  const { engine, state, clock, notifier } = await open({
    location: { stateDir: freshDir(), databaseUrl: null },
    routesFor,
  });
  const record = () => engine.audit.record({ kind: "test", actor: null, cluster: null, data: {} });
  await state.store.run("pragma query_only = 1");
  await expect(record()).rejects.toThrow("readonly");
  for (const pause of [0, graceMs - 1000]) {
    clock.pass(pause);
    await engine.storeAlarm.check();
  }
  await state.store.run("pragma query_only = 0");
  for (const pause of [0, minuteMs]) {
    clock.pass(pause);
    await engine.storeAlarm.check();
  }
  expect(notifier.messages).toEqual([]);
});

onPostgres((kind) => {
  test("two instances say once that PostgreSQL refuses writes, and once that it takes them again", async () => {
    const location = await kind.location();
    const first = await open({ location, routesFor });
    const { clock, notifier } = first;
    const second = await open({ location: secondInstance(location), routesFor, clock, notifier });
    const setReadOnly = async (value: "on" | "off") => {
      const admin = postgres(location.databaseUrl?.reveal().replace(/\?.*/, "") ?? "", { max: 1 });
      onTestFinished(() => admin.end());
      await admin.unsafe("set default_transaction_read_only = off");
      await admin.unsafe(`alter database "${admin.options.database}" set default_transaction_read_only = ${value}`);
      await admin`select pg_terminate_backend(pid) from pg_stat_activity
        where datname = current_database() and pid <> pg_backend_pid() and application_name = 'nonet'`;
    };
    const checkBoth = async () => {
      clock.pass(10_000);
      for (const { engine } of [first, second]) await engine.storeAlarm.check();
    };
    const record = ({ engine }: typeof first) =>
      engine.audit.record({ kind: "test", actor: null, cluster: null, data: {} });
    await checkBoth();

    await setReadOnly("on");
    for (const instance of [first, second])
      await expect.poll(() => record(instance).catch(String)).toContain("is read-only");
    await expect
      .poll(() => checkBoth().then(() => notifier.keys.filter((key) => key.startsWith("card"))))
      .toHaveLength(2);
    expect(notifier.messages).toHaveLength(1);
    expect(notifier.messages[0]?.cards[0]?.verdict).toMatch(
      /is read-only\. .*Check that the PostgreSQL server is running/,
    );

    await setReadOnly("off");
    for (const instance of [first, second])
      await expect
        .poll(() =>
          record(instance).then(
            () => true,
            () => false,
          ),
        )
        .toBe(true);
    await expect.poll(() => checkBoth().then(() => notifier.messages[0]?.cards.length)).toBe(2);
    await checkBoth();
    expect(notifier.keys.filter((key) => key.startsWith("all-clear"))).toHaveLength(1);
    expect(notifier.messages).toHaveLength(1);
  });
});
