import { formatHeading, formatLegend, formatMismatch } from "#core/cards/diff-hunks.ts";
import { toFailure } from "#core/util/errors.ts";
import { formatAgo, nameSome, pluralize, toSingleLine } from "#core/util/format.ts";
import { createFinding, type Finding } from "#cluster/observation/finding.ts";
import type { ComparedTable, TableComparison } from "./comparison.ts";

/** The most tables that a diff lists by name; further ones are only counted. */
const maxShown = 50;

export const nameTables = (tables: readonly ComparedTable[]): string => nameSome(tables.map(({ name }) => name));

/** Returns one finding that names the tables which differ between the databases, or no finding if none differs. */
export const findDifferences = (different: readonly ComparedTable[] = []): Finding[] =>
  different.length === 0
    ? []
    : [createFinding("degraded", `tables differ between the databases: ${nameTables(different)}`)];

/** Turns the result of a table comparison into findings, the most severe first. */
export function listComparisonFindings(comparison: TableComparison, now: number): Finding[] {
  const { at, identical, different } = comparison;
  const when = `(compared ${now - at < 1000 ? "just now" : formatAgo(now - at)})`;
  return [
    ...findDifferences(different),
    ...explainUncompared(comparison).map((message) => createFinding("unknown", message)),
    ...(at === 0
      ? []
      : [createFinding("note", `${pluralize(identical, "table")} identical on both databases ${when}`)]),
  ];
}

/** Explains why tables could not be compared: one line for each reason, with the names of its tables. */
export function explainUncompared({ active, standby, uncompared }: TableComparison): string[] {
  const byReason = Map.groupBy(uncompared, ({ verdict, error }) => {
    if (verdict === "stopped") return `${standby} does not replicate`;
    return verdict === "busy"
      ? `of locks, or the lag of ${standby}`
      : `${active} says “${toSingleLine(error ?? "", 200)}”`;
  });
  return [...byReason].map(([reason, tables]) => `not compared, because ${reason}: ${nameTables(tables)}`);
}

/**
 * Formats a diff of the tables that differ between the databases. The active database's side is shown as the correct
 * one.
 */
export function diffTables({ active, standby, different }: TableComparison): string[] {
  if (different.length === 0) return [];
  const lines = different
    .slice(0, maxShown)
    .flatMap((table) =>
      formatMismatch(
        `${table.name}: ${describeStandby(table)}`,
        `${table.name}: ${describeRows(table.activeRows, table)}`,
      ),
    );
  const rest = different.length > maxShown ? [`  and ${different.length - maxShown} more`] : [];
  return [formatHeading(`tables: ${formatLegend(standby, active)}`), ...lines, ...rest];
}

function describeRows(rows: number | null, { isComplete, kind }: ComparedTable): string {
  if (kind !== undefined) return rows === null ? `no such ${kind}` : "defined";
  return rows === null ? "no such table" : `${isComplete ? "" : "at least "}${pluralize(rows, "row")}`;
}

function describeStandby(table: ComparedTable): string {
  const { kind, verdict, activeRows, standbyRows, error } = table;
  if (error !== null) return toSingleLine(error, 200);
  const rows = describeRows(standbyRows, table);
  if (activeRows === null || standbyRows === null) return rows;
  if (kind !== undefined) return "defined differently";
  if (verdict === "definition") return `${rows}, with different columns, keys, triggers or options`;
  return activeRows === standbyRows ? `${rows}, with different values` : rows;
}

/** Says why a table comparison failed, as a clause without a full stop. */
export function explainFailure(error: unknown): string {
  const { node, message, output = "" } = toFailure(error);
  const why = toSingleLine(`${message} ${output}`.trim(), 400).replace(/\.$/, "");
  return `the tables could not be compared${node === undefined ? "" : ` on ${node}`}: ${why}`;
}
