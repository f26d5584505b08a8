import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { AuditQuery, AuditRecord } from "#core/run/audit.ts";
import { canonicalJson, type Json } from "#core/util/json.ts";
import { compose } from "#core/util/text.ts";
import { asExactTime } from "#core/util/spans.ts";
import { runCard } from "#core/cards/run-card.ts";
import {
  eventOf,
  freshDir,
  secondInstance,
  never,
  openTestEngine,
  testPlan,
  testPlaybook,
} from "#test/harness/engine.ts";
import { dropTriggers, literal, openSecondConnection } from "#test/harness/store/second-connection.ts";
import { onBothStores, onPostgres } from "#test/harness/store/stores.ts";

const demo = { cluster: "demo" };
const twoSteps = testPlaybook({
  plan: async (_context, { cluster }) => testPlan("reversible", cluster),
  run: async (run) => {
    await run.step({ name: "one", title: "One" }, async ({ report: say }) => {
      say("At it.");
      return { sentence: "One is done.", changed: 1 };
    });
    return { ok: true, verdict: "consistent" };
  },
});
const fact = (word: string, data: Json = { word }) => ({ kind: "test", actor: "alice", cluster: null, data });
const columns = ["seq", "at", "kind", "actor", "cluster", "json", "prev", "hash"] as const;

type Tampering =
  | { readonly how: "alter"; readonly seq: number; readonly column: (typeof columns)[number]; readonly value: string }
  | { readonly how: "blank" | "remove"; readonly seq: number }
  | { readonly how: "swap"; readonly seq: number; readonly other: number };

/** Manipulations of one of `count` records by a person with the password of the database. */
function tampering(count: number): fc.Arbitrary<Tampering> {
  const seq = fc.integer({ min: 1, max: count });
  const column = fc.constantFrom(...columns);
  return fc.oneof(
    fc.record({ how: fc.constant("alter" as const), seq, column, value: fc.string() }),
    fc.record({ how: fc.constantFrom("blank" as const, "remove" as const), seq }),
    fc.record({ how: fc.constant("swap" as const), seq, other: seq }).filter((two) => two.seq !== two.other),
  );
}

/** The statements of a manipulation; `before` is the original record. */
function statements(did: Tampering, before: AuditRecord): string[] {
  const at = `where seq = ${did.seq}`;
  switch (did.how) {
    case "remove":
      return [`delete from audit ${at}`];
    case "blank":
      // The same data in another notation.
      return [`update audit set json = json || ' ' ${at}`];
    case "swap":
      return [
        `update audit set seq = -1 ${at}`,
        `update audit set seq = ${did.seq} where seq = ${did.other}`,
        `update audit set seq = ${did.other} where seq = -1`,
      ];
    case "alter": {
      const value = did.column === "seq" ? 1000 + did.value.length : did.value;
      const old = did.column === "json" ? canonicalJson(before.data) : before[did.column];
      return value === old ? [] : [`update audit set ${did.column} = ${literal(value)} ${at}`];
    }
  }
}

onBothStores(({ kind, location: newLocation }) => {
  test("tells when each person did something last", async () => {
    const { engine, clock, close } = await openTestEngine([twoSteps], { location: await newLocation() });
    for (const actor of ["alice", "bob", null, "alice"]) {
      await engine.audit.record({ ...fact("used"), actor });
      clock.pass(1000);
    }
    const records = await engine.audit.records();
    expect(await engine.audit.lastUses()).toEqual(
      new Map([
        ["alice", records.at(-1)?.at],
        ["bob", records.at(-3)?.at],
      ]),
    );
    await close();
  });

  test("finds pages of records by person, cluster, kind and day", async () => {
    const { engine, state, close } = await openTestEngine([twoSteps], { location: await newLocation() });
    // More records than one statement searches. The chain is not verified here, so they need no hashes.
    await state.store.run(
      `with recursive numbers (n) as (select 1 union all select n + 1 from numbers where n < 20100)
       insert into audit select n, case when n <= 7 and n <> 6 then '2020-01-01T23:59:59.999Z' else '2020-01-02T00:00:00.000Z' end,
         case when n <= 2 or n % 200 = 0 then 'call' else 'step.finished' end, case when n = 2 then 'bob' else 'alice' end,
         case when n <= 4 then 'old' end, '{}', '', '' from numbers`,
    );
    await state.store.run("update audit_head set seq = 20100");
    const find = async (query: AuditQuery) => (await engine.audit.search(query)).records.map(({ seq }) => seq);

    const pages = [await engine.audit.search({})];
    for (let before = pages[0]?.older; before != null; before = pages.at(-1)?.older)
      pages.push(await engine.audit.search({ before }));
    expect(pages.map(({ records }) => records.length)).toEqual([50, 50, 2]);
    const calls = Array.from({ length: 100 }, (_, at) => 20_000 - at * 200);
    expect(pages.flatMap(({ records }) => records.map(({ seq }) => seq))).toEqual([...calls, 2, 1]);
    expect(pages[0]?.choices).toEqual({ actor: ["alice", "bob"], cluster: ["old"], kind: ["call", "step.finished"] });

    expect(await find({ actor: "bob" })).toEqual([2]);
    expect(await find({ actor: "alice", cluster: "old", withSteps: true })).toEqual([4, 3, 1]);
    // The clock went back after record 6.
    expect(await find({ kind: "step.finished", until: "2020-01-01" })).toEqual([7, 5, 4, 3]);
    expect(await find({ until: "2019-12-31" })).toEqual([]);
    expect(await find({ until: "9999-12-31", cluster: "old" })).toEqual([2, 1]);
    expect(await engine.audit.search({ withSteps: true, before: 51 })).toMatchObject({ older: null });
    // The range of the first statement ends between the records 3 and 2.
    expect(await find({ cluster: "old", withSteps: true, before: 20_003 })).toEqual([4, 3, 2, 1]);
    await close();
  });

  test("all of a run is audited, and its card shows the head of the audit", async () => {
    const { engine, state, close } = await openTestEngine([twoSteps], { location: await newLocation() });
    const { runId } = await engine.start(twoSteps, demo, "alice");
    const { promise: asked, resolve } = Promise.withResolvers<string>();
    engine.subscribe(runId, (event) => event.kind === "approval.requested" && resolve(event.approval.hash));
    await engine.decide({
      approvalId: `${runId}:1`,
      hash: await asked,
      verdict: "approved",
      actor: "bob",
      via: "console",
    });
    const view = await engine.finished(runId, never);
    const records = await engine.audit.records();
    expect(records.map((record) => [record.kind, record.actor, record.cluster])).toEqual([
      ["run.queued", "alice", "demo"],
      ["run.started", "alice", "demo"],
      ["step.finished", "alice", "demo"],
      ["approval.requested", "alice", "demo"],
      ["approval.decided", "bob", "demo"],
      ["step.finished", "alice", "demo"],
      ["step.finished", "alice", "demo"],
      ["step.finished", "alice", "demo"],
      ["run.finished", "alice", "demo"],
    ]);
    expect(records[7]?.data).toMatchObject({ run: runId, step: "one", sentence: "One is done.", changed: 1 });
    const row = await state.store.get("select json from events where run_id = ? and json like ?", [
      runId,
      '%"One is done."%',
    ]);
    const digest = createHash("sha256").update(String(row?.["json"])).digest("hex");
    expect(records[7]?.data).toMatchObject({ digest });
    expect(view.head).toBe(records.at(-1)?.hash);
    expect(runCard(view).facts).toContainEqual(["audit", view.head?.slice(0, 12)]);
    expect(await engine.audit.verify(view.head ?? "")).toEqual({ ok: true, head: { seq: 9, hash: view.head } });
    expect(await engine.audit.records(8)).toEqual(records.slice(7));
    expect(await engine.audit.records("2026-01-02T00:00:00.000Z")).toEqual([]);
    await close();
  });

  test("typed times reach the card through the journal, and the audit log as plain text", async () => {
    const text = compose`Restored up to ${asExactTime(Date.parse("2026-01-01T19:20:38Z"))}.`;
    const restore = testPlaybook({
      plan: async (_context, { cluster }) => ({ ...testPlan("reversible", cluster), summary: text }),
      run: async (run) => {
        await run.step({ name: "one", title: "One" }, async () => ({ sentence: text }));
        return { ok: true, verdict: text };
      },
    });
    const { engine, close } = await openTestEngine([restore], { location: await newLocation() });
    const { runId } = await engine.start(restore, demo, "alice");
    const { approval } = await eventOf(engine, runId, "approval.requested");
    await engine.decide({
      approvalId: approval.id,
      hash: approval.hash,
      verdict: "approved",
      actor: "bob",
      via: "console",
    });
    const card = runCard(await engine.finished(runId, never));
    expect([card.verdict, new Map(card.facts).get("plan")]).toEqual([text, text]);
    const records = (await engine.audit.records()).filter(({ data }) => JSON.stringify(data).includes("Restored"));
    expect(new Set(records.map(({ kind }) => kind))).toEqual(
      new Set(["step.finished", "approval.requested", "run.finished"]),
    );
    for (const { data } of records) expect(data).toMatchObject({ sentence: "Restored up to 2026-01-01 19:20:38 UTC." });
    expect(await engine.audit.verify()).toMatchObject({ ok: true });
    await close();
  });

  test("the documented check without Nonet agrees, whatever people type", { tags: "ci" }, async () => {
    const { engine, close } = await openTestEngine([], { location: await newLocation() });
    const texts = [
      "the site is down",
      "deleted \u007F",
      "half an emoji \uD83D",
      'tab\tline\n"quoted" \\ é \u009B \u2028 👩‍💻',
    ];
    for (const text of texts) await engine.audit.record({ ...fact("call"), data: { text } });
    const exported = join(freshDir(), "export.json");
    writeFileSync(exported, JSON.stringify({ records: await engine.audit.records() }));
    await close();
    const manual = readFileSync(join(import.meta.dirname, "../../../docs/bot/audit-log.md"), "utf8");
    const script = /```sh\n(nonet run '\/audit export' --json \|[^]*?)```/.exec(manual)?.[1] ?? "";
    const check = script.replace("nonet run '/audit export' --json", `cat ${exported}`);
    expect(execFileSync("bash", ["-c", check], { encoding: "utf8" })).toBe("4 records read\n");
  });

  test("the store rejects changes and deletions of records", async () => {
    const location = await newLocation();
    const { engine, close } = await openTestEngine([], { location: location });
    await engine.audit.record(fact("first"));
    const raw = await openSecondConnection(location);
    await expect(raw.run("update audit set actor = 'mallory'")).rejects.toThrow("append-only");
    await expect(raw.run("delete from audit")).rejects.toThrow("append-only");
    await expect(raw.run("delete from audit_head")).rejects.toThrow("append-only");
    const replace =
      location.databaseUrl === null ? "insert or replace into audit select * from audit" : "truncate audit";
    await expect(raw.run(replace)).rejects.toThrow("append-only");
    await raw.close();
    await close();
  });

  test("verification finds a record that was altered, deleted or moved", async () => {
    const location = await newLocation();
    const { engine, close } = await openTestEngine([], { location: location });
    for (const word of ["a", "b", "c", "d", "e", "f"]) await engine.audit.record(fact(word));
    const raw = await openSecondConnection(location);
    await dropTriggers(raw, location);
    await raw.run("create table kept as select * from audit");
    const records = await engine.audit.records();
    const property = fc.property(tampering(records.length), async (did) => {
      const before = records[did.seq - 1];
      if (before === undefined) throw new Error("no such record");
      const done = statements(did, before);
      for (const sql of done) await raw.run(sql);
      const finding = await engine.audit.verify();
      await raw.run("delete from audit; insert into audit select * from kept");
      expect(finding.ok).toBe(done.length === 0);
      if (!finding.ok && did.how === "alter" && did.column !== "seq") expect(finding.seq).toBe(did.seq);
    });
    await fc.assert(property, { numRuns: kind === "sqlite" ? 200 : 60 });
    expect(await engine.audit.verify()).toMatchObject({ ok: true });
    await raw.close();
    await close();
  });

  test("verification finds deleted last records by their number, or by an earlier head", async () => {
    const location = await newLocation();
    const { engine, close } = await openTestEngine([], { location: location });
    for (const word of ["a", "b", "c"]) await engine.audit.record(fact(word));
    const { hash } = await engine.audit.head();
    const raw = await openSecondConnection(location);
    await dropTriggers(raw, location);
    await raw.run("delete from audit where seq > 1");
    expect(await engine.audit.verify()).toEqual({ ok: false, seq: 2, why: "is missing, as are all records up to 3" });
    await raw.run("update audit_head set seq = 1, hash = (select hash from audit)");
    expect(await engine.audit.verify()).toMatchObject({ ok: true });
    await engine.audit.record(fact("forged"));
    expect(await engine.audit.verify(hash.slice(0, 12))).toMatchObject({ ok: false, seq: 2 });
    await raw.close();
    await close();
  });

  test("concurrent records form one chain without secrets", async () => {
    const { engine, state, close } = await openTestEngine([], { location: await newLocation() });
    const secret = (await state.vault.secrets("demo")).rootPassword.reveal();
    await Promise.all(Array.from({ length: 50 }, (_, at) => engine.audit.record(fact(`${at} ${secret}`))));
    expect(await engine.audit.verify()).toMatchObject({ ok: true, head: { seq: 50 } });
    expect(JSON.stringify(await engine.audit.records())).not.toContain(secret);
    await close();
  });
});

onPostgres((store) => {
  test("several instances write one chain", async () => {
    const location = await store.location();
    const opened = [
      await openTestEngine([], { location: location }),
      await openTestEngine([], { location: secondInstance(location) }),
    ];
    const writing = opened.flatMap(({ engine }) => ["a", "b", "c", "d"].map((word) => engine.audit.record(fact(word))));
    await Promise.all(writing);
    expect(await opened[0]?.engine.audit.verify()).toMatchObject({ ok: true, head: { seq: 8 } });
    for (const { close } of opened) await close();
  });
});
