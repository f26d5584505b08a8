import { mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import auditExport from "#commands/audit-export.ts";
import auditHead from "#commands/audit-head.ts";
import auditVerify from "#commands/audit-verify.ts";
import runsShow from "#commands/runs-show.ts";
import { openAuthorizer } from "#auth/authorize.ts";
import { AccessConfig } from "#auth/access-config.ts";
import { followNotices } from "#chat/console/client.ts";
import { createConsoleNotifier } from "#chat/console/notifier.ts";
import { serveConsole } from "#chat/console/server.ts";
import { createBotApi } from "#app/bot-api.ts";
import { release } from "#test/harness/fixtures/release.ts";
import { command } from "#core/command/command.ts";
import type { BotApi } from "#core/command/bot-api.ts";
import { openLog } from "#telemetry/log.ts";
import { createRequestLog } from "#telemetry/request-log.ts";
import { console, slack } from "#test/harness/bot/people.ts";
import { FakeNotifier } from "#test/harness/bot/fake-notifier.ts";
import {
  eventOf,
  freshDir,
  routeTopics,
  never,
  openTestEngine,
  restartPlaybook,
  type TestEngine,
} from "#test/harness/engine.ts";

const commands = [
  auditHead,
  auditVerify,
  auditExport,
  runsShow,
  command({ name: "cluster restart", summary: "", access: "operator", playbook: restartPlaybook }),
];
const accessConfig = AccessConfig.parse({
  people: [
    { name: "alice", roles: ["admin"], slack: "U1", console: "al" },
    { name: "bob", roles: ["operator"], slack: "U2", console: "bob" },
    { name: "carol", roles: ["viewer"], slack: "U3" },
  ],
  channels: [{ name: "ops", slack: "C1" }],
});

const atConsoles = createConsoleNotifier();
let inSlack: FakeNotifier;
let world: TestEngine;
let api: BotApi;
let logFile: string;

beforeEach(async () => {
  inSlack = Object.assign(new FakeNotifier(), { kind: "slack" });
  const authorizer = openAuthorizer({ current: () => accessConfig, owner: "root", commands });
  world = await openTestEngine([restartPlaybook] as unknown as Parameters<typeof openTestEngine>[0], {
    location: { stateDir: freshDir(), databaseUrl: null },
    notifiers: [atConsoles, inSlack],
    clusters: ["prod", "staging"],
    routesFor: routeTopics({ failed: ["console"] }),
  });
  const { engine, services } = world;
  logFile = join(freshDir(), "nonet.log");
  const log = openLog({ level: "info", destination: logFile, scrub: (text) => text });
  const middleware = [createRequestLog(log, () => undefined)];
  api = createBotApi({ commands, release, services, engine, authorizer, middleware });
});
afterEach(() => world.close());

/** Kind, actor and data of every record but those of runs themselves. */
async function recorded() {
  const records = await world.engine.audit.records();
  return records.filter(({ kind }) => !/^(run|step)\.|^approval\.requested/.test(kind));
}

async function asking(): Promise<string> {
  const submitted = await api.submit("/cluster restart prod", slack("U1"));
  if (submitted.kind !== "run") throw new Error("it started nothing");
  await eventOf(world.engine, submitted.runId, "approval.requested");
  return submitted.runId;
}

it("records each command with its options and the person", async () => {
  const runId = await asking();
  await api.answer(runId, slack("U2"), "yes");
  await world.engine.finished(runId, never);
  expect(await recorded()).toMatchObject([
    {
      kind: "call",
      actor: "alice",
      cluster: "prod",
      data: { by: "slack:U1", channel: "C1", command: "cluster restart", input: { name: "prod" } },
    },
    { kind: "approval.decided", actor: "bob", cluster: "prod", data: { verdict: "approved" } },
  ]);
});

it("records denials and failures with the reason, but no text that was not understood", async () => {
  const runId = await asking();
  await expect(api.submit("/cluster restart prod", slack("U3"))).rejects.toMatchObject({ code: expect.any(String) });
  await expect(api.submit("/cluster restart prod hunter2hunter2", slack("U1"))).rejects.toThrow("hunter2");
  await expect(api.submit("/hunter2hunter2", slack("U9"))).rejects.toMatchObject({ code: expect.any(String) });
  await expect(api.answer(runId, slack("U1"), "yes")).rejects.toMatchObject({ code: expect.any(String) });
  await expect(api.cancel(runId, slack("U9"))).rejects.toMatchObject({ code: expect.any(String) });
  const records = (await recorded()).slice(1);
  expect(records).toMatchObject([
    { kind: "call.denied", actor: "carol", data: { command: "cluster restart", code: "forbidden" } },
    { kind: "call.failed", actor: "alice", data: { command: "cluster restart", code: "bad_input" } },
    { kind: "call.failed", actor: null, data: { by: "slack:U9", code: "unknown_command" } },
    { kind: "answer.denied", actor: "alice", cluster: "prod", data: { run: runId, verdict: "approved" } },
    { kind: "cancel.denied", actor: null, cluster: "prod", data: { run: runId, code: "forbidden" } },
  ]);
  expect(JSON.stringify(records)).not.toContain("hunter2");
  const log = readFileSync(logFile, "utf8");
  expect(log).not.toContain("hunter2");
  expect(
    log
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line)),
  ).toMatchObject([
    { via: "slack", caller: "U1", command: "cluster restart", input: { name: "prod" }, run: runId },
    { caller: "U3", command: "cluster restart", code: "forbidden", msg: expect.stringContaining("needs the role") },
    { caller: "U1", command: "cluster restart", msg: "Command /cluster restart: refused. It could not be understood." },
    { caller: "U9", code: "unknown_command", msg: "Command: refused. It could not be understood." },
    { msg: expect.stringContaining("Answer: refused.") },
    { msg: expect.stringContaining("Cancellation: refused.") },
  ]);
  expect(JSON.stringify(records[0])).toContain("needs the role operator");
});

it("verifies, exports and shows the newest hash by commands", async () => {
  const result = async (text: string, user = "al") => {
    const submitted = await api.submit(text, console(user));
    if (submitted.kind !== "answer") throw new Error("it is no answer");
    return submitted.result;
  };
  const head = await result("/audit head");
  const { hash } = head.data as { readonly hash: string };
  expect(head).toMatchObject({ ok: true, verdict: `1 record, head ${hash}` });
  expect(await result(`/audit verify ${hash.slice(0, 12)}`)).toMatchObject({
    ok: true,
    verdict: expect.stringMatching(/^unbroken: 2 records, including [0-9a-f]{12}, head [0-9a-f]{64}$/),
  });
  expect(await result(`/audit verify ${"0".repeat(12)}`)).toMatchObject({ ok: false, data: { seq: 3 } });
  const exported = await result("/audit export 2");
  const lines = (exported.text ?? "").split("\n").map((line) => JSON.parse(line));
  expect(lines.map(({ seq, data }) => [seq, data.command])).toEqual([
    [2, "audit verify"],
    [3, "audit verify"],
    [4, "audit export"],
  ]);
  expect(exported.data).toEqual({ records: lines, next: null });
  expect(await result("/audit export 2099-01-31")).toMatchObject({ verdict: "0 records", text: "" });
  await expect(result("/audit export yesterday")).rejects.toThrow("since: give the number of a record, or a time");
  await expect(result("/audit export", "bob")).rejects.toMatchObject({ code: "forbidden" });
});

it("shows a run in the channel of its command, and its end at the consoles of other people", async () => {
  const path = join(mkdtempSync(join(tmpdir(), "nonet-console-")), "console.sock");
  const stop = await serveConsole(api, path, atConsoles);
  const heard: string[] = [];
  const told = Promise.withResolvers<void>();
  const listening = [
    await followNotices(path, "bob", (line) => {
      heard.push(`bob: ${line}`);
      told.resolve();
    }),
    await followNotices(path, "al", (line) => heard.push(`alice: ${line}`)),
  ];
  const runId = await asking();
  await api.answer(runId, slack("U2"), "no");
  await told.promise;
  expect(heard).toEqual(["bob: /cluster restart prod, started by alice, ended. Rejected; nothing was changed."]);
  await inSlack.waitUntil(() => inSlack.messages[0]?.lines.length === 3);
  expect(inSlack.messages).toMatchObject([
    { place: "slack:C1", runId, lines: [/approval/, /bob/, /Rejected/].map((word) => expect.stringMatching(word)) },
  ]);
  listening.forEach((end) => end());
  await stop();
});
