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
