import type { RowResult, RowResults } from "../../test/trials/release-check/results.ts";
import { sections } from "../../test/trials/release-check/table.ts";
import { markdownTable } from "./markdown-table.ts";

const countByCommit = (results: readonly RowResult[]): string =>
  [...Map.groupBy(results, ({ commit }) => commit)]
    .map(([commit, own]) => `${own.filter(({ ok }) => ok).length} of ${own.length} at commit \`${commit}\``)
    .join(", ");

/** A table for each section of the release check, with the rows that measure something or have failed. */
export function formatReleaseTables(results: RowResults): string {
  const all = sections.flatMap(({ rows }) => rows).map(({ name }) => results[name]);
  const played = all.filter((result) => result !== undefined);
  const counts = [...Map.groupBy(played, ({ hardware }) => hardware)].map(
    ([hardware, own]) => `On ${hardware}, these passed: ${countByCommit(own)}.`,
  );
  const open = all.length - played.length;
  const introduction = [
    `\`npm run release-check\` has ${all.length} rows, and a lost write fails it.`,
    ...counts,
    ...(open === 0 ? [] : [`${open} have no result yet.`]),
  ];

  const tables = sections.flatMap(({ title, rows }) => {
    const lines = rows.flatMap(({ name, happens }) => {
      const { ok = true, figure = "" } = results[name] ?? {};
      return ok && figure === "" ? [] : [[happens, ok ? figure : `**failed** ${figure}`]];
    });
    return lines.length === 0 ? [] : [`### ${title}`, markdownTable([["event", "measured"], ...lines])];
  });
  return [introduction.join(" "), ...tables].join("\n\n");
}
