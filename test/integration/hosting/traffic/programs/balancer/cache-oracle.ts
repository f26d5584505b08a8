/**
 * Decides whether a shared cache may answer a request with a response that the site gave to an earlier one. The rules
 * come from RFC 9111 and from docs/sites/page-cache.md. They must not be derived from the product's rules:
 * a test that shares a mistake with the product cannot find it.
 */

/** Name and value. A name may occur on several lines. */
export type HeaderLine = readonly [name: string, value: string];

export interface VisitorRequest {
  /** The visitor's IP address. */
  readonly from: string;
  readonly site: string;
  readonly method: string;
  /** Empty, or with its question mark. */
  readonly query: string;
  readonly headers: readonly HeaderLine[];
}

export interface SiteResponse {
  readonly status: number;
  readonly headers: readonly HeaderLine[];
}

/** A request as the visitor sent it, and its headers as they reach the site. */
export interface ForwardedRequest {
  readonly sent: VisitorRequest;
  readonly received: readonly HeaderLine[];
}

interface Directive {
  readonly name: string;
  readonly argument: string;
}

const analyticsCookies = new Set(["_ga", "_gid", "_fbp"]);
const bypassHeaders = ["authorization", "x-api-key", "range"];

/** The three formats of RFC 9110, 5.6.7. `Date.parse` alone would also accept "0" and "2099". */
const httpDates = [
  /^\w{3}, \d\d \w{3} \d{4} \d\d:\d\d:\d\d GMT$/,
  /^\w{6,9}, \d\d-\w{3}-\d\d \d\d:\d\d:\d\d GMT$/,
  /^\w{3} \w{3} [ \d]\d \d\d:\d\d:\d\d \d{4}$/,
];

/** The values of all lines of a header, whose name is given in lower case. */
export function listValues(headers: readonly HeaderLine[], name: string): string[] {
  return headers.filter(([other]) => other.toLowerCase() === name).map(([, value]) => value);
}

/** The members of a list over all its lines (RFC 9110, 5.3 and 5.6.1). A comma in quotes separates nothing. */
function listMembers(headers: readonly HeaderLine[], name: string): string[] {
  return listValues(headers, name)
    .flatMap((value) => value.match(/(?:"(?:\\.|[^"\\])*"|[^,])+/g) ?? [])
    .map((member) => member.trim())
    .filter((member) => member !== "");
}

/** RFC 9111, 5.2: names ignore letter case, and arguments may be in quotes. */
function parseDirectives(headers: readonly HeaderLine[]): Directive[] {
  return listMembers(headers, "cache-control").map((member) => {
    const [name = "", ...rest] = member.split("=");
    return { name: name.toLowerCase(), argument: rest.join("=").replace(/^"(.*)"$/, "$1") };
  });
}

/** Seconds since 1970. An invalid date is in the past (RFC 9111, 5.3). */
function parseDate(text: string): number {
  if (!httpDates.some((format) => format.test(text))) return 0;
  return Date.parse(text.endsWith("GMT") ? text : `${text} GMT`) / 1000;
}

/** An invalid number counts as zero, which makes a lifetime end at once and an age be ignored (4.2.1 and 5.1). */
function parseSeconds(text = ""): number {
  return /^\d+$/.test(text) ? Number(text) : 0;
}

/** RFC 9111, 4.2.1: the first of several values counts. Without any, the cache chooses a lifetime itself. */
function computeLifetime(headers: readonly HeaderLine[]): number {
  const directives = parseDirectives(headers);
  const maxAge =
    directives.find(({ name }) => name === "s-maxage") ?? directives.find(({ name }) => name === "max-age");
  if (maxAge !== undefined) return parseSeconds(maxAge.argument);
  const [expires] = listValues(headers, "expires");
  const [date = ""] = listValues(headers, "date");
  return expires === undefined ? Infinity : parseDate(expires) - parseDate(date);
}

/** nginx's own header: a lifetime in seconds, or `@` and the moment at which it ends. */
function isExpiredForNginx(headers: readonly HeaderLine[]): boolean {
  const [value = ""] = listValues(headers, "x-accel-expires");
  const [date = ""] = listValues(headers, "date");
  return value.startsWith("@") ? Number(value.slice(1)) <= parseDate(date) : /^0+$/.test(value);
}

function isJsonOrXml(headers: readonly HeaderLine[]): boolean {
  return listValues(headers, "content-type").some((type) => /^[^;]*[/+](json|xml)\s*(;|$)/i.test(type));
}

function explainUncacheableResponse({ status, headers }: SiteResponse): string | undefined {
  const directives = parseDirectives(headers).map(({ name }) => name);
  // The manual makes no exception for the forms that name headers, such as private="Set-Cookie".
  const ban = directives.find((name) => ["private", "no-cache", "no-store"].includes(name));
  const age = parseSeconds(listMembers(headers, "age")[0]);
  if (status !== 200 && status !== 404) return `it has the status ${status}`;
  if (ban !== undefined) return `it is ${ban}`;
  if (listValues(headers, "set-cookie").some((cookie) => cookie !== "")) return "it sets a cookie";
  if (isJsonOrXml(headers) && !directives.includes("public")) return "it is JSON or XML, and not public";
  if (computeLifetime(headers) <= age) return "it was stale when the site sent it";
  if (isExpiredForNginx(headers)) return "X-Accel-Expires forbids it";
  return undefined;
}

function explainBypass({ method, headers }: VisitorRequest): string | undefined {
  const cookies = listValues(headers, "cookie").flatMap((line) => line.split(";"));
  const ownCookie = cookies.find((cookie) => !analyticsCookies.has(cookie.trim().split("=")[0] ?? ""));
  if (method !== "GET" && method !== "HEAD") return `the method ${method}`;
  if (ownCookie !== undefined) return `the cookie ${ownCookie.trim()}`;
  return bypassHeaders.find((name) => listValues(headers, name).length > 0);
}

/** The manual: a query that has only tracking parameters is ignored. */
function identifyPage({ site, query }: VisitorRequest): string {
  const isTrackingOnly = [...new URLSearchParams(query).keys()].every((name) => name.startsWith("utm_"));
  return isTrackingOnly ? site : site + query;
}

/** RFC 9111, 4.1. What counts is the header that the site gets, which the balancer may have set or changed. */
function findVaryMismatch(
  response: SiteResponse,
  first: ForwardedRequest,
  later: ForwardedRequest,
): string | undefined {
  const normalize = ({ received }: ForwardedRequest, name: string) => listMembers(received, name).join(",");
  return listMembers(response.headers, "vary")
    .map((name) => name.toLowerCase())
    .find((name) => name === "*" || normalize(first, name) !== normalize(later, name));
}

/** Why the response to `first` must not be given to `later`; undefined if it may. */
export function explainForbiddenReuse(
  response: SiteResponse,
  first: ForwardedRequest,
  later: ForwardedRequest,
): string | undefined {
  const firstBypass = explainBypass(first.sent);
  const laterBypass = explainBypass(later.sent);
  const mismatch = findVaryMismatch(response, first, later);
  if (identifyPage(first.sent) !== identifyPage(later.sent)) return "it belongs to another URL";
  if (firstBypass !== undefined) return `it answered a request with ${firstBypass}`;
  if (laterBypass !== undefined) return `a request with ${laterBypass} must reach the site`;
  if (mismatch !== undefined) return `it varies by ${mismatch}`;
  return explainUncacheableResponse(response);
}
