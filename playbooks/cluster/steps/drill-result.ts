import type { Drill, DrillMove } from "#cluster/health/drills/drill-results.ts";
import { drillTable, nameMove } from "#cluster/health/drills/drill-table.ts";
import { joinOutages } from "#cluster/outage/checks/outage.ts";
import { pairRoles, type Cluster } from "#core/cluster/cluster.ts";
import { formatGap } from "#core/cluster/outage.ts";
import type { HelpfulResult } from "#core/run/playbook.ts";
import { summarizeFailure, type Failure } from "#core/util/errors.ts";
import { formatDateTime, joinWithAnd } from "#core/util/format.ts";
import { joinLines } from "#playbooks/steps/join-text.ts";
import type { MeasuredMove } from "./drill-move.ts";
import type { DrillState } from "./drill-state.ts";

interface DrillOutcome {
  readonly cluster: Cluster;
  readonly hard: boolean;
  /** Only the last one can have a reason to stop. */
  readonly measured: readonly MeasuredMove[];
  /** The last drill of the same kind. */
  readonly last: Drill | null;
  readonly state: DrillState;
}

/** The headings on the card are short, to fit a phone. */
const columnLegend =
  "Gap: longest time without an answer. Failed: test requests that failed. Lost: acknowledged test writes that were lost.";

/** The result of a drill. Later drills, `/cluster status` and `/cluster report` read its `data`. */
export function createDrillResult({ cluster, hard, measured, last, state }: DrillOutcome): HelpfulResult {
  const { name } = cluster.blueprint;
  const moves = measured.map(({ figures }) => figures);
  const figures = {
    table: drillTable(moves, last?.moves ?? []),
    outage: joinOutages(measured.map(({ figures: { from }, outage }) => ({ maintained: from, outage }))),
    data: { hard, moves, last: last && { ...last, moves: [...last.moves] } },
  };
  const notes = [columnLegend, describeLastDrill(last, hard), describeDoubts(measured)];
  const stop = measured.at(-1);
  const stopReason = stop?.stopReason ?? null;
  if (stopReason === null && state.isRestored) {
    return { ...figures, ok: true, verdict: describeSuccess(name, moves, hard), text: joinLines(...notes) };
  }
  const commands = stopReason?.first === undefined ? state.commands : [stopReason.first, ...state.commands];
  const [first = { command: `/inspect all ${name}`, label: "Investigate" }, ...later] = commands;
  return {
    ...figures,
    ok: false,
    verdict:
      stop === undefined || stopReason === null
        ? `Each pair of ${name} failed over and back, but the cluster is not as it was before.`
        : describeStopReason(stop.figures, stopReason),
    text: joinLines(...state.sentences, describeSkipped(moves), stopReason?.hint, stopReason?.output, ...notes),
    next: [first],
    ...(later.length > 0 && { manualStep: later.map(({ command }) => command).join(", then ") }),
  };
}

function describeSuccess(name: string, moves: readonly DrillMove[], hard: boolean): string {
  const gaps = moves.flatMap(({ gapMs }) => gapMs ?? []);
  const gap = gaps.length === 0 ? "no gap was measured" : `the longest gap was ${formatGap(Math.max(...gaps))}`;
  const done = hard ? "survived a power cut and moved back" : "failed over and back";
  return `Each pair of ${name} ${done}. No write was lost, and ${gap}.`;
}

function describeStopReason({ from, to, hard }: DrillMove, stopReason: Failure): string {
  const where = hard ? `the power cut of ${from}` : `the failover from ${from} to ${to}`;
  return `The drill stopped at ${where}. ${summarizeFailure(stopReason)}`;
}

function describeSkipped(moves: readonly DrillMove[]): string | null {
  const skipped = pairRoles.filter((role) => moves.every((move) => move.role !== role));
  return skipped.length === 0 ? null : `Not drilled: ${joinWithAnd(skipped)}.`;
}

function describeLastDrill(last: Drill | null, hard: boolean): string {
  const kind = hard ? "hard drill" : "drill";
  if (last === null) return `No earlier ${kind} to compare with.`;
  return `In brackets: the ${kind} of ${formatDateTime(Date.parse(last.at))}.`;
}

function describeDoubts(measured: readonly MeasuredMove[]): string | null {
  const doubted = measured.filter(({ outage }) => outage.doubts.length > 0).map(({ figures }) => nameMove(figures));
  return doubted.length === 0 ? null : `Uncertain figures: ${doubted.join(", ")}. The details of the run say why.`;
}
