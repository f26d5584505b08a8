import { readdirSync, readFileSync } from "node:fs";
import type { Script } from "./shell.ts";

/** The text of a program that runs on nodes, by its path below `src`. It is read when Nonet starts. */
export const readNodeProgram = (file: string): string =>
  readFileSync(new URL(`../../${file}`, import.meta.url), "utf8");

/** Names of the programs in a folder there, without what editors and Python leave beside them. */
export const listNodePrograms = (folder: string): readonly string[] =>
  readdirSync(new URL(`../../${folder}`, import.meta.url))
    .filter((name) => /^\w[\w-]*\.(?:lua|php|py|sh|sql|html)$/.test(name))
    .toSorted();

/** Shell functions from there, for scripts that call them; without the comments between them, which nodes do not need. */
export const readShellFunctions = (file: string): Script =>
  readNodeProgram(file)
    .replaceAll(/^#.*\n/gm, "")
    .trimEnd() as Script;
