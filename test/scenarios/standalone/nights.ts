import { tryEndlessLoad, tryFullSite, trySlowNetwork } from "./nights/load.ts";
import { tryPowerCut, listIncidents } from "./nights/incidents.ts";
import { roles } from "#core/cluster/blueprint.ts";
import { readLab } from "#packages/lab/src/lab.ts";
import { hours } from "./nights/night.ts";
import { openLabInUse } from "#test/harness/lab/in-use/lab-in-use.ts";
import { createMovedClock } from "./nights/moved-clock.ts";
import { readSettings } from "#packages/lab/src/settings.ts";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { playParts } from "../shared/parts.ts";
import type { Input, StandaloneScenario } from "../scenario.ts";

async function play({ positionals }: Input): Promise<void> {
  const { stateDir } = readSettings(process.env);
  const clockFile = join(stateDir, "trial-clock");
  if ((await readLab(stateDir)) === null) await rm(clockFile, { force: true });
  const clock = createMovedClock(clockFile);
  await using lab = await openLabInUse({
    sites: ["shop", "blog"].map((name) => ({ name, domains: [`${name}.example.org`] })),
    // The cluster costs $61, and each web server $5.
    keys: { nodes: { web: { max: 4 } }, nights: { hours, may: ["rejoin", "scale"], monthlyUsd: 70 } },
    wrap: clock.wrap,
  });
  const record = await readLab(stateDir);
  if (record === null) throw new Error("the lab has gone");

  const cuts = Object.fromEntries(roles.map((role) => [role, () => tryPowerCut(lab, clock, role)]));
  const load = {
    "full-site": () => tryFullSite(lab, clock, record),
    "slow-network": () => trySlowNetwork(lab, clock),
    "endless-load": () => tryEndlessLoad(lab, clock, record),
  };
  await playParts({ ...load, ...cuts, ...listIncidents(lab, clock) }, positionals);
}

/**
 * `npm run trial -- nights [PART…]`: a site in the lab is full. Then, with the bot's clock moved on, a node of each role loses its power in
 * a night of its own, and what has gone wrong for others happens. A line of JSON for each part says what Nonet did and whom it called.
 */
export const nights: StandaloneScenario = {
  name: "nights",
  happens: "faults occur at night, with the bot's clock set forward",
  holds: "Nonet does what it is allowed to do, and pages people for the rest",
  minutes: 60,
  needs: "lab",
  run: "by name",
  play,
};
