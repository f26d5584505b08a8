import { hideSecrets } from "#cluster/machine/ops/facts/logs.ts";
import { completeSite } from "#core/settings/site-app.ts";
import { pluralize } from "#core/util/format.ts";
import { maskLogText, shortenAddress } from "#core/util/visitor-privacy.ts";
import { compose, joinText, type Text } from "#core/util/text.ts";
import { askPublicAddress, listWitnesses } from "#features/hosting/availability/checks/ask-sites.ts";
import { listSiteChecks } from "#features/hosting/availability/measured-sites.ts";
import { liveLink } from "#features/hosting/sites/ops/live-folder.ts";
import { mergeBy, sumCounts, sumOf } from "#features/hosting/traffic/aggregate.ts";
import { countExceptions, type CountedException } from "#features/hosting/traffic/checks/exceptions.ts";
import { mentionTurnedAway, totalTraffic } from "#features/hosting/traffic/checks/traffic.ts";
import { exceptionsInFiles, exceptionsInJournal } from "#features/hosting/traffic/ops/facts/laravel-exceptions.ts";
import { phpLog, type PhpLog, type Traffic } from "#features/hosting/traffic/ops/facts/site-logs.ts";
import { filesOnStorage } from "../change-storage.ts";
import { collectFromRole } from "./collect-from-role.ts";
import { maxRows, type FormatTime, type LogQuery, type LogReport } from "./log-query.ts";

type PageError = Traffic["errors"][number];

/** A page that takes longer has not failed yet, and the card does not wait for it. */
const checkSeconds = 3;

/** The requests that failed, what PHP and Laravel logged, and whether the site fails now. */
export async function reportErrors(query: LogQuery): Promise<LogReport> {
  const { context, cluster, site, from, formatTime } = query;
  const [php, laravel, traffic] = await Promise.all([
    collectFromRole(context, cluster, "web", phpLog(site, from)),
    readExceptions(query),
    query.traffic,
  ]);
  // After the logs, which would otherwise have the exception of this very request.
  const failure = await checkSite(query);

  const shown = traffic.errors.slice(0, maxRows);
  const rows = shown.map((error) => toErrorRow(error, formatTime));
  const messages = describePhpMessages(php.values, shown);
  const { exceptions } = laravel;
  const thrown = sumOf(exceptions, ({ count }) => count);
  const table = {
    columns: ["page", "status", "requests", "since", "who"],
    rows,
    card: { columns: ["page", "status", "failures", "first at", "clients"], rows },
  };
  return {
    answer: joinText(
      [
        ...(failure === null ? [] : [`${site.name} fails its health check now (${failure})`]),
        describeFailedRequests(query, traffic),
        ...(thrown === 0
          ? []
          : [`Laravel logged ${laravel.isPartial ? "at least " : ""}${pluralize(thrown, "exception")}`]),
        ...(messages.length === 0 ? [] : ["PHP logged errors or warnings"]),
      ],
      "; ",
    ),
    isBadNews: failure !== null || thrown + traffic.turnedAway + shown.length + messages.length > 0,
    findings: [...php.findings, ...laravel.findings],
    lines: [...describeExceptions(exceptions, laravel.isPartial, formatTime), ...messages],
    data: {
      healthCheckFailure: failure,
      exceptions: exceptions.map(({ type, last, ...rest }) => ({
        class: type,
        ...rest,
        last: new Date(last).toISOString(),
      })),
    },
    ...(rows.length > 0 && { table }),
  };
}

function describeFailedRequests({ site, since }: LogQuery, { minutes, turnedAway }: Traffic): Text {
  const { requests, errors } = totalTraffic(minutes);
  const period = compose`${since}${mentionTurnedAway(turnedAway)}`;
  if (requests === 0) return compose`${site.name} has answered no requests ${period}`;
  return compose`${errors} of ${pluralize(requests, "request")} to ${site.name} failed ${period}`;
}

/** How the site's health check fails now; `null` if it passes, or has no result. A count of failed requests does not tell that. */
async function checkSite({ context, cluster, site }: LogQuery): Promise<string | null> {
  const checks = listSiteChecks(cluster.blueprint).filter(({ key }) => key === site.key);
  const [probe] = await askPublicAddress(context, cluster, listWitnesses(cluster).slice(0, 2), checks, checkSeconds);
  return probe?.failure ?? null;
}

/** Of any hosted site, because an imported Laravel need not be declared as one. */
async function readExceptions({ context, cluster, site, from }: LogQuery) {
  const hosted = cluster.blueprint.sites.find(({ name }) => name === site.key);
  if (hosted === undefined) return { exceptions: [], isPartial: false, findings: [] };

  const folder = `${filesOnStorage(hosted)}/${liveLink(hosted)}`;
  const [journals, files] = await Promise.all([
    collectFromRole(context, cluster, "web", exceptionsInJournal(site, from)),
    collectFromRole(
      context,
      cluster,
      "nfs",
      exceptionsInFiles(site, from, folder, findParentFolder(completeSite(hosted).documentRoot)),
    ),
  ]);
  return {
    exceptions: countExceptions(journals.values, files.values),
    isPartial: [...journals.values, ...files.values].some(({ isPartial }) => isPartial),
    findings: [...journals.findings, ...files.findings],
  };
}

function describeExceptions(
  exceptions: readonly CountedException[],
  isPartial: boolean,
  formatTime: FormatTime,
): string[] {
  const lines = exceptions
    .slice(0, maxRows)
    .flatMap(({ type, message, file, line, count, last }) => [
      `${type} (${count}×, last at ${formatTime(last)}): ${message || "no message"}`,
      `  in ${file}:${line}`,
    ]);
  const hidden = exceptions.length - maxRows;
  return [
    ...(lines.length > 0 ? ["Laravel's exceptions:", ...lines] : []),
    ...(hidden > 0 ? [`… and ${pluralize(hidden, "other")}, which --json lists`] : []),
    ...(isPartial ? ["Laravel's log is too large to read in full, so older or rare exceptions may be missing."] : []),
  ];
}

/** The most frequent messages, those about the pages in the table first. */
function describePhpMessages(logs: readonly PhpLog[], shown: readonly PageError[]): string[] {
  const rank = (path: string) => (shown.some((error) => error.path === path) ? 0 : 1);
  const messages = logs.flatMap((log) => log.messages);
  const lines = mergeBy(messages, ({ path, message }) => `${path} ${message}`, sumCounts)
    .toSorted((a, b) => rank(a.path) - rank(b.path) || b.count - a.count)
    .slice(0, maxRows)
    .map(({ path, message, count }) => maskLogText(`${path || "Unknown page"} (${count}×): ${hideSecrets(message)}`));
  return lines.length === 0 ? [] : ["PHP's errors and warnings:", ...lines];
}

function toErrorRow({ path, status, count, since, clients }: PageError, formatTime: FormatTime): string[] {
  return [maskLogText(path), String(status), String(count), formatTime(since), describeClients(clients)];
}

/** `3 clients, the busiest from 203.0.113.0/24` */
function describeClients(clients: Readonly<Record<string, number>>): string {
  const ranked = Object.entries(clients).toSorted(([, a], [, b]) => b - a);
  const [topClient = ""] = ranked[0] ?? [];
  const network = shortenAddress(topClient);
  if (ranked.length === 1) return `1 client from ${network}`;

  // A balancer names 20 at most.
  const count = ranked.length >= 20 ? "20 or more" : ranked.length;
  return `${count} clients, the busiest from ${network}`;
}

const findParentFolder = (folder: string): string => folder.split("/").slice(0, -1).join("/") || ".";
