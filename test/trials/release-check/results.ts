import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";

const RowResult = z.object({
  ok: z.boolean(),
  /** Of the last commit that changed more than docs and results. */
  commit: z.string(),
  hardware: z.string(),
  at: z.iso.datetime(),
  seconds: z.int(),
  figure: z.string().optional(),
});
export type RowResult = z.infer<typeof RowResult>;

/** The latest result of each row, by its name. */
export type RowResults = Readonly<Record<string, RowResult>>;

const path = join(import.meta.dirname, "../../../bench/release-check.json");

export const readRowResults = (): RowResults =>
  existsSync(path) ? z.record(z.string(), RowResult).parse(JSON.parse(readFileSync(path, "utf8"))) : {};

/** A row that has failed on a commit stays so: one that passes only when it is repeated has found something. */
export function addResult(results: RowResults, name: string, result: RowResult): RowResults {
  const before = results[name];
  return before?.commit === result.commit && !before.ok ? results : { ...results, [name]: result };
}

export function saveResult(name: string, result: RowResult): void {
  writeFileSync(`${path}.new`, `${JSON.stringify(addResult(readRowResults(), name, result), null, 2)}\n`);
  renameSync(`${path}.new`, path);
}
