import { randomBytes } from "node:crypto";
import { z } from "zod";
import type { Bucket, Upload } from "./bucket.ts";
import { openBucket } from "./call.ts";
import type { Answer, Call } from "./call.ts";
import { keptHeaders, md5 } from "./encoding.ts";
import type { Action } from "./keys.ts";
import { Refusal } from "./refusal.ts";
import { readXml, writeXml } from "./xml.ts";

/** Every part but the last has at least this many bytes (docs.aws.amazon.com, "Amazon S3 multipart upload limits"). */
const smallestPart = 5 * 1024 * 1024;

const answerXml = (root: string, content: object): Answer => ({ status: 200, body: writeXml(root, content) });

function find(call: Call, action: Action): { bucket: Bucket; upload: Upload } {
  const bucket = openBucket(call, action);
  const upload = bucket.uploads.get(call.query.get("uploadId") ?? "");
  if (upload?.name !== call.objectName) throw new Refusal("NoSuchUpload");
  return { bucket, upload };
}

export function startUpload(call: Call): Answer {
  const bucket = openBucket(call, "PutObject");
  const id = randomBytes(24).toString("base64url");
  const headers = keptHeaders(call.headers);
  bucket.uploads.set(id, { id, name: call.objectName, headers, parts: new Map(), started: call.now });
  return answerXml("InitiateMultipartUploadResult", { Bucket: bucket.name, Key: call.objectName, UploadId: id });
}

export function storePart(call: Call): Answer {
  const { bucket, upload } = find(call, "PutObject");
  const part = Number(call.query.get("partNumber"));
  if (!Number.isInteger(part) || part < 1 || part > 10_000) throw new Refusal("InvalidArgument");
  bucket.needRoom(call.body.length);
  const etag = md5(call.body).toString("hex");
  upload.parts.set(part, { body: call.body, etag });
  return { status: 200, headers: { etag: `"${etag}"` } };
}

export function listParts(call: Call): Answer {
  const { bucket, upload } = find(call, "ListMultipartUploadParts");
  const parts = [...upload.parts].toSorted(([a], [b]) => a - b);
  return answerXml("ListPartsResult", {
    Bucket: bucket.name,
    Key: upload.name,
    UploadId: upload.id,
    IsTruncated: false,
    Part: parts.map(([part, { body, etag }]) => ({ PartNumber: part, ETag: `"${etag}"`, Size: body.length })),
  });
}

const completeDocument = z.object({
  CompleteMultipartUpload: z.object({
    Part: z.array(z.object({ PartNumber: z.string().transform(Number), ETag: z.string() })).min(1),
  }),
});

/** Makes an object of the named parts; refuses when one is missing, too small, or out of order. */
export function completeUpload(call: Call): Answer {
  const { bucket, upload } = find(call, "PutObject");
  const parsed = completeDocument.safeParse(readXml(call.body.toString()));
  if (!parsed.success) throw new Refusal("MalformedXML");
  const { Part: named } = parsed.data.CompleteMultipartUpload;
  const parts = named.map(({ PartNumber: number, ETag: etag }, index) => {
    if (number <= (named[index - 1]?.PartNumber ?? 0)) throw new Refusal("InvalidPartOrder");
    const part = upload.parts.get(number);
    if (part?.etag !== etag.replaceAll('"', "")) throw new Refusal("InvalidPart");
    return part;
  });
  if (parts.slice(0, -1).some(({ body }) => body.length < smallestPart)) throw new Refusal("EntityTooSmall");
  const sums = md5(Buffer.concat(parts.map(({ etag }) => Buffer.from(etag, "hex"))));
  const etag = `${sums.toString("hex")}-${String(parts.length)}`;
  const body = Buffer.concat(parts.map((part) => part.body));
  bucket.uploads.delete(upload.id);
  const { id } = bucket.store(upload.name, { body, etag, headers: upload.headers }, call.now);
  const answer = answerXml("CompleteMultipartUploadResult", {
    Bucket: bucket.name,
    Key: upload.name,
    ETag: `"${etag}"`,
  });
  return { ...answer, headers: id === "null" ? {} : { "x-amz-version-id": id } };
}

export function abortUpload(call: Call): Answer {
  const { bucket, upload } = find(call, "AbortMultipartUpload");
  bucket.uploads.delete(upload.id);
  return { status: 204 };
}
