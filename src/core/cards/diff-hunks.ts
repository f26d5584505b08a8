/** The changed lines of one thing on one node. Each begins with `+ `, `- `, `~ ` or two spaces. */
export interface DiffHunk {
  readonly node: string;
  /** `/etc/hosts`, `iptables, IPv4`. */
  readonly subject: string;
  readonly lines: readonly string[];
}

const headingMark = "  # ";

/** The line above a part of a diff. */
export const formatHeading = (text: string): string => headingMark + text;

export const isHeading = (line: string): boolean => line.startsWith(headingMark);

/** The lines of a diff, each hunk under a heading. Nodes with the same hunk share one: `# db1, db2: /etc/hosts`. */
export function formatHunks(hunks: readonly DiffHunk[]): string[] {
  const filled = hunks.filter(({ lines }) => lines.length > 0);
  const equal = Map.groupBy(filled, ({ subject, lines }) => [subject, ...lines].join("\n"));
  return [...equal.values()].flatMap((group) => {
    const nodes = group.map(({ node }) => node).join(", ");
    return group.slice(0, 1).flatMap(({ subject, lines }) => [formatHeading(`${nodes}: ${subject}`), ...lines]);
  });
}
