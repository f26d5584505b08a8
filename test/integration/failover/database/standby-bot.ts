import { setTimeout } from "node:timers/promises";
import { expect, onTestFinished } from "vitest";
import { z } from "zod";
import { activatePair } from "#test/harness/database/compared-pair.ts";
import { FakeClock, freshDir, never } from "#test/harness/engine.ts";
import { aCluster } from "#test/harness/fixtures/cluster.ts";
import { openPair } from "#test/harness/database/mariadb-pair.ts";
import { placePairInCluster } from "./pair-in-cluster.ts";
import { pollUntil } from "#test/harness/poll-until.ts";
import { dumpSites, playSteps, siteAccount, type WayStep } from "#test/harness/ways-to-differ/way.ts";
import { createMigrationJob } from "#background/comparison/migration-job.ts";
import { features } from "#bot/features.ts";
import { compareDatabases, fullPace } from "#cluster/database/checks/tables/compare-databases.ts";
import { databaseState, isReplicating } from "#cluster/database/ops/facts/database.ts";
import type { Approval } from "#core/run/approval.ts";
import { listPeriodicChecks } from "#monitor/periodic-checks.ts";
import { alice, openWatched } from "#test/integration/monitor/monitored-bot.ts";

const Notices = z.object({ notices: z.array(z.object({ key: z.string(), next: z.array(z.string()) })) });

/** Real time, plus the time that waits have skipped. */
function createHastyClock(): FakeClock {
  let skipped = 0;
  return Object.assign(new FakeClock(), {
    now: () => Date.now() + skipped,
    monotonic: () => Date.now() + skipped,
    pass: (milliseconds: number) => void (skipped += milliseconds),
    async sleep(milliseconds: number, signal: AbortSignal) {
      // Only the pauses between two looks of a run are shortened; deadlines of the engine keep their length.
      const isPause = milliseconds <= 2000;
      await setTimeout(isPause ? 50 : milliseconds, undefined, { signal });
      if (isPause) skipped += milliseconds;
    },
  });
}

/** A bot that watches a simulated cluster whose two databases are real, with an empty database `site_shop`. */
export async function openStandbyBot() {
  const pair = await openPair(["--log-bin-trust-function-creators", "--innodb-lock-wait-timeout=2"]);
  onTestFinished(() => pair.remove());
  activatePair(pair);
  pair.sql(1, `CREATE DATABASE site_shop; ${siteAccount}`);
  const nodes = placePairInCluster(pair, aCluster());
  const watched = await openWatched({ stateDir: freshDir(), databaseUrl: null }, { nodes, clock: createHastyClock() });
  const { services, engine, cluster, api } = watched;
  const context = { services, signal: never, shutdownSignal: never, report: () => {} };
  const visitMigrations = createMigrationJob({ services, engine, signal: never });
  await visitMigrations(cluster);

  const run = (index: number, script: string, input?: string) => pair.on(index, script, input);
  const readState = (index: number) => pair.read(index, databaseState);
  const hasSettled = () => {
    const state = readState(2);
    return (
      state === null ||
      !isReplicating(state) ||
      pair
        .sql(1, "SELECT @@gtid_binlog_pos")
        .split(",")
        .every((gtid) => state.applied.split(",").includes(gtid) || state.written.split(",").includes(gtid))
    );
  };
  const play = (steps: readonly WayStep[]) =>
    playSteps(steps, {
      async runSql(by, sql) {
        const account = by === "site" ? "-ushop -psecret" : "";
        const client = `mariadb --default-character-set=utf8mb4 ${account} site_shop`;
        expect(run(by === "standby" ? 2 : 1, client, sql)).toMatchObject({ code: 0 });
      },
      async restartStandby() {
        await pair.kill(2);
        await pair.start(2);
        pair.sql(2, "START SLAVE");
      },
      settle: () => pollUntil("the standby has caught up or stopped", hasSettled),
    });
  /** Of a dump with many lines, only the first ones and a checksum. */
  const dump = (index: number) =>
    run(
      index,
      `${dumpSites("mariadb", "mariadb-dump")} >"$HOME/dump"; head -n 2000 "$HOME/dump"; sha1sum <"$HOME/dump"`,
    ).output;

  /** Gives a command as alice, and approves whatever it asks. */
  async function give(command: string) {
    const submitted = await api.submit(command, alice);
    if (submitted.kind !== "run") throw new Error(`${command} started no run`);
    const approvals: Approval[] = [];
    engine.subscribe(submitted.runId, (event) => {
      if (event.kind !== "approval.requested") return;
      approvals.push(event.approval);
      const { id: approvalId, hash, risk } = event.approval;
      const approve = (actor: string) =>
        engine.decide({ approvalId, hash, verdict: "approved", actor, via: "console", typed: "demo" });
      void approve("bob").then(() => (risk === "dataloss" ? approve("alice") : undefined));
    });
    await engine.finished(submitted.runId, never);
    const { result = null, failure = null } = (await engine.view(submitted.runId)) ?? {};
    return { result, failure, approvals };
  }

  return {
    ...watched,
    pair,
    context,
    play,
    give,
    /** The weekly comparison. */
    compare: () => compareDatabases(context, cluster, fullPace),
    /** What the bot does after a migration. Times of files count in whole seconds, and the last one may not be over. */
    async compareMigrated() {
      await setTimeout(2020 - (Date.now() % 1000));
      await visitMigrations(cluster);
    },
    /** The buttons of the open alerts about the databases, once all checks have run. */
    async listButtons(): Promise<string[]> {
      watched.clock.pass(60_000);
      await watched.look(listPeriodicChecks(features).length + 5);
      const isOpen = watched.rounds.at(-1)?.open.some(({ key }) => /^(?:database|comparison) /.test(key));
      const { notices } = Notices.parse((await watched.answer("/notices list demo")).data);
      return isOpen ? notices.flatMap(({ key, next }) => (key.startsWith("failed:") ? [] : next)) : [];
    },
    /** Both servers have the same dump, replicate from each other, and go on doing so with the next write. */
    async expectEqualCopies() {
      await play([{ by: "site", sql: "CREATE OR REPLACE TABLE afterwards (id INT PRIMARY KEY) SELECT 1 AS id" }]);
      const ofActive = dump(1);
      const ofStandby = dump(2);
      expect(ofStandby).toContain("afterwards");
      expect(ofStandby).toBe(ofActive);
      const threads = { source: { receives: "Yes", applies: "Yes" } };
      expect([readState(1), readState(2)]).toMatchObject([threads, threads]);
      expect([readState(2)?.wasFiltered, pair.sql(2, "SELECT @@slave_exec_mode")]).toEqual([undefined, "STRICT"]);
    },
  };
}

export type StandbyBot = Awaited<ReturnType<typeof openStandbyBot>>;

/** Presses the first button of the alert, which has to succeed and to end the alert. */
export async function pressFirstButton(bot: StandbyBot) {
  const [button] = await bot.listButtons();
  expect(button).toBe("/repair standby demo");
  const run = await bot.give(button ?? "");
  expect(run.result?.ok, JSON.stringify(run.failure ?? run.result)).toBe(true);
  await bot.expectEqualCopies();
  expect(await bot.listButtons()).toEqual([]);
  return run;
}
