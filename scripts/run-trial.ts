import { spawnSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { join, parse } from "node:path";

/** `npm run trial -- NAME …`: tries something that takes too long for a test. Each trial is a script in `trials/`, for the shell or Node. */
const folder = join(import.meta.dirname, "../trials");
const scripts = new Map(
  readdirSync(folder)
    .filter((file) => parse(file).ext !== "")
    .map((file) => [parse(file).name, file]),
);
const [name = "", ...args] = process.argv.slice(2);
const script = scripts.get(name);
if (script !== undefined) {
  const program = script.endsWith(".ts") ? process.execPath : "sh";
  process.exitCode = spawnSync(program, [join(folder, script), ...args], { stdio: "inherit" }).status ?? 1;
} else {
  console.error(`Usage: npm run trial -- NAME …\nTrials: ${[...scripts.keys()].join(", ")}`);
  process.exitCode = 2;
}
