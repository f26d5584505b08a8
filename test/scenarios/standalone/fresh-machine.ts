import { join } from "node:path";
import type { StandaloneScenario } from "../scenario.ts";
import { runProgram } from "../shared/run-program.ts";

const options = { root: { type: "boolean", default: false } } as const;

/** `npm run trial -- fresh-machine [--root] ['COMMAND']`; `fresh-machine.sh` says what it needs. */
export const freshMachine: StandaloneScenario<typeof options> = {
  name: "fresh-machine",
  happens: "the last commit is cloned on a Debian 12 that has only git, Node.js and npm",
  holds: "`npm test`, or another specified command, passes",
  minutes: 10,
  needs: "nothing",
  run: "by name",
  options,
  async play({ values, positionals }) {
    runProgram("sh", [
      join(import.meta.dirname, "fresh-machine.sh"),
      ...(values.root ? ["--root"] : []),
      ...positionals,
    ]);
  },
};
