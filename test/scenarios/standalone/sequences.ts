import { report } from "#test/harness/lab/open-lab.ts";
import { chatNames } from "#test/harness/operator/chat.ts";
import { drawBlows, parseBlow } from "#test/harness/operator/draw.ts";
import { playSeeds } from "#test/harness/operator/play-seeds.ts";
import { openLabTestbed } from "#test/harness/sequences/lab-testbed.ts";
import { openSimulatedTestbed } from "#test/harness/sequences/simulated-testbed.ts";
import { drawSequence, formatStep, parseStep } from "#test/harness/sequences/steps.ts";
import type { Input, StandaloneScenario } from "../scenario.ts";

const options = {
  seeds: { type: "string", default: "1-500" },
  lab: { type: "boolean", default: false },
  minutes: { type: "string" },
  release: { type: "string" },
  chat: { type: "string" },
  transcript: { type: "boolean", default: false },
  pictures: { type: "string" },
} as const;

async function play({ values, positionals }: Input<typeof options>): Promise<void> {
  const minutes = Number(values.minutes ?? (values.lab ? 60 : Infinity));
  if (!/^\d+(-\d+)?(,\d+(-\d+)?)*$/.test(values.seeds) || !(minutes > 0)) {
    throw new RangeError("--seeds takes numbers and ranges, such as 1-500,712, and --minutes a number above 0.");
  }

  const chat = chatNames.find((name) => name === values.chat);
  if (chat === undefined ? (values.chat ?? values.pictures) !== undefined : values.lab) {
    throw new RangeError(
      "--chat takes slack or discord, and --pictures needs it. In the lab, its player is in the trial nemesis.",
    );
  }

  const seeds = values.seeds.split(",").flatMap((range) => {
    const [first = 1, last = first] = range.split("-").map(Number);
    return Array.from({ length: last - first + 1 }, (_, at) => first + at);
  });

  if (chat !== undefined) {
    const byHand = positionals.map((line) => ({ seed: null, blows: line.split(/\s*;\s*/).map(parseBlow) }));
    const { release, pictures, transcript } = values;
    const settings = { chat, minutes, release, pictures, isVerbose: transcript || byHand.length > 0 };
    const ok = await playSeeds(
      byHand.length > 0
        ? byHand
        : await Array.fromAsync(seeds, async (seed) => ({ seed, blows: await drawBlows(seed) })),
      settings,
    );
    if (!ok) throw new Error("A sequence has failed.");
    return;
  }

  const given = positionals.map((line) => ({ seed: null, steps: line.split(/\s*;\s*/).map(parseStep) }));
  const sequences =
    given.length > 0
      ? given
      : await Array.fromAsync(seeds, async (seed) => ({ seed, steps: await drawSequence(seed) }));
  const isVerbose = values.lab || values.transcript || given.length > 0;

  const testbed = values.lab ? await openLabTestbed() : await openSimulatedTestbed(values.release);
  const deadline = performance.now() + minutes * 60_000;
  let failures = 0;
  for (const { seed, steps } of sequences) {
    if (performance.now() > deadline) break;
    const lines: string[] = [];
    const violations = await testbed.play(steps, isVerbose ? report : (line) => lines.push(line));
    const ok = violations.length === 0;
    if (!ok) {
      console.error(lines.join("\n"));
      failures += 1;
    }
    console.log(JSON.stringify({ trial: "sequences", seed, ok, violations, steps: steps.map(formatStep).join("; ") }));
  }
  await testbed.close();
  if (failures > 0) throw new Error(`${failures} of the sequences failed.`);
}

/**
 * `npm run trial -- sequences [--seeds 1-500,712] [--lab] [--minutes 60] [--release COMMIT] ['STEP; STEP' …]`: commands, edits and
 * faults in any order. Prints a line of JSON for each sequence, and on the error output all that happened in one that fails.
 * With `--chat slack|discord`, faults overlap, and a player who has only the channel repairs them. `--transcript` then prints the
 * channel of each seed, and `--pictures FOLDER` saves it as it is before the first repair.
 */
export const sequences: StandaloneScenario<typeof options> = {
  name: "sequences",
  happens: "commands, edits and faults occur in random order",
  holds: "visitors are served, and the buttons lead to a healthy cluster",
  minutes: 20,
  needs: "nothing",
  run: "by name",
  options,
  play,
};
