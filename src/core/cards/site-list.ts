import type { Result } from "../run/playbook.ts";
import type { Table } from "./table.ts";

/** The sites on a card. With six columns, so many fit Discord's limit beside the rest. */
export const maxListedSites = 10;
/** Lines of text on such a card. */
const maxLines = 20;

/** How the rows of a table stand, each of which is a site. */
export interface SiteList {
  readonly cluster: string;
  /** For each row that people see, in words that follow a number: `3 down`. */
  readonly states: readonly string[];
  /** All states, the worst first. */
  readonly order: readonly string[];
  /** Lines that are about no single site, or about problems. The card keeps them, and leaves the rest of the text to the details. */
  readonly lines?: readonly string[];
}

/** `500 sites: 3 down, 497 up`. */
export function countSiteStates({ states, order }: Pick<SiteList, "states" | "order">): string {
  const groups = Map.groupBy(states, (state) => state);
  const counts = order.filter((state) => groups.has(state)).map((state) => `${groups.get(state)?.length} ${state}`);
  return `${states.length} sites: ${counts.join(", ")}`;
}

/**
 * With many sites, makes the card show the totals, the worst sites, and how to see the others. The details have all, also the worst
 * first. `--json` does not change. Rows after those of the sites stay at the end.
 */
export function shortenSiteList<R extends Result>(result: R, list: SiteList): R {
  const { cluster, states, order, lines = [] } = list;
  const { table, brief } = result;
  if (table === undefined || states.length <= maxListedSites) return result;

  const ranks = states.map((state) => order.indexOf(state));
  const sortRows = ({ columns, rows }: Table, count: number): Table => ({
    columns,
    rows: [
      ...[...states.keys()]
        .toSorted((a, b) => (ranks[a] ?? 0) - (ranks[b] ?? 0))
        .slice(0, count)
        .map((at) => rows[at] ?? []),
      ...rows.slice(states.length),
    ],
  });
  const facts = [
    ["total", countSiteStates(list)],
    ["shown", `${maxListedSites}, those with problems first`],
    ["one site", `/site status ${cluster} SITE`],
    ["all sites", "/runs details in the web console or a terminal, or --json"],
  ] as const;
  return {
    ...result,
    table: { ...table, card: sortRows(table.card ?? table, states.length) },
    brief: {
      verdict: result.verdict,
      ...brief,
      table: sortRows(brief?.table ?? table.card ?? table, maxListedSites),
      facts,
      text: cutLines(lines).join("\n"),
    },
  };
}

const cutLines = (lines: readonly string[]): readonly string[] =>
  lines.length <= maxLines + 1 ? lines : [...lines.slice(0, maxLines), `… ${lines.length - maxLines} more lines`];
