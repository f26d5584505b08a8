import type { StandaloneScenario } from "../scenario.ts";
import { runProgram } from "../shared/run-program.ts";

const options = { testNamePattern: { type: "string", short: "t", default: "" } } as const;

/**
 * `npm run trial -- simulated-nights [-t PATTERN]`: the tests of the nights with their full counts, on simulated clusters and a moved
 * clock. Each incident five times, 20 power cuts, and 30 nights with 100 faults; NIGHTS_SEED=2 draws other faults.
 */
export const simulatedNights: StandaloneScenario<typeof options> = {
  name: "unattended",
  groups: ["simulated-nights"],
  happens: "a month of nights with 100 faults, on simulated nodes",
  holds: "Nonet starts only the runs that it is allowed to",
  minutes: 12,
  needs: "nothing",
  run: "on request",
  options,
  async play({ values }) {
    const args = ["run", "test/integration/nights", `--testNamePattern=${values.testNamePattern}`];
    runProgram("vitest", args, { NIGHTS_IN_FULL: "1" });
  },
};

export const permits: typeof simulatedNights = {
  ...simulatedNights,
  name: "permits",
  groups: [],
  happens: "`/nights allow`, and faults at night on simulated nodes",
  minutes: 1,
  run: "release",
  args: ["--testNamePattern", "^permits"],
};
