import { onNode } from "../../bench/on-nodes.ts";
import { findMachine } from "../../packages/lab/src/list.ts";
import { faultSlow, faultBot } from "../../packages/lab/src/faults.ts";
import type { Node } from "../../src/core/cluster.ts";
import type { Lab } from "../../packages/lab/src/lab.ts";
import type { Role } from "../../src/core/blueprint.ts";
import type { MovedClock } from "./moved-clock.ts";
import { type TrialLab, report } from "../trial-lab.ts";
import type { OwnRun } from "../../src/core/night-records.ts";
import { beginNight, cutForGood } from "./night.ts";
import { setTimeout } from "node:timers/promises";

type Night = Awaited<ReturnType<typeof beginNight>>;

/** Whether Nonet's runs of a night have ended like this, and what else there is to say of it. */
async function judge(night: Night, ...outcomes: readonly OwnRun["outcome"][]) {
  const runs = await night.listRuns();
  return { ok: runs.map(({ outcome }) => outcome).join() === outcomes.join(), ...(await night.summarize()) };
}

/** The active node of a role, or one of its kind, loses its power. Nonet has it back, and has woken nobody. */
export async function tryPowerCut(lab: TrialLab, clock: MovedClock, role: Role) {
  const night = await beginNight(lab, clock);
  const node = role === "web" || role === "admin" ? lab.harness.node(`${role}1`) : await lab.harness.active(role);
  const cutAt = clock.now();
  await cutForGood(lab, node);
  // Until the peer has been seen serving, the real time counts.
  await setTimeout(20_000);
  await night.hurry(25);
  const minutes = Math.round((((await night.listRuns())[0]?.at ?? 0) - cutAt) / 6000) / 10;
  const result = await judge(night, "proven");
  await (result.ok ? lab.harness.heal(node) : lab.harness.rejoin(node));
  return {
    ...result,
    ok: result.ok && minutes >= 15 && minutes <= 16 && result.calls.length === 0,
    begun_after_min: minutes,
  };
}

/** What has gone wrong elsewhere. Each makes its fault in a new night, and takes it back. */
export function listIncidents(lab: TrialLab, clock: MovedClock, record: Lab) {
  const { harness, stateDir } = lab;
  const web = harness.node("web1");
  const inNight = (incident: (night: Night) => Promise<{ readonly ok: boolean }>) => async () =>
    incident(await beginNight(lab, clock));
  /** Nonet starts nothing in so many minutes; then these nodes are brought back. */
  const leavesAlone = async (night: Night, minutes: number, ...nodes: readonly Node[]) => {
    await night.hurry(minutes);
    const result = await judge(night);
    clock.faults.listsNothing = false;
    for (const node of nodes) await harness.rejoin(node);
    return result;
  };
  return {
    "slow-database": inNight(async (night) => {
      const database = await harness.active("db");
      await faultSlow(stateDir, record, await findMachine(stateDir, database.name), { ms: 500, loss: 5 });
      const result = await leavesAlone(night, 30);
      await harness.heal(database);
      return result;
    }),
    "bot-cut-off": inNight(async (night) => {
      for (let time = 0; time < 40; time += 1) await faultBot(record, time % 2 === 0).then(() => clock.pass(55_000));
      return judge(night);
    }),
    "switched-off": inNight(async (night) => {
      await clock.getCloud().shutdown(web.linodeId, { signal: AbortSignal.timeout(300_000), report });
      await night.hurry(8);
      await lab.restart();
      return leavesAlone(night, 20, web);
    }),
    "empty-list": inNight(async (night) => {
      clock.faults.listsNothing = true;
      await cutForGood(lab, web);
      return leavesAlone(night, 20, web);
    }),
    "two-at-once": inNight(async (night) => {
      const database = await harness.standby("db");
      await Promise.all([web, database].map((node) => cutForGood(lab, node)));
      return leavesAlone(night, 20, web, database);
    }),
    "dies-again": inNight(async (night) => {
      for (const minutes of [25, 80]) await cutForGood(lab, web).then(() => night.hurry(minutes));
      const result = await judge(night, "proven");
      await harness.rejoin(web);
      return result;
    }),
    "never-well": inNight(async (night) => {
      await onNode(stateDir, web.name, ["sh", "-c", "systemctl mask nginx && sync"]);
      await cutForGood(lab, web);
      await night.hurry(25);
      const [result, { said }] = [await judge(night, "failed"), await lab.type("/nights status demo")];
      await onNode(stateDir, web.name, ["sh", "-c", "systemctl unmask nginx && systemctl start nginx"]);
      await harness.heal(web);
      return {
        ...result,
        ok: result.ok && said.includes("has failed") && result.calls.some((title) => title.includes("own run")),
      };
    }),
  };
}
