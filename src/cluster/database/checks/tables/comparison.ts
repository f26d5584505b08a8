import { z } from "zod";
import type { Services } from "../../../../core/run/services.ts";

/** Each of them outweighs those before it, where the pieces of a table disagree. */
export const tableVerdicts = ["identical", "busy", "stopped", "unreadable", "rows", "definition", "damaged"] as const;

const ComparedTable = z.object({
  /** `site_shop.orders`. */
  name: z.string(),
  /** `view`, `function`, `event` …; absent for a table. */
  kind: z.string().exactOptional(),
  /** `unreadable` is about the active database, `damaged` about the standby. */
  verdict: z.enum(tableVerdicts),
  /** `null` where there is no such table. */
  activeRows: z.int().nullable(),
  standbyRows: z.int().nullable(),
  /** False where some pieces could not be compared, so that not all rows were counted. */
  isComplete: z.boolean(),
  error: z.string().nullable(),
  /** When it was last seen to differ, in milliseconds since 1970, and which database was active when that was first seen. */
  found: z.object({ at: z.number(), active: z.string() }).exactOptional(),
});
export type ComparedTable = z.infer<typeof ComparedTable>;

const differs = ({ verdict }: ComparedTable): boolean => ["rows", "definition", "damaged"].includes(verdict);
export const isUncompared = (table: ComparedTable): boolean => table.verdict !== "identical" && !differs(table);

const TableComparison = z.object({
  /** What was read before this time is outdated: the last comparison of all tables began then, or the standby got a new copy. */
  began: z.number().exactOptional(),
  /** When that of all tables ended, in milliseconds since 1970; 0 where only single ones were compared. */
  at: z.number(),
  active: z.string(),
  standby: z.string(),
  identical: z.int(),
  different: z.array(ComparedTable),
  uncompared: z.array(ComparedTable),
});
export type TableComparison = z.infer<typeof TableComparison>;

export const comparisonSnapshot = "table comparison";

/** The last comparison that came to its end, whoever began it. */
export async function loadComparison({ snapshots }: Services, cluster: string): Promise<TableComparison | undefined> {
  return TableComparison.safeParse((await snapshots.last(cluster, comparisonSnapshot))?.facts).data;
}

/** The tables that differ. Earlier versions noted time and roles only for the whole comparison. */
export const listDifferences = (comparison: TableComparison | undefined) =>
  comparison?.different.map((table) => ({ found: { at: comparison.at, active: comparison.active }, ...table })) ?? [];

/** Forgets all that was found about a standby whose data has just been replaced, and what running comparisons have read of it. */
export async function forgetComparison(
  { snapshots, clock }: Services,
  cluster: string,
  roles: Pick<TableComparison, "active" | "standby">,
): Promise<void> {
  const empty = { ...roles, began: clock.now(), at: 0, identical: 0, different: [], uncompared: [] };
  await snapshots.keep(cluster, comparisonSnapshot, empty);
}

interface ComparisonScope {
  readonly began: number;
  /** Whether the comparison has looked for a table of this name. */
  readonly isCovered: (name: string) => boolean;
}

/**
 * What differs after a comparison. Comparisons can overlap, so the later reading of a table counts: a known difference ends only if
 * this comparison began after it was seen, and a new one is dropped if the stored comparison began after it was seen.
 */
export function mergeDifferences(
  last: TableComparison | undefined,
  results: readonly ComparedTable[],
  { began, isCovered }: ComparisonScope,
): ComparedTable[] {
  const known = new Map(listDifferences(last).map((table) => [table.name, table]));
  const unknown = new Set(results.filter(isUncompared).map(({ name }) => name));
  const merged = new Map(
    [...known].filter(([name, { found }]) => !isCovered(name) || unknown.has(name) || found.at > began),
  );
  for (const { found, ...table } of results) {
    if (found === undefined || found.at < (last?.began ?? 0)) continue;
    const active = known.get(table.name)?.found.active ?? found.active;
    merged.set(table.name, { ...table, found: { at: found.at, active } });
  }
  return [...merged.values()];
}

/** A release that finds more than the one before it gets a new name here, and so compares each cluster once more. */
const requestSnapshot = "comparison request with definitions";

/** Comparisons before this time do not count; 0 where all do. */
export async function loadComparisonRequest({ snapshots }: Services, cluster: string): Promise<number> {
  return z.number().safeParse((await snapshots.last(cluster, requestSnapshot))?.facts).data ?? 0;
}

/**
 * Earlier versions could leave the databases different, so the first build of a cluster that they have run asks the bot for a
 * comparison. Returns whether this one did.
 */
export async function requestFirstComparison(
  { snapshots, clock }: Services,
  cluster: string,
  { isNew }: { readonly isNew: boolean },
): Promise<boolean> {
  if ((await snapshots.last(cluster, requestSnapshot)) !== undefined) return false;
  await snapshots.keep(cluster, requestSnapshot, isNew ? 0 : clock.now());
  return !isNew;
}
