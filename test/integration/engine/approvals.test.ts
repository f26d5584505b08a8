import { afterEach, expect, test } from "vitest";
import type { Approval } from "#core/run/approval.ts";
import { runCard } from "#core/cards/run-card.ts";
import type { Risk } from "#core/run/risk.ts";
import { approvalTimeoutMs } from "#engine/approvals/approvals.ts";
import { eventOf, never, openTestEngine, testPlan, testPlaybook, type TestEngine } from "#test/harness/engine.ts";
import { onBothStores, type StoreKind } from "#test/harness/store/stores.ts";
import { toPlain } from "#core/util/text.ts";

const opened: TestEngine[] = [];
afterEach(async () => {
  for (const testEngine of opened.splice(0)) await testEngine.close();
});

const demo = { cluster: "demo" };
const ok = { ok: true, verdict: "consistent" };
const yes = ({ id, hash }: Approval) => ({ approvalId: id, hash, verdict: "approved", via: "console" }) as const;

/** A run by alice that waits for approval; `ran` counts how often its playbook was executed. */
async function waiting(store: StoreKind, risk: Risk, options: Partial<Parameters<typeof openTestEngine>[1]> = {}) {
  const facts = { fingerprint: "facts", empty: false, ran: 0 };
  const playbook = testPlaybook({
    risk,
    plan: async (_context, { cluster }) => ({
      ...testPlan(risk, cluster, facts.fingerprint),
      ...(facts.empty ? { creates: [] } : {}),
    }),
    run: async () => {
      facts.ran += 1;
      return ok;
    },
  });
  const testEngine = await openTestEngine([playbook], { location: await store.location(), ...options });
  opened.push(testEngine);
  const { runId } = await testEngine.engine.start(playbook, demo, "alice");
  const { approval } = await eventOf(testEngine.engine, runId, "approval.requested");
  return { ...testEngine, playbook, runId, approval, facts };
}

/** Resolves once the run is suspended. */
const untilSuspended = ({ store }: TestEngine["state"], runId: string) =>
  expect.poll(() => store.get("select parked from runs where id = ?", [runId])).toEqual({ parked: 1 });

onBothStores((store) => {
  test("reversible: the requester approves once, and the run continues", async () => {
    const { engine, runId, approval, facts } = await waiting(store, "reversible");
    expect(await engine.view(runId)).toMatchObject({
      state: "waiting",
      approval: { verdict: null, need: { typed: null } },
    });
    expect(approval).toMatchObject({ requester: "alice", need: { self: true }, reason: null, plan: { monthlyUsd: 5 } });
    await engine.decide({ ...yes(approval), actor: "alice" });
    await expect(engine.decide({ ...yes(approval), actor: "bob" })).rejects.toThrow(
      expect.objectContaining({ code: "approval_closed", message: "This was already approved." }),
    );
    const view = await engine.finished(runId, never);
    expect(view).toMatchObject({ state: "done", approval: { verdict: "approved", by: "alice" } });
    expect(facts.ran).toBe(1);
  });

  test("rejected: nothing is executed, and the cluster can be changed again", async () => {
    const { engine, playbook, runId, approval, facts } = await waiting(store, "reversible");
    await engine.decide({ ...yes(approval), verdict: "rejected", actor: "bob" });
    expect(await engine.finished(runId, never)).toMatchObject({ state: "rejected", failure: null });
    expect(facts.ran).toBe(0);
    expect(await engine.start(playbook, demo, "bob")).toMatchObject({ joined: false });
  });

  test("outage: another person must approve if there is one", async () => {
    const { engine, runId, approval } = await waiting(store, "outage");
    await expect(engine.decide({ ...yes(approval), actor: "alice" })).rejects.toThrow(
      expect.objectContaining({ code: "needs_second_person" }),
    );
    await engine.decide({ ...yes(approval), actor: "bob" });
    expect(await engine.finished(runId, never)).toMatchObject({ state: "done", approval: { by: "bob" } });
  });

  test("dataloss: two people must approve, and one of them must type the cluster's name", async () => {
    const { engine, runId, approval } = await waiting(store, "dataloss");
    expect(approval.need).toMatchObject({ people: 2, typed: "demo", who: ["alice", "bob"] });
    await engine.decide({ ...yes(approval), actor: "alice" });
    await expect(engine.decide({ ...yes(approval), actor: "alice", typed: "demo" })).rejects.toThrow(
      expect.objectContaining({ code: "already_answered" }),
    );
    for (const typed of ["", "prod"]) {
      await expect(engine.decide({ ...yes(approval), actor: "bob", typed })).rejects.toThrow(
        expect.objectContaining({ code: "needs_typed_name" }),
      );
    }
    const asking = await engine.view(runId);
    expect(asking?.state).toBe("waiting");
    expect(asking && toPlain(runCard(asking)).question?.text).toContain(
      "Needs approval from bob (approval 1 of 2: alice). Type “demo” to confirm.",
    );
    await engine.decide({ ...yes(approval), actor: "bob", typed: "demo" });
    const view = await engine.finished(runId, never);
    expect(view).toMatchObject({ state: "done", approval: { votes: [{ actor: "alice" }, { actor: "bob" }] } });
  });

  test("dataloss: one rejection is enough, also after an approval", async () => {
    const { engine, runId, approval } = await waiting(store, "dataloss");
    await engine.decide({ ...yes(approval), actor: "alice", typed: "demo" });
    await engine.decide({ ...yes(approval), verdict: "rejected", actor: "bob" });
    expect(await engine.finished(runId, never)).toMatchObject({ state: "rejected", approval: { by: "bob" } });
  });

  test("dataloss: a requester who is the only approver must type the name", async () => {
    const { engine, runId, approval } = await waiting(store, "dataloss", { rules: { approvers: () => ["alice"] } });
    await expect(engine.decide({ ...yes(approval), actor: "alice" })).rejects.toThrow(
      expect.objectContaining({ code: "needs_typed_name" }),
    );
    await engine.decide({ ...yes(approval), actor: "alice", typed: "demo" });
    expect(await engine.finished(runId, never)).toMatchObject({ state: "done" });
  });

  test("a response with the hash of another plan is rejected", async () => {
    const { engine, approval } = await waiting(store, "reversible");
    await expect(engine.decide({ ...yes(approval), hash: "0".repeat(64), actor: "alice" })).rejects.toThrow(
      expect.objectContaining({ code: "plan_is_stale" }),
    );
  });

  test("a plan that changed before its approval needs a new one", async () => {
    const { engine, runId, approval, facts } = await waiting(store, "reversible");
    facts.fingerprint = "other facts";
    await engine.decide({ ...yes(approval), actor: "alice" });
    const { approval: next } = await eventOf(engine, runId, "approval.requested", 2);
    expect(next.hash).not.toBe(approval.hash);
    expect(next.reason).toMatch(/has changed since it was approved/);
    expect(facts.ran).toBe(0);
    await engine.decide({ ...yes(next), actor: "alice" });
    expect(await engine.finished(runId, never)).toMatchObject({ state: "done" });
  });

  test("an approval expires after 15 minutes, and later responses are rejected", async () => {
    const { engine, clock, runId, approval, facts } = await waiting(store, "reversible");
    clock.pass(approvalTimeoutMs);
    await expect(engine.decide({ ...yes(approval), actor: "alice" })).rejects.toThrow(
      expect.objectContaining({ code: "approval_closed", message: "This was already expired." }),
    );
    expect(await engine.finished(runId, never)).toMatchObject({ state: "expired", approval: { by: null } });
    expect(facts.ran).toBe(0);
  });

  test("an approval stays open over a restart", async () => {
    const location = await store.location();
    const first = await waiting(store, "reversible", { location: location });
    await untilSuspended(first.state, first.runId);
    await opened.pop()?.close();
    const { engine, close } = await openTestEngine([first.playbook], { location: location, clock: first.clock });
    await engine.decide({ ...yes(first.approval), actor: "alice" });
    const view = await engine.finished(first.runId, never);
    expect(view).toMatchObject({ state: "done", resumed: 0 });
    await close();
  });

  test("cancelling a run rejects its open approval", async () => {
    const { engine, runId } = await waiting(store, "reversible");
    await engine.cancel(runId, "bob");
    expect(await engine.finished(runId, never)).toMatchObject({ state: "rejected", approval: { by: "bob" } });
  });

  test("a plan without changes needs no approval", async () => {
    const { engine, playbook, runId, approval, facts } = await waiting(store, "reversible");
    await engine.decide({ ...yes(approval), actor: "alice" });
    await engine.finished(runId, never);
    facts.empty = true;
    const again = await engine.start(playbook, demo, "alice");
    expect(await engine.finished(again.runId, never)).toMatchObject({ state: "done", approval: null, changed: 0 });
  });
});
