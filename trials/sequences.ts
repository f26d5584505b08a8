import { parseArgs } from "node:util";
import { report } from "../harness/lab/open-lab.ts";
import { openLabTestbed } from "../harness/sequences/lab-testbed.ts";
import { openSimulatedTestbed } from "../harness/sequences/simulated-testbed.ts";
import { drawSequence, formatStep, parseStep } from "../harness/sequences/steps.ts";

/**
 * `npm run trial -- sequences [--seeds 1-500,712] [--lab] [--minutes 60] [--release COMMIT] ['STEP; STEP' …]`: commands, edits and
 * faults in any order. Prints a line of JSON for each sequence, and on the error output all that happened in one that fails.
 */
const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seeds: { type: "string", default: "1-500" },
    lab: { type: "boolean", default: false },
    minutes: { type: "string" },
    release: { type: "string" },
  },
});
const minutes = Number(values.minutes ?? (values.lab ? 60 : Infinity));
if (!/^\d+(-\d+)?(,\d+(-\d+)?)*$/.test(values.seeds) || !(minutes > 0)) {
  console.error("--seeds takes numbers and ranges, such as 1-500,712, and --minutes a number above 0.");
  process.exit(2);
}

const seeds = values.seeds.split(",").flatMap((range) => {
  const [first = 1, last = first] = range.split("-").map(Number);
  return Array.from({ length: last - first + 1 }, (_, at) => first + at);
});
const given = positionals.map((line) => ({ seed: null, steps: line.split(/\s*;\s*/).map(parseStep) }));
const sequences = given.length > 0 ? given : seeds.map((seed) => ({ seed, steps: drawSequence(seed) }));
const isVerbose = values.lab || given.length > 0;

const testbed = values.lab ? await openLabTestbed() : await openSimulatedTestbed(values.release);
const deadline = performance.now() + minutes * 60_000;
for (const { seed, steps } of sequences) {
  if (performance.now() > deadline) break;
  const lines: string[] = [];
  const violations = await testbed.play(steps, isVerbose ? report : (line) => lines.push(line));
  const ok = violations.length === 0;
  if (!ok) {
    console.error(lines.join("\n"));
    process.exitCode = 1;
  }
  console.log(JSON.stringify({ trial: "sequences", seed, ok, violations, steps: steps.map(formatStep).join("; ") }));
}
await testbed.close();
