import { pairRoles, type PairRole } from "../../src/core/cluster/cluster.ts";
import { parseFault, type Fault } from "../../harness/lab/faults/fault.ts";

/** One fault with one state of the API. */
export interface Cell {
  /** Such as `active-db-power-slow`. */
  readonly name: string;
  readonly role: PairRole;
  readonly side: "active" | "standby";
  readonly faults: readonly Fault[];
  /** The active storage node may take as long as a planned move on top of this. */
  readonly limitSeconds: number;
}

const ofStandby = { power: "power", network: "isolate" };
const losses = {
  standby: ofStandby,
  active: { ...ofStandby, vlan: "no-vlan", hostnet: "no-network", host: "host-down" },
};
const apiFaults = { quick: [], slow: ["api:slow"], down: ["api:down"] };

function listCells(side: Cell["side"], role: PairRole): Cell[] {
  return Object.entries(losses[side]).flatMap(([loss, kind]) =>
    Object.entries(apiFaults).map(([api, first]) => ({
      name: `${side}-${role}-${loss}-${api}`,
      role,
      side,
      faults: [...first, `${side}-${role}:${kind}`].map(parseFault),
      limitSeconds: side === "standby" || api === "quick" ? 15 : 30,
    })),
  );
}

const cells = [
  ...pairRoles.flatMap((role) => listCells("standby", role)),
  ...listCells("active", "db"),
  ...listCells("active", "nfs"),
];

/** Each name selects the cells that have all its words, as `db-down` does. No name selects all. */
export function selectCells(names: readonly string[]): Cell[] {
  if (names.length === 0) return cells;
  const selected = names.flatMap((name) => {
    const found = cells.filter((cell) => name.split("-").every((word) => cell.name.split("-").includes(word)));
    if (found.length > 0) return found;
    throw new Error(`There is no cell “${name}”. Known: ${cells.map((cell) => cell.name).join(", ")}.`);
  });
  return [...new Set(selected)];
}
