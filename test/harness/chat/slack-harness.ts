import { z } from "zod";
import freeze from "#commands/freeze.ts";
import help from "#commands/help.ts";
import runsList from "#commands/runs-list.ts";
import runsShow from "#commands/runs-show.ts";
import unfreeze from "#commands/unfreeze.ts";
import { createApprovalPolicy, openAuthorizer } from "#auth/authorize.ts";
import { AccessConfig } from "#auth/access-config.ts";
import { createBotApi } from "#app/bot-api.ts";
import { release } from "../fixtures/release.ts";
import { openSlack, type SlackAdapter, type SlackOptions } from "#chat/slack/slack.ts";
import { ClusterName } from "#core/cluster/cluster.ts";
import { command } from "#core/command/command.ts";
import type { BotApi } from "#core/command/bot-api.ts";
import type { Log } from "#core/util/log.ts";
import { freeText } from "#core/command/option.ts";
import { playbook } from "#core/run/playbook.ts";
import { Secret } from "#core/util/secret.ts";
import { freshDir, openTestEngine, testPlan, type TestEngine } from "../engine.ts";
import { openFakeSlack } from "#packages/fake-slack/src/open.ts";
import type { FakeSlack, FakeSlackOptions } from "#packages/fake-slack/src/slack.ts";
import type { FakeMessage } from "#packages/fake-slack/src/workspace.ts";

/** More changes than fit into a Slack message. */
const manyChanges = Array.from({ length: 200 }, (_, at) => ({
  node: "web1",
  operation: "file",
  key: `/etc/file${at}`,
  changes: [{ field: "content", have: null, want: "x" }],
}));
const scale = playbook({
  name: "scale",
  version: 1,
  input: z.object({ name: ClusterName, web: z.coerce.number().int().min(2).max(9) }),
  risk: "reversible",
  cluster: ({ name }) => name,
  plan: async (_context, { name, web }) => ({ ...testPlan("reversible", name), input: { name, web } }),
  run: () => Promise.resolve({ ok: true, verdict: "scaled" }),
});
const restart = playbook({
  ...scale,
  name: "restart",
  risk: "outage",
  input: z.object({ name: ClusterName, reason: freeText.optional() }),
  plan: async (_context, { name }) => ({
    ...testPlan("outage", name),
    playbook: "restart",
    changes: name === "long" ? manyChanges : [],
  }),
  run: async (run) => {
    for (const name of ["one", "two"]) {
      await run.step({ name, title: `Step ${name}` }, async ({ report }) => {
        report("working");
        return { sentence: "done", changed: 1 };
      });
    }
    return { ok: true, verdict: "restarted" };
  },
});
const wipe = playbook({
  ...scale,
  name: "wipe",
  risk: "dataloss",
  input: z.object({ name: ClusterName }),
  plan: async (_context, { name }) => ({ ...testPlan("dataloss", name), playbook: "wipe" }),
  run: () => Promise.resolve({ ok: true, verdict: "wiped" }),
});
const build = playbook({
  ...restart,
  name: "build",
  input: z.object({ cluster: ClusterName }),
  cluster: ({ cluster }) => cluster,
  plan: async (_context, { cluster }) => ({ ...testPlan("outage", cluster), playbook: "build" }),
  run: () => Promise.resolve({ ok: true, verdict: "built" }),
});
const status = playbook({
  name: "status",
  version: 1,
  input: build.input,
  risk: "read",
  cluster: build.cluster,
  run: () => Promise.resolve({ ok: true, verdict: "consistent" }),
});
const commands = [
  help,
  freeze,
  unfreeze,
  runsList,
  runsShow,
  command({ name: "cluster build", summary: "Build it", access: "operator", playbook: build }),
  command({ name: "cluster status", summary: "Check it", access: "viewer", playbook: status }),
  command({ name: "cluster scale", summary: "Scale it", access: "operator", playbook: scale }),
  command({ name: "cluster restart", summary: "Restart it", access: "operator", playbook: restart }),
  command({ name: "cluster wipe", summary: "Wipe it", access: "admin", playbook: wipe }),
];

const ids = { alice: "U0ALICE", bob: "U0BOB", carol: "U0CAROL", gus: "U0GUEST", robot: "U0ROBOT", gone: "U0GONE" };
const roles = { alice: ["admin"], bob: ["operator", "admin"], carol: ["viewer"] };
const accessConfig = AccessConfig.parse({
  people: Object.entries({ ...ids, stan: "U0STRANGER" }).map(([name, slack]) => ({
    name,
    slack,
    roles: name in roles ? roles[name as keyof typeof roles] : ["admin"],
  })),
  channels: [
    { name: "ops", slack: "C0OPS" },
    { name: "partner", slack: "C0SHARED" },
    { name: "ops-private", slack: "C0PRIVATE" },
  ],
});

/** A bot with a real engine on SQLite, connected to the Slack stand-in. */
export interface SlackHarness {
  readonly slack: FakeSlack;
  readonly adapter: SlackAdapter;
  readonly world: TestEngine;
  readonly api: BotApi;
  /** Lines of the log. */
  readonly logged: string[];
  /** Waits for a card in a channel that shows this text, and returns the newest. */
  readonly card: (words: string, channel?: string) => Promise<FakeMessage>;
  readonly close: () => Promise<void>;
}

export interface SlackHarnessOptions {
  readonly slack?: FakeSlackOptions;
  readonly options?: Partial<SlackOptions>;
  /** Called before the bot starts. */
  readonly prepare?: (slack: FakeSlack) => unknown;
  /** Wraps the bot API for the adapter. */
  readonly wrapApi?: (api: BotApi) => BotApi;
}

export const signingSecret = "8f742231b10e8888abcd99yyyzzz85a5";
const slashCommands = ["/cluster", "/nonet", "/freeze", "/unfreeze", "/runs"];

export async function openSlackHarness({
  slack: fake = {},
  options = {},
  prepare,
  wrapApi = (api) => api,
}: SlackHarnessOptions = {}): Promise<SlackHarness> {
  const slack = await openFakeSlack({ commands: slashCommands, ...fake });
  await prepare?.(slack);
  const logged: string[] = [];
  const note = (context: object, message: string) => void logged.push(`${message} ${stringify(context)}`);
  const log: Log = { info: note, warn: note, error: note };
  const authorizer = openAuthorizer({ current: () => accessConfig, owner: "root", commands });
  const adapter = openSlack({
    botToken: new Secret(slack.tokens.bot),
    inbound: { kind: "socket", appToken: new Secret(slack.tokens.app) },
    apiUrl: slack.apiUrl,
    allowed: { team: "T0ACME", enterprise: null, app: "A0NONET" },
    commands,
    idOf: (name) => accessConfig.people.find((person) => person.name === name)?.slack,
    channels: () => accessConfig.channels.flatMap(({ slack: id }) => id ?? []),
    now: Date.now,
    monotonic: () => performance.now(),
    log,
    onRateLimit: () => undefined,
    onShared: () => undefined,
    ...options,
  });
  const playbooks = [build, status, scale, restart, wipe] as unknown as Parameters<typeof openTestEngine>[0];
  const world = await openTestEngine(playbooks, {
    location: { stateDir: freshDir(), databaseUrl: null },
    notifiers: [adapter.notifier],
    clusters: ["prod", "long"],
    rules: createApprovalPolicy(authorizer, () => accessConfig),
  });
  const { services, engine } = world;
  const api = createBotApi({ commands, release, services, engine, authorizer });
  await adapter.listen(wrapApi(api));
  const close = async () => {
    await adapter.close();
    await world.close();
    await slack.close();
  };
  const card = async (words: string, channel = "C0OPS") => {
    const find = () => slack.messages(channel).findLast((each) => shows(each, words));
    await slack.until(() => find() !== undefined);
    return find() as FakeMessage;
  };
  return { slack, adapter, world, api, logged, card, close };
}

const stringify = (context: object): string =>
  JSON.stringify(context, (_key, value: unknown) => (value instanceof Error ? String(value) : value));

/** Whether a message contains this text, in its text or its blocks. */
export const shows = (message: FakeMessage, words: string): boolean => stringify(message).includes(words);

/** The newest ephemeral message to a person, once there are `count`. */
export async function privately(slack: FakeSlack, user: string, count = 1): Promise<string> {
  await slack.until(() => slack.ephemeral(user).length >= count);
  return stringify(slack.ephemeral(user).at(-1) ?? {});
}
