import type { Bucket, ObjectVersion } from "./bucket.ts";
import { formatTime, openBucket } from "./call.ts";
import type { Answer, Call } from "./call.ts";
import { encodePath } from "./encoding.ts";
import { Refusal } from "./refusal.ts";
import { writeXml } from "./xml.ts";

const answerXml = (root: string, content: object): Answer => ({
  status: 200,
  headers: { "content-type": "application/xml" },
  body: writeXml(root, content),
});

/** A page: what it shows, which names it folds at the delimiter, and where the next one begins. */
interface Page {
  readonly shown: readonly ObjectVersion[];
  readonly folded: readonly string[];
  readonly last: ObjectVersion | undefined;
  readonly isTruncated: boolean;
}

function cutPage({ query }: Call, entries: readonly ObjectVersion[], isAfter: (entry: ObjectVersion) => boolean): Page {
  const most = Math.min(1000, Number(query.get("max-keys") ?? 1000));
  if (!Number.isInteger(most) || most < 0) throw new Refusal("InvalidArgument");
  const prefix = query.get("prefix") ?? "";
  const delimiter = query.get("delimiter") ?? "";
  const shown: ObjectVersion[] = [];
  const folded = new Set<string>();
  let last: ObjectVersion | undefined;
  for (const entry of entries) {
    if (!entry.name.startsWith(prefix) || !isAfter(entry)) continue;
    const cut = delimiter === "" ? -1 : entry.name.indexOf(delimiter, prefix.length);
    const group = cut < 0 ? null : entry.name.slice(0, cut + delimiter.length);
    if (group === null || !folded.has(group)) {
      if (shown.length + folded.size >= most) return { shown, folded: [...folded], last, isTruncated: most > 0 };
      if (group === null) shown.push(entry);
      else folded.add(group);
    }
    last = entry;
  }
  return { shown, folded: [...folded], last, isTruncated: false };
}

/** Names as they are, or encoded when the caller wants that. */
function nameWriter({ query }: Call): (name: string) => string {
  const encoding = query.get("encoding-type");
  if (encoding !== undefined && encoding !== "url") throw new Refusal("InvalidArgument");
  return encoding === "url" ? encodePath : (name) => name;
}

const describeObject = ({ modified, etag, body }: ObjectVersion) => ({
  LastModified: formatTime(modified),
  ETag: `"${etag}"`,
  Size: body.length,
  StorageClass: "STANDARD",
});

const isAfterName = (start: string) => (entry: ObjectVersion) =>
  Buffer.compare(Buffer.from(entry.name), Buffer.from(start)) > 0;

/** Objects that no marker hides, in either version of the call. */
export function listObjects(call: Call): Answer {
  const { query } = call;
  const bucket = openBucket(call, "ListBucket");
  const write = nameWriter(call);
  const isSecond = query.get("list-type") === "2";
  const token = query.get("continuation-token");
  const start = isSecond
    ? Buffer.from(token ?? "", "base64url").toString() || (query.get("start-after") ?? "")
    : (query.get("marker") ?? "");
  const latest = bucket.versions.filter((entry) => bucket.isLatest(entry) && !entry.isMarker);
  const page = cutPage(call, latest, start === "" ? () => true : isAfterName(start));
  const next = page.last?.name ?? "";
  const position = isSecond
    ? {
        KeyCount: page.shown.length + page.folded.length,
        ...(page.isTruncated ? { NextContinuationToken: Buffer.from(next).toString("base64url") } : {}),
      }
    : { Marker: write(start), ...(page.isTruncated ? { NextMarker: write(next) } : {}) };
  return answerXml("ListBucketResult", {
    Name: bucket.name,
    Prefix: write(query.get("prefix") ?? ""),
    IsTruncated: page.isTruncated,
    ...position,
    Contents: page.shown.map((entry) => ({ Key: write(entry.name), ...describeObject(entry) })),
    CommonPrefixes: page.folded.map((name) => ({ Prefix: write(name) })),
  });
}

/** Which entries come after a name, and after one of its versions. */
function isAfterVersion(bucket: Bucket, name: string, id: string): (entry: ObjectVersion) => boolean {
  if (name === "") return () => true;
  const order = bucket.versions;
  const at = order.findIndex((entry) => entry.name === name && entry.id === id);
  if (id === "" || at < 0) return isAfterName(name);
  const after = new Set(order.slice(at + 1));
  return (entry) => after.has(entry);
}

/** All versions and markers. */
export function listVersions(call: Call): Answer {
  const { query } = call;
  const bucket = openBucket(call, "ListBucketVersions");
  const write = nameWriter(call);
  const name = query.get("key-marker") ?? "";
  const id = query.get("version-id-marker") ?? "";
  const page = cutPage(call, bucket.versions, isAfterVersion(bucket, name, id));
  const identify = (entry: ObjectVersion) => ({
    Key: write(entry.name),
    VersionId: entry.id,
    IsLatest: bucket.isLatest(entry),
  });
  const next = { NextKeyMarker: write(page.last?.name ?? ""), NextVersionIdMarker: page.last?.id };
  return answerXml("ListVersionsResult", {
    Name: bucket.name,
    Prefix: write(query.get("prefix") ?? ""),
    KeyMarker: write(name),
    VersionIdMarker: id,
    IsTruncated: page.isTruncated,
    ...(page.isTruncated ? next : {}),
    Version: page.shown
      .filter((entry) => !entry.isMarker)
      .map((entry) => ({ ...identify(entry), ...describeObject(entry) })),
    DeleteMarker: page.shown
      .filter((entry) => entry.isMarker)
      .map((entry) => ({ ...identify(entry), LastModified: formatTime(entry.modified) })),
    CommonPrefixes: page.folded.map((folded) => ({ Prefix: write(folded) })),
  });
}

/** All buckets of the account: every key may see their names. */
export function listBuckets({ buckets }: Call): Answer {
  const all = [...buckets.values()].map(({ name, created }) => ({ Name: name, CreationDate: formatTime(created) }));
  return answerXml("ListAllMyBucketsResult", { Buckets: { Bucket: all } });
}
