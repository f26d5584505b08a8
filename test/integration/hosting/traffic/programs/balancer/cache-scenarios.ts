import * as fc from "fast-check";
import { listValues, type HeaderLine, type SiteResponse, type VisitorRequest } from "./cache-oracle.ts";

/** Visits to one new page, one after the other. The site gives its responses in turn. */
export interface Scenario {
  readonly responses: readonly SiteResponse[];
  readonly visits: readonly VisitorRequest[];
}

const addresses = ["127.0.0.11", "127.0.0.12", "127.0.0.13"] as const;
const plainVisit: VisitorRequest = { from: addresses[0], site: "shop", method: "GET", query: "", headers: [] };

/** Request headers that a page may depend on, if it names them in `Vary`. */
const negotiatedHeaders: Readonly<Record<string, readonly [string, string, ...string[]]>> = {
  "Accept-Language": ["de", "en", "de, en;q=0.5"],
  "Accept-Encoding": ["gzip", "identity", "br", "gzip, br", "gzip;q=0"],
  Accept: ["text/html", "image/webp"],
  "User-Agent": ["Mozilla/5.0 (iPhone)", "Mozilla/5.0 (X11)"],
  Cookie: ["_ga=1", "_ga=2; _gid=3", "_fbp=4"],
  Origin: ["https://a.example.org", "https://b.example.org"],
  Referer: ["https://a.example.org/", "https://b.example.org/"],
  "X-Currency": ["EUR", "0", "eur"],
  "X-Forwarded-For": ["192.0.2.1", "192.0.2.2"],
  "X-Real-IP": ["192.0.2.1", "192.0.2.2"],
  "CF-Connecting-IP": ["192.0.2.1", "192.0.2.2"],
  Forwarded: ["for=192.0.2.1", "for=192.0.2.2"],
};

/** Requests that the site must answer itself. "0" is here because nginx takes it for false. */
const personalHeaders: readonly HeaderLine[] = [
  ["Cookie", "session=anna"],
  ["Cookie", "_ga=1; session=bob"],
  ["Cookie", "session=bob;_ga=1"],
  ["Cookie", "_gallery=1"],
  ["Cookie", "x_ga=1"],
  ["Cookie", "0"],
  ["Authorization", "Basic YTpi"],
  ["Authorization", "0"],
  ["X-API-Key", "key"],
  ["X-API-Key", "0"],
  ["Range", "bytes=0-"],
];

const sites = ["blog", "anna.blog", "bob.blog"];
const methods = ["HEAD", "POST", "OPTIONS"];
const queries = ["?page=1", "?page=2", "?utm_source=a", "?utm_source=a&page=1", "?page=2&utm_source=a", "?xutm_a=1"];
const statuses = [404, 201, 203, 301, 302, 401, 403, 410, 500];

/** Lifetimes are over at once or last for minutes, so that no verdict depends on how fast the test runs. */
const directives = [
  "public",
  "max-age=600",
  "s-maxage=600",
  "must-revalidate",
  "private",
  'private="Set-Cookie"',
  'private="X-User, X-Cart"',
  "no-cache",
  'no-cache="Set-Cookie"',
  "no-store",
  "max-age=0",
  "max-age=00",
  'max-age="0"',
  'max-age="600"',
  "max-age=-1",
  "max-age=soon",
  "s-maxage=0",
  's-maxage="0"',
  "stale-if-error=600",
  "x-max-age=600",
  "not-public",
  'note="a, public, b"',
  'note="a, max-age=600, b"',
  'note="s-maxage=600"',
];

/** The values of the other response headers. `{N}` stands for the date N seconds after the response. */
const responseValues = {
  Expires: [
    "{3600}",
    "{0}",
    "{-60}",
    "{-86400}",
    "Sat, 01 Jan 2000 00:00:00 GMT",
    "Mon, 26 Jul 1997 05:00:00 GMT",
    "Thu, 01 Jan 1970 00:00:00 GMT",
    "Saturday, 01-Jan-00 00:00:00 GMT",
    "Sat Jan  1 00:00:00 2000",
    "0",
    "-1",
    "never",
    "",
  ],
  Age: ["0", "30", "600", "86400", "86400, 0"],
  "X-Accel-Expires": ["600", "0", "00", "@1", "@946684800"],
  "Set-Cookie": ["session=new; HttpOnly", "_ga=1", "0", ""],
  "Content-Type": [
    "text/html; charset=utf-8",
    "text/css",
    "application/json",
    "Application/JSON; charset=utf-8",
    "application/ld+json",
    "text/xml",
    "application/xml ; charset=utf-8",
    "application/rss+xml",
    "application/atom+xml; charset=utf-8",
    "application/soap+xml",
  ],
};

const varyNames = [...Object.keys(negotiatedHeaders), "Authorization", "Host", "*"];

/** Most choices stay ordinary: a page with many reasons to bypass the cache would hide each missing rule. */
function sometimes<T>(oneIn: number, unusual: fc.Arbitrary<T>, usual: T): fc.Arbitrary<T> {
  const choices = [
    { weight: oneIn - 1, arbitrary: fc.constant(usual) },
    { weight: 1, arbitrary: unusual },
  ];
  return fc.oneof({ withCrossShrink: true }, ...choices);
}

function toLines(name: string, values: readonly string[]): HeaderLine[] {
  return values.map((value) => [name, value]);
}

function varyLetterCase(text: string): fc.Arbitrary<string> {
  return fc.constantFrom(text, text.toLowerCase(), text.toUpperCase());
}

/** Spreads the members of a list over lines, in any letter case, with empty members and empty lines among them. */
function generateListLines(name: string, members: readonly string[]): fc.Arbitrary<HeaderLine[]> {
  const separator = fc.constantFrom(", ", "\n", "\n", ",", " ,\t", ",, ", "\n\n");
  const start = sometimes(10, fc.constantFrom("\n", ", "), "");
  const parts = members.map((member, at) => fc.tuple(at === 0 ? start : separator, varyLetterCase(member)));
  return fc
    .tuple(varyLetterCase(name), fc.tuple(...parts))
    .map(([written, list]) => (members.length === 0 ? [] : toLines(written, list.flat().join("").split("\n"))));
}

function generateLines(name: keyof typeof responseValues, oneIn: number, maxLength = 2): fc.Arbitrary<HeaderLine[]> {
  const values = fc.array(fc.constantFrom(...responseValues[name]), { minLength: 1, maxLength });
  return sometimes(oneIn, values, []).map((chosen) => toLines(name, chosen));
}

/** What the nginx of a web server adds to a site's headers: `Vary` for compression, and a hint for the balancer. */
function addWebServerHeaders(headers: readonly HeaderLine[], isCompressible: boolean): HeaderLine[] {
  const compression = toLines("Vary", isCompressible ? ["Accept-Encoding"] : []);
  const hint = listValues(headers, "vary").length === 0 ? "none" : "own";
  return [...compression, ...headers, ["X-Nonet-Vary", hint]];
}

function generateResponse(vary: readonly string[]): fc.Arbitrary<SiteResponse> {
  const directive = fc.oneof(fc.constantFrom("public", "max-age=600", "s-maxage=600"), fc.constantFrom(...directives));
  const cacheControl = sometimes(2, fc.array(directive, { minLength: 1, maxLength: 3 }), []);
  const groups = fc.tuple(
    generateListLines("Vary", vary),
    cacheControl.chain((members) => generateListLines("Cache-Control", members)),
    generateLines("Expires", 5),
    generateLines("Age", 7),
    generateLines("X-Accel-Expires", 8),
    generateLines("Set-Cookie", 12),
    generateLines("Content-Type", 4, 1),
  );
  // nginx reads headers in their order, and some override others.
  const shuffled = groups.chain((all) => fc.shuffledSubarray(all, { minLength: all.length }));
  const headers = fc.tuple(shuffled, fc.boolean()).map(([all, isCompressible]) => {
    return addWebServerHeaders(all.flat(), isCompressible);
  });
  return fc.record({ status: sometimes(8, fc.constantFrom(...statuses), 200), headers }, { noNullPrototype: true });
}

/** Visitors differ mostly in the headers that the page depends on. */
function generateVisit(vary: readonly string[]): fc.Arbitrary<VisitorRequest> {
  const negotiated = Object.entries(negotiatedHeaders).map(([name, values]) => {
    const lines = fc.array(fc.constantFrom(...values), { minLength: 1, maxLength: 2 });
    return sometimes(vary.includes(name) ? 2 : 20, lines, []).map((chosen) => toLines(name, chosen));
  });
  const personal = sometimes(10, fc.subarray([...personalHeaders], { minLength: 1, maxLength: 1 }), []);
  return fc.record(
    {
      from: fc.constantFrom(...addresses),
      site: sometimes(12, fc.constantFrom(...sites), plainVisit.site),
      method: sometimes(10, fc.constantFrom(...methods), plainVisit.method),
      query: sometimes(10, fc.constantFrom(...queries), plainVisit.query),
      headers: fc.tuple(...negotiated, personal).map((groups) => groups.flat()),
    },
    { noNullPrototype: true },
  );
}

/** Any page with any visitors. */
export const anyScenario: fc.Arbitrary<Scenario> = sometimes(
  2,
  fc.shuffledSubarray(varyNames, { minLength: 1, maxLength: 3 }),
  [],
).chain((vary) =>
  fc.record(
    {
      responses: fc.array(generateResponse(vary), { minLength: 1, maxLength: 2 }),
      visits: fc.array(generateVisit(vary), { minLength: 2, maxLength: 5 }),
    },
    { noNullPrototype: true },
  ),
);

/** An ordinary public page with some of these names in `Vary`, and two visitors who agree in those headers. */
export function generateCacheableScenario(varyBy: readonly string[]): fc.Arbitrary<Scenario> {
  const choices = fc.record({
    status: fc.constantFrom(200, 404),
    content: fc.constantFrom<Record<string, string>>(
      { "Content-Type": "text/html; charset=utf-8" },
      { "Content-Type": "text/css" },
      { "Content-Type": "text/html", "Cache-Control": "max-age=600" },
      { "Content-Type": "application/json", "Cache-Control": "public, max-age=600" },
    ),
    isCompressible: fc.boolean(),
    vary: fc.subarray([...varyBy]),
    encoding: fc.constantFrom("gzip", "identity"),
    cookies: fc.subarray(["_ga=1"]),
    query: fc.constantFrom("", "?utm_source=a"),
  });
  return choices.map(({ status, content, isCompressible, vary, encoding, cookies, query }) => {
    const shared = Object.entries({ "Accept-Language": "de", "Accept-Encoding": encoding });
    const headers = addWebServerHeaders([...Object.entries(content), ...toLines("Vary", vary)], isCompressible);
    return {
      responses: [{ status, headers }],
      visits: [
        { ...plainVisit, headers: shared },
        { ...plainVisit, from: addresses[1], query, headers: [...shared, ...toLines("Cookie", cookies)] },
      ],
    };
  });
}

function createPair(headers: HeaderLine[], first: HeaderLine[] = [], second: HeaderLine[] = []): Scenario {
  return {
    responses: [{ status: 200, headers }],
    visits: [
      { ...plainVisit, headers: first },
      { ...plainVisit, from: addresses[1], headers: second },
    ],
  };
}

/** Each value of the generator in its smallest scenario, so that no rule is left to the luck of a seed. */
export function listSmallestScenarios(): Scenario[] {
  const { Age: ages, ...others } = responseValues;
  const plain = createPair([]);
  const varied = Object.entries(negotiatedHeaders).flatMap(([name, [one, other]]) =>
    [[name], [name, "Accept-Encoding"], [name, ""], ["Origin", name], ["", name], ["", name, "Accept-Encoding"]].map(
      (lines) => createPair(toLines("Vary", lines), [[name, one]], [[name, other]]),
    ),
  );
  // nginx 1.22 shows its rules only one line of most headers.
  const repeated = (["Expires", "X-Accel-Expires", "Set-Cookie"] as const).flatMap((name) =>
    others[name].flatMap((one) => others[name].map((other) => createPair(toLines(name, [one, other])))),
  );
  const json = directives.map((directive) =>
    createPair([
      ["Content-Type", "application/json"],
      ["Cache-Control", directive],
    ]),
  );
  const unusualVisits = [
    ...personalHeaders.map((line) => ({ ...plainVisit, headers: [line] })),
    ...sites.map((site) => ({ ...plainVisit, site })),
    ...methods.map((method) => ({ ...plainVisit, method })),
    ...queries.map((query) => ({ ...plainVisit, query })),
  ];
  return [
    ...varied,
    ...repeated,
    ...json,
    ...varyNames.map((name) => createPair([["Vary", name]])),
    ...directives.map((directive) => createPair([["Cache-Control", directive]])),
    ...directives.map((directive) => createPair(toLines("Cache-Control", ["public", directive]))),
    ...ages.map((age) => createPair([...toLines("Cache-Control", ["max-age=600"]), ["Age", age]])),
    ...Object.entries(others).flatMap(([name, values]) => values.map((value) => createPair([[name, value]]))),
    ...statuses.map((status) => ({ ...plain, responses: [{ status, headers: [] }] })),
    ...unusualVisits.map((visit) => ({ ...plain, visits: [visit, plainVisit, visit] })),
  ];
}
