import { XMLParser } from "fast-xml-parser";
import { z } from "zod";
import type { ObjectVersion } from "#core/cluster/object-storage.ts";

// Names and versions may look like numbers.
const parser = new XMLParser({
  parseTagValue: false,
  isArray: (name) => name === "Version" || name === "DeleteMarker",
});

/** Names come encoded, because XML has no way to write some characters; a space may come as a plus sign. */
const decodeName = (name: string): string => decodeURIComponent(name.replaceAll("+", " "));
const flag = z.enum(["true", "false"]).transform((value) => value === "true");

const entry = z.object({
  Key: z.string().transform(decodeName),
  VersionId: z.string(),
  IsLatest: flag,
  LastModified: z.iso.datetime().transform((at) => new Date(at)),
  Size: z.string().regex(/^\d+$/).transform(Number).default(0),
  ETag: z.string().default(""),
});
const listing = z.object({
  ListVersionsResult: z.object({
    IsTruncated: flag,
    NextKeyMarker: z.string().transform(decodeName).optional(),
    NextVersionIdMarker: z.string().default(""),
    Version: z.array(entry).default([]),
    DeleteMarker: z.array(entry).default([]),
  }),
});

/** A page of a listing, and where the next one begins: null after the last. */
interface VersionPage {
  readonly versions: readonly ObjectVersion[];
  readonly next: { readonly "key-marker": string; readonly "version-id-marker": string } | null;
}

/** Reads a page: versions first, then markers. @throws Error when it is incomplete, or says no next page but has one. */
export function readVersions(body: string): VersionPage {
  const { ListVersionsResult: page } = listing.parse(parser.parse(body, true));
  const convert = (isMarker: boolean) => (one: z.infer<typeof entry>) => ({
    name: one.Key,
    versionId: one.VersionId,
    isMarker,
    isLatest: one.IsLatest,
    modified: one.LastModified,
    size: one.Size,
    etag: one.ETag,
  });
  const versions = [...page.Version.map(convert(false)), ...page.DeleteMarker.map(convert(true))];
  if (!page.IsTruncated) return { versions, next: null };
  if (page.NextKeyMarker === undefined)
    throw new Error("the listing is truncated, but has no marker for the next page");
  return { versions, next: { "key-marker": page.NextKeyMarker, "version-id-marker": page.NextVersionIdMarker } };
}
