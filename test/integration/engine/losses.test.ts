import { expect, onTestFinished, test } from "vitest";
import { runCard } from "#core/cards/run-card.ts";
import { runDetails } from "#core/cards/run-details.ts";
import type { Approval } from "#core/run/approval.ts";
import type { Loss } from "#core/run/loss.ts";
import { planHash } from "#core/run/plan.ts";
import type { Playbook } from "#core/run/playbook.ts";
import { eventOf, freshDir, never, openTestEngine, testPlan, testPlaybook } from "#test/harness/engine.ts";
import { toPlain } from "#core/util/text.ts";

const rowsSince = (since: number): Loss[] => [{ kind: "rows", site: "shop", since }];

/** A run that waits for approval. Each computation of its plan takes the next list of losses; the last one stays. */
async function startRun(lists: (Loss[] | undefined)[], more: Partial<Pick<Playbook, "isExtension" | "run">> = {}) {
  const playbook = {
    ...testPlaybook({
      risk: "reversible",
      plan: async () => {
        const losses = lists.length > 1 ? lists.shift() : lists[0];
        return { ...testPlan("reversible", "demo"), impact: "No outage.", ...(losses && { losses }) };
      },
      run: async () => ({ ok: true, verdict: "done" }),
    }),
    ...more,
  };
  const { engine, close } = await openTestEngine([playbook], { location: { stateDir: freshDir(), databaseUrl: null } });
  onTestFinished(close);
  const { runId } = await engine.start(playbook, { cluster: "demo" }, "alice");
  return {
    waitForApproval: async (round: number) => (await eventOf(engine, runId, "approval.requested", round)).approval,
    answer: ({ id, hash }: Approval, verdict: "approved" | "rejected" = "approved") =>
      engine.decide({ approvalId: id, hash, verdict, via: "console", actor: "alice" }),
    async readImpact() {
      const view = await engine.view(runId);
      return new Map(view && toPlain(runCard(view)).question?.fields).get("Impact");
    },
    finish: () => engine.finished(runId, never),
  };
}

test("a plan without losses says so, and keeps the hash that earlier releases gave it", async () => {
  const run = await startRun([undefined]);
  expect((await run.waitForApproval(1)).hash).toBe(planHash(testPlan("reversible", "demo")));
  expect(await run.readImpact()).toBe("No outage. Nothing is lost.");
});

test("an extension that declares nothing promises nothing", async () => {
  const run = await startRun([undefined], { isExtension: true });
  const approval = await run.waitForApproval(1);
  expect(await run.readImpact()).toBe("No outage.");
  await run.answer(approval);
  expect(runDetails(await run.finish()).data).toEqual({ losses: null });
});

test.each<[string, Loss[] | undefined, Loss[]]>([
  ["a first loss", undefined, rowsSince(60_000)],
  ["one more loss", rowsSince(60_000), [...rowsSince(60_000), { kind: "mail" }]],
  ["a loss that begins earlier", rowsSince(120_000), rowsSince(60_000)],
  ["a loss that no longer has a beginning", rowsSince(60_000), [{ kind: "rows", site: "shop" }]],
])("a plan with %s is asked for again", async (_, before, after) => {
  const run = await startRun([before, after]);
  await run.answer(await run.waitForApproval(1));
  const again = await run.waitForApproval(2);
  expect(again.drift.at(-1)).toMatch(/^\+ Lost: .* of shop/);
  await run.answer(again);
  expect(runDetails(await run.finish()).data).toEqual({ losses: after });
});

test("an approval holds for a loss that begins later", async () => {
  const run = await startRun([rowsSince(60_000), rowsSince(120_000)]);
  const approval = await run.waitForApproval(1);
  expect(await run.readImpact()).toBe("Lost: writes to the database of shop since 1970-01-01 00:01 UTC. No outage.");
  await run.answer(approval);
  expect(await run.finish()).toMatchObject({ state: "done" });
});

test.each(["approved", "rejected"] as const)("the losses of a question count only after a yes: %s", async (verdict) => {
  const mail: Loss = { kind: "mail", onlyOn: "web1" };
  const question = {
    name: "go on",
    title: "Decide",
    question: "Go on?",
    otherwise: "it stops",
    evidence: { facts: [] },
  };
  const run = await startRun([rowsSince(0)], {
    run: async (own) => ({ ok: true, verdict: await own.ask({ ...question, risk: "reversible", losses: [mail] }) }),
  });
  await run.answer(await run.waitForApproval(1));
  const asked = await run.waitForApproval(2);
  expect(await run.readImpact()).toBe("Lost: the undelivered mail on web1.");
  await run.answer(asked, verdict);
  const losses = verdict === "approved" ? [...rowsSince(0), mail] : rowsSince(0);
  expect(runDetails(await run.finish()).data).toEqual({ losses });
});
