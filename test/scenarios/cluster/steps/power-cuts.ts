import { readFile } from "node:fs/promises";
import { setTimeout } from "node:timers/promises";
import type { LabInUse } from "#test/harness/lab/in-use/lab-in-use.ts";
import { measureWait } from "#test/harness/poll-until.ts";
import { startWriters } from "#test/harness/lab/writers.ts";
import { paths } from "#packages/lab/src/lab.ts";
import type { Node } from "#core/cluster/cluster.ts";
import { formatSeconds } from "./under-load.ts";
import { underWriters, waitForTwoCopies } from "./under-writers.ts";
import { databaseClient } from "#test/harness/lab/cluster.ts";

/** Takes a node's host down. Returns what boots it, because Linode's watchdog does so only five times in a quarter of an hour. */
export async function cutHost({ harness }: LabInUse, { name, linodeId }: Node): Promise<() => Promise<void>> {
  const heal = await harness.inject(`${name}:host-down`);
  const headers = { authorization: `Bearer ${await readFile(paths.token(harness.stateDir), "utf8")}` };
  return async () => {
    await heal();
    // It is refused if somebody else was quicker.
    await fetch(`${harness.lab.apiUrl}/v4/linode/instances/${linodeId}/boot`, { method: "POST", headers });
  };
}

/** The fencing boots it again. */
export async function cutActive(lab: LabInUse) {
  const { harness } = lab;
  const active = await harness.active("db");
  const result = await underWriters(lab, 15, async () => {
    const heal = await harness.inject(`${active.name}:power`);
    await harness.takenOver("db", active);
    await heal();
    return { ok: true };
  });
  const log = await harness.run(active.name, "journalctl --boot --unit mariadb");
  return {
    ...result,
    ok: result.ok && (result.twoCopiesSeconds ?? Infinity) <= 60,
    wasLogCut: log.includes("truncated binlog"),
  };
}

/**
 * The database that returns has rolled the large update back, so it receives that and the later one, in different GTID domains.
 * Nobody else writes, because that would bring the large one to its disk.
 */
export async function updateAcrossTakeover(lab: LabInUse) {
  const { harness } = lab;
  await lab.countVisits(0);
  const first = await harness.active("db");
  const second = await harness.standby("db");
  const ask = ({ name }: Node, sql: string) => harness.sql(`USE site_store; ${sql}`, name);
  const waitFor = async (source: Node) => `DO MASTER_GTID_WAIT('${await ask(source, "SELECT @@gtid_binlog_pos")}', 60)`;
  await ask(first, "CREATE TABLE prices (id INT KEY) SELECT seq id, 100 cents FROM seq_1_to_50000; FLUSH ENGINE LOGS");
  await ask(second, await waitFor(first));

  const updateAndStop = `read -r pid </run/mysqld/mysqld.pid; ${databaseClient} site_store; kill -STOP "$pid"`;
  await harness.run(first.name, updateAndStop, "UPDATE prices SET cents = 110");
  const boot = await cutHost(lab, first);
  await harness.takenOver("db", first);
  await ask(second, "UPDATE prices SET cents = 999 WHERE id = 50000");
  await boot();
  const twoCopiesSeconds = await waitForTwoCopies(lab);

  const readLast = `${await waitFor(second)}; SELECT GROUP_CONCAT(cents ORDER BY id) FROM prices WHERE id >= 49999`;
  const prices = [await ask(first, readLast), await ask(second, readLast)];
  await ask(second, "DROP TABLE prices");
  return { ok: twoCopiesSeconds !== null && prices.every((cents) => cents === "110,999"), prices, twoCopiesSeconds };
}

/** The active database boots after so many seconds without power. It may lose that again as soon as its peer sees it. */
export const returnDuringFencing = (lab: LabInUse, seconds: number, goesAgain: boolean) =>
  underWriters(
    lab,
    30,
    async (writers) => {
      const { harness } = lab;
      const active = await harness.active("db");
      const standby = await harness.standby("db");
      const heal = await cutHost(lab, active);
      await setTimeout(seconds * 1000);
      await heal();
      if (goesAgain) {
        const isMember = () =>
          harness.run(active.name, `corosync-quorumtool -l | grep -q ${standby.name}`).then(
            () => true,
            () => false,
          );
        if ((await measureWait(60, isMember)) === null) return { ok: false };
        await cutHost(lab, active);
      }
      const ok = await writers.waitForWrites(100);
      if (goesAgain) await heal();
      return { ok };
    },
    0,
  );

/** Its network returns just when the fencing has begun, and Linode does not answer, so that it is shut out while it joins. */
export const returnLink = (lab: LabInUse) =>
  underWriters(lab, 30, async (writers) => {
    const { harness } = lab;
    const standby = await harness.standby("db");
    const healApi = await harness.inject("api:down");
    const healLink = await harness.inject("active-db:cut-all");
    await harness.run(standby.name, "timeout 60 sh -c 'until pgrep -x fence_linode; do sleep 0.1; done'");
    await healLink();
    const ok = await writers.waitForWrites(100);
    await healApi();
    return { ok };
  });

/** The active database writes alone, loses its power, and returns after its outdated peer. */
export const cutOnlyCopy = (lab: LabInUse) =>
  underWriters(lab, Infinity, async (writers) => {
    const healStandby = await cutHost(lab, await lab.harness.standby("db"));
    const hasGoneAlone = await writers.waitForWrites(60);
    const healActive = await cutHost(lab, await lab.harness.active("db"));
    await healStandby();
    const hasOutdatedServed = await writers.waitForWrites(15);
    await healActive();
    return { ok: hasGoneAlone && !hasOutdatedServed && (await writers.waitForWrites(180)) };
  });

export const cutBoth = (lab: LabInUse) =>
  underWriters(lab, Infinity, async (writers) => {
    const { harness } = lab;
    const boots = [];
    for (const node of [await harness.standby("db"), await harness.active("db")]) boots.push(await cutHost(lab, node));
    for (const boot of boots) await boot();
    return { ok: await writers.waitForWrites(180) };
  });

/** A database loses its power five times under 16 writers, while Linode's API works or has this fault. The median pause counts. */
export const timePowerCuts =
  (goalSeconds: number, part: "active" | "standby", apiFault?: "slow" | "down") => async (lab: LabInUse) => {
    const { harness } = lab;
    const rounds = [];
    while (rounds.length < 5) {
      const writers = await startWriters(harness, { busySessions: 16, filesPerSecond: 0 });
      await writers.waitForWrites(30);
      await writers.writeLarge();
      const healApi = apiFault === undefined ? undefined : await harness.inject(`api:${apiFault}`);
      const heal = await harness.inject(`${part}-db:power`);
      await writers.waitForWrites(30);
      // The node returns sooner if it has less to catch up with.
      const written = await writers.finish();
      await healApi?.();
      await heal();
      const twoCopiesSeconds = await waitForTwoCopies(lab);
      rounds.push({
        ...written,
        twoCopiesSeconds,
        ok: written.lost + written.duplicated === 0 && twoCopiesSeconds !== null,
      });
    }
    const pausesMs = rounds.map(({ longestGapMs }) => longestGapMs);
    const medianMs = pausesMs.toSorted((a, b) => a - b)[2] ?? Infinity;
    return {
      ok: rounds.every(({ ok }) => ok) && medianMs <= 1000 * goalSeconds,
      figure: `writes paused for ${formatSeconds(medianMs)}`,
      pausesMs,
      twoCopiesSeconds: rounds.map((round) => round.twoCopiesSeconds),
      failedRounds: rounds.filter(({ ok }) => !ok),
    };
  };
