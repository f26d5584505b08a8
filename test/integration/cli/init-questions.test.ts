import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { parse, stringify } from "yaml";
import { createFakeHost } from "#test/harness/cli/service-host.ts";
import { openNewMachine, tokens } from "./set-up.ts";
import { findDestination, type Destination } from "#cli/init/destination.ts";
import { initialize } from "#cli/init/init.ts";
import { nameSite } from "#cli/init/site.ts";
import { servicePathsIn } from "#cli/service/host.ts";
import { installService } from "#cli/service/service.ts";
import { readLogin } from "#config/state-dir.ts";
import { docsPath } from "#core/command/command-line.ts";

let machine: Awaited<ReturnType<typeof openNewMachine>>;
let shown: string[];
beforeEach(async () => {
  machine = await openNewMachine();
  shown = [];
  for (const output of ["log", "error"] as const)
    vi.spyOn(console, output).mockImplementation((line: string) => void shown.push(line.trim()));
});
afterEach(async () => {
  vi.restoreAllMocks();
  await machine.close();
});

const listVariables = (chat = "slack") => ({
  ...machine.env,
  NONET_CONFIG: join(machine.folder, "nonet.yaml"),
  LINODE_TOKEN: tokens.forBackups,
  LINODE_FENCE_TOKEN: tokens.fence,
  ...(chat === "discord"
    ? { DISCORD_TOKEN: machine.discord.token }
    : { SLACK_BOT_TOKEN: machine.slack.tokens.bot, SLACK_APP_TOKEN: machine.slack.tokens.app }),
});
const inFolder = (chat?: string): Destination => ({
  env: listVariables(chat),
  listSecretFiles: () => [],
  describeNext: () => "",
});

/** Answers questions by their first words, and all others with Enter. Returns how many there were. */
async function answer(answers: Record<string, string[]>): Promise<number> {
  const left = Object.entries({ Accept: ["no"], Networks: ["203.0.113.9"], Channel: ["ops"], ...answers });
  let count = 0;
  const ask = async (prompt: string) => {
    if ((count += 1) > 30) throw new Error(shown.join("\n"));
    return left.find(([start]) => prompt.startsWith(start))?.[1].shift() ?? "";
  };
  await initialize([], inFolder(answers["Set up"]?.[0]), { ask, close: () => undefined });
  return count;
}

const required = [
  "--certificates",
  "no",
  "--operators",
  "203.0.113.9",
  "--chat",
  "slack",
  "--slack-channel",
  "ops",
  "--person",
  "alice admin",
];
const readFile = () => parse(machine.read("nonet.yaml"));

test("one person in Discord is called by alerts, and Enter takes backups at their price", async () => {
  const count = await answer({
    Domain: ["www.example.org"],
    "Set up": ["discord"],
    "Your Discord": ["@Alice Admin"],
    "Your team": ["europe/berlin"],
  });
  expect(count).toBeLessThanOrEqual(15);
  const { clusters, people, notify, breakGlass } = readFile();
  expect(notify).toEqual([{ channel: "ops", on: ["watch", "failed", "glass"], mention: ["alice"] }]);
  expect(people).toMatchObject([{ name: "alice", console: readLogin(), timezone: "Europe/Berlin" }]);
  expect(clusters[0].sites).toEqual([{ name: "example", domains: ["www.example.org"] }]);
  expect([clusters[0].site, clusters[0].certificates, breakGlass].filter(Boolean)).toEqual([]);
  expect(clusters[0]).toMatchObject({ backup: true, declined: ["certificates"] });
  expect(shown.join(" ")).toMatch(/letsencrypt\.org\/repository.*\$5 a month.*Add a second IPv4 network/);
});

test("three in Slack get their own time zones, and are offered break-glass", async () => {
  for (const user of machine.slack.workspace.population.users)
    user.timezone = user.name === "bob" ? "Asia/Tokyo" : "Europe/Paris";
  const count = await answer({
    Accept: ["yes"],
    "Switch backups": ["yes"],
    Networks: ["203.0.113.9, 198.51.100.0/24"],
    "Set up": ["slack"],
    "Your Slack": ["alice admin"],
    Another: ["carol viewer", "bob operator"],
    "Allow break-glass": ["yes"],
  });
  expect(count).toBeLessThanOrEqual(19);
  const file = readFile();
  expect(file).toMatchObject({
    clusters: [{ certificates: {}, backup: true }],
    people: [{ timezone: "Europe/Paris" }, { timezone: "Europe/Paris" }, { timezone: "Asia/Tokyo" }],
    breakGlass: true,
  });
  expect(file.notify[0].then).toEqual({ after: "10m", mention: ["bob"] });
  expect(shown.join(" ")).toContain("needs a second person's approval");
  expect(shown.join(" ")).not.toContain("Add a second IPv4 network");

  const written = machine.read("nonet.yaml");
  await answer({ Networks: [], "Set up": ["none"] });
  expect(machine.read("nonet.yaml")).toBe(written);
});

test("the question about certificates has no default, until the file has an answer", async () => {
  const withoutAnswer = required.slice(2);
  await expect(initialize(withoutAnswer, inFolder(), null)).rejects.toThrow("--certificates is missing");
  await answer({ Accept: ["", "no"], "Set up": ["slack"], "Your Slack": ["alice admin"] });
  expect(shown).toContain("✗ This needs an answer.");

  await initialize(withoutAnswer, inFolder(), null);
  expect(readFile().clusters[0].declined).toEqual(["certificates"]);
  await initialize(["--certificates", "yes"], inFolder(), null);
  expect(readFile().clusters[0]).toHaveProperty("certificates", {});
  expect(readFile().clusters[0]).not.toHaveProperty("declined");
});

test("a script gets backups unless it declines them, and is told of a token without their scope", async () => {
  const withoutScope = { ...inFolder(), env: { ...listVariables(), LINODE_TOKEN: tokens.linode } };
  const refusal = /--backups: The API token lacks object_storage:read_write\. .*answer no/;
  await expect(initialize(required, withoutScope, null)).rejects.toThrow(refusal);
  await initialize(required, inFolder(), null);
  expect(readFile().clusters[0].backup).toBe(true);
  await expect(initialize([], withoutScope, null)).rejects.toThrow(refusal);

  await initialize(["--backups", "no"], withoutScope, null);
  await initialize([], withoutScope, null);
  expect(readFile().clusters[0].backup).toBe(false);
});

test("a file that names only the cluster's region gets admin1 and backups near it", async () => {
  const cluster = { name: "prod", operators: ["198.51.100.7/32"], regions: { cluster: "de-fra-2" } };
  writeFileSync(listVariables().NONET_CONFIG, stringify({ clusters: [cluster] }));
  await initialize(required, inFolder(), null);
  expect(readFile().clusters[0].regions.admin).toBe("eu-central");
  expect(shown.join(" ")).toContain("The backups in eu-central are in the same city");
});

const ownBucket = { endpoint: "https://s3.example.org", bucket: "ours", credentials: "key.ini" };

test.each([
  [{}, [], {}],
  [{}, ["--backups=yes"], { backup: true }],
  [{ declined: ["backups"] }, [], { declined: ["backups"] }],
  [{ declined: ["mail", "backups"] }, ["--backups=yes"], { backup: true, declined: ["mail"] }],
  [{ backup: false }, ["--backups=us-east"], { backup: { region: "us-east" } }],
  [{ backup: { region: "us-east" } }, ["--backups=us-east"], { backup: { region: "us-east" } }],
])("a file with %j, after the options %j, has %j", async (keys, options, expected) => {
  const cluster = { name: "prod", operators: ["198.51.100.7/32"], certificates: {}, ...keys };
  writeFileSync(listVariables().NONET_CONFIG, stringify({ clusters: [cluster] }));
  await initialize([...required.slice(2), ...options], inFolder(), null);
  const { backup, declined } = readFile().clusters[0];
  expect({ backup, declined }).toEqual(expected);
});

test("an own bucket needs no scope, and a no does not delete its settings", async () => {
  const cluster = { name: "prod", operators: ["198.51.100.7/32"], backup: ownBucket };
  writeFileSync(listVariables().NONET_CONFIG, stringify({ clusters: [cluster] }));
  writeFileSync(join(machine.folder, "key.ini"), "aws_access_key_id=a\naws_secret_access_key=b\n", { mode: 0o600 });
  const withoutScope = { ...inFolder(), env: { ...listVariables(), LINODE_TOKEN: tokens.linode } };
  await initialize(required, withoutScope, null);
  await expect(initialize(["--backups=no"], withoutScope, null)).rejects.toThrow("already has the key “backup”");
  expect(readFile().clusters[0].backup).toEqual(ownBucket);
});

test("Enter takes the proposed address without a warning, and leaves the chat for later", async () => {
  const {
    SLACK_BOT_TOKEN: _bot,
    SLACK_APP_TOKEN: _app,
    ...env
  } = { SLACK_BOT_TOKEN: "", SLACK_APP_TOKEN: "", ...listVariables() };
  const ask = async (prompt: string) => {
    if (shown.includes(prompt)) throw new Error(`Enter was not accepted:\n${shown.join("\n")}`);
    shown.push(prompt);
    return prompt.startsWith("Accept") ? "no" : "";
  };
  const destination = { ...inFolder(), env: { ...env, SSH_CONNECTION: "198.51.100.1 50000 93.184.216.34 22" } };
  await initialize([], destination, { ask, close: () => undefined });
  expect(readFile().clusters[0].operators).toEqual(["93.184.216.34/32"]);
  expect(readFile().slack).toBeUndefined();
  const asked = shown.findIndex((line) => line.startsWith("Networks"));
  expect(shown.slice(0, asked).join(" ")).toContain("locked out");
  expect(shown.slice(asked).join(" ")).not.toContain("locked out");
  expect(shown).toContainEqual(expect.stringMatching(/^Set up Slack.*\[none\]/));
});

test("the link to Slack follows its explanation", async () => {
  await answer({ "Set up": ["slack"], "Your Slack": ["alice admin"] });
  expect(shown.join(" ")).toMatch(/Open this long link.*https:\/\/api\.slack\.com\/apps\?new_app.*If the link breaks/);
});

test("the next steps are those of the quick start, in its order", () => {
  const listPrograms = (text: string) =>
    [...text.matchAll(/(?:nonet|npm(?: run)?) (doctor|start)\b/g)].map(([, name]) => name);
  const quickStart = readFileSync(docsPath("start/quickstart.md"), "utf8").split("## 4.")[1] ?? "";
  const next = findDestination(listVariables(), servicePathsIn(machine.folder)).describeNext("prod");
  expect(listPrograms(next)).toEqual(["doctor", "start"]);
  expect(listPrograms(quickStart).slice(0, 2)).toEqual(listPrograms(next));
});

test("a second run changes the same site", async () => {
  await initialize([...required, "--domain", "shop.example.org"], inFolder(), null);
  await initialize([...required, "--domain", "store.example.org"], inFolder(), null);
  const { clusters, notify } = readFile();
  expect(clusters[0].sites).toMatchObject([{ name: "shop", domains: ["store.example.org"] }]);
  expect([clusters[0].certificates, clusters[0].backup, notify.length]).toEqual([undefined, true, 1]);
});

test("later runs keep mentions, time zones and channels up to date", async () => {
  const run = (...args: string[]) => initialize(args, inFolder(), null).then(readFile);
  await run(...required);
  expect((await run("--person", "bob operator")).notify[0].then).toEqual({ after: "10m", mention: ["bob"] });
  const [entry] = (await run("--chat", "slack", "--person", "alice viewer")).notify;
  expect([entry.mention, entry.then]).toEqual([["bob"], undefined]);

  writeFileSync(listVariables().NONET_CONFIG, machine.read("nonet.yaml").replace("[bob]", "[bob, alice]"));
  expect((await run("--person", "carol admin")).notify[0].mention).toEqual(["bob", "alice"]);
  const { people, notify } = await run("--timezone", "Asia/Tokyo", "--slack-channel", "ops-private");
  expect(people).toMatchObject(Array.from({ length: 3 }, () => ({ timezone: "Asia/Tokyo" })));
  expect(notify).toMatchObject([{ channel: "ops" }, { channel: "ops-private", mention: ["bob"] }]);
  expect(shown.join(" ")).toContain("#ops-private is added in addition to ops");
});

test("an address is no domain, backups need another region, and no site is named like its cluster", async () => {
  for (const option of ["--domain=203.0.113.9", "--backups=us-ord"])
    await expect(initialize([...required, option], inFolder(), null)).rejects.toMatchObject({ code: "bad_usage" });
  await initialize([...required, "--domain", "prod.example.org"], inFolder(), null);
  expect(readFile().clusters[0].sites[0].name).toBe("site1");
});

test("an older file keeps its site, and its silence", async () => {
  const cluster = "{ name: prod, operators: [198.51.100.7/32], site: { domains: [a.example.org] } }";
  writeFileSync(listVariables().NONET_CONFIG, `clusters: [${cluster}]\nnotify: []\n`);
  await initialize([...required, "--domain", "b.example.org"], inFolder(), null);
  const { clusters, notify } = readFile();
  expect([clusters[0].site, clusters[0].sites, notify]).toEqual([{ domains: ["b.example.org"] }, undefined, []]);
});

test("after the service has taken over, its own files are changed", async () => {
  await initialize([...required, "--person", "bob admin"], inFolder(), null);
  const host = createFakeHost(join(machine.folder, "root"));
  await installService(host, { ...listVariables(), NONET_STATE_DIR: join(machine.folder, "state") });
  const ofService = (name: string) => join(host.paths.config, name);
  const env = { NONET_CONFIG: listVariables().NONET_CONFIG, LINODE_TOKEN: tokens.forBackups };
  const user = vi.spyOn(process as { getuid: () => number }, "getuid").mockReturnValue(1000);
  expect(() => findDestination(env, host.paths)).toThrow(ofService("nonet.yaml"));

  user.mockReturnValue(0);
  const said = await initialize(["--chat", "none", "--person", "bob viewer"], findDestination(env, host.paths), null);
  expect(said).toContain("systemctl restart nonet");
  expect(parse(readFileSync(ofService("nonet.yaml"), "utf8")).people[1]).toMatchObject({
    name: "bob",
    roles: ["viewer"],
  });
  expect(readFileSync(ofService("linode-token"), "utf8")).toBe(`${tokens.forBackups}\n`);
  expect(statSync(ofService("linode-token")).mode & 0o777).toBe(0o600);
});

test("every domain gives a name for its site", () => {
  const domains = [
    "www.my-blog.org",
    "shop.example.org",
    "x.org",
    "24h.example",
    "xn--mller-kva.example",
    "a-very-long-name-of-a-firm.com",
  ];
  expect(domains.map((domain) => nameSite(domain, [{ name: "shop" }]))).toEqual([
    "myblog",
    "site1",
    "site1",
    "site1",
    "site1",
    "averylongnameofa",
  ]);
});
