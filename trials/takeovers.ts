import { measurePlannedMove } from "../harness/lab/planned-move.ts";
import { setTimeout } from "node:timers/promises";
import type { Harness } from "../harness/lab/cluster.ts";
import { prefer } from "../harness/lab/prefer.ts";
import { visit } from "../harness/lab/visitors.ts";
import { livenessPath } from "../src/cluster/desired/nginx.ts";
import { selectCells, type Cell } from "./takeovers/cells.ts";
import { playRound, type Stage } from "../harness/lab/faults/round.ts";
import { runOnStage } from "../harness/lab/stage.ts";
import { report } from "../harness/lab/open-lab.ts";

/**
 * `npm run trial -- takeovers [NAME …]`: how long a single fault is felt, with a quick, a slow and no API. A line of JSON
 * each says whether the gap is within its limit. Names are like `active-db-power-slow`; fewer words select more.
 */
const cells = selectCells(process.argv.slice(2));

const listCells = ({ lab }: Harness): Cell[] => cells.filter(({ role }) => role !== "nfs" || !lab.isSmall);

/** Seconds that a fault lasts at least. The loss of a standby may be felt only once its peer has noticed it. */
const leastSeconds = { active: 3, standby: 16 };

const print = (line: object): void => console.log(JSON.stringify({ trial: "takeovers", ...line, at: new Date() }));
const needsMove = ({ side, role }: Cell): boolean => side === "active" && role === "nfs";

/** How long a planned move of the storage stops files. */
let moveSeconds = 0;

async function measureMove(harness: Harness): Promise<void> {
  if (!listCells(harness).some(needsMove)) return;
  moveSeconds = await measurePlannedMove(harness);
  print({ cell: "planned-nfs", gap_s: moveSeconds });
}

async function measureCell(stage: Stage, { name, role, side, faults }: Cell, limit: number): Promise<void> {
  const { harness, writers, signal } = stage;
  report(name);
  const endVisits = role === "lb" ? visit([`http://${harness.address}${livenessPath}`], 4) : undefined;
  let pageGap = 0;
  const hold = async () => {
    await setTimeout(leastSeconds[side] * 1000, undefined, { signal });
    await writers.waitForWrites(limit + 30, signal);
    if (endVisits !== undefined) pageGap = (await endVisits()).longestGapMs / 1000;
  };
  const settleSeconds = role === "nfs" ? 120 : 25;
  const round = await playRound(stage, { faults, hold, settleSeconds }).finally(() => void endVisits?.());
  const { rows, files } = round.gaps_until_healed_s;
  const gap = { db: rows, nfs: files, lb: pageGap }[role];
  const ok = round.ok && round.skipped.length === 0 && gap <= limit;
  print({ cell: name, gap_s: gap, limit_s: limit, ...round, ok });
  if (!ok) process.exitCode = 1;
  if (!round.ok) throw new Error(`${name} lost writes, or left the cluster unhealthy`);
}

async function measureCells(stage: Stage): Promise<void> {
  const { stateDir, names } = stage.harness;
  for (const cell of listCells(stage.harness)) {
    const endPreference = await prefer(stateDir, [...names("web"), ...names(cell.role), "admin1"]);
    const limit = cell.limitSeconds + (needsMove(cell) ? moveSeconds : 0);
    try {
      await measureCell(stage, cell, limit);
    } finally {
      await endPreference();
    }
  }
}

await runOnStage(measureCells, { prepare: measureMove });
