import { mkdtemp, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { readConfig } from "#config/config.ts";
import { toFailure } from "#core/util/errors.ts";
import { commands } from "#config/registry/registry.ts";
import { runInEmptyFolder } from "#test/harness/test-run/empty-folder.ts";
import { routesFor } from "#chat/notification-routes.ts";

runInEmptyFolder();

async function read(text: string) {
  const path = join(await mkdtemp(join(tmpdir(), "nonet-config-")), "nonet.yaml");
  await writeFile(path, text);
  const config = readConfig({ NONET_CONFIG: path }, commands);
  return {
    config,
    problems: () =>
      config.then(
        () => "none",
        (error: unknown) => toFailure(error).message.replaceAll(path, "FILE"),
      ),
  };
}

it("uses the defaults for everything that was left out", async () => {
  const { config } = await read("people: [{ name: alice, console: alice }]\nroles: { idle: [] }");
  expect((await config).accessConfig).toEqual({
    people: [{ name: "alice", console: "alice", roles: [] }],
    roles: { idle: [] },
    breakGlass: false,
    dataloss: { oneTimeCode: false },
    channels: [],
    agents: [],
  });
  expect(await readConfig({ NONET_CONFIG: "/dev/null" }, commands)).toMatchObject({
    accessConfig: { people: [], roles: {}, channels: [] },
    clusters: [],
  });
});

const channels = `channels:
  - { name: ops, slack: C0OPS }
  - { name: live, slack: C0LIVE, clusters: [prod] }
  - { name: dev, slack: C0DEV, clusters: [staging] }
  - { name: idle, slack: C0IDLE, clusters: [] }
`;

it.each([
  ["wherever the cluster may be changed, without notify", channels, ["slack:C0OPS", "slack:C0LIVE"]],
  ["only where notify says", `${channels}notify: [{ channel: dev, on: [watch] }]`, ["slack:C0DEV"]],
  ["to no chat with an empty notify", `${channels}notify: []`, []],
  ["to no chat without channels, because none may change it", "people: []", []],
])("sends an alert of the least severity %s", async (_, text, expected) => {
  const config = await (await read(text)).config;
  const routes = routesFor(config, { topic: "watch", severity: "info", cluster: "prod" }, 0);
  expect(routes.map(({ channelRef }) => channelRef)).toEqual(["console", ...expected]);
});

it("accepts the example file", async () => {
  const config = await readConfig({ NONET_CONFIG: join(import.meta.dirname, "../../../nonet.example.yaml") }, commands);
  expect(config.clusters.map(({ name }) => name)).toEqual(["prod", "staging"]);
  expect(config.accessConfig.people.length).toBeGreaterThan(2);
  // Balancers face the internet: whoever copies the example gives them no token that can delete machines.
  expect(config.clusters.map(({ fencing }) => fencing)).toEqual([{ lb: false }, { lb: false }]);
});

it.each([
  [
    "an unknown role",
    "people: [{ name: a, slack: U1, roles: [oprator] }]",
    "person a, line 1: `roles`: there is no role oprator; did you mean operator?",
  ],
  [
    "a role of two words",
    "people: [{ name: a, slack: U1, roles: [operator for staging] }]",
    "person a, line 1: `roles`: a role is written like operator, or like operator on staging",
  ],
  [
    "a bad cluster",
    "people: [{ name: a, slack: U1, roles: [operator on Staging] }]",
    "person a, line 1: `roles`: a cluster name is",
  ],
  ["nobody's name", "people: [{ name: a, roles: [viewer] }]", "person a, line 1: a person needs an account"],
  [
    "a mistyped key",
    "people: [{ name: a, slack: U1, role: viewer }]",
    "person a, line 1: there is no key `role`; did you mean roles?",
  ],
  [
    "a number",
    "people: [{ name: a, discord: 123456789012345678 }]",
    "person a, line 1: `discord`: a Discord user id is 17 to 20 digits; quote it",
  ],
  [
    "one id twice",
    "people: [{ name: a, slack: U1 }, { name: b, slack: U1 }]",
    "person b, line 1: `slack`: U1 is listed twice",
  ],
  ["a built-in role", "roles: { admin: [{ allow: ['*'] }] }", "role admin, line 1: admin is a built-in role"],
  ["a rule about nothing", "roles: { r: [{ clusters: [prod] }] }", "role r, line 1: a rule needs allow or approve"],
  [
    "no such command",
    "roles: { r: [{ allow: [cluster biuld] }] }",
    "role r, line 1: `allow`: there is no command /cluster biuld; did you mean cluster build?",
  ],
  [
    "no such option",
    "roles: { r: [{ allow: ['cluster *'], where: { nam: demo } }] }",
    "role r, line 1: `where.nam`: no command in this rule",
  ],
  [
    "no such limit",
    "roles: { r: [{ allow: ['*'], where: { name: { most: 4 } } }] }",
    "role r, line 1: there is no key `most`",
  ],
  [
    "an empty limit",
    "roles: { r: [{ allow: ['*'], where: { name: {} } }] }",
    "role r, line 1: `where.name`: a limit needs min or max",
  ],
  [
    "nothing as a limit",
    "roles: { r: [{ allow: ['*'], where: { name: null } }] }",
    "role r, line 1: `where.name` is empty",
  ],
  [
    "limits on approvals",
    "roles: { r: [{ approve: [outage], where: { name: x } }] }",
    "role r, line 1: “where” limits commands",
  ],
  [
    "no such channel",
    "roles: { r: [{ allow: ['*'], channels: [ops] }] }",
    "role r, line 1: `channels`: there is no channel ops",
  ],
  [
    "a web console for everybody in plain",
    "web: { url: http://nonet.example.org }",
    "line 1: `web.url`: plain HTTP would expose sessions",
  ],
  ["a web console that tells nobody", "web: { channel: ops }", "line 1: `web.channel`: there is no channel ops"],
  ["nobody to notify", "notify: [{ channel: ops, on: [failed] }]", "line 1: `notify.channel`: there is no channel ops"],
  [
    "nobody on call",
    "channels: [{ name: ops, slack: C1 }]\nnotify: [{ channel: ops, on: [glass], mention: [erin] }]",
    "line 2: `notify.mention`: there is no person erin",
  ],
  [
    "no such topic",
    "notify: [{ channel: ops, on: [fialed] }]",
    "line 1: `notify.on` must be ended, failed, glass, audit, watch, or report; it is fialed",
  ],
  [
    "no time of day",
    "notify: [{ channel: ops, on: [failed], quiet: { from: 22, to: '24:00', timezone: Mars/Olympus } }]",
    "line 1: `notify.quiet.to`: a time of day looks like 07:00",
  ],
  [
    "no time zone",
    "notify: [{ channel: ops, on: [failed], quiet: { from: 22:00, to: 07:00, timezone: Mars/Olympus } }]",
    "line 1: `notify.quiet.timezone`: a time zone looks like Europe/Berlin",
  ],
  [
    "quiet hours that hold everything back",
    "notify: [{ channel: ops, on: [failed], quiet: { from: 22:00, to: 07:00, below: everything } }]",
    "line 1: `notify.quiet.below` must be warning or critical; it is everything",
  ],
  ["a channel nowhere", "channels: [{ name: ops }]", "channel ops, line 1: a channel needs an id"],
  [
    "one channel twice",
    "channels: [{ name: a, slack: C1 }, { name: a, slack: C1 }]",
    "channel a, line 1: `slack`: C1 is listed twice",
  ],
  [
    "a cluster twice",
    "clusters: [{ name: aa, operators: [10.0.0.1/32] }, { name: aa, operators: [10.0.0.1/32] }]",
    "cluster aa, line 1: `name`: aa is listed twice",
  ],
  [
    "nobody who reaches SSH",
    "clusters:\n  - name: prod\n    storageMb: 256",
    "cluster prod, line 2: `operators` is missing (these networks may connect to the nodes by SSH); write a value, such as [198.51.100.7/32]",
  ],
  [
    "an address for a network",
    "clusters: [{ name: prod, operators: [198.51.100.7] }]",
    "cluster prod, line 1: `operators`: a network needs a prefix length, like 198.51.100.7/32",
  ],
  [
    "a network for a list",
    "clusters:\n  - name: prod\n    operators: 198.51.100.7/32",
    "cluster prod, line 3: `operators` must be a list: write [198.51.100.7/32]",
  ],
  [
    "a channel's name after #",
    "channels:\n  - name: ops\n    slack: #ops",
    "channel ops, line 3: `slack` is empty; write a value, such as C024BE91L; # begins a comment",
  ],
  ["a number out of bounds", "http: { port: 99999 }", "line 1: `http.port` must be a number from 1 to 65535, such as"],
  ["a word for a switch", "breakGlass: yes", "line 1: `breakGlass` must be true or false; it is yes"],
  ["a list for a table", "people: alice", "line 1: `people` must be a list; it is alice"],
])("refuses %s, and says where", async (_what, text, problem) => {
  expect(await (await read(text)).problems()).toContain(`FILE, ${problem}`);
});

it("reports all problems of the file together", async () => {
  const { problems } = await read(`
people: [{ name: a, slack: U1, roles: [oprator] }]
roles: { r: [{ allow: [nothing] }] }
clusters: [{ name: X, operators: [] }]
colour: red
`);
  const text = await problems();
  expect(text).toMatch(/^The configuration has 5 problems; /);
  for (const part of ["oprator", "/nothing", "line 4: `name`", "`operators`", "`colour`"]) {
    expect(text).toContain(part);
  }
});

it("names rights on clusters that it does not define, but accepts them, because an older file may have", async () => {
  const { config } = await read(`
clusters: [{ name: staging, operators: [10.0.0.1/32] }]
people: [{ name: bob, slack: U1, roles: [viewer, operator on stage] }]
roles: { builder: [{ allow: [cluster build], clusters: [staging, prod] }] }
channels: [{ name: ops, slack: C1, clusters: [stagin] }]
notify: [{ channel: ops, on: [failed], clusters: [stagign] }]
watch: { off: [staging, stag] }
`);
  const { warnings } = await config;
  expect(warnings.map((warning) => warning.replace(/^.*nonet\.yaml, /, ""))).toEqual([
    "person bob, line 3: `roles`: there is no cluster stage; did you mean staging?",
    "role builder, line 4: `clusters`: there is no cluster prod; choose staging",
    "channel ops, line 5: `clusters`: there is no cluster stagin; did you mean staging?",
    "line 6: `notify.clusters`: there is no cluster stagign; did you mean staging?",
    "line 7: `watch.off`: there is no cluster stag; did you mean staging?",
  ]);
});

it("warns of networks that let everybody in", async () => {
  const { config } = await read(`
clusters:
  - name: prod
    operators: [198.51.100.7/32, 0.0.0.0/0, "::/1"]
  - { name: staging, operators: [10.0.0.0/8, "2600::/16"] }
`);
  const { warnings } = await config;
  expect(warnings.map((warning) => warning.replace(/^.*nonet\.yaml, /, ""))).toEqual([
    "cluster prod, line 4: `operators`: 0.0.0.0/0 lets everybody on the internet reach SSH on all nodes; list only the networks of the bot and its team",
    "cluster prod, line 4: `operators`: ::/1 lets a large part of the internet reach SSH on all nodes; list only the networks of the bot and its team",
  ]);
});

it("needs the file that NONET_CONFIG names", async () => {
  const missing = join(await mkdtemp(join(tmpdir(), "nonet-config-")), "nonet.yaml");
  await expect(readConfig({ NONET_CONFIG: missing }, commands)).rejects.toThrow(
    `NONET_CONFIG names ${missing}, which does not exist.`,
  );
});

it("rejects a file that cannot be read", async () => {
  await expect(readConfig({ NONET_CONFIG: tmpdir() }, commands)).rejects.toThrow("cannot be read");
});
