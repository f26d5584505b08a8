import { expect, test } from "vitest";
import type { Risk } from "#core/run/risk.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { compose } from "#core/util/text.ts";
import { asTime } from "#core/util/spans.ts";
import { eventOf, never, testPlan, testPlaybook, type TestEngine } from "#test/harness/engine.ts";
import { everything, factOf, lag, last, open, routing, type Playbooks } from "./notice-routes.ts";
import { onBothStores } from "#test/harness/store/stores.ts";

const demo = { cluster: "demo" };
const refusal = (code: string) => expect.objectContaining({ code });

/** A playbook of this risk that makes a change and then fails, unless `isWell`. */
const changing = (risk: Exclude<Risk, "read">, isWell: () => boolean) =>
  testPlaybook({
    risk,
    plan: async (_context, { cluster }) => testPlan(risk, cluster),
    run: async (run) => {
      await run.step({ name: "change", title: "Change" }, async () => ({ sentence: "Changed.", changed: 1 }));
      if (!isWell()) throw new Error("no");
      return { ok: true, verdict: "consistent" };
    },
  });

/** Runs a playbook to its end and approves it. */
async function ranThrough(
  { engine }: TestEngine,
  playbook: Playbooks[number],
  cluster: string,
  { by = "bob", places = [] }: { readonly by?: string; readonly places?: readonly string[] } = {},
) {
  const { runId } = await engine.start(playbook, { cluster }, "alice", places);
  const { approval } = await eventOf(engine, runId, "approval.requested");
  await engine.decide({ approvalId: approval.id, hash: approval.hash, verdict: "approved", actor: by, via: "console" });
  await engine.finished(runId, never);
  return runId;
}

onBothStores((store) => {
  test("a stored notice keeps its typed times, until a plain text replaces them", async () => {
    const { notices } = await open({ location: await store.location(), routesFor: routing(everything) });
    const text = compose`It has lagged since ${asTime(60_000)}.`;
    await notices.raise(lag({ text, facts: [["since", asTime(60_000)]] }));
    expect(await notices.open()).toMatchObject([{ text, facts: [["since", asTime(60_000)]] }]);
    await notices.raise(lag({ text: "It has lagged since 00:01 UTC." }));
    expect(await notices.open()).toMatchObject([{ text: "It has lagged since 00:01 UTC." }]);
    await notices.update(lag({ text }));
    expect(await notices.open()).toMatchObject([{ text }]);
  });

  test("repetitions count on one card until the notice is acknowledged", async () => {
    const { notifier, notices, clock, engine } = await open({
      location: await store.location(),
      routesFor: routing(everything),
    });
    await notices.raise(lag());
    await notifier.waitUntil(() => notifier.messages.length === 1);
    expect(last(notifier)).toMatchObject({ title: "db2 of prod lags behind", state: "asking" });
    for (let times = 2; times <= 4; times += 1) {
      clock.pass(5 * minuteMs);
      await notices.raise(lag({ text: `It is ${times} minutes behind db1.` }));
    }
    await notifier.waitUntil(() => factOf(notifier, "occurred") === "4 times since 00:00 UTC, last at 00:15 UTC");
    expect(last(notifier)?.verdict).toBe("It is 4 minutes behind db1.");
    await notifier.waitUntil(() => notifier.messages[0]?.lines.length === 1);
    clock.pass(minuteMs);
    await notices.raise(lag());
    await notifier.waitUntil(() => factOf(notifier, "occurred")?.startsWith("5 times") === true);
    expect(notifier.messages).toMatchObject([{ lines: ["3 more since 00:00 UTC: db2 of prod lags behind"] }]);

    const [open1] = await notices.open();
    const id = open1?.id ?? "";
    const both = await Promise.allSettled([notices.acknowledge(id, "bob"), notices.acknowledge(id, "carol")]);
    expect(both.map(({ status }) => status).toSorted()).toEqual(["fulfilled", "rejected"]);
    const by = both[0].status === "fulfilled" ? "bob" : "carol";
    await expect(notices.acknowledge(id, "dave")).rejects.toThrow(`${by} has already acknowledged it.`);
    await notifier.waitUntil(() => last(notifier)?.nextStep === `${by} is handling it.`);
    expect(last(notifier)?.state).toBe("asking");
    expect(factOf(notifier, "acknowledged")).toBe(`by ${by} at 00:16 UTC`);
    expect(last(notifier)?.actions).toEqual([]);
    const audited = (await engine.audit.records()).filter(({ kind }) => kind === "notice.acknowledged");
    expect(audited).toMatchObject([{ actor: by, cluster: "prod", data: { notice: id, key: "lag:prod" } }]);

    await notices.raise(lag());
    await notifier.waitUntil(() => notifier.messages.length === 2);
    await notices.resolve("lag:prod");
    await notifier.waitUntil(
      () => factOf(notifier, "resolved") !== undefined && factOf(notifier, "resolved", 1) !== undefined,
    );
    expect(last(notifier, 1)).toMatchObject({ state: "done", actions: [] });
    const [newer] = await notices.beginning(notifier.messages[1]?.cards[0]?.actions[0]?.id.split(":")[1] ?? "");
    await expect(notices.acknowledge(newer?.id ?? "", "bob")).rejects.toThrow(refusal("not_open"));
    expect(await notices.open()).toEqual([]);
    expect(notifier.problems).toEqual([]);
  });

  test("a repetition after a day gets a new card; one that is for information only, after an hour", async () => {
    const { notifier, notices, clock } = await open({
      location: await store.location(),
      routesFor: routing(everything),
    });
    await notices.raise(lag());
    clock.pass(2 * 60 * minuteMs);
    await notices.raise(lag());
    await notifier.waitUntil(() => factOf(notifier, "occurred")?.startsWith("2 times") === true);
    clock.pass(24 * 60 * minuteMs);
    await notices.raise(lag());
    await notifier.waitUntil(() => notifier.messages.length === 2 && factOf(notifier, "continued") !== undefined);
    expect(last(notifier)?.actions).toEqual([]);
    expect(await notices.open()).toMatchObject([{ count: 1 }]);
    const news = lag({ key: "news", severity: "info" });
    await notices.raise(news);
    clock.pass(61 * minuteMs);
    await notices.raise(news);
    await notifier.waitUntil(() => notifier.messages.length === 4);
    expect(notifier.messages.slice(2).map(({ cards }) => cards.at(-1)?.actions)).toEqual([[], []]);
    expect(await notices.open()).toHaveLength(1);
  });

  test("a failed run raises a notice by severity and route; a successful one resolves it", async () => {
    let well = false;
    const outage = changing("outage", () => well);
    const reversible = { ...changing("reversible", () => well), name: "small" };
    const calls = { channel: "calls", on: ["failed"], severity: "critical", mention: ["carol"] };
    const staging = { ...everything, clusters: ["demo"], severity: "warning" };
    const world = await open({ location: await store.location(), routesFor: routing(staging, calls) }, [
      outage,
      reversible,
    ]);
    const { notifier, notices, engine } = world;
    const runId = await ranThrough(world, outage, "demo");
    await notifier.waitUntil(
      () => notifier.messages.length === 2 && notifier.messages.some(({ lines }) => lines.length === 1),
    );
    const sent = Map.groupBy(notifier.messages, ({ place }) => place);
    expect(sent.get("slack:C2")).toMatchObject([
      {
        mentions: ["carol"],
        lines: ["Critical: /cluster test demo, started by alice, failed. It needs attention now."],
      },
    ]);
    expect(sent.get("slack:C1")).toMatchObject([{ mentions: [], lines: [], cards: [{ state: "failed" }] }]);
    expect(sent.get("slack:C1")?.[0]?.cards[0]?.actions).toMatchObject([
      { label: "Resume", id: `resume:${runId}:` },
      { label: "Show run" },
      { label: "Acknowledge" },
    ]);
    await ranThrough(world, reversible, "demo", { by: "alice" });
    await ranThrough(world, reversible, "other", { by: "alice" });
    const { runId: refused } = await engine.start(outage, demo, "alice");
    await eventOf(engine, refused, "approval.requested");
    await engine.cancel(refused, "bob");
    await engine.finished(refused, never);
    await notifier.waitUntil(() => notifier.messages.length === 3);
    expect(last(notifier, 2)).toMatchObject({
      title: "/cluster small demo, started by alice, failed",
      state: "asking",
    });
    const waiting = async () =>
      (await notices.open()).map(({ key, severity, count }) => `${key}, ${severity}, ${count}`).toSorted();
    // The rejected run is no repetition of the failure.
    expect(await waiting()).toEqual([
      "failed:small demo, warning, 1",
      "failed:small other, warning, 1",
      "failed:test demo, critical, 1",
    ]);
    well = true;
    await ranThrough(world, outage, "demo");
    expect(await waiting()).toEqual(["failed:small demo, warning, 1", "failed:small other, warning, 1"]);
    await notifier.waitUntil(
      () => notifier.messages.filter((_, at) => factOf(notifier, "resolved", at) !== undefined).length === 2,
    );
  });

  test("a channel that shows the card of a run gets only critical notices about it", async () => {
    const outage = changing("outage", () => false);
    const small = { ...changing("reversible", () => false), name: "small" };
    const world = await open({ location: await store.location(), routesFor: routing(everything) }, [outage, small]);
    const { notifier, notices } = world;
    await ranThrough(world, small, "demo", { by: "alice", places: ["slack:C1"] });
    const runId = await ranThrough(world, outage, "demo", { places: ["slack:C1"] });
    await notifier.waitUntil(() => notifier.messages.length === 3);
    expect(notifier.messages.map((message) => message.runId === null && message.cards[0]?.title)).toEqual([
      false,
      false,
      "/cluster test demo, started by alice, failed",
    ]);
    expect(factOf(notifier, "run", 2)).toBe(runId.slice(0, 8));
    expect(await notices.open()).toHaveLength(2);
  });

  test("after an outage of the chat a notice is there once, up to date, with all replies", async () => {
    const { notifier, notices, clock } = await open({
      location: await store.location(),
      routesFor: routing(everything),
    });
    notifier.behavior = "lost";
    await notices.raise(lag({ actor: "alice" }));
    await notifier.waitUntil(() => notifier.messages.length === 1);
    notifier.behavior = "down";
    await notifier.waitUntil(() => notifier.refused > 0);
    clock.pass(20 * minuteMs);
    await notices.raise(lag());
    const [notice] = await notices.open();
    await notices.acknowledge(notice?.id ?? "", "bob");
    notifier.behavior = "well";
    await notifier.waitUntil(
      () => factOf(notifier, "acknowledged") !== undefined && notifier.messages[0]?.lines.length === 1,
    );
    expect(notifier.messages).toHaveLength(1);
    expect(factOf(notifier, "occurred")).toMatch(/^2 times/);
    expect(notifier.problems).toEqual([]);
  });

  test("notices are deleted after 30 days, unless they need to be acknowledged", async () => {
    const location = await store.location();
    const first = await open({ location: location, routesFor: routing(everything) });
    const { notifier, clock, notices, engine } = first;
    await notices.raise(lag());
    await notifier.waitUntil(() => notifier.messages.length === 1);
    await notices.raise(lag({ key: "news", severity: "info" }));
    await notifier.waitUntil(() => notifier.messages.length === 2);
    const at = { channelRef: "slack:C1", messageId: notifier.messages[0]?.id ?? "" };
    await expect.poll(() => notices.under(at)).toMatchObject({ key: "lag:prod" });
    await engine.audit.record({ kind: "test", actor: null, cluster: null, data: {} });
    await first.close();
    clock.pass(31 * 24 * 60 * minuteMs);
    const again = await open({ location: location, clock, notifier, routesFor: routing(everything) });
    await notifier.waitUntil(() => notifier.messages.length === 3);
    await expect
      .poll(() => again.state.store.all("select key from notices where topic <> 'audit'"))
      .toEqual([{ key: "lag:prod" }]);
    expect(await again.notices.under(at)).toMatchObject({ key: "lag:prod" });
  });
});
