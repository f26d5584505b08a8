import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import type * as bot from "../../../src/bot/bot.ts";
import type * as config from "../../../src/config/config.ts";
import type * as demo from "../../../packages/demo/src/environment.ts";
import type * as registry from "../../../src/config/registry/registry.ts";
import type * as reload from "../../../src/config/reload.ts";
import type { renderedFiles } from "../rendered-files.ts";

/** The last version that people have. */
export const release = "13ae7efe";

const repository = join(import.meta.dirname, "../../..");

/** The parts of a version of Nonet that open a bot. */
export type Version = typeof bot & typeof config & typeof demo & typeof registry & typeof reload;

/** Classes whose objects the bots of both versions and their nodes exchange: where releases have them, and where they are today. */
const shared = {
  "src/core/secret.ts": "src/core/util/secret.ts",
  "src/core/errors.ts": "src/core/util/errors.ts",
  "src/core/util/secret.ts": "src/core/util/secret.ts",
  "src/core/util/errors.ts": "src/core/util/errors.ts",
};

/** The modules of a `Version`, each with the places that it has had, today's first. */
const modules = [
  ["packages/demo/src/environment.ts", "src/main/demo-environment.ts"],
  ["src/bot/bot.ts", "src/main/bot.ts"],
  ["src/config/config.ts", "src/main/config.ts"],
  ["src/config/registry/registry.ts", "src/main/registry.ts"],
  ["src/config/reload.ts", "src/main/reload.ts"],
];

/** Whether the history of the project has this commit; a shallow clone does not. */
export function hasCommit(commit: string): boolean {
  try {
    execFileSync("git", ["cat-file", "-e", `${commit}^{commit}`], { cwd: repository, stdio: "ignore" });
    return true;
  } catch {
    return false;
  }
}

/** Writes the files of a commit into a folder, with the libraries of today. */
export function checkOut(commit: string, folder: string): void {
  mkdirSync(folder);
  const files = execFileSync("git", ["archive", commit], { cwd: repository, maxBuffer: 1e9 });
  execFileSync("tar", ["-x"], { cwd: folder, input: files });
  symlinkSync(join(repository, "node_modules"), join(folder, "node_modules"));
  for (const [released, today] of Object.entries(shared).filter(([path]) => existsSync(join(folder, path)))) {
    rmSync(join(folder, released));
    symlinkSync(join(repository, today), join(folder, released));
  }
}

/** Loads the version whose files are in a folder. */
export async function loadVersion(folder = repository): Promise<Version> {
  const files = modules.flatMap((places) => places.map((place) => join(folder, place)).find(existsSync) ?? []);
  const parts = await Promise.all(files.map(async (file) => (await import(file)) as object));
  return Object.assign({}, ...parts) as Version;
}

/** Loads the function with which the version in a folder renders the files of its nodes. */
export async function loadRenderedFiles(folder: string): Promise<typeof renderedFiles> {
  const places = ["test/harness", "harness"].map((place) => join(folder, place, "rendered-files.ts"));
  const file = places.find(existsSync);
  if (file === undefined) throw new Error(`${folder} has no rendered-files.ts`);
  return ((await import(file)) as { renderedFiles: typeof renderedFiles }).renderedFiles;
}
