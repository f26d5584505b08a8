import type { Period } from "#core/monitoring/availability.ts";
import { addUpStorage } from "#core/monitoring/usage.ts";
import type { HelpfulResult } from "#core/run/playbook.ts";
import { formatDuration, formatSize, pluralize } from "#core/util/format.ts";
import type { NamedPeriod } from "#features/hosting/availability/period.ts";
import type { AvailabilityReport, InterruptionReport, SiteReport } from "#features/hosting/availability/report.ts";
import type { SiteTimeline } from "#features/hosting/availability/timeline.ts";
import { sumOf } from "#features/hosting/traffic/aggregate.ts";
import type { StorageUsage, TrafficUsage } from "#features/hosting/usage/sum-usage.ts";
import { createAvailabilityDrawing } from "#playbooks/steps/report/report-drawing.ts";
import {
  createTimeFormat,
  formatAvailability,
  formatLength,
  listEvents,
  namePeriod,
} from "#playbooks/steps/report/report-text.ts";

interface SiteReportInput {
  readonly cluster: string;
  readonly site: string;
  readonly period: NamedPeriod;
  readonly zone: string;
  /** The period that was asked for began before the site was added, and `period` begins at that moment. */
  readonly beginsWithSite: boolean;
  /** Of this site alone. */
  readonly report: AvailabilityReport;
  readonly timelines: readonly SiteTimeline[];
  readonly traffic: TrafficUsage;
  readonly storage: StorageUsage;
  /** A balancer does not count requests yet. */
  readonly needsBuild: boolean;
}

const notMeasured = "not measured";
/** Gaps in the text; `--json` has all. */
const maxGaps = 5;

const toIso = (at: number): string => new Date(at).toISOString();
const toIsoPeriod = ({ from, to }: Period) => ({ from: toIso(from), to: toIso(to) });
const formatCount = (count: number): string => count.toLocaleString("en");
const formatOptionalSize = (bytes: number | null): string => (bytes === null ? notMeasured : formatSize(bytes));
const sumLengths = (periods: readonly Period[]): number => sumOf(periods, ({ from, to }) => to - from);

export function createSiteReportResult(input: SiteReportInput): HelpfulResult {
  const { cluster, site, period, zone, report, timelines, needsBuild } = input;
  const [times] = report.sites;
  if (times === undefined) throw new TypeError(`the report lacks ${site}`);

  const formatTime = createTimeFormat(zone);
  const formatMoment = (at: number) => formatTime(toIso(at));
  const lines = [
    ...(input.beginsWithSite ? [`${site} was added at ${formatMoment(period.from)}, so the report begins then.`] : []),
    ...describeAvailability(input, times),
    ...describeTraffic(input, formatMoment),
    ...describeStorage(input, formatMoment),
    ...listEvents({ ...report, failovers: [] }, formatTime),
  ];
  const drawing = createAvailabilityDrawing(site, period, report.sites, timelines, formatTime);
  return {
    ok: true,
    verdict: `${site}, ${namePeriod(period, formatTime)}: ${summarize(input, times)}.`,
    table: { columns: ["measure", "value"], rows: listRows(input, times) },
    text: lines.join("\n"),
    data: toJson(input, times),
    ...(report.intervalMs !== null && { drawing }),
    ...(needsBuild && { next: [{ command: `/cluster build ${cluster}`, label: "Start counting" }] }),
  };
}

/** The answer for a period that ended before the site was added. */
export const createEarlyPeriodResult = (site: string, addedAt: number, zone: string): HelpfulResult => ({
  ok: true,
  verdict: `${site} was added at ${createTimeFormat(zone)(toIso(addedAt))}, after this period, so there is nothing to report.`,
  data: { site, addedAt: toIso(addedAt) },
});

/** The checks are saved a little late, so a period that ends now always lacks its last moments. */
const hasUncheckedTime = ({ report }: SiteReportInput, { unknownMs }: SiteReport): boolean =>
  unknownMs > 2 * (report.intervalMs ?? 0);

function formatTraffic({ totals, gaps }: TrafficUsage) {
  const bound = gaps.length > 0 ? "at least " : "";
  return totals && { requests: bound + formatCount(totals.requests), bytes: bound + formatSize(totals.bytes) };
}

function summarize(input: SiteReportInput, times: SiteReport): string {
  const { availability } = times;
  const sent = formatTraffic(input.traffic);
  const stored = input.storage.last && addUpStorage(input.storage.last);
  const whileMeasured = hasUncheckedTime(input, times) ? " while measured" : "";
  const noun = input.traffic.totals?.requests === 1 ? "request" : "requests";
  return [
    availability === null ? "availability unknown" : `${formatAvailability(availability)} available${whileMeasured}`,
    sent === null ? `requests ${notMeasured}` : `${sent.requests} ${noun}, ${sent.bytes} sent`,
    stored === null ? "storage unknown" : `${formatSize(stored)} stored`,
  ].join(", ");
}

function listRows({ traffic, storage: { last, peakBytes } }: SiteReportInput, times: SiteReport): string[][] {
  const { availability, outages, downMs, pausedMs } = times;
  const sent = formatTraffic(traffic);
  const downtime = outages === 0 ? "0" : `${outages} (${formatLength(downMs)})`;
  return [
    ["availability", formatAvailability(availability)],
    ["outages", availability === null ? "unknown" : downtime],
    ...(pausedMs > 0 ? [["paused", formatLength(pausedMs)]] : []),
    ["requests", sent?.requests ?? notMeasured],
    ["data sent", sent?.bytes ?? notMeasured],
    // The quota counts whole MB.
    ["files", last?.fileBytes === 0 ? "under 1 MB" : formatOptionalSize(last?.fileBytes ?? null)],
    ["database", formatOptionalSize(last?.databaseBytes ?? null)],
    ["peak storage", formatOptionalSize(peakBytes)],
  ];
}

function describeAvailability(input: SiteReportInput, times: SiteReport): string[] {
  const { site, report } = input;
  if (times.neverUp !== null) return [`${site} had not passed its health check yet: ${times.neverUp}.`];
  if (report.intervalMs === null) return ["Availability was not measured in this period."];

  const checks = `Availability was checked from another region every ${formatDuration(report.intervalMs)}.`;
  const gap = `It was not measured for ${formatLength(times.unknownMs)} of the period; that time is left out.`;
  return [hasUncheckedTime(input, times) ? `${checks} ${gap}` : checks];
}

function describeTraffic(
  { period, traffic, needsBuild }: SiteReportInput,
  formatMoment: (at: number) => string,
): string[] {
  const setUp = needsBuild ? ["Request counting starts with the next /cluster build."] : [];
  if (traffic.totals === null) return ["Requests were not counted in this period.", ...setUp];

  const { gaps } = traffic;
  const formatSpan = ({ from, to }: Period) => `${formatMoment(from)} to ${formatMoment(to)}`;
  const isShifted = traffic.period.from !== period.from || traffic.period.to !== period.to;
  const gapLines = [
    `Requests were not counted for ${formatLength(sumLengths(gaps))}, so the true figures may be higher:`,
    ...gaps.slice(0, maxGaps).map((gap) => `  ${formatSpan(gap)}`),
    ...(gaps.length > maxGaps ? [`  … and ${pluralize(gaps.length - maxGaps, "later gap")}, which --json lists`] : []),
  ];
  return [
    "The count includes requests for static files and requests from crawlers, but not health checks.",
    ...(isShifted ? [`They are counted by the hour, here from ${formatSpan(traffic.period)}.`] : []),
    ...(gaps.length > 0 ? gapLines : []),
    ...setUp,
  ];
}

function describeStorage(
  { storage: { last, unmeasuredDays } }: SiteReportInput,
  formatMoment: (at: number) => string,
): string[] {
  if (last === null) return ["There is no storage measurement for this period; Nonet keeps one measurement per day."];
  const gap =
    unmeasuredDays === 0 ? "" : ` The peak leaves out ${pluralize(unmeasuredDays, "day")} without a measurement.`;
  return [`Files and database were measured at ${formatMoment(last.at)}.${gap}`];
}

const withoutSites = ({ sites: _sites, ...interruption }: InterruptionReport) => interruption;

/** The `--json` of `/site report`. Times are ISO 8601; `null` stands for what was not measured. */
function toJson({ site, zone, report, traffic, storage }: SiteReportInput, times: SiteReport) {
  const { availability, upMs, downMs, pausedMs, unknownMs } = times;
  const { last, peakBytes, unmeasuredDays } = storage;
  return {
    site,
    from: report.from,
    to: report.to,
    timezone: zone,
    availability,
    upMs,
    downMs,
    pausedMs,
    unknownMs,
    outages: report.outages.map(withoutSites),
    pauses: report.pauses.map(withoutSites),
    traffic: {
      ...toIsoPeriod(traffic.period),
      requests: traffic.totals?.requests ?? null,
      bytes: traffic.totals?.bytes ?? null,
      unknownMs: sumLengths(traffic.gaps),
      gaps: traffic.gaps.map(toIsoPeriod),
    },
    storage: {
      measuredAt: last && toIso(last.at),
      fileBytes: last?.fileBytes ?? null,
      databaseBytes: last?.databaseBytes ?? null,
      peakBytes,
      unmeasuredDays,
    },
  };
}
