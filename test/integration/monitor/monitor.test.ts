import { expect, test } from "vitest";
import type { DatabaseState } from "#cluster/database/ops/facts/database.ts";
import { secondInstance, eventOf, never } from "#test/harness/engine.ts";
import { onBothStores, onPostgres } from "#test/harness/store/stores.ts";
import { alice, carol, failOver, openWatched } from "./monitored-bot.ts";

type Watched = Awaited<ReturnType<typeof openWatched>>;

const lastOf = ({ notifier }: Watched, at = 0) =>
  notifier.messages.filter(({ runId }) => runId === null)[at]?.cards.at(-1);
const factOf = (watched: Watched, name: string, at = 0) =>
  lastOf(watched, at)?.facts.find(([each]) => each === name)?.[1];

async function buttonOf(watched: Watched, label: string) {
  const action = lastOf(watched)?.actions.find((each) => each.label === label);
  const message = watched.notifier.messages.find(({ runId }) => runId === null);
  if (action === undefined || message === undefined) throw new Error(`there is no button ${label}`);
  const at = { channelRef: "slack:C1", messageId: message.id };
  await expect.poll(() => watched.engine.notices.under(at)).toBeDefined();
  return { id: action.id, at };
}

onBothStores((store) => {
  test("a failover that Nonet did not start is one notice, with evidence, a button and an end", async () => {
    const watched = await openWatched(await store.location());
    const { notifier, api, engine } = watched;
    await watched.look(2);
    expect(watched.rounds.at(-1)).toMatchObject({ nodes: 9, silent: [], open: [] });
    expect(await api.getLastStatus("demo", carol)).toMatchObject({ health: { level: "healthy" }, runId: null });
    expect(await api.getLastStatus("demo", { ...carol, id: "U9" })).toBeUndefined();
    failOver(watched);
    await watched.look(3);
    expect((await api.getLastStatus("demo", carol))?.drawing).toMatchObject({
      duties: expect.arrayContaining([expect.objectContaining({ holders: ["db2"] })]),
    });
    await notifier.waitUntil(() => watched.titles().length === 1);
    expect(lastOf(watched)).toMatchObject({
      title: "demo: db2 has taken over from db1",
      state: "asking",
      actions: [{ label: "Inspect replication" }, { label: "Mute 1 h" }, { label: "Acknowledge" }],
    });
    expect(lastOf(watched)?.facts).toEqual(
      expect.arrayContaining([
        ["before", "db1"],
        ["now", "db2, since 00:00 UTC"],
        ["address", "10.10.0.20, on db1"],
        ["since", "00:00 UTC"],
      ]),
    );
    const { id, at } = await buttonOf(watched, "Inspect replication");
    await expect(api.press(id, at, {}, { ...carol, id: "U9" })).rejects.toMatchObject({ code: "forbidden" });
    const pressed = await api.press(id, at, {}, carol);
    if (pressed?.kind !== "run") throw new Error("it started nothing");
    expect(await engine.view(pressed.runId)).toMatchObject({ playbook: "inspect replication", actor: "carol" });
    await engine.finished(pressed.runId, never);

    watched.nodes.heal();
    watched.clock.pass(12 * 60_000);
    await watched.look(2);
    await notifier.waitUntil(() => factOf(watched, "lasted") !== undefined);
    expect(factOf(watched, "lasted")).toBe("12 min, from 00:00 UTC to 00:12 UTC");
    expect(lastOf(watched)).toMatchObject({ state: "done", actions: [] });
    const message = notifier.messages.find(({ runId }) => runId === null);
    await notifier.waitUntil(() => message?.lines.length === 1);
    expect(message?.lines).toEqual(["✓ demo: the failover is over, after 12 min"]);
    expect(watched.titles()).toHaveLength(1);
    expect(notifier.problems).toEqual([]);
  });

  test("a failover before a restart is reported after it, and no notice is repeated", async () => {
    const place = await store.location();
    const before = await openWatched(place);
    await before.look(2);
    await before.close();
    const { clock, notifier, nodes } = before;
    failOver(before);
    const again = await openWatched(place, { clock, notifier, nodes });
    await again.look(2);
    await notifier.waitUntil(() => again.titles().length === 1);
    await again.close();
    const third = await openWatched(place, { clock, notifier, nodes });
    await third.look(3);
    expect(third.rounds.at(-1)?.open).toMatchObject([{ key: "moved db", told: true }]);
    expect(third.titles()).toHaveLength(1);
  });

  test("a mute ends by itself, is in the audit log, and problems that remain are reported then", async () => {
    const watched = await openWatched(await store.location());
    await watched.look();
    await expect(watched.answer('/notices mute demo 2h "moved db" drill', carol)).rejects.toMatchObject({
      code: "forbidden",
    });
    expect(await watched.answer("/notices mute demo 8d all drill")).toMatchObject({
      ok: false,
      verdict: expect.stringContaining("lasts 7 days at most"),
    });
    const muted = await watched.answer('/notices mute demo 2h "moved db" drill');
    expect(muted.verdict).toBe(
      "“moved db” of demo is muted until 02:00 UTC (for 2 h) by alice: drill. Remaining problems are reported when the mute ends.",
    );
    watched.clock.pass(2 * 3600_000 - 30_000);
    failOver(watched);
    await watched.look(2);
    const status = await watched.answer("/watch status demo");
    expect(status).toMatchObject({ ok: false, verdict: "1 cluster monitored: 1 problem." });
    expect(status.text).toContain(
      "the active database changed from db1 to db2 (warning, since 01:59 UTC, 5 s, not reported",
    );
    expect(status.text).toContain("“moved db” of demo is muted until 02:00 UTC");
    expect((await watched.answer("/notices list demo")).text).toContain("“moved db” of demo is muted until");
    expect(watched.titles()).toEqual([]);
    watched.clock.pass(30_000);
    await watched.look();
    await watched.notifier.waitUntil(() => watched.titles().length === 1);
    expect(factOf(watched, "since")).toBe("01:59 UTC");
    const kinds = (await watched.engine.audit.records()).map(
      ({ kind, actor, cluster }) => `${kind} ${actor} ${cluster}`,
    );
    expect(kinds).toContain("mute.set alice demo");
    await expect(watched.answer('/notices unmute demo "moved db"')).rejects.toMatchObject({ code: "not_muted" });
  });

  test("the button mutes for an hour, under the rights of the person who clicks", async () => {
    const watched = await openWatched(await store.location());
    await watched.look();
    failOver(watched);
    await watched.look();
    await watched.notifier.waitUntil(() => watched.titles().length === 1);
    const { id, at } = await buttonOf(watched, "Mute 1 h");
    await expect(watched.api.press(id, at, {}, carol)).rejects.toMatchObject({ code: "forbidden" });
    await watched.api.press(id, at, {}, alice);
    expect(await watched.engine.mutes.list("demo")).toMatchObject([{ about: "moved db", actor: "alice" }]);
    expect((await watched.answer('/notices unmute demo "moved db"')).ok).toBe(true);
    expect(await watched.engine.mutes.list(null)).toEqual([]);
  });

  test("changes by a run are no alerts; problems that remain after it are reported", async () => {
    const gate = Promise.withResolvers<void>();
    const watched = await openWatched(await store.location(), { change: () => gate.promise });
    const { engine, notifier, nodes } = watched;
    await watched.look();
    const { runId } = await engine.start(watched.failover, { cluster: "demo" }, "alice");
    await eventOf(engine, runId, "step.started");
    failOver(watched);
    nodes.tell<Record<string, string>>("web1", "unit states", (units) => ({ ...units, nginx: "inactive" }));
    await watched.look(3);
    expect(watched.rounds.at(-1)?.explainedBy).toBe("/cluster failover demo");
    await notifier.waitUntil(() => watched.titles().length === 1);
    expect(lastOf(watched)).toMatchObject({
      title: "demo: db2 has taken over from db1",
      verdict: "The active database changed from db1 to db2. This happened during /cluster failover demo.",
      state: "done",
    });
    gate.resolve();
    await engine.finished(runId, never);
    await watched.look(2);
    await notifier.waitUntil(() => watched.titles().length === 2);
    expect(lastOf(watched, 1)).toMatchObject({ title: "demo: nginx does not run on web1", state: "asking" });
    expect(factOf(watched, "since", 1)).toBe("00:00 UTC");
    await watched.look(2);
    expect(watched.titles()).toHaveLength(2);
  });

  test("a failover by a run between two checks is reported as information", async () => {
    const watched = await openWatched(await store.location());
    const { engine, notifier } = watched;
    await watched.look();
    watched.clock.pass(1000);
    const { runId } = await engine.start(watched.failover, { cluster: "demo" }, "alice");
    await engine.finished(runId, never);
    failOver(watched);
    await watched.look(3);
    await notifier.waitUntil(() => watched.titles().length === 1);
    expect(lastOf(watched)?.verdict).toBe(
      "The active database changed from db1 to db2. This happened during /cluster failover demo.",
    );
    expect(watched.rounds.at(-1)).toMatchObject({ explainedBy: null, open: [] });
  });

  test("the status says since when its worst problem exists", async () => {
    const watched = await openWatched(await store.location());
    await watched.look();
    expect((await watched.result("/cluster status demo"))?.verdict).toBe("consistent");
    watched.nodes.tell<DatabaseState>("db2", "database state", (state) => ({
      ...state,
      source: state.source && { ...state.source, applies: "No" },
    }));
    await watched.look(2);
    expect(watched.rounds.at(-1)?.open).toMatchObject([{ key: "database replication db2" }]);
    watched.clock.pass(12 * 60_000);
    await watched.look();
    expect((await watched.result("/cluster status demo"))?.verdict).toBe(
      "degraded since 00:00 UTC (12 min): db2 does not replicate",
    );
  });

  test("the alerts of a destroyed cluster are closed", async () => {
    const watched = await openWatched(await store.location());
    const { state, notifier } = watched;
    await watched.look();
    watched.nodes.dead.add("web1");
    await watched.look(2);
    await notifier.waitUntil(() => watched.titles().length === 1);
    await state.clusters.saveInventory({ cluster: watched.cluster.blueprint.name, nodes: {}, publicAddress: null });
    await watched.look();
    await notifier.waitUntil(() => lastOf(watched)?.state === "done");
    expect(await state.monitor.rounds()).toEqual([]);
    expect((await watched.answer("/watch status")).verdict).toContain("No cluster is monitored");
  });
});

onPostgres((store) => {
  test("two instances share the clusters; if one stops, the other continues its checks", async () => {
    const place = await store.location();
    const one = await openWatched(place);
    const other = await openWatched(secondInstance(place), {
      clock: one.clock,
      notifier: one.notifier,
      nodes: one.nodes,
    });
    const both = [one, other];
    const look = async () => {
      one.clock.pass(5000);
      for (const { monitor } of both) await monitor.begin();
      for (const { monitor } of both) await monitor.rest();
    };
    for (let at = 0; at < 4; at += 1) await look();
    const counts = both.map(({ rounds }) => rounds.length);
    // It may move once from the first, which began alone, to the one it is meant for.
    expect(Math.max(...counts)).toBeGreaterThanOrEqual(3);
    expect((counts[0] ?? 0) + (counts[1] ?? 0)).toBeLessThanOrEqual(5);
    const [holder, successor] = (counts[0] ?? 0) > (counts[1] ?? 0) ? [one, other] : [other, one];
    const seen = successor.rounds.length;
    failOver(one);
    await holder.close();
    one.clock.pass(5000);
    await successor.monitor.begin();
    await successor.monitor.rest();
    expect(successor.rounds).toHaveLength(seen + 1);
    await one.notifier.waitUntil(() => successor.titles().length === 1);
    expect(successor.titles()).toEqual(["demo: db2 has taken over from db1"]);
  });
});
