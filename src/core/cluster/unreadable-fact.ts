import type { z } from "zod";
import { OpsError } from "../util/errors.ts";

/** The error for output that is not what a tool prints. @param what one sentence */
export const unreadableFactError = (what: string): OpsError => new OpsError({ code: "unreadable_fact", message: what });

/** The lines before the word `complete`, with which a script ends. @throws OpsError `unreadable_fact` without that word */
export function completeLines(output: string, what: string): string[] {
  const lines = output.trimEnd().split("\n");
  if (lines.pop() !== "complete") throw unreadableFactError(`The output of ${what} was truncated.`);
  return lines;
}

/** Parses JSON that a program printed. @throws OpsError `unreadable_fact` for anything else */
export function parseJsonOutput<T>(schema: z.ZodType<T>, output: string, what: string): T {
  try {
    return schema.parse(JSON.parse(output));
  } catch {
    throw unreadableFactError(`Nonet cannot parse “${output.trim().slice(0, 200)}” as ${what}.`);
  }
}

export const nonEmptyLines = (output: string): string[] => output.split("\n").filter((line) => line !== "");
