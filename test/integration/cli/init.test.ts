// @module-tag ci
import { readdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { ids } from "#packages/fake-discord/src/sample.ts";
import { findOwnAddress } from "#cli/init/own-address.ts";
import { openNewMachine, tokens } from "./set-up.ts";
import { noPty, type Pty } from "#test/harness/cli/terminal.ts";

type Machine = Awaited<ReturnType<typeof openNewMachine>>;
let machine: Machine;
const opened: (() => Promise<void>)[] = [];
beforeEach(async () => {
  machine = await openNewMachine();
  opened.push(() => machine.close());
});
afterEach(async () => {
  for (const close of opened.splice(0).toReversed()) await close();
});

const secretsOf = ({ slack, discord }: Machine) => ({
  LINODE_TOKEN: tokens.linode,
  LINODE_FENCE_TOKEN: tokens.fence,
  SLACK_BOT_TOKEN: slack.tokens.bot,
  SLACK_APP_TOKEN: slack.tokens.app,
  DISCORD_TOKEN: discord.token,
});

/** Answers questions on a terminal, each as soon as it is asked. */
async function answer(
  terminal: Pty,
  dialogue: readonly (readonly [question: string, keys: string])[],
): Promise<string> {
  let shown: readonly string[] = [];
  for (const [question, keys] of dialogue) {
    await terminal.until((screen) => (shown = screen).at(-1)?.startsWith(question) === true);
    terminal.type(`${keys}\r`);
    // The next question may be the same.
    await terminal.until((screen) => screen.length > shown.length);
  }
  return shown.join("\n");
}

/** Types `/cluster status` in both chats, and waits for the answers. */
async function expectAnswers({ slack, discord }: Machine): Promise<void> {
  const answered = (messages: unknown) => JSON.stringify(messages).includes("The cluster prod is not built");
  await slack.until(() => slack.sockets.connections > 0);
  await slack.as("U0ALICE").in("C0OPS").types("/cluster status");
  await slack.until(() => answered(slack.messages("C0OPS")));
  await discord.until(() => discord.context.commands.of(ids.guild).length > 0);
  discord.as(ids.alice).in(ids.ops).types("cluster status");
  await discord.until(() => answered(discord.messages(ids.ops)));
}

const skipped = noPty === null ? "" : ` (skipped: ${noPty})`;

describe.skipIf(noPty !== null)(`a dialogue${skipped}`, () => {
  it("ends with a bot that answers in Slack and Discord", { timeout: 300_000 }, async () => {
    const { slack, discord } = machine;
    // Without a public address, that of the last login is proposed.
    const address = findOwnAddress(undefined) ?? "203.0.113.77";
    const terminal = machine.openDialogue();
    opened.push(() => terminal.close());
    const shown = await answer(terminal, [
      ["Nonet's token", "wrong"],
      ["Nonet's token", tokens.readOnly],
      ["Nonet's token", `"${tokens.linode}"`],
      ["Fencing token", tokens.linode],
      ["Fencing token", `LINODE_FENCE_TOKEN='${tokens.fence}'\u200B`],
      ["Region [us-ord]", "us-rod"],
      ["Region [us-ord]", "chicago"],
      ["Size [small]", "medium"],
      ["Domain", "https://WWW.example.org/shop?page=2"],
      ["Domain", "https://WWW.example.org/"],
      ["Accept Let's Encrypt's terms and order certificates (yes or no):", ""],
      ["Accept Let's Encrypt's terms", "maybe"],
      ["Accept Let's Encrypt's terms", "Yes"],
      ["Switch backups on (yes or no) [yes]", ""],
      ["Switch backups on", "no"],
      [`Networks that may reach the nodes by SSH [${address}]`, "nowhere"],
      ["Networks", "203.0.113.9"],
      ["Set up Slack", "both"],
      ["Bot token", `${slack.tokens.bot} (copied)`],
      ["Bot token", `“${slack.tokens.bot}”`],
      ["App token", slack.tokens.app],
      ["Channel", "#ops"],
      ["Bot token", discord.token],
      ["Server", ""],
      ["Channel", "ops"],
      ["Your Slack name", "alice admin"],
      ["Discord name", ""],
      ["Another person", "bob operator"],
      ["Slack name", "alice"],
      ["Slack name", "bob"],
      ["Discord name", "none"],
      ["Another person", "zoe admin"],
      ["Slack name or id of zoe, or none [none]", ""],
      ["Discord name or id of zoe, or Enter to leave zoe out", ""],
      ["Another person", ""],
      ["Allow break-glass", "y"],
    ]);
    for (const reason of [
      "Linode does not accept the API token",
      "The API token lacks linodes:read_write",
      "This token also has access to ips:read_write",
      "Linode has no region us-rod.",
      "✓ $151.00 a month",
      "“nowhere” is not a network address.",
      "us-ord (Chicago)",
      "without a path, port or user",
      "This needs an answer.",
      "Answer yes or no.",
      "The API token lacks object_storage",
      "docs/slack-manifest.yaml",
      "A token cannot contain this character: “",
      "✓ alice, Alice Ardent (U0ALICE)",
      "This is the account of alice.",
    ])
      expect(shown.replaceAll("\n", " ")).toContain(reason);
    for (const secret of Object.values(secretsOf(machine))) expect(shown).not.toContain(secret);
    await terminal.until((screen) => screen.join(" ").includes("Only you can read .env."));
    expect(machine.readConfig()).toMatchObject({
      clusters: [
        { name: "prod", operators: ["203.0.113.9/32"], sites: [{ domains: ["www.example.org"] }], certificates: {} },
      ],
      breakGlass: true,
      channels: [{ name: "ops", slack: "C0OPS", discord: ids.ops }],
      people: [
        { name: "alice", roles: ["admin"], slack: "U0ALICE", discord: ids.alice },
        { name: "bob", roles: ["operator"], slack: "U0BOB" },
      ],
    });
    opened.push(await machine.start());
    await expectAnswers(machine);
  });

  it("leaves everything as it is at Ctrl-C", { timeout: 180_000 }, async () => {
    const terminal = machine.openDialogue();
    opened.push(() => terminal.close());
    await answer(terminal, [["Nonet's token", tokens.linode]]);
    await terminal.until((screen) => screen.at(-1)?.startsWith("Fencing token") === true);
    terminal.type("\u0003");
    await terminal.until((screen) => screen.includes("Nothing was changed."));
    expect(readdirSync(machine.folder)).not.toEqual(expect.arrayContaining([expect.stringMatching(/nonet|env/)]));
  });
});

describe("with options and variables", () => {
  const options = [
    "--certificates",
    "no",
    "--backups",
    "no",
    "--chat",
    "both",
    "--operators",
    "203.0.113.9",
    "--slack-channel",
    "ops",
    "--discord-channel",
    "ops",
  ];

  it("ends with a bot that answers in Slack and Discord", { timeout: 300_000 }, async () => {
    const result = await machine.run([...options, "--person", "alice admin"], secretsOf(machine));
    expect(result).toEqual({
      code: 0,
      output: expect.stringMatching(/^Wrote nonet.yaml, .env, and nonet.schema.json\. /),
    });
    expect(statSync(join(machine.folder, ".env")).mode & 0o777).toBe(0o600);
    opened.push(await machine.start());
    await expectAnswers(machine);
  });

  it("names what is missing or wrong, and writes nothing", { tags: "full", timeout: 180_000 }, async () => {
    const { LINODE_FENCE_TOKEN, ...others } = secretsOf(machine);
    const all = { ...others, LINODE_FENCE_TOKEN };
    for (const [args, secrets, reason] of [
      [options, others, "The variable LINODE_FENCE_TOKEN is not set"],
      [options, { ...all, LINODE_FENCE_TOKEN: tokens.linode }, "LINODE_FENCE_TOKEN: This token also has access to"],
      [options, all, "--person is missing"],
      [["--region", "us-rod"], all, "--region: Linode has no region us-rod."],
    ] as const) {
      const { code, output } = await machine.run(args, secrets);
      expect(output).toContain(reason);
      expect(code).toBe(2);
    }
    expect(readdirSync(machine.folder)).not.toEqual(expect.arrayContaining([expect.stringMatching(/nonet|env/)]));
  });

  it("changes what is there, and keeps comments and all else", { timeout: 180_000 }, async () => {
    const config = `# Ours.
clusters:
  - name: prod # the shop
    operators: [198.51.100.7/32]   # office
    declined: [backups, certificates]
    storageMb: 20480
people:
  - { name: carol, console: carol, roles: [admin] }
`;
    writeFileSync(join(machine.folder, "nonet.yaml"), config);
    writeFileSync(join(machine.folder, ".env"), "# Mine\nLINODE_TOKEN=old\nOTHER=1\n", { mode: 0o644 });
    const { LINODE_TOKEN, LINODE_FENCE_TOKEN } = secretsOf(machine);
    const secrets = { LINODE_TOKEN, LINODE_FENCE_TOKEN };
    const result = await machine.run(["--chat", "none", "--region", "us-east"], secrets);
    expect(result.code, result.output).toBe(0);
    const regions = "    regions:\n      cluster: us-east\n      admin: us-ord\n";
    expect(machine.read("nonet.yaml")).toBe(config.replace("20480\n", `20480\n${regions}`));
    expect(machine.read(".env")).toBe(
      `# Mine\nLINODE_TOKEN=${LINODE_TOKEN}\nOTHER=1\nLINODE_FENCE_TOKEN=${LINODE_FENCE_TOKEN}\n`,
    );
    expect(statSync(join(machine.folder, ".env")).mode & 0o777).toBe(0o600);
  });
});
