import { expect, it } from "vitest";
import { assessHealth, type Health } from "#core/monitoring/health.ts";
import { homeView } from "#chat/slack/home-view.ts";
import { actionModal, resultModal, commandModal, readFormValues } from "#chat/slack/modal-views.ts";
import type { CardAction } from "#core/command/action.ts";
import { applyRunEvent } from "#core/run/run-events.ts";
import { requirementFor } from "#core/run/approval-requirement.ts";
import type { Option } from "#core/command/option.ts";
import { wrongInView } from "#packages/fake-slack/src/blocks/check.ts";
import { cards } from "#test/harness/chat/cards.ts";
import { hugeCards } from "#test/harness/chat/hostile-cards.ts";
import { textsIn } from "./assertions.ts";

const approve: CardAction = {
  id: "approve:1f6f2f0c:00",
  label: "Approve a plan with a very long name",
  style: "primary",
  fields: [
    { name: "typed", label: "Type prod to approve", hint: "The name of the cluster", required: true },
    { name: "code", label: "One-time code", hint: "", required: false },
  ],
};

const option = (name: string, parts: Partial<Option>): Option => ({
  name,
  description: `the ${name}`,
  required: true,
  kind: "text",
  choices: null,
  min: null,
  max: null,
  maxLength: null,
  example: null,
  about: null,
  ...parts,
});

/** Nothing that a home tab could show. */
const emptyHome = {
  person: "alice",
  clusters: [],
  sites: { all: [], shown: [] },
  commands: [],
  cardLinks: new Map<string, string>(),
  runs: [],
  locks: [],
};

const createStatus = (health: Partial<Health>) => ({
  health: { level: "healthy", reasons: [], observedAt: 0, isStale: false, nodes: {}, ...health } as const,
  drawing: null,
  runId: null,
  backups: null,
});
const failing = (text: string): Partial<Health> => ({
  level: "critical",
  reasons: [{ level: "critical", text, alertKey: null, since: null }],
});

it("asks for what a button needs", () => {
  const modal = actionModal(approve, "m1");
  expect(wrongInView({ ...modal }, "modal", "Nonet")).toEqual([]);
  expect(modal).toMatchObject({
    callback_id: "action",
    private_metadata: "m1",
    title: { text: "Approve a plan with a v…" },
    blocks: [
      { block_id: "typed", optional: false, label: { text: "Type prod to approve" } },
      { block_id: "code", optional: true, element: { type: "plain_text_input", max_length: 10 } },
    ],
  });
});

it("asks for the options of a command, each in its own way", () => {
  const options = [
    option("cluster", { about: "cluster" }),
    option("role", { choices: ["web", "db"] }),
    option("count", { kind: "integer", min: 1, max: 9, required: false }),
    option("force", { kind: "boolean", required: false }),
    option("reason", { about: "prose", maxLength: 500 }),
    option("other", { choices: ["x".repeat(80)] }),
  ];
  const form = { command: "cluster scale", summary: "Change how many there are", options };
  const modal = commandModal(form, { cluster: [{ value: "prod", label: "prod (9 nodes)" }] }, "");
  expect(wrongInView({ ...modal }, "modal", "Nonet")).toEqual([]);
  expect(modal.blocks.slice(1)).toMatchObject([
    { element: { type: "static_select", options: [{ value: "prod", text: { text: "prod (9 nodes)" } }] } },
    { element: { type: "static_select", options: [{ value: "web" }, { value: "db" }] } },
    { element: { type: "number_input", min_value: "1", max_value: "9", is_decimal_allowed: false }, optional: true },
    { element: { type: "radio_buttons", options: [{ value: "true" }, { value: "false" }] } },
    { element: { type: "plain_text_input", multiline: true, max_length: 500 } },
    { element: { type: "plain_text_input" } },
  ]);
});

it("reads submitted values without empty ones", () => {
  const values = {
    cluster: { cluster: { type: "static_select", selected_option: { value: "prod", text: {} } } },
    role: { role: { type: "static_select", selected_option: null } },
    count: { count: { type: "number_input", value: "3" } },
    reason: { reason: { type: "plain_text_input", value: "  why not\n" } },
    code: { code: { type: "plain_text_input", value: null } },
  };
  expect(readFormValues({ values })).toEqual({ cluster: "prod", count: "3", reason: "why not" });
  expect(() => readFormValues({ values: { code: { code: "text" } } })).toThrow("expected object");
});

it("shows a plan completely that is truncated in its card", () => {
  const diff = Array.from({ length: 900 }, (_, index) => `- machine number ${index}`);
  const modal = resultModal({ ...cards.asked, diff }, cards.now);
  expect(wrongInView({ ...modal }, "modal", "Nonet")).toEqual([]);
  expect(textsIn(modal.blocks).join("\n")).toContain(diff.join("\n"));
  expect(JSON.stringify(modal)).not.toContain("Truncated");
});

const emptyBackups = {
  since: 0,
  ok: true,
  text: "all is stored",
  proven: null,
  recoveryPoints: { databases: null, files: null, bot: null },
};

it("stays within Slack's limits with any content", () => {
  for (const title of hugeCards().map((card) => card.title.slice(0, 20_000))) {
    const field = { name: "typed", label: title, hint: title, required: true } as const;
    const options = Array.from({ length: 120 }, (_, index) => option(`o${index}`, { description: title }));
    const suggestions = { o1: Array.from({ length: 200 }, () => ({ value: title, label: title })) };
    for (const modal of [
      actionModal({ ...approve, label: title, fields: [field] }, ""),
      commandModal({ command: title, summary: title, options }, suggestions, ""),
    ]) {
      expect(wrongInView({ ...modal }, "modal", "Nonet")).toEqual([]);
    }
    const lock = { cluster: title, actor: title, reason: title, since: "2026-01-01T00:00:00Z" };
    const many = Array.from({ length: 100 }, () => lock);
    const backups = { ...emptyBackups, ok: false, text: title };
    const status = { ...createStatus(failing(title)), backups };
    const clusters = many.map(({ cluster: name }) => ({ name, status }));
    const commands = clusters.map(({ name: cluster }) => ({
      label: title,
      line: `/cluster status ${cluster}`,
      cluster,
    }));
    const home = homeView({ ...emptyHome, person: title, clusters, commands, locks: many }, cards.now);
    expect(wrongInView({ ...home }, "home", "Nonet")).toEqual([]);
  }
});

it("shows clusters with their state and buttons in the home tab, and locks", () => {
  const lock = { cluster: "prod", actor: "bob", reason: "<!channel> disk", since: "2026-01-01T10:00:00Z" };
  const clusters = [
    { name: "demo", status: { ...createStatus({}), backups: emptyBackups } },
    { name: "prod", status: createStatus(failing("db2 is off")) },
    { name: "new", status: createStatus(assessHealth({ round: undefined, now: 0 }).cluster) },
  ];
  const commands = [
    { label: "Check", line: "/cluster status demo", cluster: "demo" },
    { label: "Check", line: "/cluster status prod", cluster: "prod" },
    { label: "Fail over db", line: "/failover db prod", cluster: "prod" },
    { label: "Help", line: "/help", cluster: null },
  ];
  const home = homeView({ ...emptyHome, clusters, commands, locks: [lock] }, 60_000);
  expect(textsIn(home.blocks)).toEqual([
    ...["Waiting for your approval", "Nothing is waiting for your approval.", "Clusters"],
    ...["✓ demo", " · healthy, checked at ", "00:00 UTC", "\n", "Backups: all is stored.", "Check"],
    ...["✗ prod", " · critical: db2 is off, checked at ", "00:00 UTC", "Check", "Fail over db"],
    ...["· new", " · unknown: not checked yet"],
    ...["Locks", "prod is locked by bob since ", "2026-01-01 10:00 UTC", ": <!channel> disk"],
    "Help",
    "Changes are planned and approved in a channel, where the team sees them.\n",
    ...["Updated at ", "00:01 UTC", "."],
  ]);
});

it("lists runs in the home tab with their question or current step", () => {
  const at = "2026-01-01T10:00:00.000Z";
  const of = { runId: "1f6f2f0c-1111-4222-8333-444444444444", at };
  const queued = {
    ...of,
    kind: "run.queued",
    seq: 1,
    playbook: "build",
    version: 1,
    cluster: "prod",
    input: {},
  } as const;
  const run = [
    { ...of, kind: "run.started", seq: 2, resumed: false } as const,
    { ...of, kind: "step.started", seq: 3, name: "boot", title: "Boot <!here>", node: "db1" } as const,
  ].reduce(
    applyRunEvent,
    applyRunEvent(undefined, { ...queued, risk: "outage", actor: "alice", usual: { run: null, steps: { boot: 48 } } }),
  );
  const parts = { cluster: "prod", requester: "alice", who: ["bob", "carol"], oneTimeCode: false, breakGlass: false };
  const approval = {
    id: "1",
    risk: "outage" as const,
    cluster: "prod",
    plan: null,
    question: null,
    hash: "",
    requester: "alice",
    expiresAt: at,
    need: requirementFor("outage", parts),
    reason: null,
    drift: [],
  } as const;
  const waiting = applyRunEvent(run, { ...of, kind: "approval.requested", seq: 4, approval });
  const now = Date.parse(at) + 43_000;
  const show = (person: string) => textsIn(homeView({ ...emptyHome, person, runs: [waiting] }, now).blocks);
  expect(show("bob").slice(0, 2)).toEqual(["Waiting for your approval", "✋ /cluster build prod"]);
  expect(show("alice")).toContain("Nothing is waiting for your approval.");
  expect(show("bob").join("")).toMatch(/ · To get its card, type \/runs show 1f6f2f0c in a channel\./);
  const url = "https://acme.slack.com/archives/C0OPS/p1";
  const linked = homeView(
    { ...emptyHome, person: "bob", runs: [waiting], cardLinks: new Map([[waiting.id, url]]) },
    now,
  );
  expect(wrongInView({ ...linked }, "home", "Nonet")).toEqual([]);
  const link = { type: "link", url, text: "✋ /cluster build prod", style: { bold: true } };
  expect(JSON.stringify(linked.blocks[1])).toContain(JSON.stringify(link));
  expect(JSON.stringify(linked)).not.toContain("To get its card");
  const shown = textsIn(homeView({ ...emptyHome, runs: [run] }, now).blocks);
  const rest = " · 1f6f2f0c, started by alice · step 1 · Boot <!here> · 43 s, usually 48 s";
  expect(shown.slice(shown.indexOf("Active runs") + 1).slice(0, 2)).toEqual(["▸ /cluster build prod", rest]);
});
