// @module-tag ci
import { execFile } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { lazyCloud } from "#cloud/lazy-cloud.ts";
import { botCopyName } from "#core/cluster/backup-access.ts";
import { consoleCaller } from "#core/command/caller.ts";
import { describeSheet } from "#core/cluster/recovery-sheet.ts";
import type { DemoEnvironment } from "#packages/demo/src/environment.ts";
import { packBot } from "#bot/pack-bot.ts";
import { createMachines, simulateNodes } from "#packages/demo/src/simulated-access.ts";
import { machineOwner } from "#config/state-dir.ts";
import { openState } from "#store/state.ts";
import { storeBackups } from "#test/harness/backups/backed-up-cluster.ts";
import { freshDir } from "#test/harness/engine.ts";
import { openQuickEnvironment } from "#test/harness/bot/quick-environment.ts";
import { openBotIn } from "#test/harness/bot/simulated-bot.ts";

const program = resolve(import.meta.dirname, "../../../src/main.ts");

/** Runs `nonet restore FILE` in a folder, as on a new machine. */
const restore = (folder: string, file: string, { apiUrl, token }: DemoEnvironment) =>
  new Promise<{ readonly code: number; readonly output: string }>((done) => {
    const env = {
      ...process.env,
      NONET_STATE_DIR: join(folder, "state"),
      LINODE_API_URL: apiUrl,
      NONET_CONFIG: "",
      LINODE_TOKEN: token.reveal(),
    };
    execFile(process.execPath, [program, "restore", file], { cwd: folder, env }, (error, stdout, stderr) =>
      done({ code: Number(error?.code ?? 0), output: stdout + stderr }),
    );
  });

/** The folder of a bot with a configuration, settings of a site and a command of its own. */
function writeConfiguration(): string {
  const folder = freshDir();
  for (const path of ["secrets", "mine/commands", "mine/playbooks", "mine/node_modules/other"])
    mkdirSync(join(folder, path), { recursive: true });
  writeFileSync(join(folder, "secrets/shop.env"), "MAIL=secret\n");
  writeFileSync(join(folder, "mine/commands/hello.ts"), "// hello\n");
  writeFileSync(join(folder, "mine/node_modules/other/big.js"), "");
  const site =
    "{ name: shop, domains: [shop.example.org], app: php, source: { git: 'https://git.example.org/shop.git' }, settings: secrets/shop.env }";
  const text = `extensions: ./mine\nclusters:\n  - name: demo\n    operators: [192.0.2.1/32]\n    sites: [${site}]\n`;
  writeFileSync(join(folder, "nonet.yaml"), text);
  return folder;
}

test("a bot that is gone comes back on another machine, and changes nothing before people say so", async () => {
  const quick = await openQuickEnvironment();
  onTestFinished(() => quick.remove());
  // The nodes outlive the bot.
  const environment = { ...quick, access: simulateNodes(0, createMachines()) };
  const old = freshDir();
  const folder = writeConfiguration();
  const first = await openBotIn(environment, old);
  await first.type("/cluster build demo");
  expect(await first.type("/backup enable demo")).toMatchObject({ ok: true });
  const waiting = await first.bot.api.submit("/cluster scale demo web 3", consoleCaller(machineOwner));
  await first.close();

  const access = await storeBackups(environment, old);
  const state = await openState({ stateDir: old, databaseUrl: null }, process.env);
  const env = {
    ...process.env,
    NONET_CONFIG: join(folder, "nonet.yaml"),
    SLACK_BOT_TOKEN: "xoxb-1",
    LINODE_FENCE_TOKEN: "f1",
  };
  const packed = await packBot({ store: state.store, stateDir: old }, env, access.sheetPassword);
  const copy = readFileSync(packed.path, "utf8");
  await packed.remove();
  await state.close();
  const later = await openBotIn(environment, old);
  for (let time = 0; time < 2; time += 1)
    expect((await later.type("/failover lb demo")).verdict).toContain("all checks passed");
  await later.close();
  const cloud = lazyCloud({ token: environment.token, baseUrl: environment.apiUrl });
  const context = { signal: AbortSignal.timeout(300_000), report: () => undefined };
  const storage = await cloud.openObjectStorage(access.endpoint, access.buckets.bot);
  const save = (day: number, text: string) =>
    storage.save(access.buckets.bot.bucket, botCopyName(new Date(Date.UTC(2026, 11, day))), text, context);
  await save(21, copy);
  await save(22, copy.slice(0, -5000));

  const machine = freshDir();
  const sheet = describeSheet(access, "demo", "2026-12-22").toUpperCase().replaceAll("\n", "\r\n");
  writeFileSync(join(machine, "photo.txt"), sheet);
  const done = await restore(machine, "photo.txt", environment);
  expect(done).toEqual({ code: 0, output: expect.stringContaining("/unfreeze the old bot is gone") });
  expect(done.output).toMatch(/✗ 2026-12-22T00-00-00Z: .* cannot be decrypted/);
  for (const name of ["nonet.yaml", "secrets/shop.env", "mine/commands/hello.ts"])
    expect(readFileSync(join(machine, name), "utf8")).toBe(readFileSync(join(folder, name), "utf8"));
  expect(existsSync(join(machine, "mine/node_modules"))).toBe(false);
  expect(readFileSync(join(machine, ".env"), "utf8")).toMatch(/^SLACK_BOT_TOKEN=xoxb-1$/m);

  const again = await restore(machine, "photo.txt", environment);
  expect(again).toEqual({ code: 1, output: expect.stringContaining("There is already a bot on this machine") });

  const second = await openBotIn(environment, join(machine, "state"));
  onTestFinished(() => second.close());
  const runId = waiting.kind === "run" ? waiting.runId : "";
  expect(await second.bot.api.getRun(runId, consoleCaller(machineOwner))).toMatchObject({
    state: "failed",
    failure: { code: "bot_restored" },
  });
  const { locks } = await second.bot.api.getOverview(consoleCaller(machineOwner));
  expect(locks).toMatchObject([{ cluster: null, reason: expect.stringContaining("restored from a copy made on") }]);
  await second.type("/unfreeze the old bot is gone");
  // Nodes remember that the old bot has changed them since the copy was made.
  expect((await second.type("/failover lb demo")).verdict).toContain("all checks passed");

  for (const { id } of await cloud.listNodes("ha:demo", context)) await cloud.deleteNode(id, "ha:demo", context);
  expect(await second.type("/cluster restore demo us-east")).toMatchObject({
    ok: true,
    verdict: expect.stringMatching(/^demo runs in us-east with its sites as they were at /),
  });
});
