/** The part of a site that an import, a restore or a copy makes live, and what the live site loses by that. */
import { z } from "zod";
import type { Loss } from "#core/run/loss.ts";
import { joinWithAnd } from "#core/util/format.ts";
import type { SitePart } from "#features/hosting/sites/ops/site-version.ts";

export const OnlyOption = z
  .enum(["database", "files"])
  .optional()
  .describe("make only the database or only the files live; the other part stays as it is");
export type OnlyOption = z.infer<typeof OnlyOption>;

export const wholeSite: SitePart = { database: true, files: true };

export const narrowPart = ({ database, files }: SitePart, only: OnlyOption): SitePart => ({
  database: only === "files" ? false : database,
  files: only === "database" ? false : files,
});

export const isEmptyPart = ({ database, files }: SitePart): boolean => database === false && files === false;

/** `the table wp_posts`, or `the database and the files`. */
export function describePart({ database, files }: SitePart): string {
  return joinWithAnd([
    ...(database === false ? [] : [database === true ? "the database" : `the table ${database}`]),
    ...(files === false ? [] : [files === true ? "the files" : `the folder ${files}`]),
  ]);
}

/** A sentence about what going live leaves alone; empty for the whole site. */
export function describeRest(part: SitePart): string {
  if (part.database === true && part.files === true) return "";
  return `Going live replaces only ${describePart(part)}; everything else keeps its current data.`;
}

/** What visitors notice while a part goes live. */
export const describeSwitchImpact = ({ files }: SitePart): string =>
  files === true ? "Requests for pages wait a few seconds during the switch." : "No outage expected.";

/** @param since from when on the new content lacks the writes of the live site; `null` if it has none of them */
export function listLosses(site: string, { database, files }: SitePart, since: number | null): Loss[] {
  const common = { site, ...(since !== null && { since }) };
  const losses: Loss[] = [];
  if (database !== false) losses.push({ kind: "rows", ...common, ...(database !== true && { table: database }) });
  if (files !== false) losses.push({ kind: "files", ...common, ...(files !== true && { folder: files }) });
  return losses;
}
