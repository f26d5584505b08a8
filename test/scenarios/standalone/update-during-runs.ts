import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { removeAtExit } from "#packages/demo/src/remove-at-exit.ts";
import { inMemory } from "#test/harness/test-run/memory-folder.ts";
import { inLanes } from "#test/harness/update/crash-points.ts";
import { continueRun, interruptAfterSteps, watchSteps } from "#test/harness/update/interrupted-runs.ts";
import { checkOut, hasCommit, loadVersion, release as usualRelease } from "#test/harness/update/old-version.ts";
import { cluster, playbookOf, scenarios } from "#test/harness/update/scenarios.ts";
import { createSite, type OpenSite, type SavedSite } from "#test/harness/update/site.ts";
import type { Input, StandaloneScenario } from "../scenario.ts";
/** Runs that are continued at once: each waits for a part of its time. */
const lanes = 4;

const options = { from: { type: "string", default: usualRelease }, steps: { type: "string" } } as const;

async function play({ values, positionals }: Input<typeof options>): Promise<void> {
  const release = values.from;
  const steps = values.steps?.split(",");

  if (!hasCommit(release)) throw new RangeError(`The history of this clone does not have ${release}.`);
  const folder = mkdtempSync(join(inMemory, "nonet-update-"));
  removeAtExit(folder);
  // Bots and the provider keep their sockets there.
  process.env["TMPDIR"] = folder;
  checkOut(release, join(folder, "old"));
  const old = await loadVersion(join(folder, "old"));
  const today = await loadVersion();
  const watch = await watchSteps(old);

  const isTried = (name: string) =>
    positionals.length === 0 || positionals.some((part) => (part in scenarios ? part === name : name.includes(part)));
  const isNeeded = (name: string): boolean =>
    isTried(name) || Object.entries(scenarios).some(([next, { from }]) => from === name && isNeeded(next));

  const registry = await old.openRegistry(null);
  /** What each run has left. */
  const left = new Map<string | null, SavedSite>([[null, createSite(folder)]]);
  const failedRuns: string[] = [];
  for (const [name, { from, fault, unasked, again: command }] of Object.entries(scenarios).filter(([one]) =>
    isNeeded(one),
  )) {
    const base = left.get(from);
    if (base === undefined || playbookOf(name, registry) === undefined) {
      console.log(`${name}: not tried, because ${release} does not have it or what it begins with`);
      continue;
    }
    const wanted = (step: string) => isTried(name) && (steps?.includes(step) ?? true);
    const attempt = { cluster, start: unasked?.start ?? ((open: OpenSite) => open.type(name)) };
    const { runs, ending, left: site } = await interruptAfterSteps(old, watch, attempt, { from: base, fault, wanted });
    if (!ending.result.ok) {
      console.log(`${name}: ${release} failed: ${ending.result.verdict}`);
      failedRuns.push(name);
      continue;
    }
    left.set(name, site);
    if (!isTried(name)) continue;
    const counts = { done: 0, again: 0, failed: 0 };
    const repetition = command === undefined ? attempt : { cluster, start: (open: OpenSite) => open.type(command) };
    await inLanes(runs, lanes, async (run) => {
      const { outcome, problem } = await continueRun(today, run, repetition);
      counts[problem === null ? outcome : "failed"] += 1;
      if (problem !== null) console.log(`  after “${run.step}”: ${problem}`);
    });
    const { done, again, failed } = counts;
    console.log(`${name}: ${runs.length} steps; ${done} runs ended well, ${again} when given again, ${failed} failed`);
    if (failed > 0) failedRuns.push(name);
  }
  if (failedRuns.length > 0) throw new Error(`Failed: ${failedRuns.join("; ")}.`);
}

/**
 * `npm run trial -- update-during-runs [--from COMMIT] [--steps STEP,…] [RUN…]`: lets a released version do each run that changes something, saves everything
 * after each step as `kill -9` would leave it, and continues from there with the version of today. Prints a line for each run,
 * and fails when a run ended neither well nor by asking for its command again. A part of a run's name is enough.
 */
export const updateDuringRuns: StandaloneScenario<typeof options> = {
  name: "update-during-runs",
  happens: "the last release is killed after each step of its runs, and the current code resumes them",
  holds: "each run succeeds, or asks for its command to be run again",
  minutes: 40,
  needs: "nothing",
  run: "by name",
  options,
  play,
};
