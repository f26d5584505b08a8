import { hash } from "node:crypto";
import type { DrawnRequest } from "./client.ts";
import type { PhpOrder } from "./director.ts";

export const writingMethods = ["POST", "POST", "PUT", "PATCH", "DELETE", "MOVE", "MKCOL", "PROPPATCH"];
const otherMethods = ["OPTIONS", "PROPFIND", "REPORT", "COPY", "LOCK"];
const statuses = [201, 207, 301, 302, 307, 400, 401, 403, 404, 418, 419, 429, 500, 502, 503, 504];
const paths = [
  "/page/@",
  "/page/@/?a=1&b[]=%20+x",
  "/index.php?p=@",
  "/remote.php/dav/@/a%20b.txt",
  "/caf%C3%A9//@/a%2Fb",
  "/styles/@.css",
  "/previews/@.jpg?w=9",
  "/api/@.json",
];
const requestHeaders = Object.entries({
  cookie: "session=abc; theme=dark",
  authorization: "Basic YTpi",
  "accept-language": "de, en;q=0.5",
  origin: "https://app.example.org",
  range: "bytes=2-11",
  "if-none-match": '"other"',
  "if-modified-since": "Mon, 01 Jan 2001 00:00:00 GMT",
  "cache-control": "no-cache",
  depth: "1",
  destination: "/remote.php/dav/b",
  "x-http-method-override": "PUT",
  "x-requested-with": "XMLHttpRequest",
  "x-long": "a".repeat(3000),
  "x-empty": "",
});
const answerHeaders = [
  ["Set-Cookie: a=1; HttpOnly", "Set-Cookie: b=2"],
  ["Cache-Control: public, max-age=600"],
  ['ETag: "6553f100-c80"'],
  ["Vary: Origin", "Vary: Accept-Language"],
  ["Location: /elsewhere?a=1"],
  ["Retry-After: 120"],
  ['WWW-Authenticate: Basic realm="shop"'],
  ["Link: </a.css>; rel=preload", "Link: </b.js>; rel=preload"],
  ["X-Robots-Tag: none"],
  ["X-Accel-Buffering: no"],
  ["X-Accel-Expires: 0"],
  ["Last-Modified: Tue, 14 Nov 2023 22:13:20 GMT"],
  [`Content-Security-Policy: ${"a".repeat(6000)}`],
];

/** Draws requests and answers, always the same ones for a name. The name is part of each URL, so no other scene has cached it. */
export function createDrawer(name: string) {
  let count = 0;
  const drawBelow = (limit: number): number => hash("md5", `${name} ${count++}`, "buffer").readUInt32BE() % limit;
  const pick = <Item>(items: readonly Item[]): Item => items[drawBelow(items.length)] as Item;
  const pickSome = <Item>(items: readonly Item[]): Item[] => items.filter(() => drawBelow(8) === 0);
  const drawPath = (): string => pick(paths).replace("@", `${name}-${count}`);
  const drawGet = (): DrawnRequest => ({
    protocol: pick(["http", "https", "h2"] as const),
    from: `127.0.9.${1 + drawBelow(4)}`,
    method: "GET",
    path: drawPath(),
    headers: { "user-agent": "Mozilla/5.0", ...pick([{}, { "accept-encoding": "gzip, br" }]) },
  });
  const drawRequest = (): DrawnRequest => {
    const get = drawGet();
    const method = pick([
      "GET",
      "GET",
      pick(["GET", "HEAD"]),
      pick(writingMethods),
      pick(writingMethods),
      pick(otherMethods),
    ]);
    const request = { ...get, method, headers: { ...get.headers, ...Object.fromEntries(pickSome(requestHeaders)) } };
    if (method === "GET" || method === "HEAD") return request;
    const type = pick(["application/x-www-form-urlencoded", "application/json", "application/octet-stream"]);
    return {
      ...request,
      headers: { ...request.headers, "content-type": type },
      body: { bytes: pick([0, 1, 300, 9000, 70_000, 1_500_000]), chunked: pick([true, false]) },
    };
  };
  const drawOrder = (): PhpOrder => {
    const status = pick([200, 200, 200, pick(statuses), pick(statuses), pick([204, 304, 418, 502, 503, 504])]);
    const headers = [
      `Content-Type: ${pick(["text/html", "text/html", "text/css", "application/json", "image/jpeg"])}`,
      ...pickSome(answerHeaders).flat(),
    ];
    if (status === 204 || status === 304) return { status, headers };
    const piece = "".padEnd(pick([0, 20, 1500, 1500, 40_000, 400_000]), `${name} ${count} `);
    return { status, headers: [...headers, ...pick([[], [`Content-Length: ${piece.length}`]])], piece };
  };
  return { pick, drawPath, drawGet, drawRequest, drawOrder };
}

export type RequestDrawer = ReturnType<typeof createDrawer>;
