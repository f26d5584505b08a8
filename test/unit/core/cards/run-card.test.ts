import { expect, it } from "vitest";
import { applyRunEvent, type RunEvent, type RunEventBody, type RunView } from "#core/run/run-events.ts";
import { pictureOf, runCard, timelineOf } from "#core/cards/run-card.ts";
import { runDetails } from "#core/cards/run-details.ts";
import { testPlan } from "#test/harness/engine.ts";
import { slackMessage } from "#chat/slack/card.ts";
import { cardLines } from "#render/terminal.ts";
import { cardHeadline, checklistItems } from "#render/message/checklist.ts";
import { messagesForEvent } from "#engine/outbox/run-messages.ts";
import { warnIf } from "#core/cards/result-state.ts";
import { toPlain } from "#core/util/text.ts";

const plainCard = (...given: Parameters<typeof runCard>) => toPlain(runCard(...given));

/** The run after these facts, one second apart. */
function after(...facts: RunEventBody[]): RunView {
  const start = Date.parse("2026-11-25T12:00:00Z");
  const events = facts.map((event, at): RunEvent => ({
    ...event,
    runId: "1",
    seq: at + 1,
    at: new Date(start + at * 1000).toISOString(),
  }));
  const view = events.reduce<RunView | undefined>(applyRunEvent, undefined);
  if (view === undefined) throw new Error("nothing happened");
  return view;
}

const queued: RunEventBody = {
  kind: "run.queued",
  playbook: "build",
  version: 1,
  cluster: "demo",
  input: {},
  risk: "reversible",
  actor: "alice",
  usual: { run: null, steps: {} },
};
const started: RunEventBody = { kind: "run.started", resumed: false };
const begin = (name: string, more: object = {}): RunEventBody => ({ kind: "step.started", name, title: name, ...more });
const end = (name: string, seconds: number): RunEventBody => ({
  kind: "step.finished",
  name,
  sentence: "",
  changed: 0,
  seconds,
});
const finished = (outcome: "done" | "cancelled"): RunEventBody => ({
  kind: "run.finished",
  outcome,
  result: outcome === "done" ? { ok: true, verdict: "all is well" } : null,
  failure: null,
  changed: 0,
  seconds: 5,
});

const work = [queued, started, begin("approval 1", { asks: true }), end("approval 1", 1), begin("a", { node: "db1" })];
const at = (second: number) => Date.parse("2026-11-25T12:00:00Z") + second * 1000;

it("a finished change has a timeline of its steps, which is not on its card", () => {
  const view = after(...work, end("a", 1), finished("done"));
  expect(plainCard(view).picture).toBeNull();
  expect(pictureOf(view)).toEqual({
    kind: "timeline",
    title: "/cluster build demo",
    from: at(2),
    to: at(6),
    steps: [
      { title: "approval 1", node: null, state: "asked", from: at(2), to: at(3) },
      { title: "a", node: "db1", state: "done", from: at(4), to: at(5) },
    ],
  });
});

it("a step that had not finished lasts until the end of the run", () => {
  const cancelled = after(...work, finished("cancelled"));
  expect(timelineOf(cancelled)).toMatchObject({ to: at(5), steps: [{}, { state: "open", from: at(4), to: at(5) }] });
});

it("unfinished runs, reading runs and single steps have no timeline", () => {
  expect(pictureOf(after(...work, end("a", 1)))).toBeNull();
  expect(pictureOf(after({ ...queued, risk: "read" }, started, ...work.slice(2), finished("done")))).toBeNull();
  expect(pictureOf(after(queued, started, begin("a"), end("a", 1), finished("done")))).toBeNull();
});

it("shows the picture of the result instead of the timeline", () => {
  const drawing = { kind: "timeline", title: "mine", from: 0, to: 1, steps: [] } as const;
  const result = { ok: true, verdict: "all is well", drawing };
  const view = after({ ...queued, risk: "read" }, started, {
    kind: "run.finished",
    outcome: "done",
    result,
    failure: null,
    changed: 0,
    seconds: 1,
  });
  expect(plainCard(view).picture).toEqual(drawing);
});

const failure = {
  code: "not_converged",
  message: "mariadb did not start.",
  node: "db1",
  state: "Nothing else changed.",
};
const finish = (parts: object): RunEventBody => ({
  ...{ kind: "run.finished", outcome: "done", result: null, failure: null, changed: 0, seconds: 5 },
  ...parts,
});

it.each([
  ["a run that has succeeded", [finish({ result: { ok: true, verdict: "fine" } })], "fine", "No action is needed."],
  [
    "a run that suggests a command",
    [
      finish({
        result: { ok: false, verdict: "db2 is off", next: [{ command: "/node rejoin demo db2", label: "Rejoin" }] },
      }),
    ],
    "db2 is off",
    "Next step for alice: /node rejoin demo db2",
  ],
  [
    "a run that has failed",
    [finish({ outcome: "failed", failure: { ...failure, hint: "Look at its log." } })],
    "db1: mariadb did not start.",
    "Next step for alice: Look at its log.",
  ],
  [
    "an approval that has expired",
    [finish({ outcome: "expired" })],
    "The approval expired; nothing was changed.",
    "Next step for alice: start it again if it is still needed.",
  ],
  [
    "a run of an extension that names no command for its problem",
    [finish({ outcome: "done", result: { ok: false, verdict: "db2 was not promoted." } })],
    "db2 was not promoted.",
    "Next step for alice: /cluster status demo",
  ],
  ["a run in progress", [], "", null],
  [
    "a run behind a lock",
    [
      {
        kind: "run.waiting",
        position: 1,
        behind: { kind: "lock", cluster: "demo", actor: "bob", reason: "disk", since: "2026-01-01T14:03:00Z" },
      } as const,
    ],
    expect.stringContaining("demo is locked by bob"),
    "It starts after somebody runs /unlock demo.",
  ],
])("%s says its result, and what is needed from whom", (_, events, verdict, nextStep) => {
  expect(plainCard(after(queued, started, ...events))).toMatchObject({
    title: "/cluster build demo",
    verdict,
    nextStep,
  });
});

it("says what failed, where, and the state once", () => {
  const ended = { ...failure, hint: "Look at its log.", output: "[ERROR] Unknown option" };
  const view = after(
    { ...queued, playbook: "node replace", input: { cluster: "demo", node: "db1" } },
    ...[started, begin("one"), end("one", 1), begin("role")],
    { kind: "step.failed", name: "role", failure: ended, seconds: 1 },
    ...[
      begin("other"),
      { kind: "step.failed", name: "other", failure: { ...failure, node: "db2" }, seconds: 1 } as const,
    ],
    finish({ outcome: "failed", failure: ended }),
  );
  const card = plainCard(view);
  expect(card).toMatchObject({ title: "/node replace demo db1", text: "[ERROR] Unknown option" });
  expect(card.facts).toContainEqual(["state", "Nothing else changed."]);
  expect(card.checklist.map(({ sentence }) => sentence)).toEqual(["", "", "db2: mariadb did not start."]);
});

it("says who must approve before it explains the plan", () => {
  const summary = "Rebuilds web2 of demo. Its name stays.";
  const plan = { ...{ summary, creates: [], changes: [], deletes: [] }, monthlyUsd: null };
  const need = { people: 1, who: ["bob"], typed: null, code: false, alone: false, self: false, breakGlass: false };
  const approval = { ...{ id: "a", plan, question: null, need, hash: "", risk: "outage" }, requester: "alice" };
  const requested = { kind: "approval.requested", approval: { ...approval, expiresAt: "2026-11-25T12:15:00Z" } };
  const { question } = plainCard(after(queued, started, requested as unknown as RunEventBody));
  expect(question?.text).toBe(
    "Rebuilds web2 of demo. Needs approval from bob (not the requester). Its name stays. Expires at 12:15 UTC.",
  );
  expect(question?.fields).toEqual([
    ["Impact", "May disrupt the service."],
    ["Approver", "bob (not the requester)"],
    ["Approve by", "12:15 UTC"],
  ]);
});

it.each([
  ["disks", "danger"],
  ["system", "danger"],
  ["boot", "primary"],
])("a plan that changes the %s of a machine is approved with a %s button", (field, style) => {
  const changes = [{ node: "web2", operation: "machine", key: "web2", changes: [{ field, have: "a", want: "b" }] }];
  const plan = { ...{ summary: "", creates: [], changes, deletes: [] }, monthlyUsd: null };
  const need = { people: 1, who: ["bob"], typed: null, code: false, alone: false, self: false, breakGlass: false };
  const approval = { ...{ id: "a", plan, question: null, need, hash: "", risk: "outage" }, requester: "alice" };
  const requested = { kind: "approval.requested", approval: { ...approval, expiresAt: "2026-11-25T12:15:00Z" } };
  const { actions } = plainCard(after(queued, started, requested as unknown as RunEventBody));
  expect(actions[0]).toMatchObject({ label: "Approve", style });
});

it("expects the end of a run from its usual duration, without the wait for an approval", () => {
  const usual = { ...queued, usual: { run: 60, steps: {} } };
  expect(plainCard(after(usual, ...work.slice(1))).expectedEndAt).toBe(at(4 + 60));
  expect(plainCard(after(...work)).expectedEndAt).toBeNull();
});

it("shows a short result, whose details are a click away", () => {
  const table = { columns: ["node", "Linode", "Pacemaker"], rows: [["lb1", "running", "online"]] };
  const brief = { verdict: "demo is healthy", table: { columns: ["node", "state"], rows: [["lb1", "active"]] } };
  const view = after(queued, started, finish({ result: { ok: true, verdict: "consistent", table, brief } }));
  expect(plainCard(view)).toMatchObject({ ...brief, actions: [{ label: "Show details" }] });
  expect(runDetails(view)).toMatchObject({ verdict: "/cluster build demo: consistent", table });
});

it("lists the steps and the whole plan in the details", () => {
  const view = after(...work, finished("done"));
  expect(runDetails(view).table?.rows).toEqual([
    ["approval 1", "done", "1.0 s"],
    ["a", "running", ""],
  ]);
});

it("has the warnings of a plan first, and its explanation in the thread and the terminal", () => {
  const plan = { ...testPlan("outage", "demo"), warnings: ["It is final."], explanation: ["Its name stays."] };
  const need = { people: 1, who: ["bob"], typed: null, code: false, alone: false, self: false, breakGlass: false };
  const approval = {
    ...{ id: "a", plan, question: null, need, hash: "", risk: "outage" },
    requester: "alice",
    drift: [],
  };
  const event = {
    kind: "approval.requested",
    approval: { ...approval, expiresAt: "2026-11-25T12:15:00Z" },
  } as unknown as RunEventBody;
  const card = plainCard(after(queued, started, event));
  expect(card.question?.fields[0]).toEqual(["Careful", "It is final."]);
  expect(card.actions.map(({ label }) => label)).toContain("Show full plan");
  expect(JSON.stringify(slackMessage(card, { now: at(3), revision: 1 }))).not.toContain("Its name stays.");
  expect(cardLines(card, { width: 80, color: false, now: at(3) })).toContain("  Its name stays.");
  const run = { risk: "outage", actor: "alice", playbook: "build", cluster: "demo", input: "{}" };
  expect(messagesForEvent({ event, run }, at(3))[0]).toMatchObject({
    tone: "log",
    text: expect.stringContaining("Its name stays."),
  });
});

it("bad news has a warning sign and no all-clear, although the result is ok; its prose is in no code block", () => {
  const brief = { verdict: "shop needed 115 %", facts: [["Transfer", "9 GB"]] } as const;
  const result = warnIf(true, { ok: true, verdict: brief.verdict, text: "Transfer: 9 GB.", brief });
  const card = plainCard(after(...work, end("a", 1), finish({ result })));
  expect(checklistItems(card)).toEqual([]);
  expect(cardHeadline(card, 80)).toBe("⚠️ /cluster build demo");
  expect([card.nextStep, card.text, card.facts[0]]).toEqual([null, null, brief.facts[0]]);
});

it("a long command has a short title, and its options among the facts", () => {
  const commandLine = "/firewall block demo 203.0.113.7 2h password guessing";
  const { title, facts } = plainCard({ ...after(queued), playbook: "firewall block", commandLine });
  expect([title, new Map(facts).get("command")]).toEqual(["/firewall block demo", commandLine]);
});
