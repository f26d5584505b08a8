import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** Tests with this tag need more than Node, or take long. `npm test` leaves them to `npm run test:full`. */
export const fullTag = "full";

const repository = join(import.meta.dirname, "..");
const files = globSync(["{test,bench}/**/*.test.ts", "packages/*/test/**/*.test.ts"], { cwd: repository });
const contains = (file: string, pattern: RegExp): boolean => pattern.test(readFileSync(join(repository, file), "utf8"));

// Vitest loads a file before it filters by tags, and loading many of these starts a server or builds a cluster.

/** Files in which all tests have the tag. */
export const fullFiles = files.filter((file) => contains(file, /^\/\/ @module-tag full$/m));

/** Files in which no test has the tag. The two helpers give it to tests on PostgreSQL. */
export const quickFiles = files.filter(
  (file) => !contains(file, /@module-tag full|tags: "full"|onBothStores|onPostgres/),
);
