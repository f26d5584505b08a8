import { databaseClient, type Harness } from "#test/harness/lab/cluster.ts";
import { report } from "#test/harness/lab/open-lab.ts";
import { dumpSites, playSteps, siteAccount, ways, type Way } from "#test/harness/ways-to-differ/way.ts";
import { submit } from "#chat/console/client.ts";
import { replacedRowsFolder } from "#cluster/database/ops/replaced-rows.ts";
import { machineOwner } from "#config/state-dir.ts";
import type { Card } from "#core/cards/card.ts";
import { typeKilled } from "#test/scenarios/shared/kills.ts";
import { happens, underLoad, type Checks, type Operator } from "./under-load.ts";
import { waitForTwoCopies } from "./under-writers.ts";
import { plainText } from "#core/util/text.ts";

const repair = "/repair standby demo";
/** Some ways leave a foreign key from one of these databases to the other. */
const dropDatabases =
  "SET foreign_key_checks = 0; DROP DATABASE IF EXISTS site_shop_extra; DROP DATABASE IF EXISTS site_shop";

/** Whether the standby has applied all that the active database had a moment ago, or has stopped. */
async function hasSettled({ sql }: Harness, standby: string): Promise<boolean> {
  const position = await sql("SELECT @@gtid_binlog_pos");
  const answer = `SELECT MASTER_GTID_WAIT('${position}', 1) = 0 OR NOT EXISTS (SELECT 1 FROM information_schema.global_status
    WHERE variable_name = 'Slave_running' AND variable_value = 'ON')`;
  return (await sql(answer, standby).catch(() => "0")) === "1";
}

async function playWay({ lab, harness, run }: Operator, way: Way): Promise<boolean> {
  const [{ name: active }, { name: standby }] = [await harness.active("db"), await harness.standby("db")];
  const servers = {
    runSql(by: string, sql: string) {
      const client = by === "site" ? "/usr/bin/mariadb -ushop -psecret" : databaseClient;
      return run(by === "standby" ? standby : active, `${client} --default-character-set=utf8mb4 site_shop`, sql);
    },
    async restartStandby() {
      await run(standby, "pkill -KILL -x mariadbd");
      await happens(180, () =>
        harness.sql("START SLAVE", standby).then(
          () => true,
          () => false,
        ),
      );
    },
    settle: () => happens(60, () => hasSettled(harness, standby)),
  };
  await harness.sql(`${dropDatabases}; CREATE DATABASE site_shop`);
  await playSteps(way.steps, servers);
  if (way.refusal !== undefined) await servers.runSql("site", way.refusal.sql);
  const { ok } = await lab.type(repair);
  await servers.settle();
  const dump = (node: string) => run(node, dumpSites(databaseClient, "mariadb-dump"));
  return ok && (await dump(active)) === (await dump(standby));
}

/** Plays ways of the tests with the version of MariaDB that nodes have, and with Pacemaker and the sync guards. */
const repairWays = (chosen: readonly Way[]) =>
  underLoad(
    async (operator) => {
      const checks: Checks = {};
      await operator.harness.sql(siteAccount);
      for (const way of chosen) {
        checks[way.name] = await playWay(operator, way).catch((error: unknown) => {
          report(String(error));
          return false;
        });
        report(`${way.name}: ${checks[way.name] ? "equal" : "FAILED"}`);
      }
      await operator.harness.sql(`${dropDatabases}; DROP USER shop@localhost`);
      // What the repairs have saved stays until people delete it, and later rows need the room.
      await operator.run((await operator.harness.standby("db")).name, `rm -rf ${replacedRowsFolder}`);
      return checks;
    },
    { seconds: 10 },
  );

export const repairEachWay = repairWays(ways);

/** One of these ways stops the standby; with the other, it replicates and differs only in definitions. */
export const repairTriggers = repairWays(ways.filter(({ name }) => name.includes("trigger")));

const table = "site_store.stock";

/** The two kinds of repair, each with the SQL for the standby that makes it necessary. */
const causes = {
  "a new copy": `SET sql_log_bin = 0; INSERT INTO ${table} SELECT MAX(i) + 1 FROM ${table}`,
  "a restart of replication": "STOP SLAVE; CHANGE MASTER TO MASTER_DELAY = 3600; START SLAVE",
};

/** Breaks the standby, and returns its name. */
async function breakStandby({ lab, harness }: Operator, sql: string): Promise<string> {
  await waitForTwoCopies(lab);
  const { name } = await harness.standby("db");
  await harness.sql(`CREATE OR REPLACE TABLE ${table} (i INT PRIMARY KEY) SELECT seq AS i FROM site.seq_1_to_10000`);
  await happens(60, () => hasSettled(harness, name));
  await harness.sql(sql, name);
  return name;
}

const isRepaired = async ({ harness }: Operator, standby: string): Promise<boolean> =>
  (await harness.sql(`SELECT COUNT(*) FROM ${table}`, standby)) === "10000" &&
  (await harness.status()) === "consistent";

export const killEachStep = underLoad(async (operator) => {
  const checks: Checks = {};
  for (const [kind, sql] of Object.entries(causes)) {
    const standby = await breakStandby(operator, sql);
    await operator.lab.restart(async () => {
      const { result, steps } = await typeKilled(operator.harness.socket, repair);
      report(`${kind}, killed in ${steps.length} steps: ${plainText(result.verdict)}`);
      checks[`${kind} succeeds`] = result.ok;
    });
    checks[`${kind} ends with equal copies`] = await isRepaired(operator, standby);
  }
  return checks;
});

/** Gives the repair, and calls back whenever its card shows steps that have begun. */
async function followRepair({ socket }: Harness, onSteps: (titles: string[]) => void): Promise<void> {
  const card = ({ checklist }: Card) => onSteps(checklist.flatMap(({ title, startedAt }) => (startedAt ? title : [])));
  const ask = ({ question }: Card) => Promise.resolve(question?.approveWith ?? null);
  await submit(socket, repair, machineOwner, { card, ask }).catch(() => undefined);
}

/** Cuts the standby's power as soon as a step has begun, and then only repeats the command. Returns whether that ends well. */
async function cutPowerInStep(operator: Operator, sql: string, step: number): Promise<boolean> {
  const { lab, harness } = operator;
  const standby = await breakStandby(operator, sql);
  let cut: Promise<unknown> | undefined;
  const cutPower = async () => (await harness.inject(`${standby}:power`))();
  await followRepair(harness, (titles) => {
    if (titles.length > step) cut ??= cutPower();
  });
  await cut;
  // While the machine boots, the command says to try again.
  const hasFinished = await happens(300, async () => (await lab.type(repair)).ok);
  return cut !== undefined && hasFinished && (await isRepaired(operator, standby));
}

export const cutPowerInEachStep = underLoad(
  async (operator) => {
    const checks: Checks = {};
    for (const [kind, sql] of Object.entries(causes)) {
      let steps: string[] = [];
      await breakStandby(operator, sql);
      await followRepair(operator.harness, (titles) => (steps = titles));
      for (const [step, title] of steps.entries()) {
        const name = `${kind}, step ${step + 1}: ${title}`;
        checks[name] = await cutPowerInStep(operator, sql, step);
        report(`${name}: ${checks[name] ? "repaired" : "FAILED"}`);
      }
    }
    return checks;
  },
  // Commits wait until the pair has noticed the loss, which can take longer than a visitor waits.
  { seconds: 15, mayFail: true },
);
