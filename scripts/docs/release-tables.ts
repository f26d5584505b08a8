import type { StoredResult, StoredResults } from "#test/scenarios/runner/results.ts";
import { sections } from "#test/scenarios/list.ts";
import { selectByRun } from "#test/scenarios/runner/select.ts";
import { markdownTable } from "./markdown-table.ts";
import type { ProcessorMarks } from "./processor-marks.ts";

/** Scenarios that begin with a first build, so that their whole time says how long one takes. */
const builds = {
  install: "small lab: Nonet is installed and set up, builds a cluster, and enables backups",
  "nfs-planned-move": "real DRBD and NFS: nine nodes are built, and the storage fails over once",
};

/** Results of the last whole check. Each scenario keeps only its latest, so these are the most that share a commit. */
function findWholeCheck(played: readonly StoredResult[]): readonly StoredResult[] {
  const byCommit = [...Map.groupBy(played, ({ commit }) => commit).values()];
  return byCommit.toSorted((one, other) => other.length - one.length)[0] ?? [];
}

const scenarios = selectByRun("release", "on request");
const listPlayed = (results: StoredResults) => scenarios.flatMap(({ name }) => results[name] ?? []);

/** The hardware of each result, beginning with that of the last whole check. */
export function listHardware(results: StoredResults): string[] {
  const played = listPlayed(results);
  return [...findWholeCheck(played), ...played].map(({ hardware }) => hardware);
}

interface ReleaseTablesOptions {
  readonly marks: ProcessorMarks;
  /** The version of Nonet that the page describes. */
  readonly version: string;
  /** The version of Nonet at a commit. */
  readonly versionAt: (commit: string) => string;
}

/** A table for each section of the release check, with the scenarios that measure something or have failed. */
export function formatReleaseTables(results: StoredResults, options: ReleaseTablesOptions): string {
  const { marks, version, versionAt } = options;
  const played = listPlayed(results);
  const whole = findWholeCheck(played);
  const size = `\`npm run release-check\` has ${scenarios.length} scenarios, and fails if any acknowledged write is lost.`;
  if (whole[0] === undefined) return `${size} None has a result yet.`;

  const { commit } = whole[0];
  const checked = versionAt(commit);
  const countPassed = (some: readonly StoredResult[]) => `${some.filter(({ ok }) => ok).length} of ${some.length}`;
  const single = played.filter((result) => result.commit !== commit);
  const open = scenarios.length - played.length;
  const introduction = [
    `These tables come from the last release check, which ran on Nonet ${checked}.`,
    ...(checked === version ? [] : [`**The check has not run on ${version} yet.**`]),
    size,
    `In the last release check, ${countPassed(whole)} scenarios passed.`,
    ...(single.length === 0
      ? []
      : [
          `The tables also include scenarios that ran separately, on other builds of Nonet; ${countPassed(single)} passed.`,
        ]),
    ...(open === 0 ? [] : [`${open} ${open === 1 ? "scenario has" : "scenarios have"} no result yet.`]),
  ];

  const formatTable = (title: string, lines: readonly (readonly string[])[]) =>
    lines.length === 0 ? [] : [`### ${title}`, markdownTable([["event", "measured"], ...lines])];
  const buildLines = Object.entries(builds).flatMap(([name, happens]) => {
    const result = results[name];
    return result?.ok === true ? [[happens, `${result.seconds} s in total${marks.markOf(result.hardware)}`]] : [];
  });
  const tables = sections.flatMap((section) => {
    const lines = section.scenarios.flatMap(({ name, happens }) => {
      const result = results[name];
      if (result === undefined) return [];
      const words = [...(result.ok ? [] : ["**failed**"]), result.figure ?? ""].join(" ").trim();
      return words === "" ? [] : [[happens, `${words}${marks.markOf(result.hardware)}`]];
    });
    return formatTable(section.title, lines);
  });
  return [introduction.join("\n"), marks.legend, ...formatTable("First build", buildLines), ...tables].join("\n\n");
}
