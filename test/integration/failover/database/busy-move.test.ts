// @module-tag full
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { aCluster, theNode } from "#test/harness/fixtures/cluster.ts";
import { openPair, type Pair } from "#test/harness/database/mariadb-pair.ts";
import { scriptOf, statesIn } from "#test/harness/nodes/read-state.ts";
import { present } from "#test/harness/rendered-files.ts";
import { describeMoveWaits, prepareDatabaseMove } from "#playbooks/steps/database/prepare-move.ts";
import { listLongWrites } from "#cluster/database/checks/open-work.ts";
import { databaseState } from "#cluster/database/ops/facts/database.ts";
import { openTransactions } from "#cluster/database/ops/facts/open-transactions.ts";
import type { Node } from "#core/cluster/cluster.ts";
import type { Target } from "#core/cluster/target.ts";
import type { PlanContext } from "#core/run/playbook.ts";

const cluster = aCluster();
const move = { role: "db", from: theNode(cluster, "db1"), to: theNode(cluster, "db2") } as const;
const patiently = { timeout: 60_000, interval: 300 };

describe.runIf(["mariadbd", "mariadb-install-db"].every(present))("before a move", { timeout: 300_000 }, () => {
  let pair: Pair;
  beforeAll(async () => {
    pair = await openPair();
    pair.converge(2, pair.replicates(2));
    pair.sql(
      1,
      "SET GLOBAL read_only = 0; CREATE DATABASE shop; CREATE TABLE shop.t (id INT KEY); GRANT ALL ON shop.* TO site@'127.%' IDENTIFIED BY 's'",
    );
  }, 120_000);
  afterAll(() => pair.remove());

  const connect = (_cluster: string, { name, index }: Node): Partial<Target> => ({
    node: name,
    read: async (facts) =>
      facts.map((fact) => fact.parse(pair.on(index, fact.script.replaceAll("/run/", `${pair.root}/`)).output)) as never,
    check: async (items) =>
      items.map(
        ({ operation, want }) => statesIn(operation, pair.on(index, scriptOf(operation, [want])).output, [want])[0],
      ),
    apply: async (differences) => differences.forEach(({ item }) => pair.converge(index, item)),
  });

  /** Each pause counts as so long. InnoDB renews its list of transactions only when nobody has read it for 0.1 s. */
  function createContext(pauseMs: number, report: PlanContext["report"] = () => undefined): PlanContext {
    let now = 0;
    const sleep = async () => {
      pair.sql(1, "DO SLEEP(0.2)");
      now += pauseMs;
    };
    const { signal } = new AbortController();
    return {
      services: { connect, clock: { now: () => now, monotonic: () => now, sleep } } as never,
      signal,
      shutdownSignal: signal,
      report,
    };
  }
  const startClient = (index: number, text: string) => pair.client(index, text, ["-usite", "-ps", "shop"]);

  test("a standby that searches a table without a key says so, and is waited for within its one transaction", async () => {
    pair.sql(1, "USE shop; CREATE TABLE bare SELECT seq AS i FROM seq_1_to_8000; DELETE FROM bare ORDER BY i DESC");
    await expect.poll(() => pair.read(2, databaseState)?.source?.slowWork, patiently).toBe("search");
    const reports: string[] = [];
    await prepareDatabaseMove(
      createContext(160_000, (sentence) => reports.push(sentence)),
      cluster,
      move,
    );
    expect(reports.join()).toContain("shop.bare");
    expect(pair.sql(2, "SELECT COUNT(*) FROM shop.bare")).toBe("0");
  });

  test("a write that advances may finish, one that rests is rolled back, and a reader is left to the move", async () => {
    pair.sql(
      1,
      `DELIMITER //
      CREATE PROCEDURE shop.work() BEGIN
        DECLARE i INT DEFAULT 100;
        WHILE @@global.max_error_count <> 7 DO SET i = i + 1; INSERT t VALUES (i); DO SLEEP(0.02); END WHILE;
      END//`,
    );
    await startClient(1, "BEGIN; SELECT COUNT(*) FROM t; DO SLEEP(600)");
    const resting = await startClient(1, "BEGIN; INSERT t VALUES (1); SELECT 1; DO SLEEP(600); COMMIT");
    const working = await startClient(1, "BEGIN; INSERT t VALUES (2); SELECT 1; CALL work(); COMMIT");
    await expect.poll(() => listLongWrites(pair.read(1, openTransactions)), patiently).toHaveLength(2);
    expect((await describeMoveWaits(createContext(0), cluster)).match(/session \d+/g)).toHaveLength(3);
    let looks = 0;
    const finishLate = () => void (++looks === 15 && pair.sql(1, "SET GLOBAL max_error_count = 7"));
    await prepareDatabaseMove(createContext(2000, finishLate), cluster, move);
    expect([(await resting.ended)[0], (await working.ended)[0]]).toEqual([1, 0]);
    expect(pair.sql(2, "SELECT id FROM shop.t WHERE id < 100")).toBe("2");
    expect(pair.read(1, openTransactions)).toMatchObject([{ table: "", changedRows: 0 }]);
  });

  test("a statement that only searches shows its progress", async () => {
    await startClient(1, "SELECT 1; INSERT t SELECT seq FROM seq_1_to_99999999999 WHERE MD5(seq) = ''");
    const find = () => pair.read(1, openTransactions).find(({ table }) => table === "shop.t");
    await expect.poll(() => find()?.ticks, patiently).toBeGreaterThan(0);
    await expect.poll(() => find()?.ticks, patiently).toBeGreaterThan(find()?.ticks ?? Infinity);
    pair.sql(1, `KILL ${find()?.session}`);
  });

  test("a client that blocks the standby is ended", async () => {
    const { ended } = await pair.client(2, "FLUSH TABLES WITH READ LOCK; SELECT 1; DO SLEEP(600)");
    pair.sql(1, "INSERT shop.t VALUES (3)");
    await expect.poll(() => pair.read(2, databaseState)?.source?.slowWork, patiently).toBe("lock");
    await prepareDatabaseMove(createContext(2000), cluster, move);
    await ended;
    expect(pair.sql(2, "SELECT id FROM shop.t WHERE id = 3")).toBe("3");
  });

  test("a standby that Nonet's own account keeps blocked stops the move", async () => {
    pair.sql(2, "SET sql_log_bin = 0; GRANT ALL ON shop.* TO mysql@'127.%' IDENTIFIED BY 's'");
    await pair.client(2, "LOCK TABLES shop.t READ; SELECT 1; DO SLEEP(600)", ["-umysql", "-ps"]);
    pair.sql(1, "INSERT shop.t VALUES (4)");
    await expect(prepareDatabaseMove(createContext(40_000), cluster, move)).rejects.toMatchObject({
      code: "not_caught_up",
    });
  });
});
