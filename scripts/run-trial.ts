import { spawnSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { join, parse } from "node:path";

/** `npm run trial -- NAME …`: runs a script in `test/trials/`, for the shell or Node, or else the rows of the release check with that name. */
const folder = join(import.meta.dirname, "../test/trials");
const scripts = new Map(
  readdirSync(folder)
    .filter((file) => parse(file).ext !== "")
    .map((file) => [parse(file).name, file]),
);

/** The names that earlier releases had for scripts, and for options of a script. */
const scriptAliases = new Map([
  ["update", "update-during-runs"],
  ["upgrade", "debian-upgrade"],
]);
const optionAliases = new Map([
  ["reported-faults --further", "--caches-and-disks"],
  ["reported-faults --third", "--sessions-and-services"],
]);

const [typedName = "", ...typedArgs] = process.argv.slice(2);
const name = scriptAliases.get(typedName) ?? typedName;
const args = typedArgs.map((arg) => optionAliases.get(`${name} ${arg}`) ?? arg);
const script = scripts.get(name);
if (script !== undefined) {
  const program = script.endsWith(".ts") ? process.execPath : "sh";
  process.exitCode = spawnSync(program, [join(folder, script), ...args], { stdio: "inherit" }).status ?? 1;
} else {
  const { playTrial } = await import("../test/trials/release-check/play-trial.ts");
  await playTrial(name, args).catch((error: unknown) => {
    if (!(error instanceof RangeError)) throw error;
    console.error(`${error.message}\nScripts: ${[...scripts.keys()].join(", ")}.\nUsage: npm run trial -- NAME …`);
    process.exitCode = 2;
  });
  // A row that failed may have left visitors behind.
  process.exit();
}
