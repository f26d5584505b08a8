import { startWriters } from "#test/harness/lab/writers.ts";
import { sampler } from "#test/harness/lab/sampler.ts";
import { onNode } from "#test/harness/lab/on-nodes.ts";
import type { Node } from "#core/cluster/cluster.ts";
import type { Role } from "#core/cluster/blueprint.ts";
import type { MovedClock } from "./moved-clock.ts";
import { type TrialLab, report } from "#test/harness/lab/open-lab.ts";
import { measureWait } from "#test/harness/poll-until.ts";
import { type Night, beginNight, cutForGood, judgeNight } from "./night.ts";
import { setTimeout } from "node:timers/promises";

/** Has the web servers write to the database. Returns what ends that, and tells whether a write was lost or both databases took some. */
async function beginWrites({ stateDir, harness }: TrialLab) {
  const writers = await startWriters(harness, { node: "web1", rowsPerSecond: 10, filesPerSecond: 0 });
  const endSamples = await sampler(stateDir, harness.names("db"));
  return async () => {
    const [{ acknowledged, lost }, { twoWriters }] = [await writers.finish(), await endSamples()];
    return { isWhole: acknowledged > 0 && lost === 0 && twoWriters === 0, acknowledged, lost, twoWriters };
  };
}

/** The active node of a role, or one of its kind, loses its power. Nonet has it back, and has woken nobody. */
export async function tryPowerCut(lab: TrialLab, clock: MovedClock, role: Role) {
  const night = await beginNight(lab, clock);
  const node = role === "web" || role === "admin" ? lab.harness.node(`${role}1`) : await lab.harness.active(role);
  const endWrites = role === "db" ? await beginWrites(lab) : undefined;
  const cutAt = clock.now();
  await cutForGood(lab, node);
  // Until the peer has been seen serving, the real time counts.
  await setTimeout(20_000);
  await night.hurry(25);
  const minutes = Math.round((((await night.listRuns())[0]?.at ?? 0) - cutAt) / 6000) / 10;
  const result = await judgeNight(night, "proven");
  await (result.ok ? lab.harness.heal(node) : lab.harness.rejoin(node));
  const writes = await endWrites?.();
  return {
    ...result,
    writes,
    ok: result.ok && minutes >= 15 && minutes <= 16 && result.calls.length === 0 && writes?.isWhole !== false,
    begun_after_min: minutes,
  };
}

/** The active database loses its power, and MariaDB on the other node is broken. That rings within two minutes of real time. */
async function tryNoTakeover(lab: TrialLab, night: Night) {
  const { harness, stateDir } = lab;
  const active = await harness.active("db");
  const standby = await harness.standby("db");
  await onNode(stateDir, standby.name, ["sh", "-c", "systemctl mask --runtime mariadb && pkill -KILL mariadbd"]);
  const [ringsAfter] = await Promise.all([
    measureWait(180, async () => (await night.listCalls()).length > 0),
    cutForGood(lab, active, false),
  ]);
  await night.hurry(18);
  const result = await judgeNight(night);
  await onNode(stateDir, standby.name, ["systemctl", "unmask", "--runtime", "mariadb"]);
  await harness.heal(active);
  for (const { name } of [active, standby]) await lab.type(`/node rejoin demo ${name}`);
  return { ...result, ok: result.ok && ringsAfter !== null && ringsAfter <= 120, rings_after_s: ringsAfter };
}

/** The active database takes 100 writes that never reach the other one, and loses its power. Both have them after Nonet's run. */
async function tryOwnWrites(lab: TrialLab, night: Night) {
  const { harness, stateDir } = lab;
  const active = await harness.active("db");
  const standby = await harness.standby("db");
  const runSql = (sql: string) => onNode(stateDir, active.name, ["mariadb", "-N"], sql);
  await runSql("CREATE DATABASE IF NOT EXISTS trial; CREATE OR REPLACE TABLE trial.own (id INT PRIMARY KEY)");
  const drop = `iptables -I OUTPUT -p tcp --sport 3306 -d ${standby.privateIp} -j DROP`;
  await onNode(stateDir, active.name, drop.split(" "));
  await runSql(Array.from({ length: 100 }, (_, id) => `INSERT INTO trial.own VALUES (${id});`).join("\n"));
  await cutForGood(lab, active);
  await night.hurry(45);
  const result = await judgeNight(night, "failed");
  if (result.runs.length === 0) {
    // The parts that follow need it, also when Nonet has not booted it.
    await harness.rejoin(active);
    return result;
  }
  const [, path = "/dev/null"] = /saved in (\S+),/.exec(result.runs.join()) ?? [];
  const countSaved = ({ name }: Node) =>
    onNode(stateDir, name, ["sh", "-c", 'zcat -f "$0" | grep -c "^### INSERT INTO .trial" || true', path]);
  const kept = [
    await runSql("SELECT COUNT(*) FROM trial.own"),
    await countSaved(active),
    await countSaved(standby),
  ].map(Number);
  await harness.rejoin(active);
  return { ...result, ok: result.ok && kept.every((count) => count === 100), kept };
}

/** What has gone wrong elsewhere. Each makes its fault in a new night, and takes it back. */
export function listIncidents(lab: TrialLab, clock: MovedClock) {
  const { harness, stateDir } = lab;
  const web = harness.node("web1");
  const inNight = (incident: (night: Night) => Promise<{ readonly ok: boolean }>) => async () =>
    incident(await beginNight(lab, clock));
  /** Nonet starts nothing in so many minutes, calls nobody, and its notes say this; then these nodes are brought back. */
  const leavesAlone = async (night: Night, minutes: number, why = "", ...nodes: readonly Node[]) => {
    await night.hurry(minutes);
    const result = await judgeNight(night);
    clock.faults.listsNothing = false;
    for (const node of nodes) await harness.rejoin(node);
    return { ...result, ok: result.ok && result.calls.length === 0 && result.notes.join().includes(why) };
  };
  return {
    "slow-database": inNight(async (night) => {
      const database = await harness.active("db");
      await harness.inject(`${database.name}:slow:500ms:5%`);
      const result = await leavesAlone(night, 30);
      await harness.heal(database);
      return result;
    }),
    "bot-cut-off": inNight(async (night) => {
      for (let time = 0; time < 20; time += 1) {
        const reconnect = await harness.inject("bot:offline");
        await clock.pass(55_000);
        await reconnect();
        await clock.pass(55_000);
      }
      return judgeNight(night);
    }),
    "no-takeover": inNight((night) => tryNoTakeover(lab, night)),
    "own-writes": inNight((night) => tryOwnWrites(lab, night)),
    "switched-off": inNight(async (night) => {
      await clock.getCloud().shutdown(web.linodeId, { signal: AbortSignal.timeout(300_000), report });
      await night.hurry(8);
      await lab.restart();
      return leavesAlone(night, 20, "shut it down at Linode", web);
    }),
    "empty-list": inNight(async (night) => {
      clock.faults.listsNothing = true;
      await cutForGood(lab, web);
      return leavesAlone(night, 20, "gone at Linode", web);
    }),
    "two-at-once": inNight(async (night) => {
      const database = await harness.standby("db");
      await Promise.all([web, database].map((node) => cutForGood(lab, node)));
      return leavesAlone(night, 20, "cannot be confirmed as running, either", web, database);
    }),
    "dies-again": inNight(async (night) => {
      await cutForGood(lab, web);
      await night.hurry(45);
      // Beyond the hour between two runs.
      await clock.pass(3_600_000);
      await cutForGood(lab, web);
      await night.hurry(20);
      const result = await judgeNight(night, "proven");
      await harness.rejoin(web);
      const isExplained = result.notes.join().includes("already booted this node in the last 24 hours");
      return { ...result, ok: result.ok && isExplained && result.calls.length === 0 };
    }),
    "never-well": inNight(async (night) => {
      await onNode(stateDir, web.name, ["sh", "-c", "systemctl mask nginx && sync"]);
      await cutForGood(lab, web);
      await night.hurry(45);
      const [result, { said }] = [await judgeNight(night, "failed"), await lab.type("/nights status demo")];
      // The parts that follow need it, also when Nonet has not booted it.
      if (result.runs.length === 0) await lab.type(`/node rejoin demo ${web.name}`);
      await onNode(stateDir, web.name, ["sh", "-c", "systemctl unmask nginx && systemctl start nginx"]);
      await harness.heal(web);
      return {
        ...result,
        ok:
          result.ok &&
          said.includes("has failed") &&
          result.calls.some((title) => title.includes("the unattended run")),
      };
    }),
    // Last, because pairs need long to find together again.
    "all-isolated": inNight(async (night) => {
      const nodes = [...harness.regionalNodes, harness.node("admin1")];
      for (const node of nodes) await harness.inject(`${node.name}:isolate`);
      await night.hurry(18);
      const result = await judgeNight(night);
      for (const node of nodes) await harness.heal(node);
      return { ...result, ok: result.ok && result.calls.length > 0 };
    }),
  };
}
