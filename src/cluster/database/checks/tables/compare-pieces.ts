import type { Node } from "../../../../core/cluster/cluster.ts";
import type { Fact } from "../../../../core/cluster/fact.ts";
import { pieceSums, type Piece, type PieceSum } from "../../ops/facts/table-sums.ts";

/** The two databases of a comparison, and how to ask them. */
export interface ComparedPair {
  readonly active: Node;
  readonly standby: Node;
  readonly restFactor: number;
  readonly read: <T>(node: Node, fact: Fact<T>) => Promise<T>;
}

export interface ComparedPiece {
  readonly piece: Piece;
  readonly active: PieceSum;
  readonly standby: PieceSum;
}

/** Whether the server has told what it has. */
export const isKnown = ({ kind }: PieceSum): boolean => kind === "read" || kind === "missing";

type ReadSum = Extract<PieceSum, { kind: "read" }>;

/** Between two versions of MariaDB, as during an upgrade, only engine and columns count. */
export const hasSameDefinition = (active: ReadSum, standby: ReadSum): boolean =>
  active.columns === standby.columns &&
  (active.version !== standby.version || active.definition === standby.definition);

export function isDifferent({ active, standby }: ComparedPiece): boolean {
  if (active.kind === "read" && standby.kind === "read")
    return !hasSameDefinition(active, standby) || active.rows !== standby.rows || active.sum !== standby.sum;
  return isKnown(active) && (isKnown(standby) || standby.kind === "unreadable") && active.kind !== standby.kind;
}

/** No snapshot covers a `RENAME` or `DROP`, so one look could take those for a difference. */
const alignedLooks = 2;

/** Has the standby read pieces of the active database. Unequal ones may have been written to, so both read them again at one moment. */
export async function comparePieces(pair: ComparedPair, pieces: readonly Piece[]): Promise<ComparedPiece[]> {
  const ofActive = pieces.map(({ sum }) => sum);
  const ofStandby = await pair.read(pair.standby, pieceSums({ pieces, restFactor: pair.restFactor }));
  let compared = joinSums(pieces, ofActive, ofStandby);
  for (let look = 0; look < alignedLooks; look++) {
    const unequal = compared.filter(isDifferent).map(({ piece }) => piece);
    compared = compared.filter((one) => !isDifferent(one));
    // One snapshot serves many pieces; a lock is kept for one only.
    const groups = Map.groupBy(unequal, (piece) => piece.hasSnapshots || piece);
    for (const group of groups.values()) compared.push(...(await readAligned(pair, group)));
  }
  return compared;
}

async function readAligned({ active, standby, restFactor, read }: ComparedPair, pieces: readonly Piece[]) {
  const token = crypto.randomUUID().slice(-12);
  const sums = await Promise.all([
    read(active, pieceSums({ pieces, restFactor, alignment: { token, standby: standby.privateIp } })),
    read(standby, pieceSums({ pieces, restFactor, alignment: { token, standby: null } })),
  ]);
  return joinSums(pieces, ...sums);
}

function joinSums(
  pieces: readonly Piece[],
  active: readonly PieceSum[],
  standby: readonly PieceSum[],
): ComparedPiece[] {
  const unanswered = { kind: "busy" } as const;
  return pieces.map((piece, at) => ({ piece, active: active[at] ?? unanswered, standby: standby[at] ?? unanswered }));
}
