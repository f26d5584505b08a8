// @module-tag ci
import { existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { afterAll, beforeAll, beforeEach, expect, test } from "vitest";
import { comparePair, copyOnPair } from "../../../../../harness/compared-pair.ts";
import { eventOf, FakeClock, freshDir, never } from "../../../../../harness/engine.ts";
import { aCluster } from "../../../../../harness/fixtures/cluster.ts";
import type { Index } from "../../../../../harness/mariadb-pair.ts";
import { watchedNodes } from "../../../../../harness/monitored-nodes.ts";
import { connectPair } from "../../../../../harness/pair-target.ts";
import { pollUntil } from "../../../../../harness/poll-until.ts";
import { startWorkload, workloadAccount } from "../../../../../harness/workload/on-pair.ts";
import { repairStandby } from "../../../../../playbooks/db/repair-standby.ts";
import { describeDoubtfulTables } from "../../../../../playbooks/failover/steps/compare-tables.ts";
import { createMigrationJob } from "../../../../../src/background/comparison/migration-job.ts";
import { compareDatabases, fullPace } from "../../../../../src/cluster/checks/tables/compare-databases.ts";
import { loadComparison } from "../../../../../src/cluster/checks/tables/comparison.ts";
import { fillingMigrations } from "../../../../../src/cluster/ops/facts/table-sums.ts";
import type { Node } from "../../../../../src/core/cluster/cluster.ts";
import { openWatched } from "../../../monitor/monitored-bot.ts";
import { startServingPair, type GuardedPair } from "./guarded-pair.ts";

const [ci, full] = [
  { tags: "ci", timeout: 240_000 },
  { tags: "full", timeout: 240_000 },
];
let pair: GuardedPair;
beforeAll(async () => {
  pair = await startServingPair(workloadAccount, ["--innodb-buffer-pool-size=32M"]);
}, 180_000);
afterAll(() => pair.remove());
beforeEach(() => {
  write("CREATE OR REPLACE DATABASE site");
  rmSync(locateKept(), { recursive: true, force: true });
}, 180_000);

const query = (index: Index, sql: string) => pair.sql(index, `USE site; ${sql}`);
const damage = (sql: string) => query(2, `SET sql_log_bin = 0, foreign_key_checks = 0; ${sql}`);
function write(sql: string): void {
  const position = query(1, `${sql}; SELECT @@last_gtid`);
  expect(pair.sql(2, `SELECT MASTER_GTID_WAIT('${position}', 60)`)).toBe("0");
}
const createRows = (name: string, rows: number, key = "PRIMARY KEY") =>
  `CREATE TABLE ${name} (id INT ${key}, n INT) SELECT seq AS id, 0 AS n FROM seq_1_to_${rows}`;
const addIds = (name: string) => `ALTER TABLE ${name} ADD u CHAR(36) NOT NULL DEFAULT UUID()`;
const locateKept = () => join(pair.root, "kept2/replaced-rows");
const isMarked = () => existsSync(pair.guards.path(2, "nonet-filtered"));
const copy = (table: string, beforeChunk?: () => Promise<void>) =>
  copyOnPair(pair, ["site", table], { guardFolder: pair.guards.path(2), beforeChunk });

/** Loads the kept rows as the runbook says. */
function queryKept(sql: string): string {
  const before = "SET sql_log_bin = 0; CREATE DATABASE kept; USE kept;";
  return pair.sql(2, `${before}\n${pair.on(2, `zcat ${locateKept()}/*`).output}${sql}; DROP DATABASE kept`);
}

function moveTo(index: Index): void {
  expect([pair.agent(index === 1 ? 2 : 1, "stop"), pair.agent(index, "start")]).toMatchObject([
    { code: 0 },
    { code: 0 },
  ]);
}

/** Times of files and logs count in whole seconds. */
const passSeconds = (seconds: number) => setTimeout(seconds * 1000 + 20 - (Date.now() % 1000));

/** A bot whose two databases are the real ones. */
async function openBot() {
  const simulated = watchedNodes(aCluster());
  const connect = (_cluster: string, { index }: Node) =>
    connectPair(pair, index, { guardFolder: pair.guards.path(index as Index) });
  const sleep = (milliseconds: number, signal: AbortSignal) => setTimeout(milliseconds, undefined, { signal });
  const { services, engine, cluster } = await openWatched(
    { stateDir: freshDir(), databaseUrl: null },
    {
      nodes: { ...simulated, reached: { ...simulated.reached, connect } },
      clock: Object.assign(new FakeClock(), { now: Date.now, sleep }),
    },
  );
  const context = { services, signal: never, shutdownSignal: never, report: () => {} };
  const restless = { ...services, clock: { now: Date.now, sleep: async () => {} } };
  const visit = createMigrationJob({ services: restless, engine, signal: never });
  await visit(cluster);
  return {
    visit: () => visit(cluster),
    compare: () => compareDatabases(context, cluster, fullPace),
    readWarning: () => describeDoubtfulTables(context, cluster),
    listDifferent: async () => ((await loadComparison(services, "demo"))?.different ?? []).map(({ name }) => name),
    async repair() {
      const { runId } = await engine.start(repairStandby, { cluster: cluster.blueprint.name }, "alice");
      const { id: approvalId, hash } = (await eventOf(engine, runId, "approval.requested")).approval;
      await engine.decide({ approvalId, hash, verdict: "approved", actor: "bob", via: "console" });
      return engine.finished(runId, never);
    },
  };
}

test("a migration's values reach the standby unasked, and any other difference after an approval", ci, async () => {
  const bot = await openBot();
  write(
    `${createRows("`us-ers`", 50)}; ${createRows("orders", 50)}; ${addIds("`us-ers`")}; ALTER TABLE orders ADD KEY (n)`,
  );
  damage("UPDATE orders SET n = 7 WHERE id = 3; INSERT INTO orders VALUES (99, 1); DELETE FROM orders WHERE id = 4");
  const seen = query(1, "SELECT * FROM `us-ers`");
  expect(query(2, "SELECT * FROM `us-ers`")).not.toBe(seen);
  await passSeconds(2);
  expect(await bot.readWarning()).toContain("site.us-ers");

  await bot.visit();
  expect([query(1, "SELECT * FROM `us-ers`"), query(2, "SELECT * FROM `us-ers`")]).toEqual([seen, seen]);
  expect(await bot.listDifferent()).toEqual(["site.orders"]);
  expect(await bot.readWarning()).toContain("site.orders");

  expect(await bot.repair()).toMatchObject({ result: { ok: true } });
  expect(query(2, "SELECT * FROM orders")).toBe(query(1, "SELECT * FROM orders"));
  expect(queryKept("SELECT * FROM orders ORDER BY id")).toBe("3\t7\n99\t1");
  await bot.visit();
  expect(await bot.readWarning()).toBe("");
});

test("people decide if the table has differed before, or the roles have changed", full, async () => {
  const bot = await openBot();
  write(`${createRows("moved", 5)}; ${createRows("known", 5)}`);
  damage("DELETE FROM known WHERE id = 1");
  await bot.compare();
  write(addIds("moved"));
  moveTo(2);
  query(2, "CREATE TABLE copied SELECT * FROM moved");
  moveTo(1);
  await passSeconds(3);
  write(addIds("known"));
  await passSeconds(2);
  await bot.visit();
  expect(await bot.listDifferent()).toEqual(["site.known", "site.moved"]);
  expect(existsSync(locateKept())).toBe(false);
});

test("a migration is also repaired after its values have stopped replication", full, async () => {
  const bot = await openBot();
  write(`${createRows("users", 50, "")}; ${addIds("users")} PRIMARY KEY`);
  query(1, "UPDATE users SET n = 1 WHERE id < 9; DELETE FROM users WHERE id = 20");
  await pollUntil("replication has stopped", () => pair.readThreads(2) === "Yes No");
  await passSeconds(2);
  await bot.visit();
  expect(query(2, "SELECT * FROM users")).toBe(query(1, "SELECT * FROM users"));
  expect([pair.readThreads(1), pair.readThreads(2), isMarked()]).toEqual(["Yes Yes", "Yes Yes", false]);
});

test(
  "tables are repaired under the workload, and a standby that has skipped rows is not promoted before",
  ci,
  async () => {
    const bot = await openBot();
    await using workload = startWorkload(pair, 1);
    await workload.write(1, 200);
    write("CREATE TABLE caught_up (a INT)");
    damage("DELETE FROM workload_orders; DELETE FROM workload_journal LIMIT 3");
    const ended = new AbortController();
    const keepWriting = async () => {
      while (!ended.signal.aborted) expect(await workload.write(1, 4)).not.toContain("unknown");
    };
    await workload.write(1, 100);
    await pollUntil("replication has stopped", () => pair.readThreads(2) === "Yes No");
    await copy("workload_orders");
    pair.agent(1, "stop");
    expect([pair.agent(2, "start").code, pair.agent(1, "start").code]).toEqual([1, 0]);

    const writing = keepWriting();
    await bot.compare();
    const repaired = await bot.repair();
    await copy("workload_orders");
    ended.abort();
    await writing;
    expect(repaired).toMatchObject({ result: { ok: true } });
    write("DROP TABLE caught_up");
    expect([workload.check(1), workload.check(2)]).toEqual([[], []]);
    expect([isMarked(), query(2, "SELECT @@slave_exec_mode")]).toEqual([false, "STRICT"]);
  },
);

test("copies any kind of table with its triggers and keys, and fires none", full, async () => {
  const odd = "a`;; 'ü\\";
  const quote = (name: string) => `\`${name.replaceAll("`", "``")}\``;
  const kinds = {
    [odd]: "(id INT)",
    myisam: "(id INT KEY) ENGINE = MyISAM",
    aria: "(id INT KEY) ENGINE = Aria",
    history: "(id INT KEY) WITH SYSTEM VERSIONING",
    parts: "(id INT KEY) PARTITION BY HASH (id) PARTITIONS 2",
    parent:
      "(id INT AUTO_INCREMENT KEY, up INT REFERENCES parent (id), twice INT AS (up * 2) STORED) AUTO_INCREMENT = 90",
    child: "(id INT, number INT DEFAULT NEXTVAL(ids), FOREIGN KEY (id) REFERENCES parent (id) ON DELETE CASCADE)",
    rich: `(id INT, f FLOAT DEFAULT 1.0000001, b LONGBLOB DEFAULT REPEAT(X'FE0A', 2e6), t TEXT DEFAULT '\\n-- x',
      e ENUM('a', '🙁') DEFAULT '🙁', p POINT DEFAULT POINT(1, 2), FULLTEXT (t))`,
  };
  write(
    "CREATE SEQUENCE ids; CREATE TABLE fired (id INT); CREATE TABLE lost SELECT 1 a; CREATE TABLE altered SELECT 1 a",
  );
  for (const [name, rest] of Object.entries(kinds)) {
    write(`CREATE TABLE ${quote(name)} ${rest}; INSERT INTO ${quote(name)} (id) VALUES (1), (2)`);
  }
  for (const name of Object.keys(kinds)) damage(`UPDATE ${quote(name)} SET id = 3 WHERE id = 2`);
  write(`CREATE DEFINER = site@'127.%' TRIGGER b AFTER INSERT ON parent FOR EACH ROW INSERT INTO fired VALUES (1);
    SET sql_mode = ANSI_QUOTES; CREATE TRIGGER z AFTER INSERT ON parent FOR EACH ROW PRECEDES b INSERT INTO "fired" VALUES (2)`);
  damage("DROP TABLE lost; CREATE TABLE extra SELECT 1 a; ALTER TABLE altered ADD b INT; DO SETVAL(ids, 5000)");
  const names = [...Object.keys(kinds), "lost", "altered", "ids"];
  const readOwn = () => query(2, "SELECT REGEXP_SUBSTR(@@gtid_binlog_pos, '2-2-[0-9]+')");
  const own = readOwn();

  for (const name of [...names, "extra"]) await copy(name);
  const definitions = `${names.map((name) => `SHOW CREATE TABLE ${quote(name)};`).join("")}
    SELECT trigger_name, action_order, definer, sql_mode, action_statement FROM information_schema.triggers ORDER BY 1`;
  expect(query(2, definitions)).toBe(query(1, definitions));
  write("DELETE FROM parent WHERE id = 2");
  expect(await comparePair(pair)).toMatchObject({ different: [], uncompared: [] });
  expect([readOwn(), query(2, "SHOW TABLES FROM sys LIKE 'nonet%'"), isMarked()]).toEqual([own, "", false]);
  expect(readdirSync(locateKept())).toContainEqual(expect.stringMatching(/^site\.extra-/));
});

test("only statements that compute values count as the cause of a difference", full, async () => {
  const filling = [
    "ADD a INT AUTO_INCREMENT KEY",
    "add a double default (rand())",
    "ADD a SERIAL",
    "ADD a TEXT DEFAULT CURRENT_USER",
  ];
  const plain = [
    "ADD a INT DEFAULT -1, ADD b TEXT DEFAULT 'UUID()'",
    "AUTO_INCREMENT = 5, DEFAULT CHARSET latin1",
    "FORCE",
  ];
  await passSeconds(1);
  const fact = fillingMigrations(Math.floor(Date.now() / 1000));
  write(
    [...filling, ...plain]
      .map((change, at) => `CREATE TABLE t${at} (n INT); ALTER TABLE site.\`t${at}\` ${change}`)
      .join(";"),
  );
  const read = async (index: Index) => (await connectPair(pair, index).read([fact], { signal: never }))[0];
  expect((await read(1)).map(({ table }) => table[1])).toEqual(filling.map((_, at) => `t${at}`));
  expect(await read(2)).toEqual([]);
});

/** More than the pipes between both programs hold. */
const createLarge =
  "CREATE TABLE large (id INT KEY, n INT, t TEXT) SELECT seq id, 0 n, REPEAT('x', 1000) t FROM seq_1_to_5000";

test("a copy gives way to the next migration", full, async () => {
  write(createLarge);
  const alter = async () => void query(1, "ALTER TABLE large ADD IF NOT EXISTS a INT");
  await expect(copy("large", alter)).rejects.toMatchObject({ node: "db1" });
  write("UPDATE large SET a = 1 WHERE id = 1");
  expect(await comparePair(pair)).toMatchObject({ different: [], uncompared: [] });
});

test("a takeover in the middle of a copy has every acknowledged write, and the table stays", ci, async () => {
  write(createLarge);
  const takeOver = async () => {
    query(1, "UPDATE large SET n = 999 WHERE id = 1");
    await pair.kill(1);
    expect(pair.agent(2, "start")).toMatchObject({ code: 0 });
  };
  await pair.untilBothReplicate();
  let takeover: Promise<void> | undefined;
  await expect(copy("large", () => (takeover ??= takeOver()))).rejects.toMatchObject({ code: "action_failed" });
  await takeover;
  expect(query(2, "SELECT COUNT(*), SUM(n) FROM large; SHOW TABLES FROM sys LIKE 'nonet%'")).toBe("5000\t999");
});
