import { join } from "node:path";
import type { Reporter, TestCase, TestModule, Vitest } from "vitest/node";
import { fullFiles, fullTag, quickFiles } from "./test-files.ts";

const listTests = (modules: readonly TestModule[]): TestCase[] =>
  modules.flatMap((module) => [...module.children.allTests()]);

const isFull = (test: TestCase): boolean => test.tags.includes(fullTag);

/** Ends the report with one plain line, such as `2247 passed, 0 failed, 3 skipped`, and says what `npm test` left out. */
export class TotalsReporter implements Reporter {
  readonly #mode: string;
  #vitest: Vitest | undefined;

  /** @param mode `quick` or `rest` if only that part of the tests runs */
  constructor(mode: string) {
    this.#mode = mode;
  }

  onInit(vitest: Vitest): void {
    this.#vitest = vitest;
  }

  async onTestRunEnd(modules: readonly TestModule[], unhandledErrors: readonly unknown[]): Promise<void> {
    const tests = listTests(modules);
    const selected = tests.filter((test) => this.#mode !== (isFull(test) ? "quick" : "rest"));
    const passed = selected.filter((test) => test.result().state === "passed").length;
    const failed = selected.filter((test) => test.result().state === "failed").length;
    // What fails outside of a test counts too: a file that cannot be loaded, a hook, an uncaught error.
    const suites = modules.flatMap((module) => [module, ...module.children.allSuites()]);
    const errors = unhandledErrors.length + suites.flatMap((suite) => suite.errors()).length;
    const lost = reportLostTests(tests);
    console.log(`${passed} passed, ${failed + errors + lost} failed, ${selected.length - passed - failed} skipped`);

    if (this.#mode !== "quick" || this.#vitest === undefined) return;
    const further = tests.length - selected.length + (await countUnloadedTests(this.#vitest));
    console.log(`npm run test:full runs at least ${further} further tests, with real servers and virtual machines.`);
    console.log("It needs Debian, root and half an hour, and installs Debian packages.");
  }
}

/** Counts in the source, so a table of cases counts as one test. */
async function countUnloadedTests(vitest: Vitest): Promise<number> {
  const project = vitest.getRootProject();
  const files = fullFiles.map((file) => project.createSpecification(join(vitest.config.root, file)));
  return listTests(await vitest.parseSpecifications(files)).length;
}

/** Fails the run for tests that neither part of CI would run. Returns their number. */
function reportLostTests(tests: readonly TestCase[]): number {
  const lost = tests.filter((test) => isFull(test) && quickFiles.includes(test.module.relativeModuleId));
  for (const { module, name } of lost) {
    console.error(`${module.relativeModuleId}: “${name}” is tagged in a way that scripts/test-files.ts does not find.`);
    process.exitCode = 1;
  }
  return lost.length;
}
