import type { RowResults } from "../../trials/release-check/results.ts";
import { sections } from "../../trials/release-check/table.ts";
import { markdownTable } from "./markdown-table.ts";

/** A table for each section of the release check, with the rows that measure something or have failed. */
export function formatReleaseTables(results: RowResults): string {
  const all = sections.flatMap(({ rows }) => rows).map(({ name }) => results[name]);
  const played = all.filter((result) => result !== undefined);
  const runs = Map.groupBy(played, ({ commit, hardware }) => `commit \`${commit}\` (${hardware})`);
  const counts = [...runs].map(
    ([where, own]) => `${own.filter(({ ok }) => ok).length} of ${own.length} passed on ${where}.`,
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
