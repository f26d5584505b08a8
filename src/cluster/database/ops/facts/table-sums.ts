import { z } from "zod";
import type { Fact } from "../../../../core/cluster/fact.ts";
import { sendPython } from "../../../../core/cluster/node-program.ts";
import { sh } from "../../../../core/cluster/shell.ts";
import { peerFile } from "../replication.ts";

/** Database and name of a table. A view, routine or event counts as a table without rows, and has its kind as a third part. */
export const TableName = z.tuple([z.string(), z.string()]).rest(z.string());
export type TableName = z.infer<typeof TableName>;

const PieceSum = z.discriminatedUnion("kind", [
  z.object({
    kind: z.literal("read"),
    /** Hash of the engine and the columns. */
    columns: z.string(),
    /** Hash of the whole definition, with keys and triggers. Another `version` of MariaDB may print it differently. */
    definition: z.string(),
    version: z.string(),
    rows: z.int(),
    sum: z.string(),
  }),
  z.object({ kind: z.literal("unreadable"), error: z.string() }),
  z.object({ kind: z.literal("missing") }),
  /** The table is locked or being altered, or the standby is too far behind. */
  z.object({ kind: z.literal("busy") }),
  /** The standby is behind, and does not replicate. */
  z.object({ kind: z.literal("stopped") }),
]);
export type PieceSum = z.infer<typeof PieceSum>;

/** A range of rows, with its sum on the active database. `clauses` has values of keys, so it is neither stored nor shown. */
const Piece = z.object({ table: TableName, clauses: z.string(), hasSnapshots: z.boolean(), sum: PieceSum });
export type Piece = z.infer<typeof Piece>;

/** Where the next piece of a table begins. */
const PieceCursor = z.object({ start: z.string(), pieceRows: z.int(), estimatedRows: z.number() });
export type PieceCursor = z.infer<typeof PieceCursor>;

const readTables = sh`${sendPython("cluster/database/programs/comparison/read_tables.py")} ${peerFile}`;

function createRequest<T>(name: string, query: object, answer: z.ZodType<T>): Fact<T> {
  const parse = (output: string) => answer.parse(JSON.parse(output));
  return { name, script: readTables, stdin: JSON.stringify(query), parse, query };
}

/** All tables, views, routines and events but MariaDB's own. */
export const tableList = createRequest(
  "table list",
  {},
  z.object({ isActive: z.boolean(), tables: z.array(TableName) }),
);

export interface CutRequest {
  readonly tables: readonly TableName[];
  /** Within the first table. */
  readonly cursor: PieceCursor | null;
  readonly seconds: number;
  /** Seconds of rest for each second of reading. */
  readonly restFactor: number;
}

/** Cuts pieces off these tables and sums them up, for about so many seconds. `finished` counts tables. */
export const nextPieces = (request: CutRequest) =>
  createRequest(
    "table pieces",
    request,
    z.object({ pieces: z.array(Piece), finished: z.int(), cursor: PieceCursor.nullable() }),
  );

export interface SumRequest extends Pick<CutRequest, "restFactor"> {
  readonly pieces: readonly Piece[];
  /**
   * Both databases get it at once, with the same token, and read as of the same transaction. Only the active one gets the standby's
   * address. The pieces all have snapshots, or are of one table.
   */
  readonly alignment?: { readonly token: string; readonly standby: string | null };
}

export const pieceSums = (request: SumRequest): Fact<PieceSum[]> =>
  createRequest("table checksums", request, z.array(PieceSum).length(request.pieces.length));
