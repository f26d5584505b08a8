import type { RecordedOperation, Operation } from "./history.ts";
import { computeRows } from "./model.ts";
import type { CopyContents } from "./snapshot.ts";

export interface Anomaly {
  readonly code: "lost" | "duplicated" | "failed-but-applied" | "out-of-order" | "missing-row" | "unexpected-row";
  /** The operation or the row. */
  readonly subject: string;
}

export const formatAnomaly = ({ code, subject }: Anomaly): string => `${code}: ${subject}`;

const blame = (code: Anomaly["code"], { kind, number }: Operation): Anomaly => ({ code, subject: `${kind} ${number}` });

function checkOutcomes(history: readonly RecordedOperation[], applied: readonly Operation[]): Anomaly[] {
  const found = Map.groupBy(applied, ({ number }) => number);
  return history.flatMap((attempt) => {
    const times = found.get(attempt.number)?.length ?? 0;
    if (attempt.outcome === "acknowledged" && times === 0) return blame("lost", attempt);
    if (attempt.outcome === "failed" && times > 0) return blame("failed-but-applied", attempt);
    return times > 1 ? blame("duplicated", attempt) : [];
  });
}

/** No operation may come after one that began only when it had been acknowledged. */
function checkOrder(applied: readonly RecordedOperation[]): Anomaly[] {
  let latestBegun = 0;
  return applied.flatMap((attempt) => {
    latestBegun = Math.max(latestBegun, attempt.begun);
    return attempt.outcome === "acknowledged" && attempt.ended <= latestBegun ? blame("out-of-order", attempt) : [];
  });
}

function checkRows(expected: readonly string[], found: readonly string[]): Anomaly[] {
  const missing = new Set(expected);
  const unexpected = found.filter((row) => !missing.delete(row));
  return [
    ...[...missing].map((subject): Anomaly => ({ code: "missing-row", subject })),
    ...unexpected.map((subject): Anomaly => ({ code: "unexpected-row", subject })),
  ];
}

/**
 * Judges one copy by the history: it has every acknowledged operation once and in order, no failed one, and the rows that follow from
 * them. Its journal decides only what the history leaves open: the order of operations that overlapped, and whether those took effect
 * that are unknown or had not ended.
 * @param history read before the snapshot
 */
export function findAnomalies(
  history: readonly RecordedOperation[],
  { transactions, migrations, rows }: CopyContents,
): Anomaly[] {
  const attempts = new Map(history.map((attempt) => [attempt.number, attempt]));
  const applied = [...transactions, ...migrations].map((operation) => attempts.get(operation.number) ?? operation);
  return [
    ...checkOutcomes(history, applied),
    ...[transactions, migrations].flatMap((list) =>
      checkOrder(list.flatMap(({ number }) => attempts.get(number) ?? [])),
    ),
    ...checkRows(computeRows(applied), rows),
  ];
}
