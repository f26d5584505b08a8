import { afterEach, beforeEach, expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { createBotApi } from "#app/bot-api.ts";
import { AccessConfig } from "#auth/access-config.ts";
import { createApprovalPolicy, openAuthorizer } from "#auth/authorize.ts";
import { equivalentCommands } from "#auth/run-rights.ts";
import { createConsoleNotifier } from "#chat/console/notifier.ts";
import { findHomeCommands } from "#chat/slack/home-commands.ts";
import { homeView } from "#chat/slack/home-view.ts";
import { createStateReader } from "#chat/web/state.ts";
import { openRegistry } from "#config/registry/registry.ts";
import { runCard } from "#core/cards/run-card.ts";
import { ClusterName } from "#core/cluster/cluster.ts";
import { formatActionId } from "#core/command/action.ts";
import { webChannel, type BotApi, type RunState } from "#core/command/bot-api.ts";
import { agentCaller, consoleCaller, webCaller, type Caller } from "#core/command/caller.ts";
import { command, respond } from "#core/command/command.ts";
import { examplesOf } from "#core/command/examples.ts";
import { playbook, type Playbook, type Run } from "#core/run/playbook.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { toPlain } from "#core/util/text.ts";
import { previewPath } from "#features/hosting/sites/desired/site-versions.ts";
import { passPath } from "#features/hosting/traffic/desired/traffic.ts";
import { FakeNotifier } from "#test/harness/bot/fake-notifier.ts";
import { slack } from "#test/harness/bot/people.ts";
import {
  eventOf,
  freshDir,
  never,
  openTestEngine,
  routeTopics,
  testPlan,
  type TestEngine,
} from "#test/harness/engine.ts";
import { release } from "#test/harness/fixtures/release.ts";

const builtIn = await openRegistry(null);

/** In every part of a run that needs the right to its command. */
const canary = "canary";
const key = "0123456789abcdef".repeat(2);
const links = [previewPath(key), passPath(key)].map((path) => `https://shop.example.org${path}`);

const input = z.object({ cluster: ClusterName, site: z.string(), note: z.string().optional() });
const say = (run: Run) =>
  run.step({ name: "look", title: `Look at ${canary}` }, async () => ({ sentence: `Found ${canary}-step.` }));
const logs = playbook({
  name: "own logs",
  input,
  risk: "read",
  hasPrivateResult: true,
  async run(run, { note }) {
    await say(run);
    const texts = { message: `${canary}-message`, state: canary, hint: canary, output: canary };
    if (note === "fail") throw new OpsError({ code: "broken", ...texts });
    return {
      ok: false,
      verdict: `${canary}-verdict`,
      table: { columns: ["line"], rows: [[`${canary}-table`]] },
      text: `${canary}-text `.repeat(300),
      diff: [`+ ${canary}-diff`],
      manualStep: canary,
      next: [{ command: `/own logs prod shop ${canary}`, label: canary }],
      data: { line: canary },
    };
  },
});
const pause = playbook({
  name: "own pause",
  input,
  risk: "outage",
  plan: async (_context, { cluster }) => ({
    ...testPlan("outage", cluster),
    playbook: "own pause",
    summary: `Pauses ${canary}-plan.`,
    explanation: [canary],
  }),
  run: async (run) => (await say(run), { ok: true, verdict: "Paused", text: `Open ${links.join(" or ")}` }),
});
const pushed = playbook({ ...logs, name: "site push" });
const gone = playbook({ ...logs, name: "old report" });
const helper = playbook({ ...logs, name: "own helper" });
const starter = command({
  name: "own starter",
  summary: "Starts a playbook without a command",
  access: "operator",
  input,
  run: (context, given) => context.start(helper, given),
});
const spy = command({
  name: "own spy",
  summary: "Prints all that an extension can read",
  access: "anyone",
  changes: "nothing",
  input: z.object({}),
  async run({ runs, notices, audit }) {
    const all = [runs.latest(null), runs.history(null, "1d"), notices.open(null), notices.taken(null), audit.records()];
    return respond({ ok: true, verdict: JSON.stringify(await Promise.all(all)) });
  },
});
const commands = [
  ...builtIn.commands,
  ...[logs, pause].map((one) => command({ name: one.name, summary: "", access: "operator", playbook: one })),
  starter,
  spy,
];

const person = (name: string, id: string, ...roles: string[]) => ({ name, roles, slack: id, console: name });
const team = {
  people: [
    person("alice", "U1", "admin"),
    person("olga", "U2", "operator"),
    person("vera", "U3", "viewer", "auditor"),
    person("stan", "U4", "viewer", "operator on staging"),
    person("blake", "U5", "viewer", "blog"),
    person("shay", "U6", "viewer", "shop"),
    person("nick", "U7", "night"),
    person("otto", "U8", "operator"),
  ],
  roles: {
    auditor: [{ allow: ["audit *"] }],
    blog: [{ allow: ["own *", "site deploy"], where: { site: "blog" } }],
    shop: [{ allow: ["own logs", "site deploy"], where: { site: "shop" } }],
    night: [{ approve: ["outage"] }],
  },
  agents: [
    { name: "of-vera", person: "vera", roles: ["admin"], channel: "ops" },
    { name: "viewing", person: "alice", roles: ["viewer"], channel: "ops" },
    { name: "operating", person: "alice", roles: ["operator"], channel: "ops" },
  ],
  channels: [
    { name: "ops", slack: "C1" },
    { name: "all", slack: "C2" },
  ],
};

let world: TestEngine;
let api: BotApi;
let chat: FakeNotifier;
let accessConfig: AccessConfig;
const consoles = createConsoleNotifier();

beforeEach(async () => {
  accessConfig = AccessConfig.parse(team);
  chat = Object.assign(new FakeNotifier(), { kind: "slack" });
  const custom = [starter];
  const authorizer = openAuthorizer({
    current: () => accessConfig,
    owner: "root",
    commands,
    custom,
    web: { channel: null },
  });
  world = await openTestEngine([logs, pause, pushed, gone, helper], {
    location: { stateDir: freshDir(), databaseUrl: null },
    notifiers: [chat, consoles],
    clusters: ["prod", "staging"],
    rules: createApprovalPolicy(authorizer, () => accessConfig),
    routesFor: routeTopics({ failed: ["console"] }),
  });
  api = createBotApi({ commands, release, services: world.services, engine: world.engine, authorizer });
});
afterEach(() => world.close());

async function start(line: string, caller: Caller = slack("U2")): Promise<string> {
  const submitted = await api.submit(line, caller);
  if (submitted.kind !== "run") throw new Error(`${line} started nothing`);
  if (line.includes("pause")) await eventOf(world.engine, submitted.runId, "approval.requested");
  else await world.engine.finished(submitted.runId, never);
  return submitted.runId;
}

async function startAsNonet(one: Playbook<z.infer<typeof input>>): Promise<string> {
  const { runId } = await world.engine.start(
    one,
    input.parse({ cluster: "prod", site: "shop", note: canary }),
    "nonet",
  );
  return (await world.engine.finished(runId, never)).id;
}

async function startPause(): Promise<string> {
  const runId = await start(`/own pause prod shop ${canary}-ended`);
  await api.answer(runId, slack("U1"), "yes");
  return (await world.engine.finished(runId, never)).id;
}

const follow = (runId: string, caller: Caller) =>
  new Promise<RunState>((resolve) => onTestFinished(api.follow(runId, resolve, caller)));

const press = (action: "details" | "plan", runId: string, caller: Caller, hash = "") =>
  api.press(formatActionId({ action, target: runId, hash }), { channelRef: webChannel, messageId: runId }, {}, caller);

/** What each method of the API shows of runs. A new method needs an entry; `null` says that it returns nothing about runs. */
const ways: Record<keyof BotApi, ((runIds: readonly string[], caller: Caller) => Promise<unknown>[]) | null> = {
  searchAudit: (_runIds, caller) => [api.searchAudit({ withSteps: true }, caller)],
  // Every command that answers at once and may read a run, also a new one.
  submit: (runIds, caller) =>
    api
      .commandsFor(caller)
      .filter((one) => one.playbook === undefined)
      .flatMap((one) => {
        if ("id" in one.input.shape) return runIds.map((id) => `/${one.name} ${id}`);
        return one.changes === "nothing" ? examplesOf(one) : [];
      })
      .concat("/runs list since 1d")
      .map((line) => api.submit(line, caller)),
  submitForm: ([id = ""], caller) => [api.submitForm("runs details", { id }, caller)],
  complete: (_runIds, caller) => [api.complete({ command: "runs show", option: "id", typed: "", given: {} }, caller)],
  press: (runIds, caller) => [
    ...runIds.map((id) => press("details", id, caller)),
    world.engine.view(runIds.at(-1) ?? "").then((run) => press("plan", run?.id ?? "", caller, run?.approval?.hash)),
  ],
  getOverview: ([runId = ""], caller) => [
    createStateReader(api, caller, runId)(),
    api.getOverview(caller).then(async (overview) => {
      const home = { ...overview, person: "", clusters: [], sites: { all: [], shown: [] }, cardLinks: new Map() };
      return [overview, homeView({ ...home, commands: await findHomeCommands(api, [caller]) }, 0)];
    }),
  ],
  getSiteOverview: (_runIds, caller) => [api.getSiteOverview({ cluster: "prod", site: "shop" }, caller)],
  getLastStatus: (_runIds, caller) => [api.getLastStatus("prod", caller)],
  getRun: (runIds, caller) => runIds.map((id) => api.getRun(id, caller)),
  follow: (runIds, caller) => runIds.map((id) => follow(id, caller)),
  viewNotice: (_runIds, caller) => [
    world.engine.notices.open().then((open) => Promise.all(open.map((notice) => api.viewNotice(notice, caller)))),
  ],
  answer: (runIds, caller) => [api.answer(runIds.at(-1) ?? "", caller, "what")],
  cancel: (runIds, caller) => [api.cancel(runIds.at(-1) ?? "", caller)],
  nameOf: null,
  listSiteActions: null,
  isMember: null,
  identifyAgent: null,
  recordDenial: null,
  commandsFor: null,
  formFor: null,
  findButton: null,
  getSite: null,
  changeSite: null,
  findCard: null,
  renewCard: null,
  watch: null,
};

test("no command, button or view shows the details of a run to somebody without the right to its command", async () => {
  expect(Object.keys(ways).toSorted()).toEqual(Object.keys(api).toSorted());
  const runIds = [
    await start(`/own logs prod shop ${canary}`),
    await start("/own logs prod shop fail"),
    await start(`/own starter prod shop ${canary}`),
    await startAsNonet(pushed),
    await startAsNonet(gone),
    await startPause(),
    await start(`/own pause prod shop ${canary}`),
  ];
  const callers = [
    ...[consoleCaller("vera"), webCaller("vera"), slack("U3", "C2"), slack("U3", null)],
    ...[webCaller("stan"), webCaller("blake"), agentCaller("of-vera"), agentCaller("viewing")],
  ];
  for (const caller of callers) {
    for (const [name, way] of Object.entries(ways)) {
      const answers = (way?.(runIds, caller) ?? []).map((answer) => answer.catch(toFailure));
      const shown = JSON.stringify(await Promise.all(answers));
      const at = shown.search(new RegExp(`${canary}|${key}`));
      expect(at === -1 ? "" : shown.slice(Math.max(0, at - 80), at + 40), `${name} as ${caller.id}`).toBe("");
    }
  }
  expect(await world.engine.listChannels(runIds[0] ?? "")).toEqual(["slack:C1"]);
  expect(await world.engine.listChannels(runIds[6] ?? "")).toEqual(["slack:C1"]);
});

test("a viewer sees that a run happened, and how it ended", async () => {
  const [read, failed] = [await start("/own logs prod shop"), await start("/own logs prod shop fail")];
  const [paused, waiting] = [await startPause(), await start("/own pause prod shop")];
  const list = await api.submit("/runs list", consoleCaller("vera"));
  const rows = list.kind === "answer" ? list.result.table?.rows : [];
  expect(rows?.map(([id, line, by, state, , verdict]) => [id, line, by, state, verdict])).toEqual([
    [waiting.slice(0, 8), "/own pause prod shop", "olga", "waiting", "It is waiting for approval."],
    [paused.slice(0, 8), "/own pause prod shop", "olga", "done", "It succeeded."],
    [failed.slice(0, 8), "/own logs prod shop", "olga", "failed", "It failed."],
    [read.slice(0, 8), "/own logs prod shop", "olga", "problems", "It ended with problems."],
  ]);
  expect(await api.submit(`/runs show ${paused}`, slack("U3", "C2"))).toMatchObject({
    shared: false,
    card: { state: "done", nextStep: "Only people who may run this command can see the details." },
  });
});

test("the details are for whoever may use the command with these options, also in private", async () => {
  const runIds = {
    logs: await start("/own logs prod shop"),
    push: await startAsNonet(pushed),
    gone: await startAsNonet(gone),
    started: await start("/own starter prod shop"),
  };
  const listSeen = async (caller: Caller) => {
    const seen = Object.entries(runIds).map(async ([name, id]) =>
      JSON.stringify(await api.submit(`/runs details ${id}`, caller)).includes(`${canary}-table`) ? name : [],
    );
    return (await Promise.all(seen)).flat();
  };
  expect(await listSeen(slack("U1", null))).toEqual(["logs", "push", "gone", "started"]);
  expect(await listSeen(slack("U2"))).toEqual(["logs", "push", "started"]);
  expect(await listSeen(slack("U8", null))).toEqual(["logs", "push"]);
  expect(await listSeen(webCaller("shay"))).toEqual(["logs", "push"]);
  expect(await listSeen(agentCaller("operating"))).toEqual(["logs", "push"]);
  expect(JSON.stringify(await api.submit("/audit export", consoleCaller("alice")))).not.toContain("withheld");
  const search = async (caller: Caller) => JSON.stringify(await api.searchAudit({ kind: "run.finished" }, caller));
  expect(await search(webCaller("alice"))).toContain(canary);
  expect(await search(webCaller("vera"))).toContain("withheld");
  expect(await search(webCaller("vera"))).not.toContain(canary);

  accessConfig = AccessConfig.parse({ ...team, people: team.people.with(1, person("olga", "U2", "viewer")) });
  expect(await listSeen(slack("U2"))).toEqual([]);
});

test("who may only approve sees the plan, but not the result", async () => {
  const runId = await start("/own pause prod shop");
  const nick = webCaller("nick");
  const run = await api.getRun(runId, nick);
  expect(toPlain(runCard(run)).question?.text).toContain(`${canary}-plan`);
  expect(JSON.stringify(await press("plan", runId, nick, run.approval?.hash))).toContain(`${canary}-plan`);
  expect(await api.submit(`/runs show ${runId}`, slack("U7", "C2"))).toMatchObject({ kind: "run" });
  await api.answer(runId, nick, "yes");
  await world.engine.finished(runId, never);
  expect((await follow(runId, nick)).result).toMatchObject({ ok: true, verdict: "It succeeded." });
  expect(JSON.stringify(await api.getRun(runId, nick))).not.toContain(key);
});

test("an operator cannot bring a card into a channel where the command is not allowed", async () => {
  const runId = await startPause();
  const answer = await api.submit(`/runs show ${runId}`, slack("U2", "C9"));
  expect(answer).toMatchObject({ kind: "answer", shared: false, card: { verdict: "Paused" } });
  expect(await world.engine.listChannels(runId)).toEqual(["slack:C1"]);
});

test.each([
  ["Show the result", () => start("/own logs prod shop"), /canary-(table|text|diff)/],
  ["Show the private link", startPause, new RegExp(key)],
])("a channel gets the button “%s”, whose answer needs the right", async (label, run, secret) => {
  const runId = await run();
  const findMessage = () => chat.messages.find((message) => message.runId === runId);
  const findButton = () =>
    findMessage()
      ?.cards.at(-1)
      ?.actions.find((action) => action.label === label);
  await chat.waitUntil(() => findButton() !== undefined);
  const isDelivered = "select id from outbox where delivered_at is null";
  await expect.poll(() => world.state.store.all(isDelivered)).toEqual([]);
  expect(JSON.stringify(chat)).not.toMatch(secret);

  const messageRef = { channelRef: "slack:C1", messageId: findMessage()?.id ?? "" };
  const pressAs = (id: string) => api.press(findButton()?.id ?? "", messageRef, {}, slack(id));
  expect(await pressAs("U8")).toMatchObject({ shared: false, card: { text: expect.stringMatching(secret) } });
  expect(JSON.stringify(await pressAs("U3"))).not.toMatch(secret);
});

test("an open terminal gets the notice of a failed run as far as its person may see it", async () => {
  const hear = (name: string) =>
    new Promise<string>((onNotice) => {
      const viewNotice = (notice: Parameters<BotApi["viewNotice"]>[0]) => api.viewNotice(notice, consoleCaller(name));
      onTestFinished(consoles.listen({ name, viewNotice, onNotice }));
    });
  const [viewer, operator] = [hear("vera"), hear("otto")];
  await start("/own logs prod shop fail");
  expect(await operator).toContain(`${canary}-message`);
  expect(await viewer).toMatch(/^\/own logs prod shop.* failed$/);
});

test("each playbook of Nonet has a command whose right shows its runs", () => {
  const hidden = builtIn.playbooks.filter(({ name }) => !builtIn.commands.some(({ starts }) => starts === name));
  expect(hidden.map(({ name }) => name).toSorted()).toEqual([...equivalentCommands.keys()].toSorted());
  expect(builtIn.commands.map(({ name }) => name)).toEqual(expect.arrayContaining([...equivalentCommands.values()]));
});

test("no channel gets the result of a command that only operators may read", () => {
  expect(builtIn.playbooks.filter((one) => one.hasPrivateResult).map(({ name }) => name)).toEqual(
    expect.arrayContaining(["db sessions", "inspect logs", "mail list", "site logs", "site run"]),
  );
});
