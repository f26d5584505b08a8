import { mkdir, mkdtemp, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { getCommand } from "#app/context.ts";
import { matchesCommand } from "#auth/rules.ts";
import { discordCommands } from "#chat/discord/commands.ts";
import { webChannel, type RunState, type SubmitResult } from "#core/command/bot-api.ts";
import { consoleCaller } from "#core/command/caller.ts";
import { separateFirstWords } from "#config/registry/extension-names.ts";
import { openRegistry } from "#config/registry/registry.ts";
import { machineOwner } from "#config/state-dir.ts";
import { openBotOnSimulatedNodes } from "#test/harness/bot/simulated-bot.ts";

const files = {
  commands: `import { command, respond, z } from "nonet";
const declare = (name) => command({
  name, summary: "Ours", access: "viewer", input: z.object({ cluster: z.string().optional() }),
  run: async () => respond({ ok: true, verdict: "our " + name, next: [{ command: "/backup enable", label: "Enable" }] }),
});
export const enable = declare("backup enable");
export const allow = declare("nights allow");
export const deploy = declare("site deploy");
export const mail = declare("mail");
const declareOneWord = (name) => command({
  name, summary: "Ours", access: "viewer", input: z.object({ verb: z.string(), cluster: z.string(), what: z.string() }),
  run: async (_context, input) => respond({ ok: true, verdict: "ours", data: input }),
});
export const [service, db, firewall, repair] = ["service", "db", "firewall", "repair"].map(declareOneWord);
`,
  playbooks: `import { ClusterName, fact, loadCluster, playbook, readFact, sh, z } from "nonet";
const used = fact({ name: "disk use", script: sh\`df /\`, parse: String, simulate: () => "our fact" });
export const status = playbook({
  name: "backup status", summary: "Ours", access: "viewer", risk: "read", input: z.object({ cluster: ClusterName }),
  async run(run, input) {
    const cluster = await loadCluster(run.services, input.cluster);
    const verdict = await run.step({ name: "read", title: "Read" }, async (context) => {
      return { sentence: "Read.", value: await readFact(context, cluster, cluster.nodes[0], used) };
    });
    return { ok: true, verdict, next: [{ command: "/backup enable demo", label: "Enable" }] };
  },
});
export const certificate = playbook({
  name: "install certificate", risk: "read", input: z.object({}), run: async () => ({ ok: true, verdict: "ours" }),
});
`,
};
const folder = await mkdtemp(join(tmpdir(), "nonet-names-"));
for (const [kind, text] of Object.entries(files)) {
  await mkdir(join(folder, kind));
  await writeFile(join(folder, kind, "ours.ts"), text);
}
const nights = { hours: { from: "22:00", to: "07:00", timezone: "UTC" }, may: ["rejoin"] };
const { bot, type, close } = await openBotOnSimulatedNodes(join(folder, "store"), { nights }, { extensions: folder });
afterAll(close);
await type("/cluster build demo");
const caller = consoleCaller(machineOwner);

function getRunId(submitted: SubmitResult | undefined): string {
  if (submitted?.kind !== "run") throw new Error(`No run was started: ${JSON.stringify(submitted)}`);
  return submitted.runId;
}

/** Runs a playbook, and presses the button of the first command that it suggests. */
async function pressSuggestion(line: string): Promise<SubmitResult | undefined> {
  const runId = getRunId(await bot.api.submit(line, caller));
  const { card } = await new Promise<RunState>((resolve) => {
    bot.api.follow(runId, (state) => state.result !== null && resolve(state), caller);
  });
  const id = card.actions.find((action) => action.id.startsWith("next:"))?.id ?? "";
  return bot.api.press(id, { channelRef: webChannel, messageId: runId }, {}, caller);
}

test("an extension keeps the names of its commands, playbooks and facts", async () => {
  expect((await type("/backup enable demo")).verdict).toBe("our backup enable");
  expect((await type("/backup status demo")).verdict).toBe("our fact");
  expect((await type("/cluster list")).ok).toBe(true);
});

test("Nonet's own has its qualified name, also when its run is repeated", async () => {
  const runId = getRunId(await bot.api.submit("/nonet-backup status demo", caller));
  const { verdict } = await type(`/runs show ${runId}`);
  expect(verdict).toMatch(/backups/i);
  expect((await bot.api.getRun(runId, caller)).playbook).toBe("nonet-backup status");
  expect((await type(`/runs retry ${runId}`)).verdict).toBe(verdict);
  expect((await type("/nonet-cluster list")).ok).toBe(true);
});

test.each(["service restart", "db kill", "firewall block", "repair disk"])(
  "/%s stays a line of the extension's one-word command, and roles still grant Nonet's by that name",
  async (name) => {
    expect((await type(`/${name} demo nginx`)).data).toEqual({
      verb: name.split(" ")[1],
      cluster: "demo",
      what: "nginx",
    });
    const { commands, notices } = await openRegistry(folder);
    expect(commands.filter((each) => matchesCommand(name, each))).toMatchObject([{ name: `nonet-${name}` }]);
    expect(notices.map(({ key }) => key)).toContain(`extension name:${name}`);
  },
);

test.each([
  ["/nonet-db sessions demo", "db sessions"],
  ["/repair firewall demo", "repair firewall"],
])("%s reaches Nonet beside a one-word command", async (line, playbook) => {
  expect(await bot.api.getRun(getRunId(await bot.api.submit(line, caller)), caller)).toMatchObject({ playbook });
});

test("buttons of Nonet reach Nonet", async () => {
  const runId = getRunId(await pressSuggestion("/nonet-backup status demo"));
  expect((await bot.api.getRun(runId, caller)).playbook).toBe("backup enable");
  await bot.api.cancel(runId, caller);
  expect((await type("/nights status demo")).next).toMatchObject([{ command: "/nonet-nights allow demo" }]);
});

test("buttons of the extension reach the extension", async () => {
  expect(await pressSuggestion("/backup status demo")).toMatchObject({
    result: { verdict: "our backup enable", next: [{ command: "/backup enable" }] },
  });
});

test("the right to the settings of a site stays that of Nonet's command", async () => {
  expect(getCommand((await openRegistry(folder)).commands, "site deploy").access).toBe("operator");
});

test("Discord takes a command of the extension that is the first word of Nonet's", async () => {
  const { commands, extension } = await openRegistry(folder);
  const names = discordCommands(separateFirstWords(commands, extension.commands)).map(({ name }) => name);
  expect(names).toEqual(expect.arrayContaining(["mail", "nonet-mail", "backup", "nonet-backup"]));
  const runId = getRunId(await bot.api.submitForm("nonet-mail test", { to: "ops@example.org" }, caller));
  expect((await bot.api.getRun(runId, caller)).playbook).toBe("mail test");
});

test("a bot that starts has a notice for each name", async () => {
  await bot.listen();
  const listed = JSON.stringify((await type("/notices list")).table);
  expect(listed).toContain(
    "/backup status runs your extension's command. When Nonet's messages or manual mention that command, type /nonet-backup status",
  );
  expect(listed).toContain("Runs of the built-in playbook are called “nonet-install certificate”");
});
