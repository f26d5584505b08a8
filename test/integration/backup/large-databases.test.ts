// @module-tag full
import { describe, expect, onTestFinished, test } from "vitest";
import { hasDatabasePrograms, openDatabaseBackups, startReplicatingPair } from "./database-backups.ts";

/** Megabytes; `npm run trial -- restore 1000 3000` names others. */
const sizes = (process.env["NONET_RESTORE_MB"] ?? "20").split(" ").map(Number);
const perMb = 950;

describe.runIf(hasDatabasePrograms)("a table that was deleted", { timeout: 3_600_000 }, () => {
  test.each(sizes)("comes back with all its rows from databases of %d MB", async (megabytes) => {
    const pair = await startReplicatingPair();
    onTestFinished(() => pair.remove());
    const { run, restore, restored, records } = await openDatabaseBackups(pair);
    const seconds: Record<string, number> = {};
    const measure = async (what: string, work: () => Promise<unknown>): Promise<void> => {
      const begun = performance.now();
      await work();
      seconds[what] = Math.round((performance.now() - begun) / 100) / 10;
    };
    pair.addSite("site_shop");
    pair.sql(1, "CREATE TABLE site_shop.orders (id INT PRIMARY KEY); INSERT INTO site_shop.orders VALUES (1), (2)");
    // Nothing of this can be compressed. The active database need not have it, too.
    pair.sql(
      2,
      `SET sql_log_bin=0; USE site_shop; CREATE TABLE site_shop.pictures (id INT PRIMARY KEY, content VARBINARY(1024));
       INSERT INTO site_shop.pictures SELECT seq, RANDOM_BYTES(1024) FROM seq_1_to_${megabytes * perMb}`,
    );
    await measure("copy", () => run(2, "copy_databases.py"));
    expect(Number((await records())[0]?.["bytes"])).toBeGreaterThan(megabytes * 1e6);
    pair.sql(1, "INSERT INTO site_shop.orders VALUES (3)");
    const mistake = pair.nextSecond();
    pair.sql(1, "DROP TABLE site_shop.orders");
    await run(2, "store_logs.py");
    await measure("restore", () => restore(2, { moment: mistake, id: "run-1" }));
    const counts = "SELECT COUNT(*) FROM site_shop.orders; SELECT COUNT(*) FROM site_shop.pictures";
    expect(await restored(2, counts)).toBe(`3\n${megabytes * perMb}`);
    await restore(2, { moment: mistake, id: "run-1" }, false);
    if (process.env["NONET_RESTORE_MB"] !== undefined)
      console.log(JSON.stringify({ trial: "restore", megabytes, seconds, at: new Date().toISOString() }));
  });
});
