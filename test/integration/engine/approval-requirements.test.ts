import { URI, type TOTP } from "otpauth";
import { afterEach, expect, test } from "vitest";
import type { Approval } from "#core/run/approval.ts";
import type { Risk } from "#core/run/risk.ts";
import { runCard } from "#core/cards/run-card.ts";
import {
  eventOf,
  routeTopics,
  never,
  openTestEngine,
  testPlan,
  testPlaybook,
  type TestEngine,
} from "#test/harness/engine.ts";
import { onBothStores, type StoreKind } from "#test/harness/store/stores.ts";
import { FakeNotifier } from "#test/harness/bot/fake-notifier.ts";
import { toPlain } from "#core/util/text.ts";

const opened: TestEngine[] = [];
afterEach(async () => {
  for (const testEngine of opened.splice(0)) await testEngine.close();
});

const demo = { cluster: "demo" };
const yes = ({ id, hash }: Approval) => ({ approvalId: id, hash, verdict: "approved", via: "console" }) as const;
const refusal = (code: string) => expect.objectContaining({ code });

/** A run by alice that waits for approval; its plan is checked again only after `again()`. */
async function waiting(store: StoreKind, risk: Risk, rules: Parameters<typeof openTestEngine>[1]["rules"] = {}) {
  const plan = { creates: testPlan(risk, "demo").creates, made: 0 };
  const again = Promise.withResolvers<void>();
  const playbook = testPlaybook({
    risk,
    plan: async (_context, { cluster }) => {
      if ((plan.made += 1) === 2) await again.promise;
      return { ...testPlan(risk, cluster), creates: plan.creates };
    },
    run: async () => ({ ok: true, verdict: "consistent" }),
  });
  const notifier = new FakeNotifier();
  const routesFor = routeTopics({ glass: ["fake:ops"] });
  const testEngine = await openTestEngine([playbook], {
    location: await store.location(),
    rules,
    notifiers: [notifier],
    routesFor,
  });
  opened.push(testEngine);
  const { runId } = await testEngine.engine.start(playbook, demo, "alice");
  const { approval } = await eventOf(testEngine.engine, runId, "approval.requested");
  const card = async () => {
    const view = await testEngine.engine.view(runId);
    if (view === undefined) throw new Error("no run");
    return toPlain(runCard(view));
  };
  return { ...testEngine, notifier, playbook, runId, approval, plan, again: again.resolve, card };
}

onBothStores((store) => {
  test("of a hundred concurrent responses by ten people one decides", async () => {
    const { engine, runId, approval, again } = await waiting(store, "outage");
    again();
    const answers = Array.from({ length: 100 }, (_, at) => {
      const verdict = at % 2 === 0 ? "approved" : "rejected";
      return engine.decide({ ...yes(approval), verdict, actor: `p${at % 10}` });
    });
    const settled = await Promise.allSettled(answers);
    expect(settled.filter(({ status }) => status === "fulfilled")).toHaveLength(1);
    let decided = 0;
    engine.subscribe(runId, ({ kind }) => (decided += kind === "approval.decided" ? 1 : 0));
    await engine.finished(runId, never);
    expect(decided).toBe(1);
  });

  test("an approval by a person who has lost the right since is not used, and requested again", async () => {
    const gone = new Set<string>();
    const { engine, runId, approval, again, card } = await waiting(store, "outage", {
      mayApprove: (person) => !gone.has(person),
    });
    await engine.decide({ ...yes(approval), actor: "bob" });
    gone.add("bob");
    again();
    const { approval: next } = await eventOf(engine, runId, "approval.requested", 2);
    expect(await eventOf(engine, runId, "approval.refused")).toMatchObject({ id: approval.id, why: "no_rights" });
    expect((await card()).question?.text).toMatch(
      /^bob approved this but no longer has permission; nothing was changed./,
    );
    await engine.decide({ ...yes(next), actor: "carol" });
    expect(await engine.finished(runId, never)).toMatchObject({ state: "done", approval: { by: "carol" } });
  });

  test("a run whose requester has lost the right to ask for it ends, although somebody approved", async () => {
    const gone = new Set<string>();
    const { engine, runId, approval, again } = await waiting(store, "outage", {
      mayRequest: ({ actor }) => !gone.has(actor),
    });
    gone.add("alice");
    await engine.decide({ ...yes(approval), actor: "bob" });
    again();
    expect(await engine.finished(runId, never)).toMatchObject({
      state: "failed",
      failure: { code: "no_rights", message: "alice, who requested this, no longer has permission." },
    });
  });

  test("an approval by the only approver is requested again once there is another", async () => {
    const who = ["alice"];
    const { engine, runId, approval, again } = await waiting(store, "outage", { approvers: () => who });
    await engine.decide({ ...yes(approval), actor: "alice" });
    who.push("bob");
    again();
    const { approval: next } = await eventOf(engine, runId, "approval.requested", 2);
    expect(next).toMatchObject({
      need: { self: false, who: ["bob"] },
      reason: expect.stringMatching(/^Another person must now approve/),
    });
  });

  test("an approval of an outdated plan is not used, and the differences are shown", async () => {
    const { engine, runId, approval, again, plan, card } = await waiting(store, "reversible");
    plan.creates = [...plan.creates, { node: "db2", label: "demo-db2", region: "us-ord", type: "t", monthlyUsd: 5 }];
    await engine.decide({ ...yes(approval), actor: "alice" });
    again();
    const { approval: next } = await eventOf(engine, runId, "approval.requested", 2);
    expect(await eventOf(engine, runId, "approval.refused")).toMatchObject({ id: approval.id, why: "stale" });
    expect((await card()).question).toMatchObject({ id: next.id, details: ["+ create db2 (demo-db2)"] });
    await expect(engine.decide({ ...yes(approval), actor: "alice" })).rejects.toThrow(refusal("approval_closed"));
    await engine.decide({ ...yes(next), actor: "alice" });
    expect(await engine.finished(runId, never)).toMatchObject({ state: "done" });
  });

  test("break-glass: the requester approves alone, and another person must review it", async () => {
    const breaking = { verdict: "break-glass", actor: "alice", reason: "the site is down" } as const;
    const without = await waiting(store, "outage");
    await expect(without.engine.decide({ ...yes(without.approval), ...breaking })).rejects.toThrow(
      refusal("no_break_glass"),
    );
    const { engine, notifier, runId, approval, again, card } = await waiting(store, "outage", {
      breakGlass: () => true,
    });
    again();
    expect((await card()).question?.text).toContain("In an emergency alice can approve alone");
    await expect(engine.decide({ ...yes(approval), ...breaking, actor: "bob" })).rejects.toThrow(
      refusal("no_break_glass"),
    );
    await engine.decide({ ...yes(approval), ...breaking });
    expect(await engine.finished(runId, never)).toMatchObject({ state: "done", approval: { by: "alice" } });
    const { review } = await eventOf(engine, runId, "glass.broken");
    await notifier.waitUntil(() => notifier.messages.length === 1);
    expect(notifier.messages[0]).toMatchObject({ place: "fake:ops", cards: [{ state: "failed" }] });
    expect(notifier.messages[0]?.cards[0]).toMatchObject({
      title: "Break-glass approval by alice",
      verdict: "alice approved /cluster test demo alone: the site is down",
      facts: expect.arrayContaining([
        ["run", runId.slice(0, 8)],
        ["review", `/reviews ack ${review}, by another person`],
      ]),
    });
    const glass = async () => (await card()).facts.find(([name]) => name === "BREAK-GLASS")?.[1];
    expect(await glass()).toBe(`approved by alice alone: the site is down (needs review: /reviews ack ${review})`);
    expect(await engine.reviews.open()).toMatchObject([{ id: review, actor: "alice", reason: "the site is down" }]);
    await expect(engine.reviews.acknowledge(review, "alice")).rejects.toThrow(refusal("own_review"));
    await engine.reviews.acknowledge(review, "bob");
    expect(await engine.reviews.open()).toEqual([]);
    await notifier.waitUntil(() => notifier.messages[0]?.cards.at(-1)?.state === "done");
    expect(notifier.messages[0]?.cards.at(-1)?.facts).toContainEqual(["acknowledged", "by bob at 00:00 UTC"]);
    expect(await glass()).toMatch(/reviewed by bob/);
    await expect(engine.reviews.acknowledge(review, "carol")).rejects.toThrow(refusal("no_such_review"));
  });

  test("one-time codes: everybody who approves data loss needs one, and each is accepted once", async () => {
    const { engine, playbook, runId, approval, again, clock } = await waiting(store, "dataloss", {
      needsCode: () => true,
    });
    const guessed = expect.objectContaining({ title: "10 wrong one-time codes from bob", severity: "critical" });
    again();
    const vote = (actor: string, code?: string) =>
      engine.decide({ ...yes(approval), actor, typed: "demo", ...(code === undefined ? {} : { code }) });
    await expect(vote("alice", "123456")).rejects.toThrow(refusal("needs_code"));
    const app = async (person: string) => URI.parse(await engine.codes.enroll(person)) as TOTP;
    const alice = await app("alice");
    const bob = await app("bob");
    await expect(engine.codes.enroll("alice")).rejects.toThrow(refusal("enrolled"));
    const code = (of: TOTP, offset = 0) => of.generate({ timestamp: clock.now() + offset * 1000 });
    await expect(vote("alice")).rejects.toThrow(refusal("needs_code"));
    await expect(vote("alice", code(bob))).rejects.toThrow(refusal("wrong_code"));
    await expect(vote("alice", code(alice, -90))).rejects.toThrow(refusal("wrong_code"));
    const used = code(alice, -30);
    await vote("alice", used);
    for (let tries = 0; tries < 5; tries += 1) {
      await expect(vote("bob", "000000")).rejects.toThrow(refusal("wrong_code"));
    }
    await expect(vote("bob", code(bob))).rejects.toThrow(refusal("too_many_codes"));
    await engine.decide({ ...yes(approval), verdict: "rejected", actor: "bob" });
    await engine.finished(runId, never);
    const ask = async () => {
      const next = await engine.start(playbook, demo, "alice");
      const { approval: open } = await eventOf(engine, next.runId, "approval.requested");
      const answer = (actor: string, given: string) =>
        engine.decide({ ...yes(open), actor, typed: "demo", code: given });
      const reject = async () => {
        await engine.decide({ ...yes(open), verdict: "rejected", actor: "bob" });
        await engine.finished(next.runId, never);
      };
      return { ...next, answer, reject };
    };
    const repeated = await ask();
    await expect(repeated.answer("alice", used)).rejects.toThrow("already been used");
    await repeated.reject();
    // A new question gives no new tries, and each wrong code costs twice the wait of the one before.
    for (const minutes of [1, 2, 4, 8, 16]) {
      clock.pass(minutes * 60_000 - 1);
      const { answer, reject } = await ask();
      await expect(answer("bob", code(bob))).rejects.toThrow(refusal("too_many_codes"));
      clock.pass(1);
      expect(await engine.notices.open()).not.toContainEqual(guessed);
      await expect(answer("bob", "000000")).rejects.toThrow(refusal("wrong_code"));
      await reject();
    }
    expect(await engine.notices.open()).toContainEqual(guessed);
    clock.pass(32 * 60_000);
    const next = await ask();
    await expect(next.answer("alice", used)).rejects.toThrow(refusal("wrong_code"));
    await next.answer("alice", code(alice));
    await next.answer("bob", code(bob));
    expect(await engine.finished(next.runId, never)).toMatchObject({ state: "done" });
  });
});
