import { cpSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { activatePair, comparePair, waitForStandby } from "#test/harness/database/compared-pair.ts";
import { openPair, type Pair } from "#test/harness/database/mariadb-pair.ts";
import { fullPace, gentlePace, type ComparisonPace } from "#cluster/database/checks/tables/compare-databases.ts";
import type { Input, StandaloneScenario } from "../scenario.ts";
const rowsPerMb = 200;
/** Neither size fits into the pool, and neither is read from the kernel's cache. */
const serverOptions = ["--innodb-buffer-pool-size=128M", "--innodb-log-file-size=96M"];

/** Fills one server without a binary log, and gives the other a copy of its folder. */
async function fill(pair: Pair, megabytes: number, tables: number): Promise<void> {
  for (const index of [1, 2]) await pair.kill(index);
  await pair.start(1, [...serverOptions, "--innodb-doublewrite=0", "--debug-no-sync", "--innodb-flush-method=nosync"]);
  const statements = Array.from(
    { length: tables },
    (_, at) => `CREATE TABLE t${at} (id INT PRIMARY KEY, n INT, body TEXT)
    SELECT seq AS id, 0 AS n, REPEAT(SHA1(seq), 125) AS body FROM seq_1_to_${Math.ceil((megabytes * rowsPerMb) / tables)};`,
  );
  pair.sql(
    1,
    `SET sql_log_bin = 0; CREATE DATABASE site_shop; USE site_shop; ${statements.join("\n")} FLUSH ENGINE LOGS`,
  );
  await pair.kill(1);
  rmSync(pair.data(2), { recursive: true });
  cpSync(pair.data(1), pair.data(2), { recursive: true });
  pair.on(2, "sync -f /var/lib/mysql");
  for (const index of [1, 2]) await pair.start(index, serverOptions);
  activatePair(pair);
}

function readServerSeconds(pair: Pair, index: number): number {
  const id = readFileSync(pair.sql(index, "SELECT @@pid_file"), "utf8").trim();
  const fields = readFileSync(`/proc/${id}/stat`, "utf8").split(" ");
  return (Number(fields[13]) + Number(fields[14])) / 100;
}

async function withData<T>(megabytes: string, tables: number, work: (pair: Pair) => Promise<T>): Promise<T> {
  const pair = await openPair();
  try {
    await fill(pair, Number(megabytes), tables);
    return await work(pair);
  } finally {
    await pair.remove();
  }
}

const options = {
  small: { type: "string", default: "500" },
  large: { type: "string", default: "5000" },
  tables: { type: "string", default: "2000" },
  writers: { type: "string", default: "16" },
  pause: { type: "string", default: "20" },
  folder: { type: "string", default: "/var/tmp" },
} as const;

async function play({ values }: Input<typeof options>): Promise<void> {
  process.env["TMPDIR"] = values.folder;

  const missed: string[] = [];
  function check(isMet: boolean, goal: string): void {
    console.log(`${isMet ? "met" : "MISSED"}: ${goal}`);
    if (!isMet) missed.push(goal);
  }

  async function measure(pair: Pair, tables: number, pace: ComparisonPace = fullPace) {
    const log = join(pair.root, "usage");
    rmSync(log, { force: true });
    const readSeconds = () => readServerSeconds(pair, 1) + readServerSeconds(pair, 2);
    const usedBefore = readSeconds();
    const began = performance.now();
    let botBytes = 0;
    const report = () => void (botBytes = Math.max(botBytes, process.memoryUsage.rss()));
    const found = await comparePair(pair, { pace, report, wrapper: ["time", "-a", "-o", log, "-f", "%U %S %M"] });
    if (found.identical !== tables) check(false, `all tables are identical: ${JSON.stringify(found)}`);
    const usage = readFileSync(log, "utf8")
      .trim()
      .split("\n")
      .map((line) => line.split(" ").map(Number));
    const cpuSeconds = usage.reduce((sum, [user = 0, system = 0]) => sum + user + system, readSeconds() - usedBefore);
    return {
      seconds: Math.round(performance.now() - began) / 1000,
      cpuSeconds: Number(cpuSeconds.toFixed(2)),
      nodeMb: Math.round(Math.max(...usage.map(([, , kib = 0]) => kib)) / 1024),
      botMb: Math.round(botBytes / 2 ** 20),
    };
  }

  /** Writers update random rows all over the table, so every piece is read twice. They need a pause where the standby cannot keep up. */
  async function measureWriters(pair: Pair): Promise<void> {
    const update = `SET @id = CEIL(RAND() * ${Number(values.small) * rowsPerMb}); UPDATE site_shop.t0 SET n = n + 1 WHERE id = @id`;
    // Whole rows would fill the disk with binary logs.
    const loop = `SET binlog_row_image = MINIMAL; SELECT 1;\nDELIMITER //\nLOOP ${update}; DO SLEEP(${Number(values.pause) / 1000}); END LOOP//`;
    pair.sql(2, "SET GLOBAL binlog_row_image = MINIMAL; STOP SLAVE; START SLAVE");
    waitForStandby(pair);
    for (let writer = 0; writer < Number(values.writers); writer++) await pair.client(1, loop);
    const countCommits = () => Number(pair.sql(1, "SELECT SUBSTRING_INDEX(@@gtid_binlog_pos, '-', -1)"));
    const measureRate = async (work: () => Promise<unknown>) => {
      const commits = countCommits();
      const began = performance.now();
      await work();
      return Math.round(((countCommits() - commits) * 1000) / (performance.now() - began));
    };
    const before = await measureRate(() => setTimeout(15_000));
    const during = await measureRate(async () =>
      console.log("weekly, under writers:", await measure(pair, 1, gentlePace)),
    );
    const after = await measureRate(() => setTimeout(15_000));
    check(
      during >= (0.8 * (before + after)) / 2,
      `writers keep four fifths: ${before} commits/s before, ${during} during, ${after} after`,
    );
  }

  async function measureSize(megabytes: string, tables: number) {
    const figures = await withData(megabytes, tables, (pair) => measure(pair, tables));
    console.log(`${megabytes} MB in ${tables} table(s):`, figures);
    return figures;
  }

  const small = await measureSize(values.small, 1);
  for (const [megabytes, tables] of [
    [values.large, 1],
    [values.small, Number(values.tables)],
  ] as const) {
    if (Number(megabytes) * tables === 0) continue;
    const { seconds, cpuSeconds, nodeMb, botMb } = await measureSize(megabytes, tables);
    const times = seconds / small.seconds;
    const cpuTimes = cpuSeconds / small.cpuSeconds;
    check(times <= 12, `at most twelve times the time: ${times.toFixed(1)}, in CPU seconds ${cpuTimes.toFixed(1)}`);
    check(nodeMb <= 1.1 * small.nodeMb && botMb <= 1.1 * small.botMb, "no more memory, within a tenth");
  }
  if (Number(values.writers) > 0) await withData(values.small, 1, measureWriters);
  if (missed.length > 0) throw new Error(`Missed: ${missed.join("; ")}.`);
}

/**
 * `npm run trial -- large-comparison [--small MB] [--large MB] [--tables N] [--writers N] [--pause MS] [--folder PATH]`: time and memory
 * of the comparison on two real servers, and what the weekly comparison costs writers. A size or number
 * of 0 leaves its part out. It needs MariaDB and GNU time, but no lab.
 */
export const largeComparison: StandaloneScenario<typeof options> = {
  name: "large-comparison",
  happens: "two real servers with 5 GB, or 2,000 tables, are compared",
  holds: "the time grows with the data, memory use does not, and writes continue",
  minutes: 20,
  needs: "nothing",
  run: "by name",
  options,
  play,
};
