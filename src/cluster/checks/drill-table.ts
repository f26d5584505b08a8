import type { Table } from "../../core/cards/table.ts";
import type { DrillMove } from "./drill-results.ts";

/** `db over`, `db back`, or `db cut` for a power cut. */
export const nameMove = ({ role, direction, hard }: DrillMove): string => `${role} ${hard ? "cut" : direction}`;

const unknown = "?";

/** Seconds without their unit, which the heading has, so that two figures fit beside each other on a phone. */
const formatSeconds = (milliseconds: number): string => (milliseconds / 1000).toFixed(milliseconds < 99_950 ? 1 : 0);

function formatFigures({ gapMs, failedRequests, lostWrites }: DrillMove): string[] {
  const gap = gapMs === null ? unknown : formatSeconds(gapMs);
  return [gap, String(failedRequests ?? unknown), String(lostWrites ?? unknown)];
}

/** A row for each failover of a drill, beside the same failover of the last drill if that one passed. */
export function drillTable(moves: readonly DrillMove[], lastMoves: readonly DrillMove[]): Table {
  const compared = moves.map((move) => {
    const last = lastMoves.find(({ role, direction, ok }) => ok && role === move.role && direction === move.direction);
    return { name: nameMove(move), now: formatFigures(move), before: last && formatFigures(last) };
  });
  return {
    columns: ["move", "gap, s", "failed requests", "lost writes", "last gap, s", "last failed", "last lost"],
    keys: ["move", "gap", "failedRequests", "lostWrites", "lastGap", "lastFailedRequests", "lastLostWrites"],
    rows: compared.map(({ name, now, before = ["", "", ""] }) => [name, ...now, ...before]),
    card: {
      columns: ["move", "gap, s", "failed", "lost"],
      rows: compared.map(({ name, now, before }) => [
        name,
        ...now.map((figure, column) => (before === undefined ? figure : `${figure} (${before[column]})`)),
      ]),
    },
  };
}
