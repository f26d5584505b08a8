import { z } from "zod";

/** The kinds of `operations.py`. An `abort` is a transaction that always rolls back. */
export const Kind = z.enum([
  "transfer",
  "append",
  "rename",
  "order",
  "renumber",
  "cancel",
  "visit",
  "reprice",
  "abort",
  "batch",
  "migration",
]);
export type Kind = z.infer<typeof Kind>;

const Outcome = z.enum(["acknowledged", "failed", "unknown"]);

export interface Operation {
  readonly number: number;
  readonly kind: Kind;
  readonly shop: number;
  readonly row: number;
  readonly value: number;
}

/** An operation as its client saw it. Time is counted in operations that have ended, so no clock matters. */
export interface RecordedOperation extends Operation {
  readonly outcome: z.infer<typeof Outcome>;
  readonly begun: number;
  readonly ended: number;
}

export function parseOperation([number, kind, shop, row, value]: readonly string[]): Operation {
  return { number: Number(number), kind: Kind.parse(kind), shop: Number(shop), row: Number(row), value: Number(value) };
}

/** Reads what `workload.py` has recorded. */
export const parseHistory = (text: string): RecordedOperation[] =>
  text
    .split("\n")
    .filter(Boolean)
    .map((line, index) => {
      const [outcome, begun, ...words] = line.split(" ");
      return Object.assign(parseOperation(words), {
        outcome: Outcome.parse(outcome),
        begun: Number(begun),
        ended: index + 1,
      });
    });
