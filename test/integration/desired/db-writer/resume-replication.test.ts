// @module-tag full
import { existsSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { databaseState } from "../../../../src/ops/facts/database.ts";
import { present } from "../../../support/rendered-files.ts";
import { makePair, shellFunctions, type Index } from "./pair.ts";

const here =
  ["mariadbd", "mariadb-install-db", "crm_attribute", "cibadmin"].every((program) => present(program)) &&
  existsSync(shellFunctions);

describe.runIf(here)("databases that a restart or a failover stopped", { timeout: 120_000 }, () => {
  let pair: ReturnType<typeof makePair>;

  function sql(index: Index, text: string): string {
    const done = pair.sql(index, text);
    if (done.code !== 0) throw new Error(done.said);
    return done.output.trim();
  }

  /** What the threads of a server do that receive and apply. */
  function threads(index: Index): string {
    const state = databaseState.parse(pair.onNode(index, databaseState.script).output);
    return `${state?.source?.receives} ${state?.source?.applies}`;
  }

  /** Lets the timers run on both, until both replicate. */
  async function untilBothReplicate(): Promise<string> {
    let said = "";
    await expect
      .poll(
        () => {
          said += pair.resume(1).output + pair.resume(2).output;
          return [threads(1), threads(2)];
        },
        { timeout: 60_000 },
      )
      .toEqual(["Yes Yes", "Yes Yes"]);
    return said;
  }

  const rows = (index: Index) => sql(index, "SELECT GROUP_CONCAT(a ORDER BY a) FROM site.t");

  beforeAll(async () => {
    pair = makePair();
    await Promise.all([pair.start(1), pair.start(2)]);
    for (const index of [1, 2] as const) {
      const account = "replication@'127.0.%'";
      const master = `MASTER_HOST='${pair.address(3 - index)}', MASTER_PORT=${pair.port}, MASTER_USER='replication', MASTER_PASSWORD='secret-r'`;
      sql(
        index,
        `SET sql_log_bin=0; CREATE USER ${account} IDENTIFIED BY 'secret-r'; GRANT REPLICATION SLAVE ON *.* TO ${account}`,
      );
      sql(index, `CHANGE MASTER TO ${master}, MASTER_CONNECT_RETRY=1, MASTER_USE_GTID=slave_pos`);
    }
  }, 120_000);
  afterAll(() => pair.remove());

  test("stay stopped while none of them accepts writes", () => {
    expect([pair.resume(1).output, pair.resume(2).output]).toEqual(["", ""]);
    expect([threads(1), threads(2)]).toEqual(["No No", "No No"]);
  });

  test("replicate once one does", async () => {
    expect(pair.agent(1, "start").code).toBe(0);
    sql(1, "CREATE DATABASE site; CREATE TABLE site.t (a INT)");
    await untilBothReplicate();
    sql(1, "INSERT INTO site.t VALUES (1)");
    await expect.poll(() => rows(2)).toBe("1");
  });

  test("a standby that restarted may not take over before it has received all that it missed", async () => {
    await pair.kill(2);
    sql(1, "SET GLOBAL rpl_semi_sync_master_timeout=100; INSERT INTO site.t VALUES (2)");
    await pair.start(2);
    expect(pair.resume(2).output).toBe("<5>Receiving what 127.0.1.1 wrote meanwhile\n");
    expect(threads(2)).toMatch(/ No$/);
    await pair.kill(1);
    const early = pair.agent(2, "start");
    expect(early.code).toBe(1);
    expect(early.said).toContain("another node was the last writer");
    await pair.start(1);
    expect(pair.agent(1, "start").code).toBe(0);
    expect(await untilBothReplicate()).toContain("<5>Replicating from 127.0.1.1 again\n");
    expect(rows(2)).toBe("1,2");
  });

  test("a former writer follows the one that took over from it, which is there when that one fails", async () => {
    await pair.kill(1);
    expect(pair.agent(2, "start").code).toBe(0);
    expect(threads(2)).toBe("No No");
    sql(2, "SET GLOBAL rpl_semi_sync_master_timeout=100; INSERT INTO site.t VALUES (3)");
    await pair.start(1);
    await untilBothReplicate();
    await pair.kill(2);
    expect(pair.agent(1, "start").code).toBe(0);
    expect(rows(1)).toBe("1,2,3");
  });

  test("what only a former writer has never flows in: a person decides", async () => {
    await pair.start(2);
    await untilBothReplicate();
    // Written without being acknowledged, as by a node that is cut off.
    sql(2, "STOP SLAVE");
    sql(1, "SET GLOBAL rpl_semi_sync_master_enabled=OFF; INSERT INTO site.t VALUES (4)");
    sql(2, "START SLAVE SQL_THREAD");
    await pair.kill(1);
    expect(pair.agent(2, "start").code).toBe(0);
    sql(2, "SET GLOBAL rpl_semi_sync_master_timeout=100; INSERT INTO site.t VALUES (5)");
    await pair.start(1);
    for (const index of [1, 2, 1, 2] as const) expect(pair.resume(index).output).toBe("");
    expect([threads(1), threads(2)]).toEqual(["No No", "No No"]);
    expect([rows(1), rows(2)]).toEqual(["1,2,3,4", "1,2,3,5"]);
  });
});
