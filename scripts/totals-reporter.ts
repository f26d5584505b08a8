import type { Reporter, TestCase, TestModule } from "vitest/node";
import { findTier, listTiers, listTiersOfFile } from "./test-files.ts";

const shownFiles = 10;

/** Ends the report with the slowest files and one plain line, such as `2247 passed, 0 failed, 3 skipped`. */
export class TotalsReporter implements Reporter {
  readonly #mode: string;

  constructor(mode: string) {
    this.#mode = mode;
  }

  onTestRunEnd(modules: readonly TestModule[], unhandledErrors: readonly unknown[]): void {
    if (modules.length > shownFiles) printSlowestFiles(modules);
    const tests = modules.flatMap((module) => [...module.children.allTests()]);
    const selected = tests.filter(({ tags }) => listTiers(this.#mode).includes(findTier(tags)));
    const passed = selected.filter((test) => test.result().state === "passed").length;
    const failed = selected.filter((test) => test.result().state === "failed").length;
    // What fails outside of a test counts too: a file that cannot be loaded, a hook, an uncaught error.
    const suites = modules.flatMap((module) => [module, ...module.children.allSuites()]);
    const errors = unhandledErrors.length + suites.flatMap((suite) => suite.errors()).length;
    const lost = modules.flatMap(reportLostTests).length;
    console.log(`${passed} passed, ${failed + errors + lost} failed, ${selected.length - passed - failed} skipped`);
    if (this.#mode === "quick")
      console.log("npm run test:full runs further tests, with real servers and machines. It needs Debian and root.");
  }
}

/** Files run side by side, so their times add up to more than that of the run. */
function printSlowestFiles(modules: readonly TestModule[]): void {
  const timed = modules.map((module) => {
    const { prepareDuration, collectDuration, duration } = module.diagnostic();
    return { file: module.relativeModuleId, seconds: (prepareDuration + collectDuration + duration) / 1000 };
  });
  console.log("Slowest files:");
  for (const { file, seconds } of timed.toSorted((a, b) => b.seconds - a.seconds).slice(0, shownFiles))
    console.log(`${seconds.toFixed(0).padStart(6)} s  ${file}`);
}

/** Fails the run for tests whose file would not be loaded in the run that has them. */
function reportLostTests(module: TestModule): TestCase[] {
  const known = listTiersOfFile(module.relativeModuleId);
  const lost = [...module.children.allTests()].filter(({ tags }) => !known.includes(findTier(tags)));
  for (const { name } of lost) {
    console.error(`${module.relativeModuleId}: “${name}” is tagged in a way that scripts/test-files.ts does not find.`);
    process.exitCode = 1;
  }
  return lost;
}
