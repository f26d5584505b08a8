import { namesOf } from "./names.ts";
import { listUnannounced } from "./removals.ts";

const heading = `# What the manual of Nonet shows; reference/scripting.md explains it.
# "npm run docs" adds entries, and removes only those that CHANGELOG.md names under "Removed".`;

/** The entries in a text of the file. */
export const readEntries = (text: string): string[] =>
  text.split(/\r?\n/).filter((line) => line !== "" && !line.startsWith("#"));

interface Sources {
  /** The file as it is. */
  readonly recorded: string;
  /** All that the product has. */
  readonly entries: readonly string[];
  readonly isShown: (entry: string) => boolean;
  readonly changelog: string;
}

/**
 * The text of the file with the entries that the manual shows or has shown: sorted, with a paragraph for each kind.
 * @throws Error if a recorded entry is gone, and the changelog does not name it.
 */
export function updateSurface({ recorded, entries, isShown, changelog }: Sources): string {
  const unreadable = entries.find((entry) => namesOf(entry).length === 0);
  if (unreadable !== undefined) throw new Error(`The entry “${unreadable}” has no known form. Add it to names.ts.`);
  const promised = new Set(readEntries(recorded));
  const lost = listUnannounced([...promised], entries, changelog);
  if (lost.length > 0) {
    const advice =
      "The file was not changed. Bring them back, or name them as code in an upgrade step under “### Removed” in CHANGELOG.md.";
    throw new Error(`Nonet has lost these entries of docs/public-surface.txt:\n${lost.join("\n")}\n${advice}`);
  }
  const guarded = [...new Set(entries)].filter((entry) => promised.has(entry) || isShown(entry));
  const kinds = Map.groupBy(guarded.toSorted(), (entry) => entry.split(" ", 1)[0]);
  return `${[heading, ...kinds.values().map((lines) => lines.join("\n"))].join("\n\n")}\n`;
}
