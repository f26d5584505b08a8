import type { ObjectVersion } from "./bucket.ts";
import { canBypass, formatTime, need, openBucket } from "./call.ts";
import type { Answer, Call } from "./call.ts";
import { keptHeaders, md5 } from "./encoding.ts";
import { setRetention } from "./object-lock.ts";
import { Refusal } from "./refusal.ts";
import { abortUpload, completeUpload, listParts, startUpload, storePart } from "./uploads.ts";
import { writeXml } from "./xml.ts";

const nameVersion = ({ id }: ObjectVersion): Record<string, string> =>
  id === "null" ? {} : { "x-amz-version-id": id };

function storeObject(call: Call): Answer {
  const bucket = openBucket(call, "PutObject");
  const unknown = ["x-amz-copy-source", "x-amz-object-lock-mode", "x-amz-tagging"].find((name) => name in call.headers);
  if (unknown !== undefined) throw new Refusal("NotImplemented", `the stand-in has no ${unknown}`);
  bucket.needRoom(call.body.length);
  const etag = md5(call.body).toString("hex");
  const content = { body: call.body, etag, headers: keptHeaders(call.headers) };
  const version = bucket.store(call.objectName, content, call.now);
  return { status: 200, headers: { etag: `"${etag}"`, ...nameVersion(version) } };
}

/** The bytes that a `Range` asks for: from the first to before the last. */
function readRange(range: string, size: number): readonly [from: number, to: number] {
  const [, first = "", last = ""] = /^bytes=(\d*)-(\d*)$/.exec(range) ?? [];
  if (first === "" && last === "") return [0, size];
  const from = first === "" ? Math.max(0, size - Number(last)) : Number(first);
  const to = first === "" || last === "" ? size : Math.min(size, Number(last) + 1);
  if (from >= to) throw new Refusal("InvalidRange");
  return [from, to];
}

function readObject(call: Call): Answer {
  const id = call.query.get("versionId");
  const version = openBucket(call, id === undefined ? "GetObject" : "GetObjectVersion").find(call.objectName, id);
  const { body, etag, modified, headers, retention } = version;
  const lock =
    retention === null
      ? {}
      : {
          "x-amz-object-lock-mode": retention.mode,
          "x-amz-object-lock-retain-until-date": formatTime(retention.until),
        };
  const about = {
    ...headers,
    ...nameVersion(version),
    ...lock,
    etag: `"${etag}"`,
    "accept-ranges": "bytes",
    "last-modified": new Date(modified).toUTCString(),
  };
  const { range } = call.headers;
  if (range === undefined) return { status: 200, headers: about, body };
  const [from, to] = readRange(range, body.length);
  const position = `bytes ${String(from)}-${String(to - 1)}/${String(body.length)}`;
  return { status: 206, headers: { ...about, "content-range": position }, body: body.subarray(from, to) };
}

function deleteObject(call: Call): Answer {
  const bucket = openBucket(call, "DeleteObject");
  const id = call.query.get("versionId");
  if (id !== undefined) need(call, "DeleteObjectVersion");
  const gone =
    id === undefined
      ? bucket.hide(call.objectName, call.now)
      : bucket.delete(call.objectName, id, call.now, canBypass(call));
  if (gone === null) return { status: 204 };
  return {
    status: 204,
    headers: { ...nameVersion(gone), ...(gone.isMarker ? { "x-amz-delete-marker": "true" } : {}) },
  };
}

function lockObject(call: Call): Answer {
  const bucket = openBucket(call, "PutObjectRetention");
  const version = bucket.find(call.objectName, call.query.get("versionId"));
  setRetention(bucket, version, call.body, call.now, canBypass(call));
  return { status: 200 };
}

function showRetention(call: Call): Answer {
  const { retention } = openBucket(call, "GetObjectRetention").find(call.objectName, call.query.get("versionId"));
  if (retention === null) throw new Refusal("ObjectLockConfigurationNotFoundError");
  const content = { Mode: retention.mode, RetainUntilDate: formatTime(retention.until) };
  return { status: 200, body: writeXml("Retention", content) };
}

/** Calls about an object, by method and by what the query names. */
const calls: Readonly<Record<string, (call: Call) => Answer>> = {
  "PUT ": storeObject,
  "GET ": readObject,
  "HEAD ": readObject,
  "DELETE ": deleteObject,
  "PUT retention": lockObject,
  "GET retention": showRetention,
  "POST uploads": startUpload,
  "PUT uploadId": storePart,
  "GET uploadId": listParts,
  "POST uploadId": completeUpload,
  "DELETE uploadId": abortUpload,
};

const settings = /^(?:acl|attributes|legal-hold|restore|retention|select|tagging|torrent|uploadId|uploads)$/;

/** Answers what is asked of an object. */
export function answerForObject(call: Call): Answer {
  const setting = [...call.query.keys()].find((name) => settings.test(name)) ?? "";
  const answer = calls[`${call.method} ${setting}`];
  if (answer === undefined) throw new Refusal("NotImplemented", `the stand-in has no ${call.method} ${setting}`);
  return answer(call);
}
