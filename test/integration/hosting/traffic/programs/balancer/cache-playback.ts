import { randomUUID } from "node:crypto";
import type { IncomingMessage, OutgoingHttpHeaders } from "node:http";
import {
  explainForbiddenReuse,
  listValues,
  type HeaderLine,
  type SiteResponse,
  type VisitorRequest,
} from "./cache-oracle.ts";
import type { Scenario } from "./cache-scenarios.ts";
import type { Answer, Sites } from "./visits.ts";

export interface PlaybackResult {
  /** One sentence for each answer that a visitor should not have got. */
  readonly violations: string[];
  /** The header `X-Cache` of each answer that the site had made for an earlier visit. */
  readonly cacheStates: string[];
}

/** A request that reached the site, and its response. */
interface SiteExchange {
  readonly visitIndex: number;
  readonly received: readonly HeaderLine[];
  readonly response: SiteResponse;
}

function readHeaderLines({ headersDistinct }: IncomingMessage): HeaderLine[] {
  return Object.entries(headersDistinct).flatMap(([name, values = []]) =>
    values.map((value): HeaderLine => [name, value]),
  );
}

/** Adds `Date`, and replaces each `{N}` by the date N seconds later. */
function fillInDates({ status, headers }: SiteResponse): SiteResponse {
  const now = Date.now();
  const format = (seconds: number) => new Date(now + seconds * 1000).toUTCString();
  const dated = headers.map(([name, value]): HeaderLine => {
    const offset = /^\{(-?\d+)\}$/.exec(value)?.[1];
    return [name, offset === undefined ? value : format(Number(offset))];
  });
  return { status, headers: [["Date", format(0)], ...dated] };
}

function sendVisit(sites: Sites, path: string, visit: VisitorRequest, index: number): Promise<Answer> {
  const headers: OutgoingHttpHeaders = { "x-visit": index };
  for (const [name] of visit.headers) headers[name] = listValues(visit.headers, name.toLowerCase());
  return sites.visit(path + visit.query, { site: visit.site, from: visit.from, method: visit.method, headers });
}

/** The headers that the site would have got from a visitor: the same request goes to a URL that no cache has seen. */
async function probeHeaders(sites: Sites, visit: VisitorRequest, index: number): Promise<HeaderLine[]> {
  const path = `/${randomUUID()}`;
  let received: HeaderLine[] | undefined;
  sites.pages.set(path, (request, response) => {
    received = readHeaderLines(request);
    response.end();
  });
  const { status } = await sendVisit(sites, path, visit, index);
  if (received === undefined) throw new Error(`A request for a new page got ${status} and did not reach the site.`);
  return received;
}

/** Serves a page whose responses carry their position in the returned list, in a header and as the body. */
function servePage(sites: Sites, path: string, responses: readonly SiteResponse[]): readonly SiteExchange[] {
  const exchanges: SiteExchange[] = [];
  sites.pages.set(path, (request, outgoing) => {
    const serial = String(exchanges.length);
    const response = fillInDates(responses[exchanges.length % responses.length] ?? { status: 200, headers: [] });
    exchanges.push({ visitIndex: Number(request.headers["x-visit"]), received: readHeaderLines(request), response });
    outgoing.writeHead(response.status, [...response.headers.flat(), "X-Serial", serial]).end(serial);
  });
  return exchanges;
}

/** Plays a scenario through the balancer, traces each answer to the visit that it was made for, and judges it. */
export async function playScenario(sites: Sites, { responses, visits }: Scenario): Promise<PlaybackResult> {
  const path = `/${randomUUID()}`;
  const exchanges = servePage(sites, path, responses);
  const violations: string[] = [];
  const cacheStates: string[] = [];
  for (const [index, visit] of visits.entries()) {
    const answer = await sendVisit(sites, path, visit, index);
    const serial = answer.headers["x-serial"];
    const source = exchanges[Number(serial)];
    const firstVisit = visits[source?.visitIndex ?? -1];
    if (source === undefined || firstVisit === undefined) {
      violations.push(`Visit ${index} got an answer with the status ${answer.status} that the site never gave.`);
      continue;
    }
    if (source.visitIndex === index) continue;

    cacheStates.push(String(answer.headers["x-cache"]));
    const first = { sent: firstVisit, received: source.received };
    const later = { sent: visit, received: await probeHeaders(sites, visit, index) };
    const reason = explainForbiddenReuse(source.response, first, later);
    if (reason !== undefined) violations.push(`Visit ${index} got the answer to ${source.visitIndex}, but ${reason}.`);
    const isIntact = answer.status === source.response.status && (visit.method === "HEAD" || answer.body === serial);
    if (!isIntact) violations.push(`Visit ${index} got another status or body than the site gave.`);
  }
  return { violations, cacheStates };
}
