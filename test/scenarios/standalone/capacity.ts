import { setTimeout } from "node:timers/promises";
import { openLabInUse } from "#test/harness/lab/in-use/lab-in-use.ts";
import { usualSites } from "#test/harness/lab/in-use/sites.ts";
import { countStatuses, sendLoadDuring } from "#test/harness/serving/load.ts";
import type { Capacity } from "#core/monitoring/capacity.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { nameResource } from "#features/hosting/capacity/resources.ts";
import { ownFiles } from "#features/hosting/sites/ops/site-folders.ts";
import { agent, countServed, askLabSite } from "../cluster/steps/visitors.ts";
import { playParts } from "../shared/parts.ts";
import type { Input, StandaloneScenario } from "../scenario.ts";

const every = { firewall: 300, disks: 120, sites: 7 };

const connect = "new mysqli(getenv('DB_HOST'), getenv('DB_USERNAME'), getenv('DB_PASSWORD'))";
/** What a point in the history of a site's workers covers. */
const pointMs = 2 * minuteMs;
const loads = {
  web: { scarcest: "web processors", php: "for ($round = 0; $round < 500000; $round++) md5($round);" },
  database: { scarcest: "db processors", php: `(${connect})->query("DO BENCHMARK(100000, MD5(RAND()))");` },
  workers: { scarcest: "web workers store", php: "sleep(1);" },
};

async function play({ positionals }: Input): Promise<void> {
  await using lab = await openLabInUse({ keepsCluster: true, settings: { watch: { interval: 4, every, off: [] } } });
  await lab.countVisits(0);

  /** Pages a second, while more visitors come than can be served. */
  async function measureLimit(path: string): Promise<number> {
    const seconds = 15;
    // Workers have to start first.
    const begun = performance.now() + 5000;
    const end = begun + seconds * 1000;
    const keepVisiting = async () => {
      const answers = [];
      while (performance.now() < end) answers.push(await askLabSite(lab, "store", path, { patienceMs: 30_000 }));
      return answers.filter(({ at, ms }) => at + ms > begun && at + ms <= end);
    };
    return countServed((await Promise.all(Array.from({ length: 26 }, keepVisiting))).flat()) / seconds;
  }

  async function tryLoad(name: string, { scarcest, php }: (typeof loads)["web"]) {
    const path = `/${name}.php`;
    const file = ownFiles(usualSites[0]) + path;
    await lab.harness.runOnWeb(`cat >${file}; chmod 644 ${file}`, `<?php ${php}`);
    const perSecond = (await measureLimit(path)) / 2;
    // The load before has to leave the smoothing. Then a whole point is measured, and written at the next check.
    const from = Math.ceil((Date.now() + 40_000) / pointMs) * pointMs;
    const answers = await sendLoadDuring(
      () => setTimeout(from + pointMs + 20_000 - Date.now()),
      perSecond,
      () => askLabSite(lab, "store", path),
    );
    const { data } = await lab.type(`/cluster capacity demo since ${new Date(from).toISOString().slice(0, 16)}Z`);
    const { factor, peaks, advice } = data as Capacity & { readonly advice: { readonly command: string } | null };
    const measured = (await measureLimit(path)) / perSecond;
    const named = peaks[0] && nameResource(peaks[0]);
    return {
      ok: named === scarcest && factor !== null && Math.abs(factor - measured) <= measured / 3,
      named,
      factor,
      measured: Number(measured.toFixed(2)),
      perSecond,
      statuses: countStatuses(answers),
      shares: Object.fromEntries(peaks.map((peak) => [nameResource(peak), Number(peak.share.toFixed(2))])),
      advice: advice?.command,
    };
  }

  const parts = Object.entries(loads).map(([name, load]) => [name, () => tryLoad(name, load)] as const);
  await playParts(Object.fromEntries(parts), positionals);
  agent.destroy();
}

/**
 * `npm run trial -- capacity [PART…]`: three loads run at half of their limit in the small lab. `/cluster capacity` must name what
 * runs out, with a factor within a third of the limit that is measured afterwards.
 */
export const capacity: StandaloneScenario = {
  name: "capacity",
  happens: "three workloads each run at half of their limit",
  holds: "`/cluster capacity` names what runs out, and when",
  minutes: 20,
  needs: "lab",
  run: "by name",
  play,
};
