import { readFileSync } from "node:fs";
import { join } from "node:path";

/** The shell commands of a page of the manual, up to a heading. */
export function readCommands(page: string, end: RegExp): string[] {
  const [text = ""] = readFileSync(join(import.meta.dirname, "../../../docs", page), "utf8").split(end, 1);
  return [...text.matchAll(/^```sh\n(.*?)\n```$/gms)].flatMap(([, block = ""]) => block.split("\n"));
}
