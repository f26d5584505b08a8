import { spawnSync } from "node:child_process";
import { globSync } from "node:fs";

/**
 * Runs a linter that comes as a Debian package on each file of some patterns: `run-linter.ts "php -l" "packages/**\/*.php"`.
 * Where the program is missing it says so, and fails only in CI.
 */
const [command = "", ...patterns] = process.argv.slice(2);
const [program = "", ...options] = command.split(" ");
const files = globSync(patterns, { exclude: ["**/node_modules/**"] });
if (files.length === 0) throw new Error(`no file matches ${patterns.join(" ")}`);

// Starting these takes longer than checking a file. The others take one file at a time.
const batches = ["luacheck", "mypy", "pyflakes3", "shellcheck"].includes(program)
  ? [files]
  : files.map((file) => [file]);
const results = batches.map((batch) => spawnSync(program, [...options, ...batch], { encoding: "utf8" }));
if (results.some(({ error }) => error !== undefined)) {
  console.error(`${program} is not installed, so ${files.length} files are left to npm run test:full.`);
  process.exitCode = (process.env["CI"] ?? "") === "" ? 0 : 1;
} else {
  const failed = results.filter(({ status }) => status !== 0);
  for (const { stdout, stderr } of failed) console.error(`${stdout}${stderr}`.trim());
  console.log(`${program}: ${files.length} files, ${failed.length === 0 ? "no" : "with"} errors`);
  process.exitCode = failed.length === 0 ? 0 : 1;
}
