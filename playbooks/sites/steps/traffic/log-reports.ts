import { maskLogText } from "#core/util/visitor-privacy.ts";
import { mergeBy, sumCounts, sumOf } from "#features/hosting/traffic/aggregate.ts";
import { collectFromRole } from "./collect-from-role.ts";
import { formatDuration, formatLatency, pluralize } from "#core/util/format.ts";
import { compose } from "#core/util/text.ts";
import {
  type PhpLog,
  type SlowQuery,
  type Traffic,
  phpLog,
  slowQueries,
} from "#features/hosting/traffic/ops/facts/site-logs.ts";
import { reportErrors } from "./error-report.ts";
import { maxRows, type FormatTime, type LogQuery, type LogReport } from "./log-query.ts";

type PageTraffic = Traffic["pages"][number];

/** Reports by the option `kind` of `/site logs`. */
export const logReports = { slow: reportSlowPages, errors: reportErrors, database: reportQueries };

/** `85 ms`, `90.0 s`, `12 h 5 min`. Whole minutes would be too coarse for the first few. */
const formatSeconds = (seconds: number): string =>
  seconds < 300 ? formatLatency(seconds * 1000) : formatDuration(seconds * 1000);

async function reportSlowPages({
  context,
  cluster,
  site,
  from,
  traffic,
  formatTime,
  since,
}: LogQuery): Promise<LogReport> {
  const { values: logs, findings } = await collectFromRole(context, cluster, "web", phpLog(site, from));
  const pages = (await traffic).pages.slice(0, maxRows);
  const lines = describeSlowCode(logs);

  const [worst] = pages;
  if (worst === undefined) return { answer: compose`${site.name} has answered no requests ${since}`, findings, lines };

  const rows = pages.map((page) => toPageRow(page, formatTime));
  const table = {
    columns: ["page", "requests", "average", "in all", "slow since"],
    rows,
    card: { columns: ["page", "requests", "average", "total", "first slow"], rows },
  };
  if (worst.since === null) {
    return {
      answer: compose`No request to ${site.name} took more than half a second ${since}`,
      findings,
      lines,
      table,
    };
  }
  const average = formatSeconds(worst.seconds / worst.count);
  const answer = compose`Visitors of ${site.name} waited longest for ${maskLogText(worst.path)} ${since}: ${average} on average`;
  return { answer, isBadNews: true, findings, lines, table };
}

function describeSlowCode(logs: readonly PhpLog[]): string[] {
  const places = logs.flatMap((log) => log.places);
  return mergeBy(places, ({ script, place }) => `${script} ${place}`, sumCounts)
    .toSorted((a, b) => b.count - a.count)
    .slice(0, 5)
    .map(({ script, place, count }) => {
      // PHP writes the call, and then its file and line.
      const call = place.replace(" ", " at ");
      return maskLogText(`After 2 s, PHP was still running ${call} in ${pluralize(count, "request")} for ${script}.`);
    });
}

function toPageRow({ path, count, seconds, since }: PageTraffic, formatTime: FormatTime): string[] {
  const slowSince = since === null ? "–" : formatTime(since);
  return [maskLogText(path), String(count), formatSeconds(seconds / count), formatSeconds(seconds), slowSince];
}

async function reportQueries({ context, cluster, site, from, formatTime, since }: LogQuery): Promise<LogReport> {
  const { values, findings } = await collectFromRole(context, cluster, "db", slowQueries(site.account, from));
  const queries = mergeQueries(values.flat());
  const count = sumOf(queries, (query) => query.count);
  const answer = compose`${formatQueryCount(count)} of ${site.name} took a second or more ${since}`;
  if (count === 0) return { answer, findings, lines: [] };

  const shown = queries.slice(0, maxRows);
  const lines = shown.map(({ query }, index) => `Query ${index + 1}: ${maskLogText(query)}`);
  const rows = shown.map((query, index) => toQueryRow(query, index, formatTime));
  const table = {
    columns: ["query", "times", "average", "rows read", "since"],
    rows,
    card: { columns: ["query", "calls", "average", "rows examined", "first at"], rows },
  };
  return { answer, isBadNews: true, findings, lines, table };
}

/** The queries of both databases, those with the most time in total first. */
function mergeQueries(queries: readonly SlowQuery[]): SlowQuery[] {
  const merged = mergeBy(
    queries,
    ({ query }) => query,
    (group) => ({
      count: sumOf(group, ({ count }) => count),
      seconds: sumOf(group, ({ seconds }) => seconds),
      rows: sumOf(group, ({ rows }) => rows),
      since: Math.min(...group.map(({ since }) => since)),
    }),
  );
  return merged.toSorted((a, b) => b.seconds - a.seconds);
}

function formatQueryCount(count: number): string {
  if (count === 0) return "No query";
  return count === 1 ? "1 query" : `${count} queries`;
}

function toQueryRow({ count, seconds, rows, since }: SlowQuery, index: number, formatTime: FormatTime): string[] {
  const averageRows = Math.round(rows / count);
  return [String(index + 1), String(count), formatSeconds(seconds / count), String(averageRows), formatTime(since)];
}
