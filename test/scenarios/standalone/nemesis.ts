import { type Harness } from "#test/harness/lab/cluster.ts";
import { readSettings } from "#packages/lab/src/settings.ts";
import { readLab } from "#packages/lab/src/lab.ts";
import { countCards, forgetEarlierAlerts } from "./nemesis/count-cards.ts";
import type { LabInUse } from "#test/harness/lab/in-use/lab-in-use.ts";
import { measurePlannedMove } from "#test/harness/lab/planned-move.ts";
import { findNeedlessOutages } from "#test/harness/lab/faults/availability.ts";
import { randomInt } from "node:crypto";
import { z } from "zod";
import { formatOutage } from "#core/cluster/outage.ts";
import { drawRound } from "./nemesis/draw.ts";
import { drawDatabaseRound, type RoundPlan } from "./nemesis/databases.ts";
import { fillCommand } from "./nemesis/fill-command.ts";
import { cases } from "./nemesis/cases.ts";
import { formatFault, parseFault, type Fault } from "#test/harness/lab/faults/fault.ts";
import { playRound, type Stage } from "#test/harness/lab/faults/round.ts";
import { runOnStage, shareProcessor } from "#test/harness/lab/stage.ts";
import { report } from "#test/harness/lab/open-lab.ts";
import type { Input, StandaloneScenario } from "../scenario.ts";
const Whole = z.coerce.number().int().min(0);
const Numbers = z.object({
  rounds: Whole,
  seed: Whole.default(() => randomInt(1_000_000)),
  from: Whole.min(1).default(1),
  hold: Whole,
  calm: Whole.optional(),
});

interface Planned extends RoundPlan {
  readonly round: number | string;
  readonly seed?: number;
}

function planCase(name: string): Planned {
  const faults = cases[name];
  if (faults === undefined) throw new Error(`There is no case “${name}”. Known: ${Object.keys(cases).join(", ")}.`);
  return { round: `case ${name}`, faults: faults.map(parseFault) };
}

const describeRound = ({ round, faults, commands = [] }: Planned): string =>
  `round ${round}: ${[...faults.map(formatFault), ...commands].join(",")}`;

async function giveCommand({ harness, signal }: Stage, text: string): Promise<boolean> {
  const command = await fillCommand(harness, text);
  const { ok, verdict, outage } = await harness.answer(command, signal);
  report(`${command}: ${ok ? "done" : "failed"}: ${verdict}`);
  if (outage !== undefined) report(formatOutage(outage));
  return ok;
}

/** Gives the commands, and holds the faults only until writes go on. The pair then has time to heal by itself. */
async function playShortRound(stage: Stage, { faults, commands = [], limitSeconds = Infinity }: RoundPlan) {
  const failed: string[] = [];
  const giveAndWait = async () => {
    for (const command of commands) if (!(await giveCommand(stage, command))) failed.push(command);
    await stage.writers.waitForWrites(60, stage.signal);
  };
  const result = await playRound(stage, { faults, hold: giveAndWait, settleSeconds: 90 });
  const ok = result.ok && failed.length === 0 && result.gaps_s.rows <= limitSeconds;
  return { ...result, given: commands, failed, limit_s: limitSeconds, ok };
}

/** A single fault may make one card and one all-clear, and a round without one may make none. */
async function addCards(played: { readonly ok: boolean }, faults: readonly Fault[], demoDir: string, since: number) {
  const counted = await countCards(demoDir, since);
  const isNoisy = faults.length <= 1 && counted.cards.length > faults.length;
  return { ...played, ...counted, ok: played.ok && counted.calm && !isNoisy };
}

const options = {
  rounds: { type: "string", default: "30" },
  seed: { type: "string" },
  from: { type: "string" },
  hold: { type: "string", default: "25" },
  single: { type: "boolean", default: false },
  databases: { type: "boolean", default: false },
  os: { type: "string" },
  list: { type: "boolean", default: false },
  "keep-going": { type: "boolean", default: false },
  calm: { type: "string" },
  during: { type: "string", multiple: true, default: [] as string[] },
  case: { type: "string", multiple: true, default: [] as string[] },
  faults: { type: "string", multiple: true, default: [] as string[] },
} as const;

async function play({ values }: Input<typeof options>): Promise<void> {
  const { rounds, seed, from, hold, calm } = Numbers.parse(values);

  const isSmall = (await readLab(readSettings(process.env).stateDir))?.isSmall === true;

  function planRounds(): Planned[] {
    const named = [
      ...(calm === undefined ? [] : [{ round: "calm", faults: [] }]),
      ...values.during.map((command) => ({ round: "by hand", faults: [], commands: [command] })),
      ...values.case.map(planCase),
      ...values.faults.map((text) => ({ round: "by hand", faults: text.split(",").map(parseFault) })),
    ];
    report(`seed ${seed}`);
    if (named.length > 0) return named;
    const numbers = Array.from({ length: rounds - from + 1 }, (_, index) => from + index);
    return numbers.map((round) => Object.assign({ round, seed }, drawPlan(round)));
  }

  function drawPlan(round: number): RoundPlan {
    if (values.databases) return drawDatabaseRound(seed, round);
    return { faults: drawRound(seed, round).slice(0, values.single ? 1 : undefined) };
  }

  /** How long a planned move of the storage stops files; the small lab has none. */
  let moveSeconds = 0;

  /** What has to come before the writers. */
  async function prepare(harness: Harness): Promise<void> {
    if (isSmall || values.databases || values.during.length > 0) return;
    moveSeconds = await measurePlannedMove(harness);
    report(`a planned move of the storage takes ${moveSeconds} s`);
  }

  /** Begins and ends one fault at a time, and expects service after each step wherever that is possible. */
  async function playFaults(stage: Stage, faults: readonly Fault[]) {
    const outages: string[] = [];
    const afterStep = async (lasting: readonly Fault[]) => {
      const found = await findNeedlessOutages(stage, lasting, moveSeconds);
      found.forEach((outage) => report(outage));
      outages.push(...found);
    };
    const isOpenEnded = faults.some(({ until }) => until === undefined);
    const seconds = faults.length === 0 ? (calm ?? 0) : isOpenEnded ? hold : 0;
    const result = await playRound(stage, { faults, hold: seconds, afterStep });
    return { ...result, outages, ok: result.ok && outages.length === 0 };
  }

  async function playPlanned(stage: Stage, planned: RoundPlan, { demoDir, restart }: LabInUse) {
    const { faults, commands, limitSeconds } = planned;
    // A machine that has restarted has lost its share of the processor, and Nagios checks again.
    if (!isSmall) await shareProcessor(stage.harness);
    if (commands !== undefined || limitSeconds !== undefined) return playShortRound(stage, planned);
    if (!isSmall) return playFaults(stage, faults);
    await restart(() => forgetEarlierAlerts(demoDir));
    const begun = Date.now();
    return addCards(await playFaults(stage, faults), faults, demoDir, begun);
  }

  async function playRounds(stage: Stage, plan: readonly Planned[], lab: LabInUse): Promise<void> {
    const failed: Planned[] = [];
    for (const planned of plan) {
      const { round, faults } = planned;
      const isSkipped = stage.harness.lab.isSmall && faults.some(({ target }) => target.includes("nfs"));
      report(`${describeRound(planned)}${isSkipped ? " is skipped: the small lab has no real storage" : ""}`);
      if (isSkipped) continue;
      const result = await playPlanned(stage, planned, lab).catch((error: unknown) => ({
        ok: false,
        error: String(error),
      }));
      console.log(JSON.stringify({ trial: "nemesis", seed: planned.seed, round, ...result, at: new Date() }));
      if (result.ok) continue;
      failed.push(planned);
      if (planned.seed !== undefined) report(`Failed. To go on from there, add: --seed ${seed} --from ${round}`);
      if (!values["keep-going"] || "error" in result) break;
    }
    if (failed.length > 0) throw new Error(`Failed: ${failed.map(describeRound).join("; ")}.`);
  }

  const plan = planRounds();
  if (values.list) {
    console.log(plan.map(describeRound).join("\n"));
  } else {
    // A card may offer the very command that is to run under writers.
    await runOnStage((stage, lab) => playRounds(stage, plan, lab), {
      monitors: isSmall,
      keys: { os: values.os },
      workload: {
        seed,
        ...(values.databases && { rowsPerSecond: 20 }),
      },
      recovers: values.during.length === 0,
      prepare,
    });
  }
}

/**
 * `npm run trial -- nemesis [--rounds 30] [--seed N] [--from ROUND] [--hold SECONDS] [--list] [--keep-going]`: breaks one
 * cluster again and again under writers, and has a player mend it who sees only Slack's stand-in, and presses its buttons. A line of
 * JSON for each round says whether an acknowledged write is missing, or a pair did not serve although it could. In the small lab it
 * also lists the cards of monitoring; `--single` plays only the first fault of each round.
 * These replace the drawn rounds, and may be repeated:
 * `--during "/cluster build demo"`, `--case 1`, `--faults standby-db:pause,active-db:power@15-40`.
 * `--calm SECONDS` is a round without a fault, which must make no card.
 * `--databases` draws short rounds for that pair alone, with planned failovers and re-clones, and limits each pause of the writes.
 * `--os debian12` is the system of a cluster that has to be built first.
 */
export const nemesis: StandaloneScenario<typeof options> = {
  name: "nemesis",
  happens: "random faults hit a cluster while clients write",
  holds: "no write is lost, and whatever is able to serve does so",
  minutes: 80,
  needs: "lab",
  run: "by name",
  options,
  play,
};

export const overlappingFaults: typeof nemesis = {
  ...nemesis,
  name: "overlapping-faults",
  happens: "the active database's disk fills, and the fencing service hangs meanwhile",
  holds: "the first buttons in Slack lead to a healthy cluster; no write is lost",
  minutes: 6,
  run: "on request",
  args: ["--faults", "active-db:fill-disk@0-40,admin1:pause-fencing@15-55"],
};

export const randomFaults: typeof nemesis = {
  ...nemesis,
  name: "random-faults",
  happens: "ten rounds of faults in the databases, admin1 and the API, drawn from a fixed seed",
  holds: "whatever is able to serve does so",
  minutes: 28,
  run: "on request",
  // With a new seed each time, a failed scenario could pass by drawing easier faults.
  args: ["--rounds", "10", "--seed", "510533"],
};
