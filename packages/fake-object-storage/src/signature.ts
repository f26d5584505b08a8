import { createHmac, timingSafeEqual } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";
import { encodePart, encodePath, sha256 } from "./encoding.ts";
import type { AccessKey, AccessKeys } from "./keys.ts";
import { Refusal } from "./refusal.ts";

/** A request as it arrived. */
export interface SignedRequest {
  readonly method: string;
  /** Decoded, with the slash in front. */
  readonly path: string;
  readonly query: ReadonlyMap<string, string>;
  readonly headers: IncomingHttpHeaders;
}

/** Who signed, and what later signatures of the same request build on. */
export interface Signature {
  readonly key: AccessKey;
  /** Signs a text with the key of that day. */
  readonly sign: (text: string) => string;
  readonly signature: string;
  readonly date: string;
  readonly scope: string;
}

const algorithm = "AWS4-HMAC-SHA256";
/** Clocks may differ by this (ceph/ceph, `rgw_auth_s3.h`, `RGW_AUTH_GRACE`). */
const mostSkewMs = 15 * 60_000;
/** The longest life of a presigned URL, in seconds. */
const longestLife = 7 * 24 * 3600;

interface Claim {
  readonly credential: string;
  readonly signedHeaders: string;
  readonly signature: string;
  readonly date: string;
  readonly isUrl: boolean;
}

function readClaim({ headers, query }: SignedRequest): Claim {
  const isUrl = query.has("X-Amz-Signature");
  const said = headers.authorization;
  if (!isUrl && said === undefined) throw new Refusal("AccessDenied");
  const fields = new Map(
    (said ?? "")
      .slice(algorithm.length)
      .split(",")
      .map((field) => {
        const [name = "", value = ""] = field.trim().split("=", 2);
        return [name, value] as const;
      }),
  );
  const named = isUrl ? query.get("X-Amz-Algorithm") === algorithm : said?.startsWith(`${algorithm} `) === true;
  const read = (name: string) => (isUrl ? query.get(`X-Amz-${name}`) : fields.get(name)) ?? "";
  const date = isUrl ? read("Date") : String(headers["x-amz-date"] ?? "");
  const claim = { credential: read("Credential"), signedHeaders: read("SignedHeaders"), signature: read("Signature") };
  if (!named || !/^\d{8}T\d{6}Z$/.test(date) || Object.values(claim).includes("")) throw new Refusal("InvalidArgument");
  return { ...claim, date, isUrl };
}

function checkTime({ date, isUrl }: Claim, { query }: SignedRequest, now: number): void {
  const at = Date.parse(date.replace(/^(\d{4})(\d\d)(\d\dT\d\d)(\d\d)/, "$1-$2-$3:$4:"));
  if (!isUrl) {
    if (!(Math.abs(now - at) <= mostSkewMs)) throw new Refusal("RequestTimeTooSkewed");
    return;
  }
  const seconds = Number(query.get("X-Amz-Expires"));
  if (!Number.isInteger(seconds) || seconds < 1 || seconds > longestLife || now >= at + seconds * 1000)
    throw new Refusal("AccessDenied");
  if (at > now + mostSkewMs) throw new Refusal("RequestTimeTooSkewed");
}

/** The request as both sides write it before they sign. */
function writeCanonical(request: SignedRequest, claim: Claim): string {
  const names = claim.signedHeaders.split(";");
  const unsigned = Object.keys(request.headers).find((name) => name.startsWith("x-amz-") && !names.includes(name));
  if (!names.includes("host") || unsigned !== undefined) throw new Refusal("SignatureDoesNotMatch");
  const query = [...request.query]
    .filter(([name]) => name !== "X-Amz-Signature")
    .map(([name, value]) => `${encodePart(name)}=${encodePart(value)}`)
    .toSorted((a, b) => (a < b ? -1 : 1));
  const headers = names.map((name) => {
    const value = request.headers[name] ?? "";
    return `${name}:${String(value).trim().replaceAll(/ +/g, " ")}\n`;
  });
  const payload = claim.isUrl ? "UNSIGNED-PAYLOAD" : String(request.headers["x-amz-content-sha256"]);
  return [
    request.method,
    encodePath(request.path),
    query.join("&"),
    headers.join(""),
    claim.signedHeaders,
    payload,
  ].join("\n");
}

const hmac = (key: Buffer | string, text: string): Buffer => createHmac("sha256", key).update(text).digest();

/** Checks version 4 of AWS' signatures, in headers or in the URL; refuses what is not signed by one of the keys. */
export function checkSignature(request: SignedRequest, keys: Pick<AccessKeys, "find">, now: number): Signature {
  const claim = readClaim(request);
  const [accessKey = "", ...scope] = claim.credential.split("/");
  const [day = "", region = "", service, end] = scope;
  if (scope.length !== 4 || service !== "s3" || end !== "aws4_request" || !claim.date.startsWith(day))
    throw new Refusal("InvalidArgument");
  checkTime(claim, request, now);
  const key = keys.find(accessKey);
  const dayKey = [day, region, "s3", "aws4_request"].reduce<Buffer | string>(hmac, `AWS4${key.secretKey}`);
  const sign = (text: string) => hmac(dayKey, text).toString("hex");
  const text = [algorithm, claim.date, scope.join("/"), sha256(writeCanonical(request, claim))].join("\n");
  const wanted = Buffer.from(sign(text));
  const given = Buffer.from(claim.signature);
  if (wanted.length !== given.length || !timingSafeEqual(wanted, given)) throw new Refusal("SignatureDoesNotMatch");
  return { key, sign, signature: claim.signature, date: claim.date, scope: scope.join("/") };
}
