import { expect, test, vi } from "vitest";
import { eventOf, freshDir, never, openTestEngine, testPlan, testPlaybook } from "#test/harness/engine.ts";
import { demo, ok } from "#test/harness/bot/queued-runs.ts";
import type { DatabaseState } from "#cluster/database/ops/facts/database.ts";
import type { FileSystem } from "#cluster/machine/ops/facts/file-systems.ts";
import { noticeCard } from "#core/cards/notice-card.ts";
import { selectNotices } from "#engine/notices/notice-row.ts";
import { runCard } from "#core/cards/run-card.ts";
import { messagesForEvent } from "#engine/outbox/run-messages.ts";
import { listPeriodicChecks } from "#monitor/periodic-checks.ts";
import { features } from "#bot/features.ts";
import { cardHeadline } from "#render/message/checklist.ts";
import { alice, carol, openWatched } from "./monitored-bot.ts";
import { OpsError } from "#core/util/errors.ts";
import { toPlain } from "#core/util/text.ts";

const place = () => ({ stateDir: freshDir(), databaseUrl: null });

async function inspectReplication({ api, engine }: Awaited<ReturnType<typeof openWatched>>) {
  const submitted = await api.submit("/inspect replication demo", alice);
  if (submitted.kind !== "run") throw new Error("it started nothing");
  return toPlain(runCard(await engine.finished(submitted.runId, never)));
}

test("the card of a broken replication begins with the error and what is missing, and has each fact once", async () => {
  const watched = await openWatched(place());
  await inspectReplication(watched);
  const applyError = { code: 1062, text: "Duplicate entry" };
  watched.nodes.tell<DatabaseState>("db1", "database state", (state) => ({ ...state, written: "1-1-137" }));
  watched.nodes.tell<DatabaseState>("db2", "database state", (state) => ({
    ...{ ...state, written: "1-1-100" },
    source: { ...state.source, applies: "No", lag: null, applyError },
  }));
  const card = await inspectReplication(watched);
  expect(card.verdict).toMatch(/^db2 does not replicate: .*Duplicate entry .*\. db2 lacks 37 transactions of db1/);
  expect([card.table, card.text]).toEqual([null, null]);
  expect(card.diff.filter((line) => line.includes("applies"))).toEqual([expect.stringMatching(/^- applies +yes +no$/)]);
});

test("neither the card nor the alert of a stopped replication quotes the row", async () => {
  const watched = await openWatched(place());
  const text =
    "Error 'Duplicate entry 'ann@example.net' for key 'mail'' on query. Query: 'INSERT INTO t VALUES ('Ann')'";
  watched.nodes.tell<DatabaseState>("db2", "database state", (state) => ({
    ...state,
    source: { ...state.source, applies: "No", lag: null, applyError: { code: 1062, text } },
  }));
  await watched.look(6);
  const shown = [
    await inspectReplication(watched),
    await watched.engine.notices.open(),
    await watched.api.getLastStatus("demo", carol),
  ];
  for (const one of shown.slice(0, 2)) expect(JSON.stringify(one)).toContain("Duplicate entry '?' for key 'mail'");
  expect(JSON.stringify(shown)).not.toMatch(/ann@|'Ann/);
});

test("a failure quotes no visitor, whichever program has printed it", async () => {
  const { engine, failover } = await openWatched(place());
  const message = "ERROR 1062: Duplicate entry 'Ann' for key 'name'";
  const error = new OpsError({ code: "failed", message, output: "to ann@example.net from 203.0.113.77 by 10.10.0.11" });
  Object.assign(failover, { run: () => Promise.reject(error) });
  const { failure } = await engine.finished((await engine.start(failover, demo, "alice")).runId, never);
  expect(failure).toMatchObject({
    message: "ERROR 1062: Duplicate entry '?' for key 'name'",
    output: "to a…@example.net from 203.0.113.0/24 by 10.10.0.11",
  });
  expect(JSON.stringify([await engine.notices.open(), await engine.audit.records()])).not.toContain("'Ann'");
});

test("a database that does not answer is named first, and gets no column of unknown values", async () => {
  const watched = await openWatched(place());
  await inspectReplication(watched);
  watched.nodes.dead.add("db2");
  const { table, diff, verdict } = await inspectReplication(watched);
  expect([table?.columns, diff]).toEqual([["what", "db1"], []]);
  expect(verdict).toBe("db2 does not answer; db1 is active and still connected to it.");

  watched.nodes.machines.set("db2", "offline");
  watched.nodes.tell<DatabaseState>("db1", "database state", (state) => ({
    ...state,
    source: { ...state.source, receives: "Connecting" },
  }));
  expect((await inspectReplication(watched)).verdict).toBe("db2 is off; db1 is active and alone.");
});

test("the card of a full web server says what is large and what follows, and its first button wipes nothing", async () => {
  const { nodes, look, notifier } = await openWatched(place());
  nodes.tell<FileSystem[]>("web2", "file systems", (all) =>
    all.map((one) => (one.path === "/" ? { ...one, bytes: { ...one.bytes, free: 0 } } : one)),
  );
  const entries = [{ kind: "folder", bytes: 15e9, path: "/var/log/nginx" }];
  nodes.tell("web2", "largest files", () => ({ entries, isPartial: false }));
  await look(listPeriodicChecks(features).length);
  await notifier.waitUntil(() => notifier.messages.length > 0);
  const card = notifier.messages[0]?.cards.at(-1);
  expect(card?.verdict).toContain("When the disk is full, the load balancers stop using this web server.");
  expect(card?.facts).toContainEqual(["largest", "/var/log/nginx 15.0 GB"]);
  expect(card?.actions[0]).toMatchObject({ label: "Free space", style: "primary" });
});

test("the all-clear of an alert is a message for the channel, not for the card's thread", async () => {
  const { nodes, look, notifier, clock } = await openWatched(place());
  const reply = vi.spyOn(notifier, "reply");
  nodes.dead.add("web2");
  await look(2);
  await notifier.waitUntil(() => notifier.messages.length > 0);
  nodes.dead.clear();
  clock.pass(60_000);
  await look(3);
  await notifier.waitUntil(() => reply.mock.calls.length > 0);
  expect(reply.mock.calls[0]?.[0]).toMatchObject({
    tone: "result",
    text: expect.stringMatching(/^✓ demo: web2 is back, after /),
  });
});

test("a rejected plan is no failure", async () => {
  const playbook = testPlaybook({ plan: async () => testPlan("reversible", "demo"), run: async () => ok });
  const { engine, close } = await openTestEngine([playbook], { location: place() });
  const { runId } = await engine.start(playbook, demo, "alice");
  const { id: approvalId, hash } = (await eventOf(engine, runId, "approval.requested")).approval;
  await engine.decide({ approvalId, hash, verdict: "rejected", actor: "alice", via: "console" });
  expect(cardHeadline(toPlain(runCard(await engine.finished(runId, never))), 100)).toBe("– /cluster test demo");
  await close();
});

test.each([
  [0.4, true, "news"],
  [0.4, false, "result"],
  [60, true, "result"],
])("a small change of %d s, ok: %s, ends with a message of the tone %s", (seconds, isOk, tone) => {
  const result = { ok: isOk, verdict: "Blocked." };
  const event = { kind: "run.finished", outcome: "done", result, failure: null, changed: 1, seconds } as const;
  expect(messagesForEvent({ event, run: { risk: "reversible", actor: "alice" } }, 0).at(-1)?.tone).toBe(tone);
});

test("what is confidential is shown to the person who asked, and to nobody else", async () => {
  const { engine, failover, api, answer } = await openWatched(place());
  const result = { ...ok, confidential: "Password: hunter2", data: { password: "hunter2" } };
  Object.assign(failover, { run: async () => result });
  const { runId } = await engine.start(failover, demo, "alice");
  const card = toPlain(runCard(await engine.finished(runId, never)));
  const others = [card, await answer(`/runs details ${runId}`, carol), await api.getRun(runId, carol)];
  expect(JSON.stringify(others)).not.toContain("hunter2");
  expect(await api.submit(`/runs details ${runId}`, alice)).toMatchObject({
    shared: false,
    result: { text: result.confidential },
  });
});

test("the notice of a run that ends with bad news has no tick either", async () => {
  const { engine, failover, state } = await openWatched(place());
  Object.assign(failover, { run: async () => ({ ...ok, brief: { verdict: "It needed 115 %.", level: "warning" } }) });
  await engine.finished((await engine.start(failover, demo, "alice")).runId, never);
  const cards = (await selectNotices(state.store, "topic = 'ended'")).map((notice) => toPlain(noticeCard(notice)));
  expect(cards).toMatchObject([{ state: "asking", nextStep: null }]);
});
