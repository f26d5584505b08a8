// @module-tag full
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import type { NodeAccess } from "#bot/bot.ts";
import { readConfig } from "#config/config.ts";
import { commands } from "#config/registry/registry.ts";
import { machineOwner } from "#config/state-dir.ts";
import { agentCaller, consoleCaller, webCaller, type Caller } from "#core/command/caller.ts";
import { Secret } from "#core/util/secret.ts";
import type { ProgramQuery } from "#features/hosting/sites/ops/facts/site-command.ts";
import { ids } from "#packages/fake-discord/src/sample.ts";
import { openQuickEnvironment } from "#test/harness/bot/quick-environment.ts";
import { openBotIn } from "#test/harness/bot/simulated-bot.ts";
import { freshDir } from "#test/harness/engine.ts";
import { openTeam, teamEnvironment, teamFile } from "#test/harness/two-chats/people.ts";

const [team, environment, stateDir] = [await openTeam(), await openQuickEnvironment(), freshDir()];
const { slack, discord } = team;

/** The words that the nodes got, and what programs print. */
const nodes = { words: [] as (readonly string[])[], output: "" };
const access: NodeAccess = async (...given) => {
  const simulated = await environment.access(...given);
  const connect: typeof simulated.connect = (...node) => {
    const target = simulated.connect(...node);
    const read: typeof target.read = async (facts, options) => {
      const answers = await target.read(facts, options);
      const at = facts.findIndex(({ name }) => name === "read-only program" || name === "writing program");
      if (at === -1) return answers;
      if (facts[at]?.name === "read-only program") nodes.words.push((facts[at].query as ProgramQuery).words);
      Object.assign(Object(answers[at]), { output: nodes.output });
      return answers;
    };
    const apply: typeof target.apply = (differences, options) => {
      for (const { item } of differences) {
        const stdin: unknown = Reflect.get(item.want, "stdin");
        if (stdin instanceof Secret) nodes.words.push(JSON.parse(String(stdin.reveal())).words);
      }
      return target.apply(differences, options);
    };
    return { ...target, read, apply };
  };
  return { ...simulated, connect };
};

const file = join(freshDir(), "nonet.yaml");
writeFileSync(file, JSON.stringify(teamFile));
const config = await readConfig({ NONET_CONFIG: file, ...teamEnvironment(team) }, commands);
const rule = (allow: string[], where = {}) => ({ allow, approve: [], where: { site: "shop", ...where } });
const roles = {
  support: [rule(["site run"])],
  editor: [rule(["site run"], { command: ["tidy"] }), rule(["site deploy"])],
  developer: [rule(["site run", "site deploy"])],
  neighbour: [rule(["site run"]), rule(["site deploy"], { site: "blog" })],
};
const accessConfig = {
  ...config.accessConfig,
  roles,
  people: [
    ...config.accessConfig.people,
    ...Object.keys(roles).map((role) => ({ name: role, roles: [{ role, cluster: null }] })),
  ],
  agents: [{ name: "assistant", person: "alice", roles: [{ role: "admin", cluster: null }], channel: "ops" }],
};
const shop = { name: "shop", app: "wordpress", domains: ["shop.example.org"], commands: { tidy: ["php", "tidy.php"] } };
const open = async () => {
  const settings = { chat: config.chat, accessConfig, logLevel: "debug" } as const;
  return openBotIn({ ...environment, access }, stateDir, { sites: [shop] }, settings);
};
let running = await open();
await running.type("/cluster build demo");
await running.bot.listen();

afterAll(async () => {
  await running.close();
  await Promise.all([team.close(), environment.remove()]);
});

const alice = slack.as("U0ALICE").in("C0OPS");
const has = (value: unknown, text: string) => JSON.stringify(value).includes(text);
const listPublic = () => [
  slack.workspace.messages.filter(({ onlyFor, channel }) => onlyFor === null && !channel.startsWith("D")),
  discord.context.messages.all.filter(({ ephemeralFor }) => ephemeralFor === null).map(({ history }) => history),
];
const findLastRun = async () =>
  (await running.bot.api.getOverview(consoleCaller(machineOwner))).ended[0] ?? expect.unreachable();

/** Waits for a card in Slack's channel that has a text and a button. */
async function findCard(text: string, button: string) {
  const find = () => slack.messages("C0OPS").findLast(({ blocks }) => has(blocks, text) && has(blocks, button));
  await slack.until(() => find() !== undefined);
  return find() ?? expect.unreachable();
}

test("from Slack, the words reach the node exactly, and only who asked gets the output", async () => {
  nodes.output = "\u001b[31mprivate-row <!channel>";
  await alice.types(`/site run demo shop wp eval 'a & <b>\nIt\u2019s' x=1 ; $(id) A\\B at 5 tonight`);
  await slack.until(() => has(slack.ephemeral("U0ALICE"), "private-row"));
  expect(nodes.words.at(-1)).toEqual(["eval", "a & <b>\nIt\u2019s", "x=1", ";", "$(id)", "A\\B", "at", "5", "tonight"]);
  expect(has(slack.ephemeral("U0ALICE"), "[31m")).toBe(false);

  const card = await findCard("wp eval", "Show the result");
  await slack.as("U0BOB").in("C0OPS").clicks(card, "Show the result");
  await slack.until(() => has(slack.ephemeral("U0BOB"), "Only alice sees"));
  const { api } = running.bot;
  const { id, risk, approval } = await findLastRun();
  expect({ risk, approval }).toEqual({ risk: "read", approval: null });
  expect((await api.getRun(id, webCaller("alice"))).result?.text).toContain("private-row");
  const others = [webCaller("bob"), agentCaller("assistant")].map((caller) => api.getRun(id, caller));
  const seen = [await Promise.all(others), await running.type("/audit export"), slack.ephemeral("U0BOB"), listPublic()];
  expect(has(seen, "private-row")).toBe(false);
  expect(slack.workspace.pings.filter(({ target }) => !target.startsWith("U0"))).toEqual([]);
});

test("from Discord, a statement keeps its quotes, and long output is a private file", async () => {
  nodes.output = "long-row\t\u001b[1m@everyone\n".repeat(3000).trimEnd();
  const statement = "select '<@100000000000000502>', 'O''Neil' from `order`";
  const person = discord.as(ids.alice).in(ids.ops);
  await discord.until(() => person.commands().length > 0);
  person.types("site run", { site: "shop", command: `sql ${statement}` });
  await discord.until(() => discord.ephemeral(ids.alice).some(({ files }) => files.size > 0));
  expect(nodes.words.at(-1)).toEqual([statement]);
  const [upload] = discord.ephemeral(ids.alice).flatMap(({ files }) => [...files.values()]);
  expect(Buffer.from(upload?.bytes ?? []).toString()).toBe(nodes.output.replaceAll("\u001b[1m", ""));
  expect(has(listPublic(), "long-row")).toBe(false);
});

test("in Slack's form, long output is a file in the direct messages", async () => {
  nodes.output = `wide-row ${"x".repeat(900)}`;
  const person = slack.as("U0ALICE");
  await alice.types("/site run");
  await slack.until(() => person.modal !== null);
  const values = { site: "shop", command: "php a.php &amp; {secret}", secret: "form secret" };
  await person.submits(person.modal ?? expect.unreachable(), values);
  await slack.until(() => slack.workspace.messages.some(({ files }) => has(files, "output.txt")));
  expect(nodes.words.at(-1)).toEqual(["a.php", "&amp;", "form secret"]);
  const message = slack.workspace.messages.find(({ files }) => has(files, "output.txt"));
  expect(message?.channel).toBe(slack.workspace.directMessageWith("U0ALICE")?.id);
  expect(message?.files[0]?.content?.toString()).toBe(nodes.output);
  expect([...slack.problems, ...discord.problems]).toEqual([]);
});

test("a password survives a restart and the button for write access, and is stored and shown nowhere", async () => {
  nodes.output = "Success: updated";
  const note = "n".repeat(200);
  const words = ["user", "update", "admin", "--user_pass=hunter2 hunter2", note];
  await alice.types(`/site run demo shpo wp user update admin --user_pass=hunter2`);
  await alice.types(`/site run demo shop write sql update users set password='hunter2 where id=1`);
  await slack.until(() => has(slack.ephemeral("U0ALICE"), "opens a quote, and does not close it"));
  await slack.as("U0CAROL").in("C0OPS").types(`/site run demo shop wp user update admin --user_pass=hunter2`);
  await alice.types(`/site run demo shop wp user update admin --user_pass="hunter2 hunter2" ${note}`);
  const card = await findCard("user update", "Run it with write access");
  await running.close();
  running = await open();
  await running.bot.listen();

  await slack.as("U0BOB").in("C0OPS").clicks(card, "Run it with write access");
  await slack.until(() => has(slack.ephemeral("U0BOB"), "belongs to someone else"));
  nodes.output = "Success: written";
  await alice.clicks(card, "Run it with write access");
  const plan = await findCard("--user_pass={secret:", "Approve");
  expect(has(plan, note)).toBe(true);
  await alice.clicks(plan, "Approve");
  await slack.until(() => has(slack.ephemeral("U0ALICE"), "Success: written"));
  expect(nodes.words.slice(-2).map((got) => got.slice(-words.length))).toEqual([words, words]);

  const records = [await running.type("/audit export"), await running.type("/runs list"), listPublic()];
  expect(has(records, "hunter2")).toBe(false);
  const files = readdirSync(stateDir, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  expect(files.map(({ name }) => name)).toContain("nonet.log");
  expect(files.filter(({ parentPath, name }) => readFileSync(join(parentPath, name)).includes("hunter2"))).toEqual([]);
}, 30_000);

test("a retry has the same words, and a lock holds no read-only command back", async () => {
  await running.type("/lock demo new disk");
  await running.type("/site run demo shop secret=again php a.php 'b  c' {secret}");
  expect(await running.type(`/runs retry ${(await findLastRun()).id}`)).toMatchObject({ text: nodes.output });
  expect(nodes.words.slice(-2)).toEqual([0, 1].map(() => ["a.php", "b  c", "again"]));
  await running.type("/unlock demo");
  await expect(running.type("/site run demo shop at=02:00 php a.php")).rejects.toThrow("is read-only");
});

test.each<[Caller, string, string | null]>([
  [webCaller("support"), "tidy", null],
  [webCaller("support"), "php -v", "also requires permission to run /site deploy"],
  [webCaller("neighbour"), "write php -v", "also requires permission to run /site deploy"],
  [webCaller("editor"), "tidy", null],
  [webCaller("editor"), "php -v", "only with command tidy"],
  [webCaller("developer"), "php -v", null],
  [{ ...agentCaller("assistant"), reason: "It is untidy." }, "tidy", null],
  [agentCaller("assistant"), "php -v", "is not available to agents"],
  [{ ...agentCaller("assistant"), reason: "It is untidy." }, "write php -v", "is not available to agents"],
])("%j gives %s; the denial is %j", async (caller, command, denial) => {
  const submitted = running.bot.api.submit(`/site run demo shop ${command}`, caller);
  const outcome = await submitted.then(({ kind }) => `Started a ${kind}`, String);
  expect(outcome).toContain(denial ?? "Started a run");
});
