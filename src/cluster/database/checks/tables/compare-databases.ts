import { nodesWith, type Cluster } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { pluralize, toSingleLine } from "#core/util/format.ts";
import {
  nextPieces,
  tableList,
  type CutRequest,
  type PieceCursor,
  type PieceSum,
  type TableName,
} from "#cluster/database/ops/facts/table-sums.ts";
import { readFact, type NodeContext } from "#cluster/observation/query-node.ts";
import {
  comparePieces,
  hasSameDefinition,
  isDifferent,
  isKnown,
  type ComparedPair,
  type ComparedPiece,
} from "./compare-pieces.ts";
import {
  comparisonSnapshot,
  isUncompared,
  loadComparison,
  mergeDifferences,
  tableVerdicts,
  type ComparedTable,
  type TableComparison,
} from "./comparison.ts";

export interface ComparisonContext extends NodeContext {
  readonly report: (sentence: string) => void | Promise<void>;
}

/**
 * Throttles a table comparison. The active database reads for `seconds` at a time; after each round, the comparison
 * pauses for `restFactor` times as long as the round took on both servers.
 */
export type ComparisonPace = Pick<CutRequest, "seconds" | "restFactor">;
export const fullPace: ComparisonPace = { seconds: 2, restFactor: 0 };
/**
 * A pace at which a table comparison pauses seven eighths of the time. Writers would keep that share of their rate even
 * if the reading stalled them completely.
 */
export const gentlePace: ComparisonPace = { seconds: 0.5, restFactor: 7 };

const tablesPerRequest = 200;
/**
 * Upper limit of the pause after a checksum request. A request that took long has waited for the standby, or has paused
 * by itself.
 */
const longestRestMs = 60_000;
/**
 * Timeout of one checksum request: a week, because a table without a key is read in one piece, whatever its size. The
 * program on the node ends a request by itself when MariaDB stops answering.
 */
const requestMs = 7 * 24 * 3_600_000;
/** How many times the comparison of a table is attempted before the table is reported as not compared. */
const passes = 3;

/**
 * Compares all definitions and rows of both databases, and stores the result.
 * `pt-table-checksum` would not do: it skips large tables without a key, and writes its queries to the binary log, where they would
 * hold up a takeover, stop a standby that lacks the table, and run again in every restore.
 * @throws OpsError when a database does not answer, or not exactly one is active
 */
export async function compareDatabases(
  context: ComparisonContext,
  cluster: Cluster,
  pace: ComparisonPace,
): Promise<TableComparison> {
  const { services } = context;
  const began = services.clock.now();
  const { tables, ...pair } = await listTables(context, cluster);
  const results = await compareListed(context, cluster, { ...pair, ...pace }, tables);
  const last = await loadComparison(services, cluster.blueprint.name);
  const comparison = {
    began,
    at: services.clock.now(),
    active: pair.active.name,
    standby: pair.standby.name,
    identical: results.filter(({ verdict, activeRows }) => verdict === "identical" && activeRows !== null).length,
    different: mergeDifferences(last, results, { began, isCovered: () => true }),
    uncompared: results.filter(isUncompared),
  };
  const isOvertaken = last?.began !== undefined && last.began > began;
  const stored = isOvertaken ? { ...last, different: comparison.different } : comparison;
  await services.snapshots.keep(cluster.blueprint.name, comparisonSnapshot, stored);
  return comparison;
}

/**
 * Compares the named tables between both databases, as far as they exist, and updates the stored comparison result.
 * @param pace `null` reads no rows, and only removes tables that no longer exist from the stored differences
 * @throws OpsError when a database does not answer, or not exactly one is active
 */
export async function compareNamed(
  context: ComparisonContext,
  cluster: Cluster,
  names: readonly string[],
  pace: ComparisonPace | null,
): Promise<ComparedTable[]> {
  const { services } = context;
  const began = services.clock.now();
  const { tables, ...pair } = await listTables(context, cluster);
  const wanted = new Set(names);
  const present = tables.filter((table) => wanted.has(formatName(table)));
  const results = pace === null ? [] : await compareListed(context, cluster, { ...pair, ...pace }, present);
  const covered = pace === null ? wanted.difference(new Set(present.map(formatName))) : wanted;

  const last = await loadComparison(services, cluster.blueprint.name);
  const different = mergeDifferences(last, results, { began, isCovered: (name) => covered.has(name) });
  if ((last?.different.length ?? 0) + different.length === 0) return results;
  await services.snapshots.keep(cluster.blueprint.name, comparisonSnapshot, {
    ...(last ?? { at: 0, identical: 0, uncompared: [] }),
    active: pair.active.name,
    standby: pair.standby.name,
    different,
  });
  return results;
}

async function compareListed(
  context: ComparisonContext,
  cluster: Cluster,
  pair: Omit<ComparedPair, "read"> & ComparisonPace,
  tables: readonly TableName[],
): Promise<ComparedTable[]> {
  const ended = new AbortController();
  const signal = AbortSignal.any([context.signal, ended.signal]);
  const read: ComparedPair["read"] = (node, fact) => readFact({ ...context, signal }, cluster, node, fact, requestMs);
  try {
    return await compareInPasses(context, { ...pair, read }, tables);
  } finally {
    // If the request on one node has failed, the request on its peer may still be waiting for it.
    ended.abort();
  }
}

const toKey = (table: TableName): string => JSON.stringify(table);

/** Formats the name of a table, or of a view, routine or event: `site_shop.orders`, `site_shop.total (function)`. */
export const formatName = ([database, name, kind]: TableName): string =>
  toSingleLine(`${database}.${name}`, 130) + (kind === undefined ? "" : ` (${kind})`);

/**
 * Finds out which database is active and which is the standby, and lists the tables that either of them has.
 * @throws OpsError when a database does not answer, or not exactly one is active
 */
export async function listTables(context: NodeContext, cluster: Cluster) {
  const lists = await Promise.all(
    nodesWith(cluster, "db").map(async (node) => ({
      node,
      ...(await readFact(context, cluster, node, tableList, 300_000)),
    })),
  );
  const active = lists.find(({ isActive }) => isActive)?.node;
  const standby = lists.find(({ isActive }) => !isActive)?.node;
  if (active === undefined || standby === undefined) {
    throw new OpsError({
      code: "not_settled",
      message: active === undefined ? "Neither database accepts writes." : "Both databases accept writes.",
      hint: `Check /inspect pacemaker ${cluster.blueprint.name}.`,
    });
  }
  const tables = new Map(lists.flatMap((list) => list.tables.map((table) => [toKey(table), table] as const)));
  return {
    active,
    standby,
    ofStandby: lists.find(({ node }) => node === standby)?.tables ?? [],
    tables: [...tables].toSorted(([a], [b]) => (a < b ? -1 : 1)).map(([, table]) => table),
  };
}

async function compareInPasses(
  context: ComparisonContext,
  pair: ComparedPair & ComparisonPace,
  tables: readonly TableName[],
) {
  const results = new Map<string, ComparedTable>();
  for (let pass = 0; pass < passes; pass++) {
    const open = tables.filter((table) => {
      const result = results.get(toKey(table));
      return result === undefined || isUncompared(result);
    });
    for (const [key, result] of await compareOnce(context, pair, open)) results.set(key, result);
  }
  return [...results.values()];
}

async function compareOnce(
  { services: { clock }, signal, report }: ComparisonContext,
  pair: ComparedPair & ComparisonPace,
  tables: readonly TableName[],
): Promise<Map<string, ComparedTable>> {
  const { seconds, restFactor } = pair;
  const results = new Map<string, ComparedTable>();
  let cursor: PieceCursor | null = null;
  for (let done = 0; done < tables.length;) {
    const began = clock.monotonic();
    const request: CutRequest = { tables: tables.slice(done, done + tablesPerRequest), cursor, seconds, restFactor };
    const cut = await pair.read(pair.active, nextPieces(request));
    for (const compared of await comparePieces(pair, cut.pieces)) {
      const key = toKey(compared.piece.table);
      const found = { at: clock.now(), active: pair.active.name };
      const table = addPiece(results.get(key), compared);
      results.set(key, isDifferent(compared) ? { ...table, found } : table);
    }
    done += cut.finished;
    cursor = cut.cursor;

    const next = tables[done];
    const begun = next && results.get(toKey(next));
    const rows =
      begun && cursor && `; ${begun.name}: ${begun.activeRows} of about ${pluralize(cursor.estimatedRows, "row")}`;
    await report(`Compared ${done} of ${pluralize(tables.length, "table")}${rows ?? ""}.`);
    // Skip the rest of a table of which a row range could not be read: each further range would wait as long in vain.
    if (begun?.isComplete === false) {
      done += 1;
      cursor = null;
    }
    if (restFactor > 0) await clock.sleep(Math.min((clock.monotonic() - began) * restFactor, longestRestMs), signal);
  }
  return results;
}

function judgePiece(compared: ComparedPiece): ComparedTable["verdict"] {
  const { active, standby } = compared;
  if (active.kind !== "read" && active.kind !== "missing") return active.kind;
  if (standby.kind === "busy" || standby.kind === "stopped") return standby.kind;
  if (standby.kind === "unreadable") return "damaged";
  if (!isDifferent(compared)) return "identical";
  return active.kind === "read" && standby.kind === "read" && hasSameDefinition(active, standby)
    ? "rows"
    : "definition";
}

function addPiece(before: ComparedTable | undefined, compared: ComparedPiece): ComparedTable {
  const { piece, active, standby } = compared;
  const verdicts = [before?.verdict, judgePiece(compared)];
  const addRows = (sum: PieceSum, rows?: number | null) =>
    sum.kind === "missing" ? null : (rows ?? 0) + (sum.kind === "read" ? sum.rows : 0);
  return {
    ...before,
    name: formatName(piece.table),
    ...(piece.table[2] !== undefined && { kind: piece.table[2] }),
    verdict: tableVerdicts.findLast((verdict) => verdicts.includes(verdict)) ?? "busy",
    activeRows: addRows(active, before?.activeRows),
    standbyRows: addRows(standby, before?.standbyRows),
    isComplete: before?.isComplete !== false && isKnown(active) && isKnown(standby),
    error: before?.error ?? [active, standby].find((sum) => sum.kind === "unreadable")?.error ?? null,
  };
}
