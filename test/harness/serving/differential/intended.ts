type RecordedValues = Readonly<Record<string, string>>;

interface IntendedDifference {
  readonly reason: string;
  readonly codes: RegExp;
  readonly applies?: (plain: RecordedValues, nonet: RecordedValues) => boolean;
}

const listVary = (values: RecordedValues): string =>
  (values["header:vary"] ?? "")
    .split(/, */)
    .filter((name) => name !== "" && name !== "Accept-Encoding")
    .join();

/** All that may differ. The scenes reach no rate limit, and ask for no page again that the cache may answer with. */
export const intendedDifferences: readonly IntendedDifference[] = [
  { reason: "PHP that a page starts finds the settings of its site.", codes: /^php:PHP_INI_SCAN_DIR$/ },
  { reason: "The balancer names the visitor.", codes: /^php:HTTP_X_(?:REAL_IP|FORWARDED_FOR|FORWARDED_PROTO)$/ },
  {
    reason: "Each connection has its own protocol, framing and time.",
    codes: /^php:(?:SERVER_PROTOCOL|HTTP_CONNECTION|HTTP_TRANSFER_ENCODING)$|^header:(?:date|transfer-encoding)$/,
  },
  {
    reason: "The balancer reads a whole body, and states its length.",
    codes: /^php:HTTP_CONTENT_LENGTH$/,
    applies: (plain, nonet) => nonet["php:HTTP_CONTENT_LENGTH"] === plain["php:CONTENT_LENGTH"],
  },
  { reason: "The cache says where an answer is from, and how old.", codes: /^header:(?:x-cache|age)$/ },
  {
    reason: "The cache keeps one compressed variant.",
    codes: /^php:HTTP_ACCEPT_ENCODING$/,
    applies: (_, nonet) => nonet["php:HTTP_ACCEPT_ENCODING"] === "gzip",
  },
  {
    reason: "The cache fetches a whole page for a HEAD.",
    codes: /^php:REQUEST_METHOD$/,
    applies: (plain, nonet) => plain["php:REQUEST_METHOD"] === "HEAD" && nonet["header:x-cache"] === "MISS",
  },
  {
    reason: "Text is compressed.",
    codes: /^header:(?:content-encoding|content-length|accept-ranges|etag)$/,
    applies: (_, nonet) => nonet["header:content-encoding"] === "gzip",
  },
  {
    reason: "nginx ignores a range of what it compresses.",
    codes: /^(?:status|body|header:content-range)$/,
    applies: (plain, nonet) =>
      plain["status"] === "206" && nonet["status"] === "200" && nonet["header:content-encoding"] === "gzip",
  },
  {
    reason: "What can be compressed varies by Accept-Encoding.",
    codes: /^header:vary$/,
    applies: (plain, nonet) => listVary(plain) === listVary(nonet),
  },
];

/** What may differ besides from one plain Apache. */
export const intendedWithApache: readonly IntendedDifference[] = [
  { reason: "The visitor's connection ends at nginx.", codes: /^header:(?:server|connection|keep-alive)$/ },
  { reason: "PHP is told where the values of php_value are.", codes: /^php:PHP_(?:ADMIN_)?VALUE$/ },
  {
    reason: "mod_expires counts from the time of the request, and Cache-Control has the same span.",
    codes: /^header:expires$/,
    applies: (plain, nonet) => [plain, nonet].every((one) => "header:expires" in one && "header:cache-control" in one),
  },
  {
    reason: "The plain Apache gets no HTTP/2, and the client states the length of a missing body only in HTTP/1.1.",
    codes: /^php:CONTENT_LENGTH$/,
    applies: (plain, nonet) => plain["php:CONTENT_LENGTH"] === "0" && nonet["php:CONTENT_LENGTH"] === undefined,
  },
  {
    reason: "The cache fetches a whole page for a HEAD, and so learns that it is empty.",
    codes: /^header:content-length$/,
    applies: (plain, nonet) =>
      plain["php:REQUEST_METHOD"] === "HEAD" &&
      nonet["header:x-cache"] === "MISS" &&
      nonet["header:content-length"] === "0",
  },
  { reason: "nginx takes its orders out of an answer.", codes: /^header:x-accel-(?:buffering|expires)$/ },
  {
    reason: "nginx sends the file that PHP hands over.",
    codes: /^(?:status|body|header:.*)$/,
    applies: (plain) => plain["header:x-accel-redirect"] !== undefined,
  },
];
