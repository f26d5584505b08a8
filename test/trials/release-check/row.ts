import type { LabInUse } from "../../harness/lab/in-use/lab-in-use.ts";
import { findSuccessors } from "./deprecated-words.ts";

/** What a scenario has found. Further properties go to the log. */
export interface Outcome {
  readonly ok: boolean;
  /** What it has measured, in words for the manual. */
  readonly figure?: string;
}

export type Scenario = (lab: LabInUse) => Promise<Outcome>;

export interface Row {
  readonly name: string;
  readonly happens: string;
  readonly holds: string;
  /** About how long it takes on two Xeon cores. */
  readonly minutes: number;
  /** A scenario for the cluster of its lab, or the words of a trial that brings its own. */
  readonly play: Scenario | readonly [trial: string, ...words: string[]];
  /** Names besides its own by which `npm run trial` selects it. */
  readonly trials?: readonly string[];
  /** It takes too long for every release. */
  readonly isOnRequest?: true;
  /** Later rows need it, so each new lab plays it. */
  readonly isSetUp?: true;
}

/** Rows that belong together, in the order in which they are played. */
export interface Section {
  readonly title: string;
  /** `updated` is the small lab with a cluster of the last release, `storage` has real DRBD and NFS, `own` is a new small lab for each row. */
  readonly lab: "updated" | "storage" | "own";
  readonly rows: readonly Row[];
}

export type PlacedRow = Row & Pick<Section, "lab">;

/** The rows with this name, or of this trial. Each further word keeps the row with that name, or else those that have all its parts in their names, as `db-power` does. */
export function selectRows<T extends Row>(rows: readonly T[], name: string, words: readonly string[] = []): T[] {
  const named = rows.filter((row) => row.name === name || row.trials?.includes(name));
  const fits = (row: Row, word: string) => word.split("-").every((part) => row.name.split("-").includes(part));
  const selectByWord = (word: string): T[] => {
    const successors = findSuccessors(name, word);
    if (successors.length > 0) return rows.filter((row) => successors.includes(row.name));
    const exact = named.filter((row) => row.name === word);
    return exact.length > 0 ? exact : named.filter((row) => fits(row, word));
  };
  const unknown = named.length === 0 ? name : words.find((word) => selectByWord(word).length === 0);
  if (unknown === undefined) {
    const chosen = new Set(words.length === 0 ? named : words.flatMap(selectByWord));
    return rows.filter((row) => chosen.has(row));
  }
  const known = (named.length === 0 ? rows : named).map((row) => row.name);
  throw new RangeError(`There is no row “${unknown}”. Known: ${known.join(", ")}.`);
}
