// @module-tag ci
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { locateOrphans, type ReplicaHistory } from "#cluster/database/checks/divergence.ts";
import { docsPath } from "#core/command/command-line.ts";
import { gtidPosition, receiveCopy, seededData, sendCopy } from "#cluster/database/ops/database-copy.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import { databaseSize } from "#cluster/database/ops/facts/database-size.ts";
import { databaseState } from "#cluster/database/ops/facts/database.ts";
import { decodeBinlog, writePrivateFile } from "#cluster/database/ops/facts/orphaned-transactions.ts";
import { formatGtidRange } from "#cluster/database/ops/gtid.ts";
import { watchProgress } from "#cluster/machine/ops/watch-progress.ts";
import { present } from "#test/harness/rendered-files.ts";
import { openPair, type Pair } from "#test/harness/database/mariadb-pair.ts";

let pair: Pair;

function readHistory(index: number): ReplicaHistory {
  const state = pair.read(index, databaseState);
  if (state === null) throw new Error(`server ${index} does not answer`);
  return { ...state, start: pair.read(index, databaseSize).start };
}

const waitForPosition = (index: number, position: string) =>
  expect(pair.sql(index, `SELECT MASTER_GTID_WAIT('${position}', 30)`)).toBe("0");

const order = (index: number, id: number) => pair.sql(index, `INSERT INTO site.orders VALUES (${id})`);

/** A log can be purged only once its transactions are on disk and no replica reads it. */
async function purgeLogs(): Promise<void> {
  const [newest = ""] = pair.sql(1, "FLUSH LOCAL BINARY LOGS; SHOW MASTER STATUS").split("\t");
  await expect.poll(() => pair.sql(1, `PURGE BINARY LOGS TO '${newest}'; SHOW BINARY LOGS`)).not.toContain("\n");
}

/** Saves on db2 what only db1 has. */
function saveOrphans() {
  const { start, domains, purged } = locateOrphans(readHistory(1), readHistory(2));
  const piped = pair.pipe(
    1,
    watchProgress(decodeBinlog(start, domains)),
    2,
    writePrivateFile("/var/lib/nonet/orphans/FILE.sql"),
  );
  expect(piped).toMatchObject({ code: 0, error: "" });
  const text = readFileSync(join(pair.root, "kept2/orphans/FILE.sql"), "utf8");
  return {
    orders: [...text.matchAll(/^### +@1=(\d+)/gm)].map(([, id]) => Number(id)),
    purged: formatGtidRange(purged),
  };
}

describe.runIf(["mariadbd", "mariadb-backup"].every(present))("after failovers and purged logs", () => {
  beforeEach(async () => {
    pair = await openPair();
    for (const index of [1, 2]) pair.converge(index, pair.replicates(index));
    pair.sql(1, "CREATE DATABASE site; CREATE TABLE site.orders (id INT PRIMARY KEY)");
    waitForPosition(2, "1-1-2");
    order(2, 2);
    waitForPosition(1, "2-2-1");
    await purgeLogs();
    order(2, 4);
    waitForPosition(1, "2-2-2");
    for (const index of [1, 2]) pair.sql(index, "STOP SLAVE");
    order(1, 5);
    order(2, 6);
  });
  afterEach(() => pair.remove());

  test("the writes of one side are saved, and the runbook's command brings them to both", async () => {
    order(1, 7);
    expect(saveOrphans()).toEqual({ orders: [5, 7], purged: "" });

    await pair.kill(1);
    expect(pair.pipe(2, watchProgress(sendCopy), 1, watchProgress(receiveCopy("run"))).code).toBe(0);
    pair.converge(1, desiredItem(seededData, { seed: "run" }));
    await pair.start(1);
    pair.converge(1, desiredItem(gtidPosition, { position: "1-1-2,2-2-3" }));
    pair.converge(1, pair.replicates(1));

    const [command = "false"] =
      /^grep .*FILE\.sql.*$/m.exec(readFileSync(docsPath("troubleshooting/databases.md"), "utf8")) ?? [];
    expect(pair.on(2, command)).toMatchObject({ code: 0, error: "" });
    waitForPosition(1, "2-2-5");
    for (const index of [1, 2]) {
      expect(pair.sql(index, "SELECT GROUP_CONCAT(id ORDER BY id) FROM site.orders")).toBe("2,4,5,6,7");
    }
  });

  test("logs before the first of them are not read", () => {
    const [older = ""] = pair.sql(1, "SHOW MASTER STATUS").split("\t");
    pair.sql(2, "START SLAVE");
    waitForPosition(2, "1-1-3");
    pair.sql(2, "STOP SLAVE");
    for (const id of [7, 9]) {
      pair.sql(1, "FLUSH LOCAL BINARY LOGS");
      order(1, id);
    }
    const path = join(pair.data(1), older);
    const log = readFileSync(path);
    writeFileSync(path, log.fill(1, log.length - 200));
    expect(saveOrphans()).toEqual({ orders: [7, 9], purged: "" });
  });

  test("those that are purged are named, and the others are saved", async () => {
    await purgeLogs();
    expect(saveOrphans()).toEqual({ orders: [], purged: "1-1-3" });
    order(1, 7);
    expect(saveOrphans()).toEqual({ orders: [7], purged: "1-1-3" });
  });
});
