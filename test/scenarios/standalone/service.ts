import { join } from "node:path";
import type { StandaloneScenario } from "../scenario.ts";
import { runProgram } from "../shared/run-program.ts";

/** `npm run trial -- service [SUITE]`; `service.sh` says what it needs. */
export const service: StandaloneScenario = {
  name: "service",
  happens: "the service is installed under a real systemd, loses its database, and is killed",
  holds: "the service recovers each time",
  minutes: 5,
  needs: "nothing",
  run: "by name",
  async play({ positionals }) {
    runProgram("sh", [join(import.meta.dirname, "service.sh"), ...positionals]);
  },
};
