const heading = `# The public surface of Nonet; scripts.md explains it.
# "npm run docs" adds entries and never removes one. Who deletes a line breaks what people have written.`;

/**
 * The text of the file with these entries: sorted, with a paragraph for each kind.
 * @throws Error if an entry of the `recorded` text is not among them.
 */
export function updateSurface(recorded: string, entries: readonly string[]): string {
  const current = new Set(entries);
  const lost = recorded.split(/\r?\n/).filter((line) => line !== "" && !line.startsWith("#") && !current.has(line));
  if (lost.length > 0) {
    const advice =
      "The file was not changed. Bring them back, if need be as deprecated names; delete a line only if it was never released.";
    throw new Error(`Nonet has lost these entries of docs/public-surface.txt:\n${lost.join("\n")}\n${advice}`);
  }
  const kinds = Map.groupBy([...current].toSorted(), (entry) => entry.split(" ", 1)[0]);
  return `${[heading, ...kinds.values().map((lines) => lines.join("\n"))].join("\n\n")}\n`;
}
