import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { recover } from "../../harness/lab/faults/recover.ts";
import type { LabInUse } from "../../harness/lab/in-use/lab-in-use.ts";
import { judgedRows, underJudge } from "../agency/judged-rows.ts";
import type { Outcome, Row, Scenario } from "./row.ts";
import { keepPriorities } from "../../harness/lab/stage.ts";

async function runTrial(words: readonly string[]): Promise<Outcome> {
  const command = [process.execPath, join(import.meta.dirname, "../../../scripts/run-trial.ts"), ...words];
  const [code] = await once(spawn("setpriv", ["--pdeathsig", "TERM", ...command], { stdio: "inherit" }), "exit");
  return { ok: code === 0 };
}

/** Each scenario has to leave a cluster that is healthy, or that the commands on its cards make so. */
async function playScenario(play: Scenario, lab: LabInUse) {
  await using _ = await keepPriorities(lab.harness);
  await lab.countVisits();
  const outcome = await play(lab).catch((error: unknown) => ({ ok: false, error: String(error) }));
  if (!outcome.ok) await lab.healAll();
  const afterwards = await recover(lab.harness);
  return { ...outcome, afterwards, ok: outcome.ok && afterwards.status === "consistent" };
}

/** Plays a row, and prints all that it found as a line of JSON. */
export async function playRow({ name, play }: Row, openLab: () => Promise<LabInUse>): Promise<Outcome> {
  const judged = judgedRows[name];
  const watch = (scenario: Scenario) => (judged === undefined ? scenario : underJudge(scenario, judged));
  const outcome = await (typeof play === "function" ? playScenario(watch(play), await openLab()) : runTrial(play));
  console.log(JSON.stringify({ row: name, ...outcome, at: new Date() }));
  return outcome;
}
