import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";

/**
 * Each test is in the first run that has it, by its tag: none for `npm test`, `ci` for `.ci/run`, `full` for `npm run test:full`.
 */
const tiers = ["quick", "ci", "full"] as const;
export type Tier = (typeof tiers)[number];

/** What `vitest --mode` selects. In any other mode, all tests run. */
const modes: Readonly<Record<string, readonly Tier[]>> = { quick: ["quick"], ci: ["ci"], rest: ["ci", "full"] };

export const listTiers = (mode: string): readonly Tier[] => modes[mode] ?? tiers;

export const findTier = (tags: readonly string[]): Tier => tiers.findLast((tier) => tags.includes(tier)) ?? "quick";

const repository = join(import.meta.dirname, "..");

/** The tiers that the tests of a file may have. The two helpers give tests on PostgreSQL the tag `ci`. */
export function listTiersOfFile(file: string): Tier[] {
  const text = readFileSync(join(repository, file), "utf8");
  const lowest = findTier([/^\/\/ @module-tag (\w+)$/m.exec(text)?.[1] ?? ""]);
  const isNamed = {
    quick: false,
    ci: /tags: "ci"|onBothStores|onPostgres/.test(text),
    full: text.includes('tags: "full"'),
  };
  return tiers.slice(tiers.indexOf(lowest)).filter((tier) => tier === lowest || isNamed[tier]);
}

/** The options of Vitest that select the tests of a mode. */
export function selectTests(mode: string): { tagsFilter?: string[]; exclude?: string[] } {
  const selected = listTiers(mode);
  if (selected === tiers) return {};
  const filters = { quick: "(!ci && !full)", ci: "(ci && !full)", full: "full" };
  const files = globSync(["{test,bench}/**/*.test.ts", "packages/*/test/**/*.test.ts"], { cwd: repository });
  return {
    tagsFilter: [selected.map((tier) => filters[tier]).join(" || ")],
    // Vitest loads a file before it filters by tags, and loading many of them starts a server or builds a cluster.
    exclude: files.filter((file) => !listTiersOfFile(file).some((tier) => selected.includes(tier))),
  };
}
